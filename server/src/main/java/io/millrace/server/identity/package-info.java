/** Which cluster a server belongs to, and how it keeps out servers of other clusters. */
@NullMarked
package io.millrace.server.identity;

import org.jspecify.annotations.NullMarked;

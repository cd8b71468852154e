/** File names and wildcards, independent of the locale of the process. */
@NullMarked
package io.millrace.agent.path;

import org.jspecify.annotations.NullMarked;

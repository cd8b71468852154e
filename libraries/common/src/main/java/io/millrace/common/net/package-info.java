/** Addresses of servers. */
@NullMarked
package io.millrace.common.net;

import org.jspecify.annotations.NullMarked;

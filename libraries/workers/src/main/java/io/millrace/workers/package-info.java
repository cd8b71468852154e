/** Runs consumer-group workers inside a server, and calls the HTTP endpoints that users name. */
@NullMarked
package io.millrace.workers;

import org.jspecify.annotations.NullMarked;

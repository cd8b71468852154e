/** Calls the HTTP endpoints that users name, within the hosts that the operator allows. */
@NullMarked
package io.millrace.workers.http;

import org.jspecify.annotations.NullMarked;

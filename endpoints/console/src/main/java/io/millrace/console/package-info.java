/**
 * The console: the cluster in a browser. Pages are static files; what they show and do goes through the public gRPC API, as whoever
 * has signed in.
 */
@NullMarked
package io.millrace.console;

import org.jspecify.annotations.NullMarked;

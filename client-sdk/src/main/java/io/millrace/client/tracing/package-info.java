/** The interface through which the client carries a trace context in the headers of records. */
@NullMarked
package io.millrace.client.tracing;

import org.jspecify.annotations.NullMarked;

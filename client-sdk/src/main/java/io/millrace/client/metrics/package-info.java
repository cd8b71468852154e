/** Defines the metrics of a client and the interface through which they are passed to a collector. */
@NullMarked
package io.millrace.client.metrics;

import org.jspecify.annotations.NullMarked;

/** Operations of the Firehose API: deliveries in its words, and puts into them. */
@NullMarked
package io.millrace.gateway.operation.firehose;

import org.jspecify.annotations.NullMarked;

/** Operations on channels, which are deliveries in the words of Kinesis. */
@NullMarked
package io.millrace.gateway.operation.channel;

import org.jspecify.annotations.NullMarked;

/** The calls of Kafka groups: membership, offsets and configs. */
@NullMarked
package io.millrace.controller.kafkagroup;

import org.jspecify.annotations.NullMarked;

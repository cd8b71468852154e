/** Streams as Kafka topics, and the numbering of their partitions. */
@NullMarked
package io.millrace.controller.topic;

import org.jspecify.annotations.NullMarked;

/** Kafka consumer groups: their stored state, and the two protocols as pure state machines (ADR 0062). */
@NullMarked
package io.millrace.controller.kafkagroup.live;

import org.jspecify.annotations.NullMarked;

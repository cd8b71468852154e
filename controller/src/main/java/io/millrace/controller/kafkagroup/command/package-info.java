/** Decides the commands of Kafka groups. Pure. */
@NullMarked
package io.millrace.controller.kafkagroup.command;

import org.jspecify.annotations.NullMarked;

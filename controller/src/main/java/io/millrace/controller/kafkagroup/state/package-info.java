/** The Kafka groups as the metadata log stores them, and their errors and limits. */
@NullMarked
package io.millrace.controller.kafkagroup.state;

import org.jspecify.annotations.NullMarked;

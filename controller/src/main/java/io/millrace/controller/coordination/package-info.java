/**
 * What consumer groups, Kafka groups, share groups, transactions and lease tables share: one state in the metadata log, its limits, and the
 * queues of its writes. Pure.
 */
@NullMarked
package io.millrace.controller.coordination;

import org.jspecify.annotations.NullMarked;

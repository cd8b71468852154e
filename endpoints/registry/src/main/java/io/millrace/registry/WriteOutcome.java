package io.millrace.registry;

/** What became of one record of a write request. */
sealed interface WriteOutcome permits WriteOutcome.Stored, WriteFailure {

    /** The record's position for Kafka consumers. The partition is -1 in a stream whose partitions have no numbers yet. */
    record Stored(int partition, long offset) implements WriteOutcome {}
}

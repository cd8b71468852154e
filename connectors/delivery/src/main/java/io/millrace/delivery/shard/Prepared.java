package io.millrace.delivery.shard;

/**
 * A range that an earlier holder of the shard began to write.
 *
 * @param end its last record
 * @param plan how its objects are made
 */
record Prepared(Mark end, RangePlan plan) {}

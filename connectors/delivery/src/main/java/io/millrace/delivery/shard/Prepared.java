package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Mark;

/**
 * A range that an earlier holder of the shard began to write.
 *
 * @param end its last record
 * @param plan how its objects are made
 */
record Prepared(Mark end, RangePlan plan) {}

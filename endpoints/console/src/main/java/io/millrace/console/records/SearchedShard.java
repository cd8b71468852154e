package io.millrace.console.records;

import io.millrace.common.hash.HashKeyRange;

/**
 * A shard as a search sees it.
 *
 * @param number in its stream
 * @param epochSeconds creation time as sequence numbers carry it
 * @param range hash keys whose records it has
 */
public record SearchedShard(int number, long epochSeconds, HashKeyRange range) {}

package io.millrace.client;

import java.time.Instant;

/**
 * A deleted stream that can still be brought back.
 *
 * @param name the name that it had
 * @param uid the number that tells it from other streams with that name
 * @param openShards the number of its open shards
 * @param deleted when it was deleted
 * @param keptUntil when it will be purged, unless its space is needed sooner
 */
public record DeletedStream(String name, long uid, int openShards, Instant deleted, Instant keptUntil) {}

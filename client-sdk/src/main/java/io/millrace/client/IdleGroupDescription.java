package io.millrace.client;

import java.time.Instant;

/**
 * A consumer group that nobody uses.
 *
 * @param name the name of the group
 * @param lastUsed the time of its last worker, commit or reset
 * @param positions the number of its offsets or leases
 */
public record IdleGroupDescription(String name, Instant lastUsed, int positions) {}

package io.millrace.node;

/**
 * The maximum numbers of tasks that may wait for the threads of the data plane.
 *
 * @param responses log entries whose writes wait for a response; beyond the limit, the thread that applied the entry responds itself
 * @param retries puts that wait for another attempt; beyond the limit, their remaining records fail with OVERLOADED. As many
 *     partitions may wait for a deletion of records.
 * @param readers polls, subscriptions and shard map watches, for each of the two thread pools that serve them; beyond the limit, the
 *     call fails with OVERLOADED. As many partitions may wait for a search.
 * @param peerRequests digests, measurements and audit requests, for each thread pool; beyond the limit, they fail with OVERLOADED
 * @param repairs blocks fetched for a reader that wait to replace corrupt ones; beyond the limit, a later read or audit repairs them
 */
public record QueueLimits(int responses, int retries, int readers, int peerRequests, int repairs) {

    /** Tasks for responses and repairs hold records, so their limits are low. All readers of a node may become ready at once. */
    public static final QueueLimits DEFAULTS = new QueueLimits(1024, 65_536, 262_144, 4096, 64);
}

/**
 * One history in which all features run together on server processes, under faults.
 *
 * <p>Kafka transactions write a tiered and a compacted topic, Kinesis clients a tiered stream, and SQS clients a FIFO
 * queue. Tombstones delete the keys of a second compacted topic. All five are encrypted. The outputs are a consumer
 * group, a Kafka group, queues, functions, PostgreSQL and Iceberg tables, a mirror, and replays from the first record.
 *
 * <p>In each round, a server joins, leaves, freezes, restarts, is killed or loses its disk. The tier's bucket (S3Proxy)
 * or the key service (a mock of Vault) may fail meanwhile. Splits, merges, added partitions, moves, new data keys and
 * backups overlap with the faults. All outputs must catch up after each round, so that a later restart cannot hide a
 * stall. One server is never restarted during the rounds, so that a leak has time to show.
 *
 * <p>At the end, the history is checked. A backup then replaces the cluster, the writers continue, and it is checked
 * again.
 *
 * <p>The summary has the duration, faults, record counts and findings. It also shows each server's live heap, direct
 * memory, threads, file handles and disk, and marks steady growth, which does not fail the test.
 */
@NullMarked
package io.millrace.chaos.whole;

import org.jspecify.annotations.NullMarked;

package io.millrace.cli.cluster;

import io.millrace.node.shard.ProducerRetention;

/**
 * The bytes of heap that the state of an aged cluster takes on each server. The constants are measurements of docs/reference/benchmarks.md.
 * Pure.
 */
record StateHeap(double logFiles, double producers, double shards, double metadata) {

    /** This is the worst case, in which no record is packed: a file of 16 MiB takes 550 bytes. */
    private static final double PER_STORED_BYTE = 550.0 / (16 << 20);

    /** This is for the list of the oldest. The producers themselves are on disk, and their cache counts as working memory. */
    private static final double PER_PRODUCER = 4;

    private static final double PER_REPLICA_OF_SHARD = 650;
    private static final double PER_SHARD_IN_METADATA = 460;

    /** An offset of a Kafka group takes 150 bytes, and a lease of a Millrace consumer group 250. */
    private static final double PER_POSITION = 200;

    /** The metadata may take a third of the heap, and the status warns at 80% of that. */
    private static final double HEAP_PER_METADATA_BYTE = 3 / 0.8;

    /** A copy lists the log files a second time, and the collector needs room. */
    private static final double HEAP_PER_STATE_BYTE = 2;

    /**
     * Estimates the state of a server.
     *
     * @param shards the shards of the cluster
     * @param sets the number of servers divided by three
     * @param groups the replica groups of a server
     * @param storedBytes the records on a server's disk
     */
    static StateHeap of(CapacityPlan.Load load, int shards, int sets, int groups, double storedBytes) {
        double own = (double) shards / sets;
        double latest = own * ProducerRetention.MIN_PER_SHARD;
        double idle = Math.min(latest, (double) groups * ProducerRetention.ROOM_PER_GROUP);
        double recent =
                Math.min(own * load.producers(), latest + (double) groups * ProducerRetention.MAX_SURPLUS_PER_GROUP);
        return new StateHeap(
                storedBytes * PER_STORED_BYTE,
                Math.max(idle, recent) * PER_PRODUCER,
                own * PER_REPLICA_OF_SHARD,
                shards * (PER_SHARD_IN_METADATA + load.consumerGroups() * PER_POSITION));
    }

    double total() {
        return logFiles + producers + shards + metadata;
    }

    /** Returns the heap of a server that needs some bytes for its caches and requests. */
    double heapWith(double workingBytes) {
        return Math.max(workingBytes + total() * HEAP_PER_STATE_BYTE, metadata * HEAP_PER_METADATA_BYTE);
    }
}

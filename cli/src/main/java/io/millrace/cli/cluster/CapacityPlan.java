package io.millrace.cli.cluster;

import java.time.Duration;
import java.util.Optional;

/**
 * What a load needs, from the figures of docs/operate/sizing.md. Pure. MB is 10^6 bytes.
 *
 * @param cores cores of all servers together when nothing is down, at {@link #BUSY} of their time
 * @param diskPerServer bytes on each server's disk, filled up to {@link #FULL} when all retention is used
 * @param diskWritesPerServer bytes per second that each server writes to its disk
 * @param memoryPerServer bytes of each server
 * @param networkPerServer bytes per second that the busiest direction of each server carries
 * @param servers number of servers, a multiple of three
 * @param groupsPerThreeServers setting cluster.groups-per-three-nodes
 * @param shardsNeeded shards that the write rate needs by the default profile
 * @param replacement the time in which an empty disk is filled, or empty if writers outpace the copy
 */
record CapacityPlan(
        double cores,
        double diskPerServer,
        double diskWritesPerServer,
        double memoryPerServer,
        double networkPerServer,
        int servers,
        int groupsPerThreeServers,
        int shardsNeeded,
        StateHeap state,
        Optional<Duration> replacement) {

    /** CPU seconds of all three replicas per GB that is written in blocks of 8 KB and packed (bench storage, on warm JVMs: 39 to 40). */
    static final double CPU_PER_GB_WRITTEN = 40;

    /** CPU seconds per GB pushed to a reader (bench subscribe: 0.9). */
    static final double CPU_PER_GB_READ = 0.9;

    /** Cores that servers use for nothing but being there (bench shards, 20,000 open: 0.17 to 0.23). */
    static final double IDLE_CORES_PER_THREE = 0.2;

    /** A third of the servers may be down, and bursts come. */
    static final double BUSY = 0.5;

    /** Writes slow down at 85 % of the disk. */
    static final double FULL = 0.7;

    /** Bytes on disk for each byte of data (bench storage: 1.01), with room for the log and for dead records in packs. */
    static final double DISK_PER_BYTE = 1.15;

    /** A replica writes each byte to the log and to a pack (bench storage: 2.03 to 2.07). */
    static final double DISK_WRITES_PER_BYTE = 2.1;

    /** What one replica group writes with fsync; less than half of what it does when three servers and the writer share two cores. */
    static final double MB_PER_GROUP = 40;

    /** What a leader sends to other servers and to readers, on the slowest network that is usual: 1 Gbit/s. */
    static final double MB_SENT_BY_LEADER = 100;

    private static final int REPLICAS = 3;
    private static final double MB = 1e6;
    private static final double BASE_MEMORY = 1.5e9;
    private static final double MEMORY_PER_GROUP = 0.12e9;
    private static final double SHARD_BYTES = 1e6;

    /**
     * What is asked for.
     *
     * @param writeBytes bytes written per second
     * @param shards open shards; 0 = as many as the rate needs
     * @param retention how long records are kept
     * @param consumers readers of everything
     * @param coresPerServer cores of a server
     * @param diskPerServer bytes of a server's disk; 0 = any
     * @param producers producer instances that write to each shard within a day
     * @param consumerGroups groups that keep a position in each shard
     * @param copyRate the setting raft.copy-rate, in bytes per second
     */
    record Load(
            double writeBytes,
            int shards,
            Duration retention,
            int consumers,
            int coresPerServer,
            double diskPerServer,
            int producers,
            int consumerGroups,
            double copyRate) {}

    static CapacityPlan of(Load load) {
        double gigabytes = load.writeBytes() / 1e9;
        double busy = gigabytes * (CPU_PER_GB_WRITTEN + CPU_PER_GB_READ * load.consumers());
        double stored = load.writeBytes() * load.retention().toSeconds() * REPLICAS * DISK_PER_BYTE / FULL;
        int byCpu = (int) Math.ceil((busy / BUSY + IDLE_CORES_PER_THREE) / load.coresPerServer());
        int byDisk = load.diskPerServer() == 0 ? 0 : (int) Math.ceil(stored / load.diskPerServer());
        int servers = threes(Math.max(byCpu, byDisk));
        int sets = servers / REPLICAS;
        double ofSet = load.writeBytes() / sets;
        // A leader takes every byte once, sends it to two others and to each reader; a follower takes it once.
        double sent = ofSet * (REPLICAS - 1 + load.consumers());
        boolean oneIsEnough = ofSet <= MB_PER_GROUP * MB && sent <= MB_SENT_BY_LEADER * MB;
        int groups = oneIsEnough ? 1 : threes((int) Math.ceil(ofSet / MB / MB_PER_GROUP));
        int needed = (int) Math.max(1, Math.ceil(load.writeBytes() / SHARD_BYTES));
        int shards = Math.max(load.shards(), needed);
        double records = ofSet * load.retention().toSeconds();
        StateHeap state = StateHeap.of(load, shards, sets, groups, records);
        // The heap is half of the memory.
        double memory = 2 * state.heapWith((BASE_MEMORY + groups * MEMORY_PER_GROUP) / 2);
        double network = oneIsEnough ? sent : Math.max(ofSet, sent / REPLICAS);
        return new CapacityPlan(
                busy / BUSY + IDLE_CORES_PER_THREE * sets,
                stored / servers,
                ofSet * DISK_WRITES_PER_BYTE,
                memory,
                network,
                servers,
                groups,
                needed,
                state,
                replacement(records, ofSet, groups, load.copyRate()));
    }

    /**
     * A server copies two replica groups at a time, and they may have the same sender. It fetches the newest records first, so old
     * ones expire unfetched as fast as writers add new ones.
     */
    private static Optional<Duration> replacement(double records, double writeBytes, int groups, double copyRate) {
        double writtenDuringCopy = writeBytes / groups * Math.min(groups, 2);
        return writtenDuringCopy >= copyRate
                ? Optional.empty()
                : Optional.of(Duration.ofSeconds((long) Math.ceil(records / copyRate)));
    }

    private static int threes(int atLeast) {
        return Math.max(1, (atLeast + REPLICAS - 1) / REPLICAS) * REPLICAS;
    }
}

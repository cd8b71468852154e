package io.millrace.node.job.clean;

/** The retained records of a partition, as the planner measures them. All offsets are those of the partition. */
interface PartitionLog {

    long start();

    /** Returns the offset after the last stable record. */
    long end();

    /** Returns the first offset that arrived at this time or later, or the end if there is none. */
    long offsetAt(long millis);

    /** Estimates the stored size of the offsets from one up to another. */
    long bytes(long from, long to);
}

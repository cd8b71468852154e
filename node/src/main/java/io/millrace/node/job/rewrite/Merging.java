package io.millrace.node.job.rewrite;

/** Whether a rewrite may combine the remaining records of several blocks. */
public enum Merging {
    /** Every record keeps its arrival time. */
    NONE,

    /** Small Kafka batches that have the same codec and arrived within seconds become one, with the last arrival time. */
    SMALL_BATCHES
}

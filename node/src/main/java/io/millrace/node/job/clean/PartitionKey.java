package io.millrace.node.job.clean;

/** Identifies a partition. */
record PartitionKey(long streamUid, int number) {

    static PartitionKey of(LedChain chain) {
        return new PartitionKey(chain.stream().uid(), chain.number());
    }
}

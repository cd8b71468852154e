package io.millrace.node.job.clean;

/** Identifies a partition. */
record PartitionKey(long streamUid, String streamName, int number) {

    static PartitionKey of(LedChain chain) {
        return new PartitionKey(chain.stream().uid(), chain.stream().name(), chain.number());
    }
}

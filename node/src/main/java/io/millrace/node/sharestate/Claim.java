package io.millrace.node.sharestate;

/** What one response may still lock, in all its partitions together. One thread. */
public final class Claim {
    private final Holder holder;
    private final int maxRecords;
    private final boolean wholeBatches;
    private long records;
    private boolean isolated;

    /** @param wholeBatches whether the number of records may be exceeded to finish a batch */
    public Claim(Holder holder, int maxRecords, boolean wholeBatches) {
        this.holder = holder;
        this.maxRecords = maxRecords;
        this.wholeBatches = wholeBatches;
    }

    public boolean isEmpty() {
        return records == 0;
    }

    Holder holder() {
        return holder;
    }

    boolean isFull() {
        return isolated || records >= maxRecords;
    }

    /** Returns how many more records may be taken from a batch that was begun before the claim was full. */
    long room() {
        if (isolated) {
            return 0;
        }
        return wholeBatches ? Long.MAX_VALUE : maxRecords - records;
    }

    /** @param alone whether the response must have no other records */
    void add(long count, boolean alone) {
        records += count;
        isolated = alone;
    }
}

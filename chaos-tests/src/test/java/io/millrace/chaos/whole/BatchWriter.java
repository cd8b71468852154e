package io.millrace.chaos.whole;

/** A client that writes batches, and enters each record with its outcome in the journal. For one thread at a time. */
interface BatchWriter extends AutoCloseable {
    /** Writes the next batch, and returns whether all of it was acknowledged. */
    boolean write();

    @Override
    void close();
}

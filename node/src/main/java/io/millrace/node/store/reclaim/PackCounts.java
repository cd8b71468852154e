package io.millrace.node.store.reclaim;

import java.util.concurrent.atomic.LongAdder;

/** Counts the packs that one store has made since the process started. Thread-safe. */
public final class PackCounts {

    private final LongAdder writtenBytes = new LongAdder();
    private final LongAdder adoptedFiles = new LongAdder();

    public long writtenBytes() {
        return writtenBytes.sum();
    }

    public long adoptedFiles() {
        return adoptedFiles.sum();
    }

    void wrote(long bytes) {
        writtenBytes.add(bytes);
    }

    void adopted() {
        adoptedFiles.increment();
    }
}

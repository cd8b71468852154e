package io.millrace.delivery.shard;

import io.millrace.delivery.destination.TableSink;
import java.util.function.BooleanSupplier;

/** Runs the compaction of a table in tasks of its own, one at a time, so that no commit waits for it. Thread-safe. */
final class Compactor {

    private final TableSink sink;
    private final DeliveryParts parts;
    private final BooleanSupplier isAllowed;

    private boolean isRunning;
    private boolean isWanted;
    private boolean isClosed;

    Compactor(TableSink sink, DeliveryParts parts, BooleanSupplier isAllowed) {
        this.sink = sink;
        this.parts = parts;
        this.isAllowed = isAllowed;
    }

    /** Says that the table may have files to merge. */
    void wake() {
        if (isAllowed.getAsBoolean()) {
            next(false, true);
        }
    }

    private void next(boolean hasEnded, boolean hasWork) {
        synchronized (this) {
            isRunning &= !hasEnded;
            isWanted |= hasWork;
            if (isRunning || !isWanted || isClosed) {
                return;
            }
            isRunning = true;
            isWanted = false;
        }
        parts.writers().execute(() -> next(true, sink.compact(parts.memory())));
    }

    /** A merge that has begun may still be committed. */
    synchronized void close() {
        isClosed = true;
    }
}

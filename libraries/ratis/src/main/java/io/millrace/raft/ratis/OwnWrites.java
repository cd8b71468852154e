package io.millrace.raft.ratis;

import org.jspecify.annotations.Nullable;

/**
 * Lets a thread write and sync the entries that it has appended, instead of waking the log's worker. Such a thread must belong to one
 * replica group, because the disk can hang. It must never be interrupted, because that would close the log's file.
 */
public final class OwnWrites {

    private static final ScopedValue<OwnWrites> CURRENT = ScopedValue.newInstance();

    private @Nullable Runnable deferred;

    private OwnWrites() {}

    /** Runs an append to one log, and then its writes, when the append has released its locks. */
    public static void after(Runnable append) {
        OwnWrites writes = new OwnWrites();
        try {
            ScopedValue.where(CURRENT, writes).run(append);
        } finally {
            if (writes.deferred != null) {
                writes.deferred.run();
            }
        }
    }

    /** Returns whether the calling thread will run the task, which writes all queued entries. */
    public static boolean defer(Runnable write) {
        if (!CURRENT.isBound()) {
            return false;
        }
        CURRENT.get().deferred = write;
        return true;
    }
}

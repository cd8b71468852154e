package io.millrace.node.store.reclaim.plan;

import java.util.ArrayList;
import java.util.List;

/**
 * Chooses the log files of one job from those that are offered, oldest first. A batch has either files that need no rewrite, which are
 * due at once, or files to rewrite, which wait until they fill a pack. Not thread-safe.
 *
 * @param <F> what the caller calls a file
 */
public final class LogBatch<F> {

    /** Limits the memory of a job whose files each have many shards. */
    private static final int MAX_PARTS = 500_000;

    /**
     * How many files that wait for spare space are passed over. A checkpoint makes all files wait, and reading them
     * all would be futile.
     */
    private static final int MAX_SKIPPED_FILES = 16;

    private final long packBytes;
    private final List<F> unchanged = new ArrayList<>();
    private final List<F> rewritten = new ArrayList<>();
    private long bytes;
    private int parts;
    private int skipped;
    private boolean full;

    /** What it takes to get rid of a file. */
    public enum Work {
        /** Its blocks are in packs already. */
        RETIRE,
        REWRITE
    }

    /**
     * What is known about a file.
     *
     * @param shared whether the log or a checkpoint has a link to it, so that deleting it frees nothing
     * @param freeBytes the space that a job on this file may use
     */
    public record Offer(Work work, long fileBytes, long liveBytes, int parts, boolean shared, long freeBytes) {

        /** A batch is on disk twice for a moment, which should not take a small disk to where writers are slowed down. */
        long room() {
            return freeBytes / (shared ? 2 : 8);
        }
    }

    public LogBatch(long packBytes) {
        this.packBytes = packBytes;
    }

    /** Takes a file or passes over it, and returns whether later files may still be taken. */
    public boolean offer(F file, Offer offer) {
        long limit = Math.min(offer.room(), packBytes);
        if (offer.work == Work.RETIRE) {
            unchanged.add(file);
            return true;
        }
        if (!unchanged.isEmpty()) {
            return false;
        }
        bytes += Math.min(offer.liveBytes, offer.fileBytes);
        parts += offer.parts;
        if (!rewritten.isEmpty() && (bytes > limit || parts > MAX_PARTS)) {
            full = true;
            return false;
        }
        if (bytes > offer.room() && offer.shared) {
            bytes = 0;
            parts = 0;
            return ++skipped <= MAX_SKIPPED_FILES;
        }
        rewritten.add(file);
        return true;
    }

    public List<F> files() {
        return List.copyOf(unchanged.isEmpty() ? rewritten : unchanged);
    }

    /** Returns whether the files have blocks to copy. */
    public boolean rewrites() {
        return unchanged.isEmpty();
    }

    /** Returns whether the files should not wait for more. */
    public boolean isDue() {
        return full || !unchanged.isEmpty();
    }
}

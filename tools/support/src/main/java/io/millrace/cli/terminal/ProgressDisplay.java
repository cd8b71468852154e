package io.millrace.cli.terminal;

import java.util.function.Supplier;

/** Shows how far a long work has come. May be updated from several threads. */
public interface ProgressDisplay extends AutoCloseable {

    /** Shows nothing. */
    ProgressDisplay NONE = new ProgressDisplay() {
        @Override
        public void update(long done, long total, Supplier<String> remark) {}

        @Override
        public void close() {}
    };

    /** What is counted. */
    enum Unit {
        /** Things: written with thousands separators. */
        ITEMS,
        /** Bytes: written in the largest fitting unit. */
        BYTES
    }

    /**
     * Tells how far the work is; cheap enough to be called for every record.
     *
     * @param total what {@code done} will be at the end, or 0 when nobody knows
     * @param remark shown behind the numbers
     */
    default void update(long done, long total, String remark) {
        update(done, total, () -> remark);
    }

    /** Is like the other update, for a remark that takes work. It is asked for on this thread, and only if it is shown. */
    void update(long done, long total, Supplier<String> remark);

    /** Removes the display until the next update, so that other output can take its line. */
    default void clear() {}

    /** Removes the display. */
    @Override
    void close();
}

package io.millrace.mirror.cluster;

import java.util.HashMap;
import java.util.Map;

/**
 * Positions that wait for the records that were written before them. One thread.
 *
 * <p>An application writes its outputs before it stores its position, and nobody knows into which streams. A position that is copied
 * ahead of those outputs would lose them in a forced promotion. So the positions are read first, then the ends of all sources, and the
 * positions are stored when every copy has reached that end. An open transaction of any producer delays this, because the committed
 * records behind it cannot be read yet.
 */
final class HeldPositions {
    private final Positions positions;
    private final long readNanos;

    /** The first state of each source that was seen after the positions. */
    private final Map<String, StreamState> goals = new HashMap<>();

    HeldPositions(Positions positions, long readNanos) {
        this.positions = positions;
        this.readNanos = readNanos;
    }

    Positions positions() {
        return positions;
    }

    long readNanos() {
        return readNanos;
    }

    /** Returns whether the positions wait for a stream, after a step that began when they had been read. */
    boolean waitsFor(StreamCopy.Step step) {
        StreamState goal = goals.merge(
                step.copy().name(),
                step.source(),
                (known, now) -> known.layout().getStreamUid() == now.layout().getStreamUid() ? known : now);
        return !step.copy().hasAllOf(goal);
    }
}

package io.millrace.raft.checkpoint;

import io.millrace.common.env.TimeSource;
import java.time.Duration;

/**
 * Divides a long copy into rounds, each with a checkpoint of its own. A checkpoint keeps expired records on the sender's disk, and the
 * one that is installed also keeps the log that follows it. So the receiver gives a checkpoint up after a while, keeps the records that
 * it has downloaded, and opens a newer one.
 *
 * <p>The first round is short, and tries to finish. If it cannot, <em>bulk</em> rounds follow, which hold no log. When one of them has
 * downloaded everything, another round tries to finish with what was written meanwhile. A round ends only between files of records, and
 * only after it has spent most of its time on them, so a copy advances however long the rest of a round takes. One thread.
 */
final class CopyRounds {
    private static final int FIRST_ROUND_DIVISOR = 10;
    private static final int MIN_WORK_PER_OVERHEAD = 4;

    /** One is not enough, because the remainder grows once when the size of the packs becomes known. */
    private static final int MAX_FRUITLESS_ROUNDS = 2;

    private final TimeSource time;
    private final long roundNanos;
    private long limitNanos;
    private boolean isBulk;
    private long beganNanos;
    private long workNanos;
    private long workingSinceNanos;
    private long lastRemainder = Long.MAX_VALUE;
    private int fruitlessRounds;

    CopyRounds(TimeSource time, Duration round) {
        this.time = time;
        roundNanos = round.toNanos();
        limitNanos = roundNanos / FIRST_ROUND_DIVISOR;
    }

    void begin() {
        beganNanos = time.monotonicNanos();
        workNanos = 0;
    }

    boolean isBulk() {
        return isBulk;
    }

    /** Notes that the download of records begins or continues after other work. */
    void working() {
        workingSinceNanos = time.monotonicNanos();
    }

    /** Notes that a file of records is complete, and returns whether the round has lasted long enough. */
    boolean isOverAfterFile() {
        long now = time.monotonicNanos();
        workNanos += now - workingSinceNanos;
        workingSinceNanos = now;
        long elapsed = now - beganNanos;
        return elapsed >= limitNanos && workNanos >= MIN_WORK_PER_OVERHEAD * (elapsed - workNanos);
    }

    /** Ends a round that has left some bytes. It was fruitless if writers have added nine tenths of what it has received. */
    void interrupted(long receivedBytes, long remainder) {
        fruitlessRounds = lastRemainder - remainder > receivedBytes / 10 ? 0 : fruitlessRounds + 1;
        lastRemainder = remainder;
        isBulk = true;
        limitNanos = roundNanos;
    }

    /** Ends a bulk round that has left nothing. */
    void exhausted() {
        isBulk = false;
    }

    boolean isStalled() {
        return fruitlessRounds >= MAX_FRUITLESS_ROUNDS;
    }
}

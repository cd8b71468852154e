package io.millrace.raft.monitor;

import io.millrace.common.env.AwakeTime;
import io.millrace.common.env.TimeSource;
import io.millrace.common.id.GroupId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Finds leaders that have commands waiting and commit nothing. Asked about each group in each round of the watchdog; time that the process
 * itself stood still does not count. One thread.
 */
final class StuckCommits {

    /** Of the watchdog's rounds, generously. */
    private static final Duration ROUND = Duration.ofSeconds(5);

    private final TimeSource time;
    private final long limitNanos;
    private final Map<GroupId, Commit> commits = new HashMap<>();

    StuckCommits(TimeSource time, Duration limit) {
        this.time = new AwakeTime(time, ROUND);
        limitNanos = limit.toNanos();
    }

    /** @param waiting it leads and has commands waiting */
    boolean isStuck(GroupId group, boolean waiting, long commitIndex) {
        long now = time.monotonicNanos();
        Commit before = commits.get(group);
        if (!waiting || before == null || before.index != commitIndex) {
            commits.put(group, new Commit(commitIndex, now));
            return false;
        }
        return now - before.sinceNanos > limitNanos;
    }

    /** Begins to count anew. */
    void reset(GroupId group) {
        commits.remove(group);
    }

    private record Commit(long index, long sinceNanos) {}
}

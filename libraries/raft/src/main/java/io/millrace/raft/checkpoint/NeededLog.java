package io.millrace.raft.checkpoint;

import io.millrace.common.env.TimeSource;
import io.millrace.common.id.GroupId;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the log for the members that copy a checkpoint, because a group that writes fast would otherwise purge its log past every
 * checkpoint before it is installed. A hold begins at the checkpoint's index, and then follows the index that the member reports. It
 * ends when the member has caught up, when the log outgrows its budget, or when the member is gone.
 *
 * <p>The member does not renew its hold: it answers its leader's Raft requests during the download and the installation, however long
 * they take. So this also serves joining members. Thread-safe.
 */
public final class NeededLog {
    private static final Logger LOG = LoggerFactory.getLogger(NeededLog.class);

    private final TimeSource time;
    private final Duration maxSilence;
    private final Map<GroupId, Map<String, Hold>> holds = new HashMap<>();

    private record Hold(long index, long heardNanos) {}

    /**
     * What a replica knows of the other members.
     *
     * @param commits the commit indexes that they have reported. That of a member that has lost its disk may be from before the loss.
     * @param answering those that have just answered this replica, if it leads
     * @param recentIndex a member that has reached this index needs no hold
     */
    public record Members(Map<String, Long> commits, Set<String> answering, long recentIndex) {}

    NeededLog(TimeSource time, Duration maxSilence) {
        this.time = time;
        this.maxSilence = maxSilence;
    }

    /** Keeps the entries after an index for a member, in place of its earlier hold. */
    synchronized void hold(GroupId group, String member, long index) {
        of(group).put(member, new Hold(index, time.monotonicNanos()));
    }

    /** Notes that a member is alive. */
    synchronized void heard(GroupId group, String member) {
        of(group).computeIfPresent(member, (id, hold) -> new Hold(hold.index, time.monotonicNanos()));
    }

    synchronized void release(GroupId group, String member) {
        of(group).remove(member);
    }

    private Map<String, Hold> of(GroupId group) {
        return holds.computeIfAbsent(group, id -> new HashMap<>());
    }

    public synchronized boolean isHeld(GroupId group) {
        return !of(group).isEmpty();
    }

    /**
     * Advances or ends the holds of a group, and returns the lowest index after which its log must be kept.
     *
     * @param affordable says whether the entries after an index are within the budget
     */
    public synchronized OptionalLong review(GroupId group, Members members, LongPredicate affordable) {
        long now = time.monotonicNanos();
        Map<String, Hold> remaining = new HashMap<>();
        of(group).forEach((member, hold) -> {
            long reached = Math.max(hold.index, members.commits.getOrDefault(member, -1L));
            long heard = members.answering.contains(member) ? now : hold.heardNanos;
            boolean hasCaughtUp = reached > hold.index && reached >= members.recentIndex;
            if (hasCaughtUp || now - heard > maxSilence.toNanos()) {
                return;
            }
            if (affordable.test(reached)) {
                remaining.put(member, new Hold(reached, heard));
            } else {
                LOG.warn(
                        "{}: the log after index {} has grown too large to be kept for {}, which will copy the newer records too",
                        group,
                        reached,
                        member);
            }
        });
        holds.put(group, remaining);
        return remaining.values().stream().mapToLong(Hold::index).min();
    }
}

package io.millrace.raft.monitor;

import io.millrace.common.env.Environment;
import io.millrace.common.file.SpaceBudget;
import io.millrace.common.log.LogPosition;
import io.millrace.raft.FatalHandler;
import io.millrace.raft.RaftTuning;
import io.millrace.raft.checkpoint.NeededLog;
import io.millrace.raft.log.LogFailure;
import io.millrace.raft.log.LogFiles;
import io.millrace.raft.replica.DivisionHandle;
import io.millrace.raft.replica.HostedGroup;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the state of each group durable now and then, and cuts its log behind. On the host's thread {@code
 * raft-flush-…}: never on the updater thread, which would stop applying meanwhile.
 *
 * <p>Ratis' own way, a snapshot request, is not used: it drains the updater and does nothing when the state is as
 * durable as it is applied. The rule that it keeps is kept here: the log never begins after what is durable.
 */
public final class LogKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(LogKeeper.class);

    /** Ratis holds about 260 bytes of heap for each entry. The groups of a server share this number equally. */
    private static final long MAX_CATCH_UP_ENTRIES = 500_000;

    /** The same for the entries that are kept while no member is behind. */
    private static final long MAX_KEPT_ENTRIES = 100_000;

    /** The same for the entries that follow checkpoints. Only the groups that are being copied share this number. */
    private static final long MAX_HELD_ENTRIES = 500_000;

    /** A member that has answered within this time counts as answering. */
    private static final long ANSWER_MILLIS = 10_000;

    private final SpaceBudget space;
    private final Supplier<Collection<HostedGroup<?>>> groups;
    private final RaftTuning.FlushPolicy policy;
    private final Environment env;
    private final FatalHandler fatal;
    private final StuckFollowers stuck = new StuckFollowers();
    private final NeededLog needed;

    /** Makes a keeper; {@code needed} says after which index a group's log is wanted by a member being rebuilt. */
    public LogKeeper(
            Supplier<Collection<HostedGroup<?>>> groups,
            RaftTuning.FlushPolicy policy,
            SpaceBudget space,
            Environment env,
            FatalHandler fatal,
            NeededLog needed) {
        this.needed = needed;
        this.space = space;
        this.groups = groups;
        this.policy = policy;
        this.env = env;
        this.fatal = fatal;
    }

    /** One round over all groups. */
    public void run() {
        for (HostedGroup<?> group : groups.get()) {
            if (group.handle().division() != null) {
                keep(group);
            }
        }
    }

    private void keep(HostedGroup<?> group) {
        try {
            if (group.progress().wantsFlush(policy)) {
                flush(group);
            }
            purge(group);
        } catch (IOException | RuntimeException e) {
            report(group, e);
        }
    }

    /** Makes all that is applied durable. */
    public void flush(HostedGroup<?> group) {
        group.progress().flushBegins();
        group.machine().flush();
    }

    private void purge(HostedGroup<?> group) throws IOException {
        // This is read first, because a listed file that is not applied yet may be truncated.
        long applied = group.machine().applied().index();
        LogFiles files = LogFiles.list(group.progress().directory());
        group.handle().logBytes(files.bytes());
        Division division = group.handle().division();
        long corrupt = division == null ? -1 : stuck.corruptThrough(group, division, files);
        if (corrupt >= 0) {
            flush(group);
            group.machine().recordsMayBeLost();
        }
        group.machine().publishDurable();
        long given = group.machine().keptFiles().give(files, applied);
        if (division == null || !group.machine().hasSnapshot()) {
            return;
        }
        long durable = group.progress().durable().index();
        division.getRaftLog().updateSnapshotIndex(group.machine().takeSnapshot());
        long safe = Math.min(Math.min(durable, given), heldForCopies(group, division, files));
        // An interrupted purge is finished, because nobody knows any longer what precedes its files.
        long unwanted = Math.max(
                group.progress().discardThrough(), group.machine().beforeLog().index());
        long upTo = Math.max(
                files.purgeUpTo(
                        Math.min(safe, reachedByAll(group, division, files)),
                        applied - MAX_KEPT_ENTRIES / Math.max(1, groups.get().size()),
                        policy,
                        env.time().wallMillis()),
                files.discardUpTo(unwanted, safe));
        if (corrupt <= safe) {
            upTo = Math.max(upTo, corrupt);
        }
        if (upTo >= 0) {
            cut(group, division, upTo);
        }
    }

    /**
     * Returns the index of the slowest member that can still catch up from this log. Followers keep the log for it too, because one of
     * them may lead when it returns. The log's files keep deleted records on disk, so this needs spare space.
     */
    private long reachedByAll(HostedGroup<?> group, Division division, LogFiles files) {
        if (space.available(SpaceBudget.Priority.SPARE) == 0) {
            return Long.MAX_VALUE;
        }
        Map<String, Long> commits = DivisionHandle.commitIndexes(division);
        long maxEntries = MAX_CATCH_UP_ENTRIES / Math.max(1, groups.get().size());
        return group.handle().voters().stream()
                .mapToLong(member -> commits.getOrDefault(member.getId().toString(), -1L))
                .filter(reached ->
                        files.canServe(reached, maxEntries, policy, env.time().wallMillis()))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /**
     * Returns the index after which members that copy a checkpoint need the log. Giving such a hold up costs another copy, so it may use
     * all spare space, and as much as any other member's where there is none.
     */
    private long heldForCopies(HostedGroup<?> group, Division division, LogFiles files) {
        if (!needed.isHeld(group.group())) {
            return Long.MAX_VALUE;
        }
        long holding = groups.get().stream()
                .filter(other -> needed.isHeld(other.group()))
                .count();
        long maxEntries = MAX_HELD_ENTRIES / Math.max(1, holding);
        long maxBytes = space.available(SpaceBudget.Priority.SPARE) > 0 ? Long.MAX_VALUE : policy.catchUpLogBytes();
        Set<String> answering = division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
                .filter(follower -> follower.getLastRpcElapsedTimeMs() < ANSWER_MILLIS)
                .map(follower -> follower.getId().getId().toStringUtf8())
                .collect(Collectors.toSet());
        NeededLog.Members members =
                new NeededLog.Members(DivisionHandle.commitIndexes(division), answering, files.newestStart());
        return needed.review(group.group(), members, index -> files.after(index).isWithin(maxEntries, maxBytes))
                .orElse(Long.MAX_VALUE);
    }

    private static void cut(HostedGroup<?> group, Division division, long upTo) throws IOException {
        LOG.debug("{}: purging the log up to {}", group.group(), upTo);
        TermIndex last = division.getRaftLog().getTermIndex(upTo);
        if (last != null) {
            group.machine().cutAfter(new LogPosition(last.getTerm(), last.getIndex()));
        }
        group.handle().purge(division.getRaftLog(), upTo);
    }

    /** A group that was removed meanwhile fails here too, and the watchdog reports one that has closed itself. */
    private void report(HostedGroup<?> group, Exception e) {
        Division division = group.handle().division();
        if (division != null && division.getInfo().isAlive() && group.progress().failed()) {
            String what = LogFailure.isDiskFull(e)
                    ? LogFailure.describe(group.group(), group.progress().directory(), e)
                    : "making the state of " + group.group() + " durable failed: check the disk and restart";
            fatal.fatal(what, e);
        }
    }
}

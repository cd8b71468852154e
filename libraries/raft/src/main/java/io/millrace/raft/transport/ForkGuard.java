package io.millrace.raft.transport;

import io.millrace.common.env.TimeSource;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.FatalHandler;
import io.millrace.raft.RaftMember;
import io.millrace.raft.replica.HostedGroup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.server.RaftServer.Division;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica from following a leader that lacks committed entries. Raft assumes that disks never go back in time.
 * A server that is started from an old disk snapshot breaks that: with a member that was away, it elects a leader that
 * begins another history, and Ratis would make the last complete replica follow it.
 *
 * <p>Terms never decrease along a log. So if the entry (t, i) is committed, no later leader has a higher term at or
 * before i, or a lower term at or after i. Every message is checked for that. But both histories may also use the same
 * term, and then Raft's messages cannot tell them apart. So a replica that has been out of touch first asks the leader
 * who proposed its last committed entry.
 *
 * <p>A replica that sees a contradiction rejects the message, leaves a marker, and ends the process, which does not
 * start again while the marker exists. Thread-safe.
 */
public final class ForkGuard {
    private static final Logger LOG = LoggerFactory.getLogger(ForkGuard.class);

    /** No server is restarted from a snapshot in less time, and an ordinary election is not delayed by a question. */
    private static final Duration OUT_OF_TOUCH = Duration.ofSeconds(3);

    /** The first entry of a term has no proposer, so the search goes back over this many elections. */
    private static final int MAX_SKIPPED_ENTRIES = 100;

    private final PeerProbe probe;
    private final BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints;
    private final TimeSource time;
    private final Map<GroupId, Long> checkedNanos = new ConcurrentHashMap<>();
    private final Path storageDir;
    private final FatalHandler fatal;
    private final Set<GroupId> forked = ConcurrentHashMap.newKeySet();

    public ForkGuard(
            Path storageDir,
            PeerProbe probe,
            BiFunction<NodeId, List<RaftMember>, Optional<String>> endpoints,
            TimeSource time,
            FatalHandler fatal) {
        this.probe = probe;
        this.endpoints = endpoints;
        this.time = time;
        this.storageDir = storageDir;
        this.fatal = fatal;
    }

    /** Fails if an earlier process found a fork in this group. */
    public static void requireNoFork(Path storageDir, GroupId group) throws IOException {
        if (Files.exists(marker(storageDir, group))) {
            throw new IOException(advice(group));
        }
    }

    /** Returns whether an append or a request to install a checkpoint may reach Ratis. This may wait for the leader. */
    boolean admits(HostedGroup<?> group, Object message) {
        if (message instanceof AppendEntriesRequestProto append) {
            check(
                    group,
                    append.getServerRequest(),
                    append.getLeaderTerm(),
                    committed -> contradicts(committed, append));
        } else if (message instanceof InstallSnapshotRequestProto install && install.hasNotification()) {
            TermIndexProto first = install.getNotification().getFirstAvailableTermIndex();
            check(
                    group,
                    install.getServerRequest(),
                    install.getLeaderTerm(),
                    committed -> contradicts(committed, first.getTerm(), first.getIndex()));
        }
        return !forked.contains(group.group());
    }

    private void check(
            HostedGroup<?> group, RaftRpcRequestProto header, long leaderTerm, Predicate<LogPosition> contradicted) {
        // The own term is read last, so it is at least that in which the entry was committed. A deposed leader may lack
        // it.
        LogPosition committed = committed(group);
        Division division = group.handle().division();
        if (division == null
                || forked.contains(group.group())
                || leaderTerm < Math.max(committed.term(), division.getInfo().getCurrentTerm())) {
            return;
        }
        Long last = checkedNanos.get(group.group());
        boolean outOfTouch = last == null || time.monotonicNanos() - last > OUT_OF_TOUCH.toNanos();
        if (committed.index() > 0
                && (contradicted.test(committed) || (outOfTouch && leaderLacks(group, header, committed)))
                && forked.add(group.group())) {
            raise(group.group(), committed, leaderTerm);
        }
        checkedNanos.put(group.group(), time.monotonicNanos());
    }

    /** Returns false if the leader cannot tell, because an earlier version or a shorter log must not stop the group. */
    private boolean leaderLacks(HostedGroup<?> group, RaftRpcRequestProto header, LogPosition committed) {
        Optional<LogEntryProto> own = LongStream.iterate(committed.index(), index -> index > 0, index -> index - 1)
                .limit(MAX_SKIPPED_ENTRIES)
                .mapToObj(group.handle()::entry)
                .takeWhile(Optional::isPresent)
                .flatMap(Optional::stream)
                .filter(LogEntryProto::hasStateMachineLogEntry)
                .findFirst();
        Optional<String> endpoint =
                endpoints.apply(new NodeId(header.getRequestorId().toStringUtf8()), group.members());
        DescribeReplicaResponse leader = probe.askForOrigin(
                        endpoint,
                        group.group(),
                        own.map(LogEntryProto::getIndex).orElse(0L))
                .exceptionally(silent -> DescribeReplicaResponse.getDefaultInstance())
                .join();
        return (leader.getLeads() && leader.getLastLogTerm() > 0 && leader.getLastLogIndex() < committed.index())
                || (own.isPresent()
                        && !leader.getEntryOrigin().isEmpty()
                        && !leader.getEntryOrigin().equals(origin(own.get())));
    }

    /** Each process proposes under a random ID, so two histories never have the same origin. */
    public static String origin(LogEntryProto entry) {
        var command = entry.getStateMachineLogEntry();
        return entry.getTerm() + "/"
                + HexFormat.of().formatHex(command.getClientId().toByteArray()) + "/" + command.getCallId();
    }

    private static LogPosition committed(HostedGroup<?> group) {
        LogPosition applied = group.machine().applied();
        LogPosition marked = group.committed().get();
        return marked.index() > applied.index() ? marked : applied;
    }

    private static boolean contradicts(LogPosition committed, AppendEntriesRequestProto append) {
        TermIndexProto previous = append.getPreviousLog();
        if (append.hasPreviousLog() && contradicts(committed, previous.getTerm(), previous.getIndex())) {
            return true;
        }
        for (LogEntryProto entry : append.getEntriesList()) {
            if (contradicts(committed, entry.getTerm(), entry.getIndex())) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether one log cannot have both the committed entry and an entry of that term at that index. */
    private static boolean contradicts(LogPosition committed, long term, long index) {
        return index >= 0
                && ((index <= committed.index() && term > committed.term())
                        || (index >= committed.index() && term < committed.term()));
    }

    private void raise(GroupId group, LogPosition committed, long leaderTerm) {
        String evidence = "The leader of term " + leaderTerm + " contradicts the entry " + committed.index()
                + " of term " + committed.term() + ".";
        try {
            DurableFiles.replace(marker(storageDir, group), evidence.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.error("{}: the fork could not be recorded", group, e);
        }
        fatal.fatal(advice(group) + ". " + evidence, null);
    }

    private static Path marker(Path storageDir, GroupId group) {
        return storageDir.resolve("diverged-" + group.value());
    }

    private static String advice(GroupId group) {
        return group
                + " has diverged: this server holds acknowledged data that the other members have lost, probably because"
                + " one of them was started from an old copy of its disk. This data directory has the last copy, so keep it,"
                + " and follow docs/operate/recovery.md#replicas-have-diverged";
    }
}

package io.millrace.raft.transport;

import io.millrace.common.env.TimeSource;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.proto.internal.v1.CommittedTerm;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import io.millrace.raft.FatalHandler;
import io.millrace.raft.RaftMember;
import io.millrace.raft.replica.HostedGroup;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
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
 * who proposed its last committed entry, and its last entry of all, whose commit it may have missed. A leader that does not
 * respond must not stop the group, so the replica follows it and keeps asking. Ratis removes no entry of the leader's own term
 * meanwhile. The leader also names the terms that it has committed, because its log may no longer reach back to those entries.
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
    private final Map<GroupId, List<Question>> unanswered = new ConcurrentHashMap<>();
    private final Set<GroupId> askingAgain = ConcurrentHashMap.newKeySet();

    /**
     * Asks whether the leader's log contains the replica's up to a position.
     *
     * @param index the index of the last proposal up to there, or 0 if the log no longer has one
     * @param origin that of the proposal; without an index, only its term and its proposer, if they are known
     */
    private record Question(LogPosition end, boolean isCommitted, long index, String origin) {

        /** An uncommitted entry may be replaced, but only by a leader and an entry of another term. */
        boolean isDeniedBy(DescribeReplicaResponse leader) {
            String theirs = leader.getEntryOrigin();
            boolean endsEarlier =
                    leader.getLeads() && leader.getLastLogTerm() > 0 && leader.getLastLogIndex() < end.index();
            boolean differs = !theirs.isEmpty() && !theirs.equals(origin);
            return isCommitted
                    ? endsEarlier || differs
                    : (endsEarlier && leader.getTerm() == end.term() && leader.getLastLogTerm() == end.term())
                            || (differs && theirs.startsWith(end.term() + "/"));
        }

        /** A term has one leader, whose process proposes under one ID. */
        boolean isDeniedBy(CommittedTerm theirs) {
            return (isCommitted && contradicts(end, theirs.getTerm(), theirs.getIndex()))
                    || (!theirs.getProposer().isEmpty()
                            && origin.startsWith(theirs.getTerm() + "/")
                            && !origin.startsWith(proposer(
                                    theirs.getTerm(), theirs.getProposer().toByteArray())));
        }
    }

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
        if (committed.index() > 0 && contradicted.test(committed)) {
            raise(group.group(), committed, leaderTerm);
        } else if (outOfTouch) {
            List<Question> questions = unanswered.computeIfAbsent(group.group(), id -> questions(group, committed));
            ask(group, header, leaderTerm, questions).join();
        } else {
            List<Question> questions = unanswered.get(group.group());
            if (questions != null && askingAgain.add(group.group())) {
                var unused = ask(group, header, leaderTerm, questions)
                        .whenComplete((done, failure) -> askingAgain.remove(group.group()));
            }
        }
        checkedNanos.put(group.group(), time.monotonicNanos());
    }

    private static List<Question> questions(HostedGroup<?> group, LogPosition committed) {
        List<Question> questions = new ArrayList<>();
        if (committed.index() > 0) {
            questions.add(lastProposal(group, committed.index(), 0)
                    .map(entry -> new Question(committed, true, entry.getIndex(), origin(entry)))
                    .orElseGet(() -> new Question(committed, true, 0, lastProposer(group))));
        }
        lastProposal(group, group.handle().lastEntry().getIndex(), Math.max(0, committed.index()))
                .map(entry -> new Question(
                        new LogPosition(entry.getTerm(), entry.getIndex()), false, entry.getIndex(), origin(entry)))
                .ifPresent(questions::add);
        return questions;
    }

    private static String lastProposer(HostedGroup<?> group) {
        return group.committed().terms().reversed().stream()
                .filter(term -> !term.getProposer().isEmpty())
                .findFirst()
                .map(term -> proposer(term.getTerm(), term.getProposer().toByteArray()))
                .orElse("");
    }

    private static Optional<LogEntryProto> lastProposal(HostedGroup<?> group, long upTo, long after) {
        return LongStream.iterate(upTo, index -> index > after, index -> index - 1)
                .limit(MAX_SKIPPED_ENTRIES)
                .mapToObj(group.handle()::entry)
                .takeWhile(Optional::isPresent)
                .flatMap(Optional::stream)
                .filter(LogEntryProto::hasStateMachineLogEntry)
                .findFirst();
    }

    /** Any response of a ready leader settles a question, because it can never tell more. */
    private CompletableFuture<Void> ask(
            HostedGroup<?> group, RaftRpcRequestProto header, long leaderTerm, List<Question> questions) {
        Optional<String> endpoint =
                endpoints.apply(new NodeId(header.getRequestorId().toStringUtf8()), group.members());
        CompletableFuture<Boolean> settled = CompletableFuture.completedFuture(true);
        for (Question question : questions) {
            settled = probe.askForOrigin(endpoint, group.group(), question.index())
                    .exceptionally(silent -> DescribeReplicaResponse.getDefaultInstance())
                    .thenCombine(settled, (leader, others) -> {
                        if (question.isDeniedBy(leader)
                                || leader.getTermsList().stream().anyMatch(question::isDeniedBy)) {
                            raise(group.group(), question.end(), leaderTerm);
                        }
                        return others && leader.getLeads();
                    });
        }
        return settled.thenAccept(all -> {
            if (all) {
                unanswered.remove(group.group(), questions);
            }
        });
    }

    /** Each process proposes under a random ID, so two histories never have the same origin. */
    public static String origin(LogEntryProto entry) {
        var command = entry.getStateMachineLogEntry();
        return proposer(entry.getTerm(), command.getClientId().toByteArray()) + command.getCallId();
    }

    private static String proposer(long term, byte[] clientId) {
        return term + "/" + HexFormat.of().formatHex(clientId) + "/";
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

    private void raise(GroupId group, LogPosition entry, long leaderTerm) {
        if (!forked.add(group)) {
            return;
        }
        String evidence = "The leader of term " + leaderTerm + " contradicts the entry " + entry.index() + " of term "
                + entry.term() + ".";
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

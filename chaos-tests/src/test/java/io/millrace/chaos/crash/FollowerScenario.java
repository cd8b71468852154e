package io.millrace.chaos.crash;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.testkit.FileSearch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * A deposed leader that votes for its successor, truncates its log, follows, falls behind, and installs a checkpoint.
 *
 * <p>The third server is down whenever records are promised, so each acknowledgment needed the follower's disk. A state first
 * starts alone, and must run with its own logs. A <em>witness</em> then joins it: a copy of the third server from before the
 * first record. The witness completes the majority but has nothing to give, so every record must come from the state.
 *
 * <p>A follower that has truncated a torn write waits for the successor, which alone could show that the write was not acknowledged.
 * The check ends that doubt as the recovery guide says, and then proves that no acknowledged record was in the tail.
 */
final class FollowerScenario implements Scenario {
    private static final String FOLLOWER = "follower";
    private static final String WITNESS = "witness";
    private static final String OTHER = "other";
    private static final String UNCOMMITTED = "a record that only the deposed leader has";

    @Override
    public Set<Step> covers() {
        return Set.of(Step.VOTE, Step.TRUNCATION, Step.INSTALLATION, Step.ROLL, Step.PURGE, Step.PACK);
    }

    @Override
    public Recording record(Site site, Optional<Recording> previous, Random random) throws IOException {
        try (Run run = new Run(site, random)) {
            run.found();
            run.strandTheLeader();
            run.electSuccessor();
            TraceRecorder recorder = run.beginTrace();
            run.follow();
            run.fallBehind();
            run.catchUp(recorder);
            return new Recording(
                    recorder.finish(), run.ledger, List.of(site.directory().resolve(WITNESS)));
        }
    }

    @Override
    public boolean check(Site site, Path state, Promises promises) throws IOException {
        passForTheOriginal(state.resolve(DATA));
        Path followerSettings = site.member(
                Integer.parseInt(promises.facts().get(FOLLOWER)), state.resolve(DATA), Site.SHORTEST_FLUSH_INTERVAL);
        Path witnessSettings =
                site.passiveMember(Integer.parseInt(promises.facts().get(WITNESS)), state.resolve(WITNESS));
        RecoveryCheck.Halfway begun;
        try (RunningServer follower = startWithoutDoubt(followerSettings);
                RunningServer witness = new RunningServer(witnessSettings)) {
            begun = RecoveryCheck.begin(follower, promises);
            witness.assertSound();
            if (witness.sum("millrace_checkpoint_received_bytes_total") == 0) {
                RecoveryCheck.finish(follower, begun);
                return true;
            }
        }
        // A leader keeps its log for half a minute after it has sent a checkpoint. A restart spares that wait.
        try (RunningServer follower = new RunningServer(followerSettings);
                RunningServer witness = new RunningServer(witnessSettings)) {
            follower.awaitReady();
            RecoveryCheck.finish(follower, begun);
            witness.assertSound();
        }
        return true;
    }

    /** An image stands for the same disk, but its files have other inodes. */
    private static void passForTheOriginal(Path data) throws IOException {
        FileTree.delete(data.resolve("raft/identity"));
    }

    private static RunningServer startWithoutDoubt(Path settings) throws IOException {
        RunningServer follower = startAlone(settings);
        List<Path> doubts = follower.files().doubts();
        if (doubts.isEmpty()) {
            return follower;
        }
        follower.close();
        for (Path doubt : doubts) {
            Files.delete(doubt);
        }
        return startAlone(settings);
    }

    private static RunningServer startAlone(Path settings) {
        RunningServer follower = new RunningServer(settings);
        try {
            follower.await("both replicas run without a peer", () -> follower.sum("millrace_raft_running") == 2);
            follower.assertSound();
            return follower;
        } catch (RuntimeException | AssertionError e) {
            follower.close();
            throw e;
        }
    }

    /** The three servers of one recording. Their roles follow from the first election. */
    private static final class Run implements AutoCloseable {
        private final Site site;
        private final Random random;
        private final RunningServer[] servers = new RunningServer[4];
        private final Path[] data = new Path[4];
        private Ledger ledger = Ledger.untraced(Promises.none());

        /** What the cluster acknowledged while the follower was down. */
        private Ledger missed = Ledger.untraced(Promises.none());

        private int follower;
        private int successor;
        private int third;

        Run(Site site, Random random) {
            this.site = site;
            this.random = random;
        }

        void found() throws IOException {
            for (int server = 1; server <= 3; server++) {
                data[server] = site.directory().resolve(Site.id(server));
                FileTree.delete(data[server]);
                start(server);
            }
            IntStream.rangeClosed(1, 3).forEach(server -> servers[server].awaitReady());
            load(1, ledger).create(Load.KEPT, Load.COMPACTED, OTHER);
            third = leader() % 3 + 1;
            servers[third].await("the third server has a log", () -> applied(third) > 0);
            stop(third);
            Image.read(data[third]).write(site.directory().resolve(WITNESS));
            passForTheOriginal(site.directory().resolve(WITNESS));
        }

        /** Leaves the leader with an entry that no other server has. */
        void strandTheLeader() {
            load(leader(), ledger).smallBlocks(0.3, Load.COMPACTED, OTHER);
            follower = leader();
            successor = 1 + 2 + 3 - follower - third;
            stop(successor);
            RunningServer leader = servers[follower];
            CompletableFuture<?> put = CompletableFuture.runAsync(
                    () -> leader.client().put(Load.KEPT, "key", UNCOMMITTED.getBytes(UTF_8)),
                    task -> new Thread(task).start());
            leader.await(
                    "the leader has appended the record",
                    () -> !FileSearch.filesWith(data[follower], UNCOMMITTED).isEmpty());
            stop(follower);
            assertThat(put.handle((result, failure) -> failure).join())
                    .as("the failure of a put without a majority")
                    .isNotNull();
        }

        /** The successor then starts again, so that it needs the follower's vote. */
        void electSuccessor() throws IOException {
            start(successor);
            start(third);
            servers[successor].awaitReady();
            load(successor, missed).put(Load.KEPT, 100);
            stop(third);
            stop(successor);
        }

        TraceRecorder beginTrace() throws IOException {
            Path home = site.directory().resolve(FOLLOWER);
            Image.read(data[follower]).write(home.resolve(DATA));
            passForTheOriginal(home.resolve(DATA));
            TraceRecorder recorder = new TraceRecorder(Trace.of(Image.read(home)));
            data[follower] = recorder.root().resolve(DATA);
            Promises promises = ledger.latest();
            promises.facts().put(FOLLOWER, Integer.toString(follower));
            promises.facts().put(WITNESS, Integer.toString(third));
            ledger = new Ledger(promises, recorder::position);
            return recorder;
        }

        void follow() throws IOException {
            start(follower);
            start(successor);
            servers[successor].awaitReady();
            promiseMissedRecords();
            load(successor, ledger).smallBlocks(1.5, Load.COMPACTED, OTHER);
        }

        void fallBehind() throws IOException {
            start(third);
            servers[third].awaitReady();
            stop(follower);
            long behind = applied(successor);
            Load load = load(successor, missed);
            load.smallBlocks(1, Load.COMPACTED, OTHER);
            load.largeBlocks(3, OTHER);
            long ahead = applied(successor);
            load.largeBlocks(2.2, OTHER);
            servers[successor].await(
                    "no log reaches back to index " + behind,
                    () -> IntStream.of(successor, third)
                            .allMatch(server -> servers[server].files().firstInRaftLog() > (behind + ahead) / 2));
        }

        void catchUp(TraceRecorder recorder) throws IOException {
            stop(third);
            start(follower);
            servers[follower].awaitReady();
            promiseMissedRecords();
            Load load = load(successor, ledger);
            long purges = Step.PURGE.countIn(recorder.trace());
            long packs = Step.PACK.countIn(recorder.trace());
            load.smallBlocks(2.3, Load.COMPACTED, OTHER);
            load.trickleUntil(
                    "the follower has purged and packed",
                    () -> Step.PURGE.countIn(recorder.trace()) > purges && Step.PACK.countIn(recorder.trace()) > packs);
            servers[follower].assertSound();
            stop(follower);
        }

        /** A follower that acknowledges an entry has all earlier ones, or a checkpoint with them. */
        private void promiseMissedRecords() {
            load(successor, ledger).put(Load.KEPT, 100);
            Promises earlier = missed.latest();
            ledger.milestone(promises -> earlier.records()
                    .forEach((topic, records) -> promises.of(topic).addAll(records)));
            missed = Ledger.untraced(Promises.none());
        }

        private int leader() {
            int[] leader = new int[1];
            RunningServer any = servers[1] == null ? servers[2] : servers[1];
            any.await("the group has a leader", () -> {
                leader[0] = IntStream.rangeClosed(1, 3)
                        .filter(server ->
                                servers[server] != null && servers[server].metric("millrace_raft_leader") == 1)
                        .findFirst()
                        .orElse(0);
                return leader[0] > 0;
            });
            return leader[0];
        }

        private long applied(int server) {
            return servers[server].metric("millrace_raft_applied_index");
        }

        private Load load(int server, Ledger acknowledged) {
            return new Load(servers[server], acknowledged, random);
        }

        private void start(int server) throws IOException {
            Duration flushInterval = Duration.ofSeconds(server == follower ? random.nextInt(1, 4) : 1);
            servers[server] = new RunningServer(site.member(server, data[server], flushInterval));
        }

        private void stop(int server) {
            RunningServer running = servers[server];
            servers[server] = null;
            if (running != null) {
                running.close();
            }
        }

        @Override
        public void close() {
            IntStream.rangeClosed(1, 3).forEach(this::stop);
        }
    }
}

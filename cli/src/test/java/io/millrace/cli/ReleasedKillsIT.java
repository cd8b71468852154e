package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.BalanceDescription.Move;
import io.millrace.client.MillraceClient;
import io.millrace.client.ReadRecord;
import io.millrace.client.TransactionDescription;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataProposer;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.proto.storage.v1.CoordinationRecord;
import io.millrace.raft.log.StoppedLog;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** This version takes over from three servers of a release that were killed under load, and has every acknowledged record. */
class ReleasedKillsIT {

    /** A release with a {@code killed.zip}, and a time shortly after the kill. */
    enum Killed {
        LEVEL_4(Release.FIRST, "2027-01-05T16:48:27Z"),
        LEVEL_9(Release.SIXTH, "2027-01-05T16:54:49Z");

        private final Release release;
        private final Instant soonAfter;

        Killed(Release release, String soonAfter) {
            this.release = release;
            this.soonAfter = Instant.parse(soonAfter);
        }
    }

    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void everyReplicaHasEntriesToApply(Killed killed) throws IOException {
        Path servers = unpack(killed);
        try (SystemEnvironment system = new SystemEnvironment();
                NodeStorage storage = NodeStorage.forTool(system)) {
            for (int server = 0; server < 3; server++) {
                Path data = dataOf(servers, server);
                for (int number = 1; number <= 3; number++) {
                    GroupId group = new GroupId(number);
                    Path stored = data.resolve("groups/group-" + number);
                    long end = new OfflineReplica(group, Files.createTempDirectory(directory, "replica"), storage)
                            .adoptStopped(stored, log(data, group))
                            .position()
                            .index();
                    assertThat(new OfflineReplica(group, stored, storage)
                                    .position()
                                    .index())
                            .isBetween(0L, end - 10);
                }
            }
        }
        List<CoordinationRecord> records = new ArrayList<>();
        metadata(dataOf(servers, 0)).coordination().forEachRecord(records::add);
        assertThat(records.stream().anyMatch(record -> record.getLease().hasPrepared()))
                .as("a delivery has prepared a range")
                .isEqualTo(killed == Killed.LEVEL_9);
    }

    /** The first start is not disturbed. It leaves what a kill would leave just before the raise, and just after it. */
    @ParameterizedTest
    @EnumSource
    void opensWholeAlsoAfterAKillDuringTheRaise(Killed killed) throws Exception {
        Path servers = unpack(killed);
        KillPoint before = new KillPoint(servers, directory.resolve("before"), true);
        KillPoint after = new KillPoint(servers, directory.resolve("after"), false);
        assertOpens(killed, servers, () -> {
            before.check();
            after.check();
        });

        assertThat(levels(before.await())).containsOnly(killed.release.level());
        assertOpens(killed, before.await(), () -> {});

        assertThat(levels(after.await()))
                .filteredOn(level -> level == FeatureLevels.FLOOR)
                .hasSizeGreaterThan(1);
        assertOpens(killed, after.await(), () -> {});
    }

    @ParameterizedTest
    @EnumSource
    void opensWholeWithOneServerLost(Killed killed) throws Exception {
        try (TestCluster cluster = cluster(killed, unpack(killed), () -> {})) {
            // The last server never starts.
            IntStream.of(0, 1).forEach(cluster::restart);
            Await.until(
                    "the cluster serves",
                    () -> cluster.client().admin().clusterStatus().featureLevel() > 0);
            assertWhole(killed, cluster);
        }
    }

    @ParameterizedTest
    @EnumSource
    void salvagesTwoOfTheServers(Killed killed) throws Exception {
        Path servers = unpack(killed);
        Path backup = directory.resolve("backup");
        try (TestCluster cluster = cluster(killed, directory.resolve("restored"), () -> {})) {
            ReleasedServers.backUp(
                    cluster, backup, "--from-data-dir=" + dataOf(servers, 1), "--from-data-dir=" + dataOf(servers, 2));
            for (int server = 0; server < 3; server++) {
                ReleasedServers.restore(cluster, server, backup);
            }
            cluster.start();
            assertRecords(killed, cluster);
        }
    }

    private static void assertOpens(Killed killed, Path servers, Runnable onClock) throws Exception {
        try (TestCluster cluster = cluster(killed, servers, onClock)) {
            cluster.start();
            assertWhole(killed, cluster);
        }
    }

    private static void assertWhole(Killed killed, TestCluster cluster) throws Exception {
        assertThat(cluster.client().admin().clusterStatus().featureLevel()).isEqualTo(FeatureLevels.FLOOR);
        assertRecords(killed, cluster);
        cluster.streams().put("load", "key", "new");
        assertThat(cluster.streams().texts("load")).contains("new");
        if (killed == Killed.LEVEL_9) {
            assertTransactionAndMoveEnd(killed.release, cluster);
            assertRangeIsDelivered(cluster);
        }
    }

    private static void assertRecords(Killed killed, TestCluster cluster) {
        List<ReadRecord> records = cluster.streams().read("load");
        assertThat(records).map(ReadRecord::partitionKey).doesNotHaveDuplicates();
        assertThat(records)
                .map(record ->
                        record.shardId() + " " + record.sequenceNumber() + " " + new String(record.data(), UTF_8))
                .containsAll(killed.release.lines("acknowledged.txt"));
    }

    private static void assertTransactionAndMoveEnd(Release release, TestCluster cluster) {
        MillraceClient client = cluster.client();
        assertThat(client.operations().balance().moves()).map(Move::stream).containsExactly("moving");
        TransactionDescription open = client.transactions().describe("teller");
        assertThat(open.state()).isEqualTo("Ongoing");

        ReleasedStorageIT.commit(cluster, open);

        Await.until(
                "the move is complete",
                () -> client.operations().balance().moves().isEmpty(),
                () -> client.operations().balance().toString());
        assertThat(new ReleasedTopics(release, cluster.bootstrap()).committed("moving"))
                .containsExactly("0 a=committed", "1 b=open");
    }

    /** A file in the place of the objects' directory has kept the release from writing the range that it had prepared. */
    private static void assertRangeIsDelivered(TestCluster cluster) throws IOException {
        Path bucket = cluster.delivered().resolve("archive");
        Files.delete(bucket.resolve("kinesis-channel"));
        Await.until(
                "the last record is delivered", () -> !objectsWith(bucket, 3).isEmpty());
        assertThat(List.of(1, 2, 3))
                .allSatisfy(id -> assertThat(objectsWith(bucket, id)).hasSize(1));
    }

    private static List<Path> objectsWith(Path bucket, int id) {
        return FileSearch.filesWith(bucket, "{\"id\":" + id + "}").stream()
                .filter(file -> file.getFileName().toString().startsWith("archive-"))
                .toList();
    }

    private Path unpack(Killed killed) throws IOException {
        Path servers = directory.resolve("servers");
        killed.release.unpack("killed.zip", servers);
        return servers;
    }

    private static TestCluster cluster(Killed killed, Path servers, Runnable onClock) {
        return ReleasedServers.builder(servers)
                .servers(3)
                .environment(real -> new PastEnvironment(killed.soonAfter, real, onClock))
                .prepare();
    }

    private static Path dataOf(Path servers, int server) {
        return servers.resolve("dev-" + (server + 1));
    }

    private static StoppedLog log(Path data, GroupId group) throws IOException {
        return StoppedLog.of(data.resolve("raft"), List.of(), ReleasedServers.CLUSTER, group);
    }

    /** Returns the feature level at the end of each server's log. */
    private List<Integer> levels(Path servers) throws IOException {
        List<Integer> levels = new ArrayList<>();
        for (int server = 0; server < 3; server++) {
            levels.add(metadata(dataOf(servers, server)).image().cluster().featureLevel());
        }
        return levels;
    }

    private MetadataSnapshot metadata(Path data) throws IOException {
        try (MetadataStateMachine state = new MetadataStateMachine(data.resolve("metadata"), (records, image) -> {})) {
            log(data, GroupId.METADATA).replay(state, state.open(), Files.createTempDirectory(directory, "metadata"));
            return state.snapshot();
        }
    }

    /** Takes a crash copy while the leading controller reads the clock for the stamp of an entry, which is not in its log yet. */
    private static final class KillPoint {
        private final Path servers;
        private final Path copy;
        private final boolean atRaise;
        private final AtomicBoolean reached = new AtomicBoolean();
        private final CompletableFuture<Path> taken = new CompletableFuture<>();

        /** @param atRaise whether the entry is the raise, or the first other one */
        KillPoint(Path servers, Path copy, boolean atRaise) {
            this.servers = servers;
            this.copy = copy;
            this.atRaise = atRaise;
        }

        void check() {
            if (!reached.get() && isStamping() && !reached.getAndSet(true)) {
                CrashCopy.take(servers, copy);
                taken.complete(copy);
            }
        }

        private boolean isStamping() {
            List<String> callers = StackWalker.getInstance()
                    .walk(frames -> frames.map(frame -> frame.getClassName() + "." + frame.getMethodName())
                            .toList());
            return callers.contains(MetadataProposer.class.getName() + ".append")
                    && callers.contains(MetadataProposer.class.getName() + ".proposeBelowFloor") == atRaise;
        }

        Path await() throws Exception {
            return taken.get(Await.LIMIT.toSeconds(), TimeUnit.SECONDS);
        }
    }
}

package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import com.google.common.collect.Sets;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.millrace.client.BalanceDescription.Move;
import io.millrace.client.MillraceClient;
import io.millrace.client.TransactionDescription;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.api.v1.EndTransactionRequest;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.scram.ScramLoginModule;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A server continues the tiered, compacted, moved and transactional topics of a released version, both from its data directory
 * and from its backup.
 */
class ReleasedStorageIT {

    private static final Map<String, String> SETTINGS =
            Map.of("cleaner.interval", "100ms", "retention.interval", "100ms");

    private static final List<String> TIERED =
            List.of("0 a=plain", "1 b=plain", "3 d=gzip", "4 e=gzip", "5 f=encrypted");
    private static final List<String> MOVED = List.of("0 a=in group 2", "1 b=in group 2", "2 c=in group 3");
    private static final List<String> COMMITTED = List.of("0 a=committed", "2 c=committed");
    /** Each stored transaction wrote the same record to both topics. */
    private static final List<String> TRANSACTIONAL_TOPICS = List.of("transfers", "moving");

    @TempDir
    Path directory;

    @AutoClose
    private final SystemEnvironment system = new SystemEnvironment();

    /** No server runs here, because it could evict and clean the records itself. */
    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void theReleaseHadEvictedAndCleanedTheRecords(Release release) throws IOException {
        release.unpack("data.zip", directory);
        try (NodeStorage storage = NodeStorage.forTool(system)) {
            assertThat(new OfflineReplica(new GroupId(3), directory.resolve("groups/group-3"), storage).shards())
                    .map(ShardView::offsets)
                    .filteredOn(offsets -> offsets.local() > offsets.first())
                    .map(offsets -> tuple(offsets.first(), offsets.local(), offsets.end()))
                    .containsExactly(tuple(0L, 6L, 6L));
        }
        assertThat(release.lines("contents.txt")).contains("records of compacted shardId-000000000000: 5");
    }

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void continuesFromTheDataDirectory(Release release) throws Exception {
        try (TestCluster cluster = ReleasedServers.withData(release, directory, SETTINGS)) {
            cluster.start();
            ReleasedTopics topics = new ReleasedTopics(release, cluster.bootstrap());
            try (MillraceClient client =
                    MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
                assertStored(client, topics);
                assertThat(client.operations().balance().moves())
                        .extracting(Move::stream, Move::phase)
                        .containsExactly(tuple("moving", "COPYING"));
                assertThat(client.operations().finalizeUpgrade()).isEqualTo(FeatureLevels.KNOWN);

                TransactionDescription open = client.transactions().describe("teller");
                assertThat(open.state()).isEqualTo("Ongoing");
                commit(cluster, open);
                assertThat(topics.groupOffset("tellers", "payments")).isEqualTo(3);

                assertThat(continueWriting(client, topics, plus(COMMITTED, "4 e=open")))
                        .isEqualTo(Map.of("tiered", 6L, "compacted", 8L, "moved", 3L, "transfers", 5L, "moving", 5L));
                if (release.hasPacks()) {
                    assertFeaturesOfLevel8(cluster, client, topics);
                }
                if (release.hasFormerProducers()) {
                    assertProducersResume(cluster);
                    assertThat(topics.committed("older")).containsExactly("0 a=committed", "1 a=open", "2 a=resumed");
                    assertBothStreamsOfOneName(client, topics);
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void continuesFromTheBackup(Release release) throws Exception {
        try (TestCluster cluster = ReleasedServers.empty(release, directory, SETTINGS)) {
            // The tier is empty, so the objects come from the backup.
            Path backup = directory.resolve("backup");
            release.unpack("backup.zip", backup);
            ReleasedServers.verify(backup);
            ReleasedServers.restore(cluster, 0, backup);
            cluster.start();
            ReleasedTopics topics = new ReleasedTopics(release, cluster.bootstrap());
            try (MillraceClient client =
                    MillraceClient.builder().endpoints(cluster.endpoints()).build()) {
                assertStored(client, topics);
                ReleasedServers.assertRestoredContents(release, cluster);
                Await.until(
                        "the open transaction is aborted",
                        () -> client.transactions().describe("teller").state().equals("CompleteAbort"));

                assertThat(continueWriting(client, topics, COMMITTED))
                        .as("new offsets follow the gap of a restore")
                        .allSatisfy((topic, offset) -> assertThat(offset).isGreaterThan(1_000_000_000L));
                if (release.hasPacks()) {
                    assertFeaturesOfLevel8(cluster, client, topics);
                }
                if (release.hasFormerProducers()) {
                    assertThat(topics.write("crowded", "b", "new")).isGreaterThan(1_000_000_000L);
                    long offset = topics.transact("veteran", "older", "b", "new");
                    assertThat(topics.committed("older")).containsExactly("0 a=committed", offset + " b=new");
                    assertBothStreamsOfOneName(client, topics);
                }
            }
        }
    }

    /** The objects come from the backup, because the cluster's tier is empty. */
    @ParameterizedTest
    @EnumSource(from = "FOURTH")
    void restoresSingleTopicsFromTheBackup(Release release) throws Exception {
        Path backup = directory.resolve("backup");
        release.unpack("backup.zip", backup);
        Map<String, List<String>> expected = new TreeMap<>(Map.of(
                "tiered", TIERED,
                "compacted", List.of("1 b=1", "3 d=1", "5 c=null", "6 a=3", "7 e=1"),
                "moved", MOVED,
                "transfers", COMMITTED,
                "moving", COMMITTED));
        if (release.hasFormerProducers()) {
            expected.put("reused", List.of("0 a=present"));
        }
        Map<String, Integer> counts =
                release.hasPacks() ? Map.of("sorted", 120, "adopted", 40, "deleted", 1) : Map.of();
        try (TestCluster cluster = ReleasedServers.empty(release, directory, SETTINGS)) {
            cluster.start();
            String config = ReleasedServers.configOption(cluster, 0);
            for (String topic : Sets.union(expected.keySet(), counts.keySet())) {
                assertThat(Commands.millrace(cluster, "topic", "restore", topic, "--from", backup.toString(), config))
                        .startsWith("0: ");
            }

            ReleasedTopics topics = new ReleasedTopics(release, cluster.bootstrap());
            expected.forEach((topic, records) ->
                    assertThat(topics.uncommitted(topic)).as(topic).isEqualTo(records));
            counts.forEach((topic, count) ->
                    assertThat(cluster.streams().read(topic)).as(topic).hasSize(count));
            assertThat(cluster.client().topics().describe("compacted").configs())
                    .containsEntry("cleanup.policy", "compact");
            assertThat(topics.write("moving", "b", "new")).isGreaterThan(1_000_000_000L);
        }
    }

    /** A pack that was a log file still has the header of one. */
    @ParameterizedTest
    @ValueSource(strings = {"data.zip", "backup.zip"})
    void theReleaseHadWrittenBothKindsOfPacks(String archive) throws IOException {
        Release.FIFTH.unpack(archive, directory);

        assertThat(packsWith("sorted 0;")).isNotEmpty().doesNotContainAnyElementsOf(packsWith("RaftLog1"));
        assertThat(packsWith("adopted 20;")).isNotEmpty().isSubsetOf(packsWith("RaftLog1"));
    }

    private List<Path> packsWith(String text) {
        return FileSearch.filesWith(directory, text).stream()
                .filter(file -> file.toString().endsWith(".pack"))
                .toList();
    }

    /** The contents include the packed records, so this method leaves them out. */
    private static void assertFeaturesOfLevel8(TestCluster cluster, MillraceClient client, ReleasedTopics topics)
            throws Exception {
        topics.write("shared", "a", "new");
        List<String> received = new ArrayList<>();
        try (var consumer = cluster.kafka().shareConsumer("packers", List.of("shared"), Map.of())) {
            Await.until(
                    "the share group has received two records",
                    () -> {
                        consumer.poll(Duration.ofMillis(100)).forEach(record -> received.add(record.value()));
                        return received.size() >= 2;
                    },
                    received::toString);
        }
        assertThat(received).containsExactlyInAnyOrder("RELEASE", "new");

        undelete(client, "deleted", "returned");
        assertThat(topics.committed("returned")).containsExactly("0 a=kept");

        signIn(cluster, "released password");
        assertThatThrownBy(() -> signIn(cluster, "another")).hasCauseInstanceOf(SaslAuthenticationException.class);
    }

    /** The oldest producer of the crowd repeats its batch and goes on. The open transaction does not add its partition again. */
    private static void assertProducersResume(TestCluster cluster) throws Exception {
        ReleasedProducer oldest = new ReleasedProducer(cluster, "crowded", null);
        assertThat(oldest.send(0, "first")).isZero();
        assertThat(oldest.send(1, "second")).isEqualTo(1010);
        ReleasedProducer veteran = new ReleasedProducer(cluster, "older", "veteran");
        assertThat(veteran.send(2, "resumed")).isEqualTo(2);
        veteran.commit();
    }

    /** The deleted stream gets none of the writes to its name, and accepts writes once it is back. */
    private static void assertBothStreamsOfOneName(MillraceClient client, ReleasedTopics topics) throws Exception {
        long present = topics.write("reused", "b", "new");
        undelete(client, "reused", "former");
        long former = topics.write("former", "b", "back");

        assertThat(topics.committed("reused")).containsExactly("0 a=present", present + " b=new");
        assertThat(topics.committed("former")).containsExactly("0 a=former", former + " b=back");
    }

    private static void undelete(MillraceClient client, String name, String newName) {
        long uid = client.operations().deletedStreams().stream()
                .filter(stream -> stream.name().equals(name))
                .findFirst()
                .orElseThrow()
                .uid();
        client.operations().undeleteStream(name, uid, newName);
        client.admin().awaitActive(newName, Await.LIMIT);
    }

    private static void signIn(TestCluster cluster, String password) throws Exception {
        String login = ScramLoginModule.class.getName() + " required username=cashier password='" + password + "';";
        try (Admin admin = cluster.kafka()
                .admin(Map.of(
                        "security.protocol",
                        "SASL_PLAINTEXT",
                        "sasl.mechanism",
                        "SCRAM-SHA-512",
                        "sasl.jaas.config",
                        login))) {
            assertThat(admin.describeCluster().nodes().get()).isNotEmpty();
        }
    }

    private static void assertStored(MillraceClient client, ReleasedTopics topics) throws Exception {
        assertThat(topics.committed("tiered")).isEqualTo(TIERED);
        assertThat(topics.committed("compacted")).containsExactly("1 b=1", "3 d=1", "5 c=null", "6 a=3", "7 e=1");
        assertThat(topics.committed("moved")).isEqualTo(MOVED);
        assertThat(client.admin().listShards("moved").get(0).group()).isEqualTo(3);
        for (String topic : TRANSACTIONAL_TOPICS) {
            assertThat(topics.committed(topic)).as(topic).isEqualTo(COMMITTED);
            assertThat(topics.uncommitted(topic))
                    .as(topic)
                    .containsExactly("0 a=committed", "1 b=aborted", "2 c=committed", "3 d=aborted", "4 e=open");
        }
        assertThat(topics.groupOffset("tellers", "payments")).isEqualTo(2);
    }

    /** Writes to each topic, and waits for the tier, the cleaner and the stored move. Returns the new offsets by topic. */
    private static Map<String, Long> continueWriting(
            MillraceClient client, ReleasedTopics topics, List<String> committed) throws Exception {
        long tieredBytes = awaitEviction(client, 0);
        Map<String, Long> offsets = Map.of(
                "tiered", topics.write("tiered", "b", "new"),
                "compacted", topics.write("compacted", "b", "new"),
                "moved", topics.write("moved", "b", "new"),
                "transfers", topics.transact("teller", "transfers", "b", "new"),
                "moving", topics.transact("teller", "moving", "b", "new"));

        assertThat(topics.committed("moved")).isEqualTo(plus(MOVED, offsets.get("moved") + " b=new"));

        Await.until(
                "the cleaner has removed the old value",
                () -> !topics.committed("compacted").contains("1 b=1"));
        assertThat(topics.committed("compacted"))
                .containsExactly("3 d=1", "5 c=null", "6 a=3", "7 e=1", offsets.get("compacted") + " b=new");

        Await.until(
                "the stored move is complete",
                () -> client.operations().balance().moves().isEmpty(),
                () -> client.operations().balance().toString());
        for (String topic : TRANSACTIONAL_TOPICS) {
            assertThat(topics.committed(topic)).as(topic).isEqualTo(plus(committed, offsets.get(topic) + " b=new"));
        }

        awaitEviction(client, tieredBytes);
        assertThat(topics.committed("tiered")).isEqualTo(plus(TIERED, offsets.get("tiered") + " b=new"));
        return offsets;
    }

    /** Waits until the tiered topic has no record on disk and more than so many bytes in the tier. Returns those bytes. */
    private static long awaitEviction(MillraceClient client, long above) {
        AtomicLong tiered = new AtomicLong();
        Await.until(
                "the tier has all records, and more than " + above + " bytes",
                () -> {
                    client.operations().tier().streams().stream()
                            .filter(stream -> stream.name().equals("tiered") && stream.localBytes() == 0)
                            .forEach(stream -> tiered.set(stream.tieredBytes()));
                    return tiered.get() > above;
                },
                () -> client.operations().tier().toString());
        return tiered.get();
    }

    /** Commits as the producer would that outlives an upgrade. A new Kafka producer can only abort the transaction. */
    static void commit(TestCluster cluster, TransactionDescription open) {
        EndTransactionRequest.Builder request =
                EndTransactionRequest.newBuilder().setCommit(true).setNextEpoch(true);
        request.getProducerBuilder()
                .setTransactionalId(open.id())
                .setProducerId(open.producerId())
                .setEpoch(open.epoch());
        ManagedChannel channel = Grpc.newChannelBuilder(cluster.endpoints().get(0), InsecureChannelCredentials.create())
                .build();
        try {
            var service = TransactionServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(Await.LIMIT.toSeconds(), TimeUnit.SECONDS);
            // The protocol has the producer ask again while the commit is in progress.
            Await.until(
                    "the commit is complete",
                    () -> service.endTransaction(request.build()).getEpoch() == open.epoch() + 1);
        } finally {
            channel.shutdownNow();
        }
    }

    private static List<String> plus(List<String> records, String last) {
        return Stream.concat(records.stream(), Stream.of(last)).toList();
    }
}

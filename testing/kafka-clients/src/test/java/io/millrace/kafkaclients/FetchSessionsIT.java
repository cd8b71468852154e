package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What must reach a fetch session whose partitions are idle. DifferentialIT has the protocol. */
class FetchSessionsIT {

    private static TestCluster cluster;
    private static int port;

    @BeforeAll
    static void start(@TempDir Path directory) {
        // One session has room for about 500 partitions.
        cluster = TestCluster.builder(directory)
                .unlimited()
                .setting("cluster.groups-per-three-nodes", "2")
                .setting("kafka.max-request-size", "1MiB")
                .setting("kafka.memory", "2MiB")
                .start();
        port = cluster.config(0).kafka().port();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /** A session on the first partitions of a topic, all at offset 0. */
    private static final class Session implements AutoCloseable {
        final RawClient client = new RawClient(port);
        final int id;
        int epoch;

        Session(Uuid topic, int partitions, int leaderEpoch) {
            FetchRequestData request = Requests.fetch(
                    "",
                    IntStream.range(0, partitions)
                            .mapToObj(number -> new FetchPartition()
                                    .setPartition(number)
                                    .setPartitionMaxBytes(1 << 20)
                                    .setCurrentLeaderEpoch(leaderEpoch))
                            .toArray(FetchPartition[]::new));
            request.topics().get(0).setTopicId(topic);
            FetchResponseData first =
                    client.call(request.setSessionEpoch(0).setIsolationLevel((byte) 1), 13, FetchResponseData.class);
            assertThat(first.responses().get(0).partitions()).hasSize(partitions);
            id = first.sessionId();
        }

        /** Returns each partition of the next response with its error or its values. */
        List<String> next(FetchRequestData request) {
            FetchResponseData response = client.call(
                    request.setSessionId(id).setSessionEpoch(++epoch).setIsolationLevel((byte) 1),
                    13,
                    FetchResponseData.class);
            assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
            return response.responses().stream()
                    .flatMap(topic -> topic.partitions().stream())
                    .map(partition -> {
                        List<String> values = new ArrayList<>();
                        FetchResponse.recordsOrFail(partition)
                                .records()
                                .forEach(record -> values.add(StandardCharsets.UTF_8
                                        .decode(record.value())
                                        .toString()));
                        return partition.partitionIndex() + " "
                                + (partition.errorCode() == 0 ? values : Errors.forCode(partition.errorCode()));
                    })
                    .toList();
        }

        List<String> next() {
            return next(new FetchRequestData());
        }

        @Override
        public void close() {
            client.close();
        }
    }

    @Test
    void aWaitingFetchEndsWhenSeveralPartitionsTogetherHaveEnough() throws Exception {
        try (Session session = new Session(create("wide", 50), 50, -1)) {
            var waiting = CompletableFuture.supplyAsync(
                    () -> session.next(new FetchRequestData().setMinBytes(100).setMaxWaitMs(30_000)));
            put("wide", 7, "a");
            put("wide", 40, "b");

            assertThat(waiting.get(20, TimeUnit.SECONDS)).containsExactlyInAnyOrder("7 [a]", "40 [b]");
        }
    }

    @Test
    void partitionsTakeTurnsInFullResponses() {
        try (Session session = new Session(create("turns", 3), 3, -1)) {
            IntStream.range(0, 3).forEach(partition -> put("turns", partition, "v"));

            assertThat(IntStream.range(0, 3)
                            .boxed()
                            .flatMap(turn -> session.next(new FetchRequestData().setMaxBytes(1)).stream()))
                    .contains("0 [v]", "1 [v]", "2 [v]");
        }
    }

    @Test
    void aCommitReachesASession() throws Exception {
        try (Session session = new Session(create("held", 1), 1, -1);
                var producer = cluster.kafka().producer(Map.of("transactional.id", "held"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("held", "v")).get();
            assertThat(session.next()).containsExactly("0 []");

            producer.commitTransaction();

            assertThat(session.next()).containsExactly("0 [v]");
        }
    }

    @Test
    void aDenyReachesASession() {
        try (Session session = new Session(create("denied", 1), 1, -1);
                RawClient other = new RawClient(port)) {
            assertThat(session.next()).isEmpty();

            other.send(AclRequests.create("DENY User:* READ TOPIC denied"), 3);
            Await.until(
                    "the Deny applies",
                    () -> other.send(Requests.fetch("denied", 0, 0), 12)
                            .toString()
                            .contains("errorCode=29"));

            assertThat(session.next()).containsExactly("0 TOPIC_AUTHORIZATION_FAILED");
            put("denied", 0, "secret");
            assertThat(session.next()).containsExactly("0 TOPIC_AUTHORIZATION_FAILED");
        }
    }

    @Test
    void aRecreatedTopicReachesASession() {
        try (Session session = new Session(create("again", 1), 1, -1)) {
            session.client.send(Requests.deleteTopic("again"), 5);
            Uuid successor = create("again", 1);
            put("again", 0, "new");

            assertThat(session.next()).containsExactly("0 UNKNOWN_TOPIC_ID");
            assertThat(session.next(Requests.fetch(successor, 0, 0))).contains("0 [new]");
        }
    }

    @Test
    void aMoveReachesASession() {
        Uuid topic = create("moving", 1);

        try (Session lenient = new Session(topic, 1, -1);
                Session strict = new Session(topic, 1, leaderEpoch("moving"))) {
            assertThat(strict.next()).isEmpty();

            PartitionMovesIT.handOver(cluster, "moving", lenient::next);
            PartitionMovesIT.awaitEnd(cluster, lenient::next);
            lenient.next();
            put("moving", 0, "moved");

            assertThat(lenient.next()).containsExactly("0 [moved]");
            assertThat(strict.next()).containsExactly("0 FENCED_LEADER_EPOCH");
        }
    }

    @Test
    void clientsWithoutRoomAreServedWithoutASessionUntilOthersDisconnect() {
        Uuid topic = create("crowded", 1);
        List<Session> sessions = IntStream.of(600, 450, 450, 450, 450, 450)
                .mapToObj(size -> new Session(topic, size, -1))
                .toList();
        sessions.forEach(Session::close);

        assertThat(sessions)
                .extracting(session -> session.id != 0)
                .containsExactly(false, true, true, true, true, false);
        Await.until(
                "the memory is free",
                () -> cluster.metrics(0).contains("millrace_kafka_memory_bytes{use=\"sessions\",} 0.0"));
    }

    private static int leaderEpoch(String topic) {
        try (RawClient client = new RawClient(port)) {
            return client.call(Requests.metadata(false, topic), 12, MetadataResponseData.class)
                    .topics()
                    .find(topic)
                    .partitions()
                    .get(0)
                    .leaderEpoch();
        }
    }

    private static Uuid create(String topic, int partitions) {
        try (RawClient client = new RawClient(port)) {
            return client.call(Requests.createTopic(topic, partitions, 1), 7, CreateTopicsResponseData.class)
                    .topics()
                    .find(topic)
                    .topicId();
        }
    }

    private static void put(String topic, int partition, String value) {
        try (RawClient client = new RawClient(port)) {
            assertThat(client.send(
                                    Requests.produce(topic, partition, Requests.batch(Requests.record(1, "k", value))),
                                    9)
                            .toString())
                    .contains("errorCode=0");
        }
    }
}

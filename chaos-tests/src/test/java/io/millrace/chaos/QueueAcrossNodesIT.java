package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.EncryptionClient;
import io.millrace.client.Producer;
import io.millrace.client.QueueClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.ShardDescription;
import io.millrace.client.StartPosition;
import io.millrace.testkit.Await;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * On six servers, the leader of a queue has no replica of some shards of its stream, and reads them from other servers.
 *
 * <p>Its regular counterpart is {@code QueueIT}.
 */
@Tag("long")
class QueueAcrossNodesIT {

    private static final int SERVERS = 6;
    private static final int RECORDS = 2000;

    private static ClusterUnderTest cluster;

    @BeforeAll
    static void start() {
        cluster = ClusterUnderTest.of(ClusterUnderTest.builder("queue-across-nodes")
                .servers(SERVERS)
                .groups(2)
                .start());
        Await.until(
                "every server has replicas",
                Duration.ofMinutes(2),
                () -> cluster.probe(0).status().getGroupsList().stream()
                                .flatMap(group -> group.getReplicasList().stream())
                                .distinct()
                                .count()
                        == SERVERS,
                () -> cluster.probe(0).status().toString());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deliversTheRecordsOfAllShards(boolean encrypted) {
        String stream = encrypted ? "encrypted" : "plain";
        cluster.createStream(stream, 16);
        if (encrypted) {
            cluster.client().encryption().start(stream, EncryptionClient.DEFAULT_KEY_ID);
            cluster.client().admin().awaitActive(stream, Duration.ofSeconds(60));
        }
        assertThat(serversWithAllShards(stream)).isEmpty();

        QueueClient queues = cluster.client().queues();
        String queue = stream + "-jobs";
        queues.createOverStream(queue, stream, StartPosition.trimHorizon(), QueueSettings.defaults());
        List<String> sent = IntStream.range(0, RECORDS)
                .mapToObj(number -> stream + " message " + number)
                .toList();
        try (Producer producer = cluster.client().producer(stream)) {
            for (int i = 0; i < RECORDS; i++) {
                var unused = producer.send("key-" + i, sent.get(i).getBytes(StandardCharsets.UTF_8));
            }
        }
        assertThat(queues.stats(queue).available()).isEqualTo(RECORDS);
        Set<String> received = new HashSet<>();
        Await.until("all records are delivered", () -> {
            queues.receive(queue, ReceiveOptions.upTo(300)).stream()
                    .map(QueueMessage::text)
                    .forEach(received::add);
            return received.size() == RECORDS;
        });
        assertThat(received).containsExactlyInAnyOrderElementsOf(sent);
    }

    /** If such a server led the queue, it would read nothing from the others. */
    private static Set<String> serversWithAllShards(String stream) {
        Set<Integer> groups = cluster.client().admin().listShards(stream).stream()
                .map(ShardDescription::group)
                .collect(Collectors.toSet());
        Set<String> servers = IntStream.range(0, SERVERS)
                .mapToObj(index -> cluster.server(index).id())
                .collect(Collectors.toCollection(HashSet::new));
        cluster.probe(0).status().getGroupsList().stream()
                .filter(group -> groups.contains(group.getGroup()))
                .forEach(group -> servers.retainAll(group.getReplicasList()));
        return servers;
    }
}

package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.limits.Pressure;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that ask for all topics again and again slow down only each other. */
class MetadataBurstIT {

    private static final int TOPICS = 8;
    private static final int PARTITIONS = 500;
    private static final int MIN_CLIENTS = 400;
    private static final int MAX_CLIENTS = 4_000;
    private static final int ROUNDS = 5;
    private static final TopicPartition ORDERS = new TopicPartition("orders", 0);

    private final AtomicBoolean ended = new AtomicBoolean();
    private final AtomicInteger responses = new AtomicInteger();
    private final List<Future<?>> clients = new ArrayList<>();

    @Test
    void othersCommitReadAndListDuringABurst(@TempDir Path directory) throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory).unlimited().start();
                ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
                KafkaConsumer<String, String> consumer = cluster.kafka().consumer(Map.of("group.id", "g"));
                Admin admin = cluster.kafka().admin(Map.of())) {
            for (int i = 0; i < TOPICS; i++) {
                cluster.streams().createTopic("wide-" + i, PARTITIONS);
            }
            cluster.streams().create("orders");
            cluster.streams().put("orders", "key", "first");
            useNormally(cluster, consumer, admin);
            int port = cluster.config(0).kafka().port();
            try {
                Await.until("the status names the pressure", () -> {
                    while (clients.size() < Math.clamp(responses.get(), MIN_CLIENTS, MAX_CLIENTS)) {
                        clients.add(threads.submit(() -> askForAllTopics(port)));
                    }
                    return cluster.client().admin().clusterStatus().imbalances().stream()
                            .anyMatch(warning -> warning.contains(Pressure.KAFKA_LISTINGS.sentences()));
                });

                int before = responses.get();
                for (int round = 0; round < ROUNDS; round++) {
                    useNormally(cluster, consumer, admin);
                }

                assertThat(responses.get() - before)
                        .as(
                                "responses to the burst meanwhile, which a wait behind it would raise to one for each client")
                        .isPositive()
                        .isLessThan(ROUNDS * clients.size());
            } finally {
                ended.set(true);
            }
            for (Future<?> client : clients) {
                client.get();
            }
        }
    }

    private static void useNormally(TestCluster cluster, KafkaConsumer<String, String> consumer, Admin admin)
            throws Exception {
        consumer.commitSync(Map.of(ORDERS, new OffsetAndMetadata(1)));
        assertThat(cluster.kinesis().get("orders")).hasSize(1);
        assertThat(admin.listTopics().names().get()).hasSize(TOPICS + 1);
    }

    private void askForAllTopics(int port) {
        RequestHeader header = new RequestHeader(ApiKeys.METADATA, (short) 12, "careless", 1);
        ByteBuffer request = RequestUtils.serialize(
                header.data(), header.headerVersion(), new MetadataRequestData().setTopics(null), header.apiVersion());
        try (RawClient client = new RawClient(port)) {
            while (!ended.get()) {
                assertThat(client.send(request.duplicate()).orElseThrow().remaining())
                        .isGreaterThan(TOPICS * PARTITIONS * 20);
                responses.incrementAndGet();
            }
        }
    }
}

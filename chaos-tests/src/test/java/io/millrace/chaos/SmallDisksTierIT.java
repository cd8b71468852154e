package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.MillraceClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.ReceiveOptions;
import io.millrace.client.StartPosition;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.S3Proxy;
import io.millrace.testkit.Tool;
import java.io.File;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.GetRecordsRequest;
import software.amazon.awssdk.services.kinesis.model.KinesisException;

/**
 * Writes ten times what the disks hold to an encrypted topic with a tier in SeaweedFS. The local retention keeps its default of a
 * day, so only the filling disks cause evictions. It needs root.
 *
 * <p>Meanwhile, servers are killed, a disk is lost, and the store has an outage. Its regular counterpart is
 * {@code TieredReadsIT}.
 */
@Tag("external-tools")
@Needs(Tool.SEAWEEDFS)
class SmallDisksTierIT {

    private static final int DISK_MEBIBYTES = 200;
    private static final int RECORD_BYTES = 32 << 10;
    private static final int RECORDS = 10 * DISK_MEBIBYTES * ((1 << 20) / RECORD_BYTES);
    private static final int PARTITIONS = 2;
    private static final int MESSAGES = 200;
    private static final String TOPIC = "history";
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private LocalCluster cluster;
    private MillraceClient client;
    private List<String> brokers;

    @Test
    void everyRecordReadsBack(@TempDir Path directory) throws Exception {
        List<SmallDisk> disks = new ArrayList<>();
        try (SeaweedFs store = new SeaweedFs(directory);
                LocalCluster local = servers(store);
                MillraceClient connected =
                        MillraceClient.builder().endpoints(local.endpoints()).build()) {
            cluster = local;
            client = connected;
            brokers = local.servers().stream().map(LocalServer::kafkaEndpoint).toList();
            for (LocalServer server : local.servers()) {
                disks.add(SmallDisk.mount(server.dataDir(), DISK_MEBIBYTES));
                server.launch();
            }
            local.servers().forEach(LocalServer::awaitReady);
            try (KinesisClient kinesis = kinesis()) {
                client.topics().create("backlog", 1, Map.of());
                client.topics().create(TOPIC, PARTITIONS, Map.of());
                client.admin().awaitActive("backlog", TIMEOUT);
                client.admin().awaitActive(TOPIC, TIMEOUT);
                kinesis.startStreamEncryption(
                        r -> r.streamName(TOPIC).encryptionType("KMS").keyId("alias/aws/kinesis"));
                IntStream.range(0, MESSAGES).forEach(number -> client.put("backlog", "key", value(number)));

                writeWithKills();
                readThroughKafka();
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    readThroughKinesis(kinesis, partition);
                }
                receiveThroughAnOutage(store);

                store.keys().stream()
                        .filter(key -> key.contains("/" + "0".repeat(19) + "-"))
                        .forEach(store::delete);
                assertThatThrownBy(() -> readThroughKinesis(kinesis, 0)).isInstanceOf(KinesisException.class);
            }
        } finally {
            for (SmallDisk disk : disks) {
                disk.close();
            }
        }
    }

    /** The sizes of logs, buffers and objects are scaled down with the disks. */
    private static LocalCluster servers(SeaweedFs store) {
        LocalClusterBuilder builder = SmallDisk.cluster("small-disks-tier")
                .kafka()
                .setting("roles", "[controller, node, gateway]")
                .setting("gateway.authentication", "none")
                .jvmOptions("-XX:TieredStopAtLevel=4")
                .setting("tier.place", store.place())
                .setting("tier.object-size", "8MiB")
                .setting("tier.memory", "32MiB")
                .setting("memory.group-write-buffer", "4MiB")
                .setting("raft.segment-size", "4MiB")
                .setting("raft.keep-log", "8MiB")
                .setting("raft.flush-interval", "1s")
                .setting("retention.interval", "1s")
                .setting("retention.reclaim-interval", "1s");
        S3Proxy.CREDENTIALS.forEach((name, value) -> builder.jvmOptions("-D" + name + "=" + value));
        return builder.prepare();
    }

    /** Kills each server once. The last one also loses its disk. */
    private void writeWithKills() throws Exception {
        try (var producer = new KafkaProducer<>(
                Map.of("bootstrap.servers", brokers, "batch.size", 1 << 19, "delivery.timeout.ms", (int)
                        TIMEOUT.toMillis()),
                new ByteArraySerializer(),
                new ByteArraySerializer())) {
            Deque<Future<?>> pending = new ArrayDeque<>();
            for (int number = 0; number < RECORDS; number++) {
                pending.add(producer.send(new ProducerRecord<>(TOPIC, number % PARTITIONS, null, value(number))));
                if (pending.size() > 32) {
                    pending.remove().get();
                }
                if (number > 0 && number % (RECORDS / 4) == 0) {
                    int index = number / (RECORDS / 4) - 1;
                    LocalServer server = cluster.server(index);
                    System.out.println("killing " + server.id() + " after " + number + " records");
                    server.kill();
                    if (index == 2) {
                        for (File file : server.dataDir().toFile().listFiles()) {
                            LocalCluster.deleteTree(file.toPath());
                        }
                    }
                    server.start();
                }
            }
            for (Future<?> send : pending) {
                send.get();
            }
        }
    }

    private void readThroughKafka() {
        try (var consumer = new KafkaConsumer<>(
                Map.of("bootstrap.servers", brokers, "auto.offset.reset", "none"),
                new ByteArrayDeserializer(),
                new ByteArrayDeserializer())) {
            consumer.assign(IntStream.range(0, PARTITIONS)
                    .mapToObj(number -> new TopicPartition(TOPIC, number))
                    .toList());
            consumer.seekToBeginning(consumer.assignment());
            int[] read = new int[PARTITIONS];
            while (IntStream.of(read).sum() < RECORDS) {
                var records = consumer.poll(TIMEOUT);
                assertThat(records).isNotEmpty();
                records.forEach(record -> assertValue(record.value(), record.partition(), read[record.partition()]++));
            }
        }
    }

    private static void readThroughKinesis(KinesisClient kinesis, int partition) {
        String iterator = kinesis.getShardIterator(r -> r.streamName(TOPIC)
                        .shardId("shardId-00000000000" + partition)
                        .shardIteratorType("TRIM_HORIZON"))
                .shardIterator();
        for (int read = 0; read < RECORDS / PARTITIONS; ) {
            var page = kinesis.getRecords(
                    GetRecordsRequest.builder().shardIterator(iterator).build());
            assertThat(page.records()).isNotEmpty();
            for (var record : page.records()) {
                assertValue(record.data().asByteArrayUnsafe(), partition, read++);
            }
            iterator = page.nextShardIterator();
        }
    }

    private void receiveThroughAnOutage(SeaweedFs store) {
        store.kill();
        client.queues().createOverStream("jobs", "backlog", StartPosition.trimHorizon(), QueueSettings.defaults());
        Await.until(
                "the queue reports the outage",
                TIMEOUT,
                () -> {
                    assertThat(client.queues().receive("jobs", ReceiveOptions.upTo(10)))
                            .isEmpty();
                    return client.queues().stats("jobs").problem().isPresent();
                },
                () -> "");
        client.put("backlog", "key", value(MESSAGES));
        store.start();
        Set<ByteBuffer> missing = IntStream.rangeClosed(0, MESSAGES)
                .mapToObj(number -> ByteBuffer.wrap(value(number)))
                .collect(Collectors.toCollection(HashSet::new));
        Await.until(
                "all messages",
                TIMEOUT,
                () -> {
                    for (QueueMessage message : client.queues().receive("jobs", ReceiveOptions.upTo(10))) {
                        missing.remove(ByteBuffer.wrap(message.body()));
                        client.queues().delete("jobs", List.of(message.receiptHandle()));
                    }
                    return missing.isEmpty();
                },
                () -> missing.size() + " are missing");
    }

    private KinesisClient kinesis() {
        return KinesisClient.builder()
                .endpointOverride(URI.create(cluster.server(2).kinesisUrl()))
                .region(Region.US_EAST_1)
                .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                .httpClientBuilder(UrlConnectionHttpClient.builder().socketTimeout(TIMEOUT))
                .build();
    }

    private static void assertValue(byte[] data, int partition, int offset) {
        assertThat(Arrays.mismatch(data, value(offset * PARTITIONS + partition)))
                .as("the first wrong byte at offset %d of partition %d", offset, partition)
                .isEqualTo(-1);
    }

    private static byte[] value(int number) {
        ByteBuffer value = ByteBuffer.allocate(RECORD_BYTES);
        for (SplittableRandom random = new SplittableRandom(number); value.hasRemaining(); ) {
            value.putLong(random.nextLong());
        }
        return value.array();
    }
}

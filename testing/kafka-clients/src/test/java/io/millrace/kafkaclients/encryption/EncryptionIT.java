package io.millrace.kafkaclients.encryption;

import static io.millrace.cli.Commands.millrace;
import static io.millrace.testkit.FileSearch.filesWith;
import static io.millrace.testkit.cluster.KinesisRequests.errorOf;
import static io.millrace.testkit.cluster.TestCluster.SECRET;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.StatusRuntimeException;
import io.millrace.cli.Commands;
import io.millrace.client.EncryptionStatus;
import io.millrace.client.Producer;
import io.millrace.client.ReaderOptions;
import io.millrace.common.file.FileTree;
import io.millrace.common.record.BlockHeader;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.kinesis.model.PutRecordsRequestEntry;

/** Encryption at rest with the keyring. {@link KeyServicesIT} has Vault and AWS KMS. */
class EncryptionIT {
    private static final String MARKER = "SECRETMARKER";
    private static final String VISIBLE = "VISIBLEMARKER";
    private static final String OLD = "the first passphrase of this test";
    private static final String NEW = "the second passphrase of this test";
    private static final int RECORDS = 10_000;

    @TempDir
    Path directory;

    @Test
    void noFileHasTheRecordsAfterASplitARepairAndABackup() throws Exception {
        Map<String, String> settings = Map.of(
                "cluster.secret",
                SECRET,
                "raft.segment-size",
                "1MiB",
                "raft.catch-up-log",
                "1MiB",
                "raft.keep-log",
                "1MiB",
                "raft.flush-interval",
                "1s");
        List<String> orders = new ArrayList<>();
        List<String> clicks = marked("kafka");
        try (TestCluster cluster = TestCluster.builder(directory.resolve("data"))
                .servers(3)
                .unlimited()
                .failover()
                .settings(settings)
                .start()) {
            cluster.streams().create("plain");
            cluster.kinesis().put("plain", VISIBLE);
            cluster.streams().create("orders");
            cluster.kinesis().startEncryption("orders", "arn:aws:kms:us-east-1:000000000000:key/any");
            try (Admin admin = cluster.kafka().admin(Map.of())) {
                admin.createTopics(List.of(new NewTopic("clicks", 1, (short) 3)))
                        .all()
                        .get();
            }
            assertThat(millrace(cluster, "stream", "encrypt", "clicks")).startsWith("0: ");

            orders.addAll(putThroughTheSdk(cluster));
            assertThat(millrace(cluster, "stream", "split", "orders", "0")).startsWith("0: ");
            assertThat(millrace(cluster, "encryption", "rotate")).startsWith("0: ");
            orders.addAll(putThroughKinesis(cluster));
            try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
                clicks.forEach(text -> producer.send(new ProducerRecord<>("clicks", text, text)));
            }

            cluster.stop(2);
            FileTree.delete(cluster.config(2).data().dir());
            cluster.restart(2);
            cluster.awaitReady();
            assertThat(millrace(cluster, "cluster", "can-stop", "dev-1", "--wait"))
                    .startsWith("0: ");

            assertThat(cluster.streams().texts("orders", ReaderOptions.polling()).stream()
                            .sorted())
                    .isEqualTo(orders.stream().sorted().toList());
            assertThat(cluster.streams().texts("clicks", ReaderOptions.subscribed()))
                    .isEqualTo(clicks);
            assertThat(consume(cluster, "clicks")).isEqualTo(clicks);
            assertThat(consume(cluster, "orders")).as("the first partition").isNotEmpty();
            assertThat(cluster.kinesis().get("clicks"))
                    .as("Kinesis reads what Kafka wrote")
                    .startsWith(clicks.get(0) + "*");
            backUpAndRestore(cluster);
        }
        assertThat(filesWith(directory, MARKER)).isEmpty();
        assertThat(filesWith(directory.resolve("backups"), VISIBLE))
                .as("the search works")
                .isNotEmpty();

        try (TestCluster restored = TestCluster.builder(directory.resolve("restored"))
                .servers(3)
                .unlimited()
                .failover()
                .settings(settings)
                .start()) {
            assertThat(restored.streams().texts("orders", ReaderOptions.polling()))
                    .hasSameSizeAs(orders)
                    .allMatch(text -> text.startsWith(MARKER));
            assertThat(restored.kinesis().put("orders", "later")).isTrue();
        }
    }

    @Test
    void aStreamNeedsOnePassphraseAtATimeAndNeverServesChangedCiphertext() throws Exception {
        try (TestCluster cluster = single(OLD)) {
            cluster.streams().create("plain");
            cluster.streams().create("mixed");
            assertThat(cluster.kinesis().put("mixed", "before")).isFalse();
            cluster.kinesis().startEncryption("mixed", "alias/aws/kinesis");
            assertThat(cluster.kinesis().put("mixed", "during")).isTrue();
            cluster.kinesis()
                    .sdk()
                    .stopStreamEncryption(
                            r -> r.streamName("mixed").encryptionType("KMS").keyId("alias/aws/kinesis"));
            assertThat(cluster.kinesis().put("mixed", "after")).isFalse();
            assertThat(cluster.kinesis().get("mixed")).containsExactly("before", "during*", "after");
            cluster.kinesis().startEncryption("mixed", "alias/other");
        }
        try (TestCluster cluster = single(NEW)) {
            assertThat(errorOf(() -> cluster.kinesis().get("mixed"))).isEqualTo("KMSNotFoundException");
            assertThatThrownBy(() -> cluster.kinesis().put("mixed", "rejected"))
                    .hasMessageContaining("encryption.keyring");
            assertThat(cluster.metrics(0)).contains("millrace_streams_without_data_key 1.0");
            cluster.kinesis().put("plain", "works");
            assertThat(cluster.kinesis().get("plain")).containsExactly("works");
        }
        try (TestCluster cluster = single(NEW + "," + OLD)) {
            assertThat(millrace(cluster, "encryption", "rotate"))
                    .startsWith("0: ")
                    .contains("keyring:alias/other@");
        }
        try (TestCluster cluster = single(NEW)) {
            assertThat(cluster.kinesis().get("mixed")).containsExactly("before", "during*", "after");
        }
        assertThat(tamperWithEncryptedBlocks()).isPositive();
        try (TestCluster cluster = single(NEW)) {
            assertThatThrownBy(() -> cluster.kinesis().get("mixed")).hasMessageContaining("ciphertext was changed");
        }
    }

    @Test
    void aSettingEncryptsEveryKindOfNewStream() throws Exception {
        try (TestCluster cluster = TestCluster.builder(directory)
                .unlimited()
                .setting("encryption.encrypt-new-streams", "true")
                .start()) {
            cluster.streams().create("stream");
            assertThat(cluster.kinesis().put("stream", MARKER)).isTrue();
            try (KafkaProducer<String, String> producer = cluster.kafka().producer(Map.of())) {
                producer.send(new ProducerRecord<>("topic", MARKER, MARKER)).get();
            }
            String queue = "\"QueueUrl\": \"http://localhost/000000000000/jobs.fifo\"";
            cluster.kinesis()
                    .call(
                            "AmazonSQS.CreateQueue",
                            "{\"QueueName\": \"jobs.fifo\", \"Attributes\": {\"FifoQueue\": \"true\"}}");
            cluster.kinesis()
                    .call(
                            "AmazonSQS.SetQueueAttributes",
                            "{" + queue + ", \"Attributes\": {\"VisibilityTimeout\": \"5\"}}");
            cluster.kinesis()
                    .call(
                            "AmazonSQS.SendMessage",
                            "{%1$s, \"MessageBody\": \"%2$s\", \"MessageGroupId\": \"%2$s\", \"MessageDeduplicationId\": \"%2$s\"}"
                                    .formatted(queue, MARKER));
            assertThat(cluster.kinesis().call("AmazonSQS.ReceiveMessage", "{" + queue + "}"))
                    .contains(MARKER);
            assertThat(cluster.client().encryption().status().streams())
                    .hasSize(3)
                    .allMatch(EncryptionStatus.Stream::encrypted);
        }
        assertThat(filesWith(directory, MARKER)).isEmpty();
    }

    @Test
    void firehoseEncryptsDirectPuts() {
        try (TestCluster cluster = TestCluster.builder(directory).unlimited().start()) {
            String name = "{\"DeliveryStreamName\": \"logs\"";
            String put = name + ", \"Record\": {\"Data\": \"YQ==\"}}";
            assertThat(firehose(cluster, "CreateDeliveryStream", name + """
                    , "DeliveryStreamEncryptionConfigurationInput": {"KeyType": "AWS_OWNED_CMK"},
                      "S3DestinationConfiguration": {"BucketARN": "arn:aws:s3:::logs", "RoleARN": "arn:aws:iam::000000000000:role/r"}}""")).contains("DeliveryStreamARN");
            cluster.client().admin().awaitActive("firehose.logs", Await.LIMIT);
            assertThat(firehose(cluster, "DescribeDeliveryStream", name + "}")).contains("ENABLED", "AWS_OWNED_CMK");
            assertThat(firehose(cluster, "PutRecord", put)).contains("\"Encrypted\":true");

            firehose(cluster, "StopDeliveryStreamEncryption", name + "}");
            assertThat(firehose(cluster, "PutRecord", put)).contains("\"Encrypted\":false");

            String start =
                    name + ", \"DeliveryStreamEncryptionConfigurationInput\": {\"KeyType\": \"CUSTOMER_MANAGED_CMK\"";
            assertThat(firehose(cluster, "StartDeliveryStreamEncryption", start + "}}"))
                    .contains("KeyARN is required");
            firehose(
                    cluster,
                    "StartDeliveryStreamEncryption",
                    start + ", \"KeyARN\": \"arn:aws:kms:us-east-1:000000000000:key/k\"}}");
            assertThat(firehose(cluster, "DescribeDeliveryStream", name + "}"))
                    .contains("CUSTOMER_MANAGED_CMK", "key/k");
        }
    }

    @Test
    void noKeyDependsOnAPassphraseThatIsMistypedOnOneServer() {
        try (TestCluster cluster = TestCluster.builder(directory)
                .servers(3)
                .unlimited()
                .setting("encryption.keyring", OLD)
                .start()) {
            cluster.streams().create("orders");
            cluster.streams().create("later");
            cluster.client().encryption().start("orders", "k");
            assertThat(cluster.kinesis().put("orders", "kept")).isTrue();

            // Each server has its own typing error, so it does not matter which one leads.
            restartAll(cluster, server -> NEW + server + "," + OLD);
            Await.until(
                    "the leader has dealt with its first passphrase",
                    () -> startEncryption(cluster, "later").matches("done|.*have not reported the first passphrase.*"));
            String outcome = startEncryption(cluster, "later");
            restartAll(cluster, server -> NEW + "," + OLD);

            assertThat(cluster.kinesis().get("orders")).containsExactly("kept*");
            assertThat(outcome).contains("have not reported the first passphrase");
            cluster.stop(2);
            cluster.client().encryption().start("later", "k");
        }
    }

    private static void restartAll(TestCluster cluster, IntFunction<String> keyring) {
        IntStream.range(0, 3).forEach(cluster::stop);
        IntStream.range(0, 3)
                .forEach(server -> cluster.restart(server, Map.of("encryption.keyring", keyring.apply(server))));
        cluster.awaitReady();
    }

    /** Makes one attempt, whereas a client would retry until its timeout. */
    private static String startEncryption(TestCluster cluster, String stream) {
        ManagedChannel channel = ManagedChannelBuilder.forTarget(cluster.endpoint())
                .usePlaintext()
                .build();
        try {
            var unused = AdminServiceGrpc.newBlockingStub(channel)
                    .updateStreamSettings(UpdateStreamSettingsRequest.newBuilder()
                            .setStreamName(stream)
                            .setEncryptionKeyId("k")
                            .build());
            return "done";
        } catch (StatusRuntimeException e) {
            return String.valueOf(e.getMessage());
        } finally {
            channel.shutdownNow();
        }
    }

    @Test
    void aClusterWithoutAPassphraseSaysSo() {
        try (TestCluster cluster = single("")) {
            cluster.streams().create("orders");
            assertThatThrownBy(() -> cluster.kinesis().startEncryption("orders", "alias/aws/kinesis"))
                    .hasMessageContaining("Set encryption.keyring");
            assertThat(cluster.kinesis().put("orders", "plain")).isFalse();
        }
    }

    private TestCluster single(String keyring) {
        return TestCluster.builder(directory)
                .unlimited()
                .setting("encryption.keyring", keyring)
                .start();
    }

    private static String firehose(TestCluster cluster, String operation, String body) {
        return cluster.kinesis().call("Firehose_20150804." + operation, body);
    }

    private static List<String> marked(String protocol) {
        return IntStream.range(0, RECORDS)
                .mapToObj(number -> MARKER + "-" + protocol + "-" + number)
                .toList();
    }

    private static List<String> putThroughTheSdk(TestCluster cluster) {
        List<String> texts = marked("sdk");
        try (Producer producer = cluster.client().producer("orders")) {
            texts.stream()
                    .map(text -> producer.send(text, text.getBytes(UTF_8)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
        return texts;
    }

    private static List<String> putThroughKinesis(TestCluster cluster) {
        List<String> texts = marked("kinesis");
        for (int from = 0; from < RECORDS; from += 500) {
            List<PutRecordsRequestEntry> entries = texts.subList(from, from + 500).stream()
                    .map(text -> PutRecordsRequestEntry.builder()
                            .partitionKey(text)
                            .data(SdkBytes.fromUtf8String(text))
                            .build())
                    .toList();
            assertThat(cluster.kinesis()
                            .sdk()
                            .putRecords(r -> r.streamName("orders").records(entries))
                            .failedRecordCount())
                    .isZero();
        }
        return texts;
    }

    private static List<String> consume(TestCluster cluster, String topic) {
        TopicPartition partition = new TopicPartition(topic, 0);
        List<String> values = new ArrayList<>();
        try (KafkaConsumer<String, String> consumer = cluster.kafka().consumer(Map.of())) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            Await.until("the partition is read", () -> {
                consumer.poll(Duration.ofMillis(200)).forEach(record -> values.add(record.value()));
                return values.size() == end;
            });
        }
        return values;
    }

    /** The commands get no passphrase other than the cluster's secret, with which they authenticate. */
    private void backUpAndRestore(TestCluster cluster) throws IOException {
        String backups = directory.resolve("backups").toString();
        String controllers = cluster.config(0).cluster().controllers().stream()
                .map(Object::toString)
                .collect(Collectors.joining(","));
        for (int server = 1; server <= 3; server++) {
            String settings = Files.writeString(
                            directory.resolve("restore.yaml"),
                            "{node: {id: dev-%d}, data: {shared-disk: true, dir: %s}, cluster: {name: dev, secret: %s, controllers: [%s]}}"
                                    .formatted(
                                            server, directory.resolve("restored/dev-" + server), SECRET, controllers))
                    .toString();
            if (server == 1) {
                assertThat(Commands.run("cluster", "backup", "--config", settings, "--to", backups))
                        .startsWith("0: ");
            }
            assertThat(Commands.run("cluster", "restore", "--config", settings, "--from", backups))
                    .startsWith("0: ");
        }
    }

    /** Adds the polynomial of CRC32C to the ciphertext of each encrypted block, which no checksum can notice. */
    private int tamperWithEncryptedBlocks() throws IOException {
        byte[] polynomial = HexFormat.of().parseHex("f176ec0501");
        Set<Object> hardLinked = new HashSet<>();
        int changed = 0;
        for (Path file : filesWith(directory, "RaftLog1")) {
            if (!hardLinked.add(
                    Files.readAttributes(file, BasicFileAttributes.class).fileKey())) {
                continue;
            }
            byte[] bytes = Files.readAllBytes(file);
            ByteBuffer buffer = ByteBuffer.wrap(bytes);
            for (int at = 0; at + BlockHeader.SIZE < bytes.length; at++) {
                if (bytes[at + 1] == BlockHeader.ENCRYPTED && buffer.getInt(at + 28) == crc(bytes, at, at + 28)) {
                    int tag = at + BlockHeader.SIZE + buffer.getInt(at + 8) - 16;
                    for (int i = 0; i < polynomial.length; i++) {
                        bytes[tag - polynomial.length + i] ^= polynomial[i];
                    }
                    changed++;
                }
            }
            Files.write(file, bytes);
        }
        return changed;
    }

    private static int crc(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }
}

package io.millrace.kafkaclients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.QuorumInfo;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;
import software.amazon.awssdk.services.kinesis.model.ShardIteratorType;
import software.amazon.awssdk.services.kinesis.model.StreamStatus;

/** Kafka's Java producer and consumer against three servers. */
class JavaClientIT {

    private static TestCluster cluster;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory).servers(3).failover().start();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"none", "gzip", "snappy", "lz4", "zstd"})
    void recordsSurviveEveryCodec(String codec) throws Exception {
        String topic = "codec-" + codec;
        List<Header> headers = List.of(new RecordHeader("a", new byte[] {0, -1}), new RecordHeader("a", (byte[]) null));
        try (var producer = cluster.kafka().producer(Map.of("compression.type", codec))) {
            producer.send(new ProducerRecord<>(topic, 0, 1_000L, "key", "v".repeat(100_000), headers));
            producer.send(new ProducerRecord<>(topic, 0, 3_000L, null, ""));
            assertThat(producer.send(new ProducerRecord<String, String>(topic, 0, 2_000L, "gone", null))
                            .get()
                            .offset())
                    .isEqualTo(2);
        }

        List<ConsumerRecord<String, String>> records = read(topic, 3);

        assertThat(records)
                .extracting(
                        ConsumerRecord::offset, ConsumerRecord::timestamp, ConsumerRecord::key, ConsumerRecord::value)
                .containsExactly(
                        tuple(0L, 1_000L, "key", "v".repeat(100_000)),
                        tuple(1L, 3_000L, null, ""),
                        tuple(2L, 2_000L, "gone", null));
        assertThat(records.get(0).headers()).containsExactlyElementsOf(headers);
        try (var consumer = cluster.kafka().consumer(Map.of())) {
            TopicPartition partition = new TopicPartition(topic, 0);
            assertThat(consumer.offsetsForTimes(Map.of(partition, 1_500L))
                            .get(partition)
                            .offset())
                    .isEqualTo(1);
            assertThat(consumer.endOffsets(List.of(partition))).containsEntry(partition, 3L);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"all", "1", "0"})
    void pipelinedRequestsKeepTheirOrderAndSurviveTheProducersClose(String acks) {
        String topic = "acks-" + acks;
        List<String> values =
                IntStream.range(0, 2_000).mapToObj(String::valueOf).toList();
        try (var producer = cluster.kafka().producer(Map.of("acks", acks, "batch.size", 200, "linger.ms", 0))) {
            values.forEach(value -> producer.send(new ProducerRecord<>(topic, value)));
        }

        assertThat(read(topic, values.size())).extracting(ConsumerRecord::value).isEqualTo(values);
    }

    @Test
    void anIdempotentProducerWritesEachRecordOnceWhileEveryServerRestarts() throws Exception {
        List<String> values = new ArrayList<>();
        List<Future<RecordMetadata>> results = new ArrayList<>();
        try (var producer = cluster.kafka().producer(Map.of("batch.size", 200))) {
            for (int server = 0; server < 3; server++) {
                for (int i = 0; i < 1_000; i++) {
                    values.add(server + "-" + i);
                    results.add(producer.send(new ProducerRecord<>("restarts", server + "-" + i)));
                }
                cluster.stop(server);
                cluster.restart(server);
                cluster.awaitReady();
            }
        }

        for (int i = 0; i < results.size(); i++) {
            assertThat(results.get(i).get().offset()).isEqualTo(i);
        }
        assertThat(read("restarts", values.size()))
                .extracting(ConsumerRecord::value)
                .isEqualTo(values);
    }

    @Test
    void kafkaAndKinesisReadEachOthersRecords() throws Exception {
        try (KinesisClient kinesis = KinesisClient.builder()
                        .endpointOverride(cluster.gateway(0))
                        .region(Region.US_EAST_1)
                        .credentialsProvider(StaticCredentialsProvider.create(AwsBasicCredentials.create("any", "any")))
                        .httpClientBuilder(UrlConnectionHttpClient.builder())
                        .build();
                var producer = cluster.kafka().producer(Map.of("compression.type", "lz4"))) {
            kinesis.createStream(r -> r.streamName("both").shardCount(1));
            Await.until(
                    "the stream is active",
                    () -> kinesis.describeStreamSummary(r -> r.streamName("both"))
                                    .streamDescriptionSummary()
                                    .streamStatus()
                            == StreamStatus.ACTIVE);
            kinesis.putRecord(r -> r.streamName("both").partitionKey("a").data(SdkBytes.fromUtf8String("kinesis")));
            producer.send(new ProducerRecord<>("both", "b", "kafka")).get();

            assertThat(read("both", 2))
                    .extracting(ConsumerRecord::key, ConsumerRecord::value)
                    .containsExactly(tuple("a", "kinesis"), tuple("b", "kafka"));
            String iterator = kinesis.getShardIterator(r -> r.streamName("both")
                            .shardId("shardId-000000000000")
                            .shardIteratorType(ShardIteratorType.TRIM_HORIZON))
                    .shardIterator();
            assertThat(kinesis.getRecords(r -> r.shardIterator(iterator)).records())
                    .extracting(it -> it.partitionKey(), it -> it.data().asString(UTF_8))
                    .containsExactly(tuple("a", "kinesis"), tuple("b", "kafka"));
        }
    }

    @Test
    void consumersThatWaitForManyBytesDoNotHoldUpOthers() throws Exception {
        try (var producer = cluster.kafka().producer(Map.of())) {
            producer.send(new ProducerRecord<>("waiting", "v".repeat(400_000))).get();
            int port = producer.partitionsFor("waiting").get(0).leader().port();
            List<RawClient> clients =
                    Stream.generate(() -> new RawClient(port)).limit(12).toList();
            ExecutorService threads = Executors.newCachedThreadPool();
            List<Future<?>> waits = new ArrayList<>();
            for (RawClient client : clients) {
                // A large response makes the server treat the client as one that is behind.
                client.send(Requests.fetch("waiting", 0, 0), 12);
                waits.add(threads.submit(() -> client.send(
                        Requests.fetch("waiting", 0, 1).setMinBytes(1 << 20).setMaxWaitMs(30_000), 12)));
            }

            assertThat(read("waiting", 1)).hasSize(1);

            assertThat(waits).noneMatch(Future::isDone);
            clients.forEach(RawClient::close);
            threads.shutdown();
        }
    }

    @Test
    void aLargeBatchIsFetchedTogetherWithTheTrickleBeforeIt() throws Exception {
        try (RawClient client = new RawClient(fill("trickle", List.of(10, 600_000), 1))) {
            for (int i = 0; i < 3; i++) {
                assertThat(partitionsWithRecords(client, "trickle", 2)).containsExactly(0, 1);
            }
        }
    }

    @Test
    void partitionsThatFillEveryResponseDoNotStarveTheOthers() throws Exception {
        try (RawClient client = new RawClient(fill("backlog", Collections.nCopies(12, 1_000_000), 1))) {
            Set<Integer> served = new TreeSet<>();
            for (int i = 0; i < 3; i++) {
                served.addAll(partitionsWithRecords(client, "backlog", 12));
            }

            assertThat(served).hasSize(12);
        }
    }

    @Test
    void aFollowerNamesTheLeaderAndItsAddress() throws Exception {
        int leaderPort = fill("hints", List.of(1), 1);
        int followerPort = cluster.config(cluster.config(0).kafka().port() == leaderPort ? 1 : 0)
                .kafka()
                .port();
        try (RawClient follower = new RawClient(followerPort)) {
            var topic = follower.call(Requests.metadata(false, "hints"), 13, MetadataResponseData.class)
                    .topics()
                    .find("hints");
            var partition = topic.partitions().get(0);
            MemoryRecords batch = Requests.batch(Requests.record(1, "k", "v"));

            var produced = follower.call(Requests.produce(topic.topicId(), 0, batch), 13, ProduceResponseData.class);
            var fetched = follower.call(Requests.fetch(topic.topicId(), 0, 0), 16, FetchResponseData.class);

            var ofProduce = produced.responses()
                    .iterator()
                    .next()
                    .partitionResponses()
                    .get(0)
                    .currentLeader();
            var ofFetch = fetched.responses().get(0).partitions().get(0).currentLeader();
            assertThat(List.of(ofProduce.leaderId(), ofFetch.leaderId())).containsOnly(partition.leaderId());
            assertThat(List.of(ofProduce.leaderEpoch(), ofFetch.leaderEpoch())).containsOnly(partition.leaderEpoch());
            assertThat(produced.nodeEndpoints().find(partition.leaderId()).port())
                    .isEqualTo(leaderPort);
            assertThat(fetched.nodeEndpoints().find(partition.leaderId()).port())
                    .isEqualTo(leaderPort);
        }
    }

    @Test
    void everyBrokerReportsTheSizesOfItsReplicas() throws Exception {
        fill("sizes", List.of(1_000, 100_000), 3);
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            Await.until(
                    "every replica has its size",
                    () -> admin
                            .describeLogDirs(List.of(1, 2, 3))
                            .allDescriptions()
                            .toCompletionStage()
                            .toCompletableFuture()
                            .join()
                            .values()
                            .stream()
                            .map(directories ->
                                    directories.values().iterator().next().replicaInfos())
                            .allMatch(replicas ->
                                    replicas.get(new TopicPartition("sizes", 0)).size() / 1_000 == 3
                                            && replicas.get(new TopicPartition("sizes", 1))
                                                                    .size()
                                                            / 1_000
                                                    == 300));

            assertThat(admin.describeLogDirs(List.of(1))
                            .allDescriptions()
                            .get()
                            .get(1)
                            .values())
                    .singleElement()
                    .satisfies(directory -> assertThat(directory.usableBytes().orElseThrow())
                            .isBetween(1L, directory.totalBytes().orElseThrow()));
        }
    }

    @Test
    void theAdminClientReadsTheQuorumAndAllPagesOfATopic() throws Exception {
        fill("pages", Collections.nCopies(5, 1), 1);
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            QuorumInfo quorum = admin.describeMetadataQuorum().quorumInfo().get();
            assertThat(quorum.leaderId())
                    .isEqualTo(admin.describeCluster().controller().get().id());
            assertThat(quorum.highWatermark()).isPositive();
            assertThat(quorum.voters())
                    .extracting(QuorumInfo.ReplicaState::replicaId)
                    .containsExactlyInAnyOrder(1, 2, 3);
            assertThat(quorum.voters()).allMatch(voter -> voter.logEndOffset() > 0);

            assertThat(admin.describeTopics(
                                    List.of("pages"), new DescribeTopicsOptions().partitionSizeLimitPerResponse(2))
                            .allTopicNames()
                            .get()
                            .get("pages")
                            .partitions())
                    .extracting(TopicPartitionInfo::partition)
                    .containsExactly(0, 1, 2, 3, 4);
            assertThat(admin.listConfigResources().all().get())
                    .extracting(ConfigResource::name)
                    .contains("1", "2", "3", "pages");
        }
    }

    /** Creates a topic, writes batches of the given size to each partition, and returns the port of their leader. */
    private static int fill(String topic, List<Integer> sizes, int batches) throws Exception {
        try (Admin admin = cluster.kafka().admin(Map.of());
                var producer = cluster.kafka().producer(Map.of())) {
            admin.createTopics(List.of(new NewTopic(topic, sizes.size(), (short) 3)))
                    .all()
                    .get();
            for (int i = 0; i < batches * sizes.size(); i++) {
                int partition = i % sizes.size();
                producer.send(new ProducerRecord<String, String>(
                                topic, partition, null, "v".repeat(sizes.get(partition))))
                        .get();
            }
            return producer.partitionsFor(topic).get(0).leader().port();
        }
    }

    /** Fetches all partitions from their start, in the same order each time. */
    private static List<Integer> partitionsWithRecords(RawClient client, String topic, int partitions) {
        FetchRequestData fetch = Requests.fetch(
                topic,
                IntStream.range(0, partitions)
                        .mapToObj(i -> new FetchPartition().setPartition(i).setPartitionMaxBytes(1 << 20))
                        .toArray(FetchPartition[]::new));
        return client.call(fetch, 12, FetchResponseData.class).responses().get(0).partitions().stream()
                .filter(partition -> partition.records().sizeInBytes() > 0)
                .map(FetchResponseData.PartitionData::partitionIndex)
                .toList();
    }

    @Test
    void aCommittedTransactionIsReadAndAnAbortedOneIsNot() throws Exception {
        try (var producer = cluster.kafka().producer(Map.of("transactional.id", "payments"));
                var consumer = cluster.kafka().consumer(Map.of("isolation.level", "read_committed"))) {
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", 0, "k", "aborted")).get();
            producer.abortTransaction();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>("payments", 0, "k", "committed"));
            producer.commitTransaction();

            consumer.assign(List.of(new TopicPartition("payments", 0)));
            List<String> values = new ArrayList<>();
            Await.until("a record arrives", () -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                return !values.isEmpty();
            });
            assertThat(values).containsExactly("committed");
        }
    }

    @Test
    void theClusterHasThreeBrokersWithTheirZonesAsRacks() {
        try (Admin admin = cluster.kafka().admin(Map.of())) {
            Await.until(
                    "all brokers are listed",
                    () -> admin.describeCluster().nodes().toCompletionStage().toCompletableFuture().join().stream()
                            .map(Node::rack)
                            .sorted()
                            .toList()
                            .equals(List.of("zone-1", "zone-2", "zone-3")));
        }
    }

    private static List<ConsumerRecord<String, String>> read(String topic, int count) {
        List<ConsumerRecord<String, String>> records = new ArrayList<>();
        try (var consumer = cluster.kafka().consumer(Map.of("fetch.max.wait.ms", 50))) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            Await.until(
                    count + " records of " + topic,
                    () -> {
                        consumer.poll(Duration.ofMillis(50)).forEach(records::add);
                        return records.size() >= count;
                    },
                    () -> "after " + records.size());
        }
        return records;
    }
}

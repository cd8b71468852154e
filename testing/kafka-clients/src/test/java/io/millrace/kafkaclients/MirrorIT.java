package io.millrace.kafkaclients;

import static io.millrace.cli.Commands.millrace;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.millrace.client.ConsumerGroup;
import io.millrace.client.ReaderOptions;
import io.millrace.client.StartPosition;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.MirrorName;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.ClusterGroupConfigs;
import io.millrace.mirror.Imports;
import io.millrace.mirror.cluster.Mirror;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.mirror.cluster.PlannedPromotion;
import io.millrace.mirror.cluster.Rejoin;
import io.millrace.proto.api.v1.AttributeValue;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.DeleteTableRequest;
import io.millrace.proto.api.v1.DescribeImportsRequest;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.ImportBlocksRequest;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.ImportServiceGrpc;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.ItemWriteResult;
import io.millrace.proto.api.v1.ListQueuesRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.ReportMirrorRequest;
import io.millrace.proto.api.v1.TableServiceGrpc;
import io.millrace.proto.api.v1.WriteItemsRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code millrace mirror} between two servers, with real clients. Each test has a stream and a mirror of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class MirrorIT {
    private static final Duration LIMIT = Duration.ofMinutes(3);

    private TestCluster east;
    private TestCluster west;

    @BeforeAll
    void start(@TempDir Path directory) {
        Map<String, String> settings = TestSettings.withStableLeaders(Map.of("cleaner.interval", "200ms"));
        east = TestCluster.builder(directory.resolve("east"))
                .unlimited()
                .setting("retention.deleted-streams", "1h")
                .setting("retention.interval", "1s")
                .settings(settings)
                .start();
        west = TestCluster.builder(directory.resolve("west"))
                .unlimited()
                .settings(settings)
                .start();
    }

    @AfterAll
    void stop() {
        west.close();
        east.close();
    }

    @Test
    void kafkaRecordsAndGroupsKeepTheirOffsets() throws Exception {
        TopicPartition partition = new TopicPartition("topic", 0);
        try (Admin source = east.kafka().admin(Map.of());
                Admin copy = west.kafka().admin(Map.of());
                var producer = east.kafka()
                        .producer(Map.of(
                                "transactional.id",
                                "t",
                                "transaction.timeout.ms",
                                600_000,
                                "compression.type",
                                "zstd",
                                "batch.size",
                                1 << 20,
                                "linger.ms",
                                5000))) {
            source.createTopics(List.of(new NewTopic("topic", 1, (short) 1)))
                    .all()
                    .get();
            producer.initTransactions();
            Runnable write = () -> {
                producer.beginTransaction();
                // A batch has more records than one read returns.
                for (int i = 0; i < 11_000; i++) {
                    producer.send(new ProducerRecord<>("topic", 0, 1000L + i, "k" + i, i == 9 ? null : "v"));
                }
                producer.flush();
            };
            write.run();
            producer.commitTransaction();
            write.run();
            producer.abortTransaction();
            source.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(3)))
                    .all()
                    .get();
            // An offset of 0, one beyond the copy, and a reset all have to arrive.
            for (long offset : List.of(0L, 30_000L, 5L)) {
                source.alterConsumerGroupOffsets("billing", Map.of(partition, new OffsetAndMetadata(offset)))
                        .all()
                        .get();
                assertThat(toWest("run", "topic", "--once")).startsWith("0:");
                assertThat(copy.listConsumerGroupOffsets("billing")
                                .partitionsToOffsetAndMetadata()
                                .get()
                                .get(partition)
                                .offset())
                        .isEqualTo(Math.min(offset, 22_000));
            }
            write.run();
            CompletableFuture<String> promotion = CompletableFuture.supplyAsync(() -> toWest("promote", "topic"));
            Await.until(
                    "the source is demoted", LIMIT, () -> status(east).contains("topic"), () -> promotion.getNow(""));
            assertThat(promotion).isNotDone();
            producer.commitTransaction();
            assertThat(promotion.get()).startsWith("0:");
        }
        assertThat(TopicContents.read(west.bootstrap(), "topic"))
                .hasSize(21_997)
                .isEqualTo(TopicContents.read(east.bootstrap(), "topic"));

        // Nothing has diverged, so the old source keeps its stream.
        assertThat(toEast("run", "topic", "--once")).startsWith("0:");
        assertThat(force(east, "topic")).startsWith("0:");
        try (var producer = east.kafka().producer(Map.of())) {
            assertThat(producer.send(new ProducerRecord<>("topic", "after the gap"))
                            .get()
                            .offset())
                    .isEqualTo(33_000 + (1L << 36));
        }
        assertThat(toWest("rejoin", "topic"))
                .startsWith("0:")
                .contains("has rejoined")
                .doesNotContain("diverged");
        assertThat(toWest("run", "topic", "--once")).startsWith("0:");
        assertThat(TopicContents.read(west.bootstrap(), "topic")).hasSize(21_998);
    }

    @Test
    void offsetsWaitForTheOutputsBehindAnOpenTransaction() throws Exception {
        east.streams().create("held-in");
        east.streams().create("held-out");
        AtomicLong nanos = new AtomicLong();
        Map<String, Long> lags = new HashMap<>();
        MirrorRun run = new MirrorRun(mirror("held", nanos, request -> {
            if (request instanceof ReportMirrorRequest report) {
                lags.put(report.getStreamName(), report.getLagMillis());
            }
        }));
        try (var blocker = east.kafka()
                        .producer(Map.of("transactional.id", "blocker", "transaction.timeout.ms", 600_000));
                RawClient source = new RawClient(east.config(0).kafka().port());
                Admin copy = west.kafka().admin(Map.of())) {
            Callable<Collection<OffsetAndMetadata>> offsets = () -> copy.listConsumerGroupOffsets("processor")
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .values();
            put(east, "held-in", "first");
            source.send(Requests.commit("processor", "held-in", 0, 0, ""), 8);
            assertThat(run.catchUp().problems()).isEmpty();
            blocker.initTransactions();
            blocker.beginTransaction();
            blocker.send(new ProducerRecord<>("held-out", "open")).get();
            put(east, "held-out", "output");
            source.send(Requests.commit("processor", "held-in", 0, 1, ""), 8);

            for (int round = 0; round < 3; round++) {
                nanos.addAndGet(Duration.ofSeconds(20).toNanos());
                assertThat(run.round(false).problems()).isEmpty();
            }
            assertThat(lags.get("held-out")).isGreaterThanOrEqualTo(40_000);
            nanos.addAndGet(Duration.ofSeconds(20).toNanos());
            assertThat(run.catchUp().problems()).containsOnlyKeys("held-out");
            assertThat(status(west)).contains("An open transaction");
            assertThat(offsets.call()).extracting(OffsetAndMetadata::offset).containsExactly(0L);

            // A planned promotion that is interrupted must not leave the offset ahead either.
            CompletableFuture<String> promotion = CompletableFuture.supplyAsync(() -> millrace(
                    west,
                    "mirror",
                    "promote",
                    "held",
                    "--streams",
                    "held-.*",
                    "--from",
                    east.endpoint(),
                    "--timeout",
                    "2m"));
            Await.until(
                    "the source is demoted",
                    LIMIT,
                    () -> status(east).contains("held-out"),
                    () -> promotion.getNow(""));
            assertThat(offsets.call()).extracting(OffsetAndMetadata::offset).containsExactly(0L);
            blocker.abortTransaction();
            assertThat(promotion.get()).startsWith("0:");
            assertThat(offsets.call()).extracting(OffsetAndMetadata::offset).containsExactly(1L);
        }
    }

    @Test
    void offsetsWaitForAStreamWithAnOutageButNotForOneThatHasStopped() throws Exception {
        east.streams().create("faulty-in");
        east.streams().create("faulty-out");
        AtomicReference<ErrorCode> fault = new AtomicReference<>(ErrorCode.UNAVAILABLE);
        MirrorRun run = new MirrorRun(mirror("faulty", new AtomicLong(), request -> {
            if (request instanceof ImportBlocksRequest blocks
                    && blocks.getStreamName().equals("faulty-out")) {
                throw new MillraceException(Objects.requireNonNull(fault.get()), "The import has failed.");
            }
        }));
        put(east, "faulty-in", "input");
        put(east, "faulty-out", "output");
        try (RawClient source = new RawClient(east.config(0).kafka().port());
                Admin copy = west.kafka().admin(Map.of())) {
            source.send(Requests.commit("waiting", "faulty-in", 0, 1, ""), 8);

            assertThat(run.catchUp().problems()).containsOnlyKeys("faulty-out");
            assertThat(copy.listConsumerGroupOffsets("waiting")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .isEmpty();

            fault.set(ErrorCode.ACCESS_DENIED);
            assertThat(run.catchUp().problems()).containsOnlyKeys("faulty-out");
            assertThat(copy.listConsumerGroupOffsets("waiting")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .hasSize(1);
        }
    }

    @Test
    void positionsThatHaveWaitedSayNothingAboutLaterShards() throws Exception {
        east.streams().create("split");
        put(east, "split", "a");
        assertThat(consumeUpTo(east, "split", "a")).containsExactly("a");
        MirrorRun run = new MirrorRun(mirror("split", new AtomicLong(), request -> {}));
        Await.until("the positions are read", () -> run.round(true).caughtUp());
        scale(east, "split", 2);
        put(east, "split", "b");
        assertThat(toWest("run", "split", "--once")).startsWith("0:");

        assertThat(run.round(false).problems()).isEmpty();
        assertThat(force(west, "split")).startsWith("0:");

        put(west, "split", "c");
        assertThat(consumeUpTo(west, "split", "c")).containsExactly("b", "c");
    }

    private static ClusterCalls observed(TestCluster cluster, Consumer<Object> requests) {
        ClusterCalls real = ClusterCalls.of(cluster.client());
        return new ClusterCalls(new ClusterCalls.Transport() {
            @Override
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                requests.accept(request);
                return real.call(method, request);
            }

            @Override
            public void pause(Duration time) {
                real.pause(time);
            }
        });
    }

    /** Returns a mirror of the streams with a prefix, whose durations the test controls, and which shows its requests. */
    private Mirror mirror(String prefix, AtomicLong nanos, Consumer<Object> requests) {
        TimeSource time = new TimeSource() {
            @Override
            public long wallMillis() {
                return west.environment().time().wallMillis() + TimeUnit.NANOSECONDS.toMillis(nanos.get());
            }

            @Override
            public long monotonicNanos() {
                return nanos.get();
            }
        };
        return new Mirror(
                observed(east, requests),
                observed(west, requests),
                new Mirror.Settings(
                        new MirrorName(prefix),
                        name -> name.startsWith(prefix),
                        any -> false,
                        "",
                        Map.of("icy-kcl", "frozen"),
                        false,
                        Duration.ZERO),
                new Mirror.Context(time, Runnable::run, Runnable::run, notice -> {}));
    }

    @Test
    void aProducerThatOutlivesPromotionsStoresEachBatchOnce() {
        east.streams().create("retried");
        long id = producerId(east, null);
        assertThat(produce(east, "retried", id, 0, 1)).containsExactly(0L, 1L);
        assertThat(toWest("run", "retried", "--once")).startsWith("0:");
        assertThat(toWest("promote", "retried")).startsWith("0:");

        assertThat(produce(west, "retried", id, 1, 2)).containsExactly(1L, 2L);
        assertThat(toEast("run", "retried", "--once")).startsWith("0:");
        assertThat(produce(west, "retried", id, 3)).containsExactly(3L);
        assertThat(millrace(east, "mirror", "promote", "retried", "--force", "--gap", "10"))
                .startsWith("0:");

        assertThat(produce(east, "retried", id, 2, 4)).containsExactly(2L, 13L);
        assertThat(east.streams().texts("retried", ReaderOptions.polling())).containsExactly("0", "1", "2", "4");
        assertThatThrownBy(() -> produce(east, "retried", id, 9)).hasMessageContaining("OUT_OF_ORDER");
        assertThat(millrace(east, "get", "retried", "--offset", "-2", "-o", "raw"))
                .containsPattern("\\b2\\R4\\R");

        assertThat(toWest("rejoin", "retried")).startsWith("0:");
        assertThat(millrace(west, "mirror", "promote", "retried", "--force", "--streams", "retried"))
                .startsWith("0:");
        assertThat(west.streams().texts("retried.diverged-2", ReaderOptions.polling()))
                .containsExactly("3");
    }

    @Test
    void aProducerIdThatBothClustersMayHaveGivenOutIsNotCopied() {
        east.streams().create("namesakes");
        assertThat(produce(east, "namesakes", 7000, 0)).containsExactly(0L);
        assertThat(toWest("run", "namesakes", "--once")).startsWith("0:");
        assertThat(toWest("promote", "namesakes")).startsWith("0:");

        assertThat(produce(west, "namesakes", 7000, 0)).containsExactly(1L);
    }

    @Test
    void aProducerBeginsAgainInTheCopyOfATopicThatHasGotAnotherName() {
        east.streams().create("former");
        long id = producerId(east, null);
        assertThat(produce(east, "former", id, 0)).containsExactly(0L);
        east.client().admin().deleteStream("former");
        east.client().admin().awaitDeleted("former", LIMIT);
        assertThat(millrace(east, "stream", "undelete", "former", "--as", "renamed"))
                .startsWith("0:");
        east.client().admin().awaitActive("renamed", LIMIT);
        assertThat(toWest("run", "renamed", "--once")).startsWith("0:");
        assertThat(toWest("promote", "renamed")).startsWith("0:");

        assertThat(produce(west, "renamed", id, 0)).containsExactly(1L);
    }

    @Test
    void theTransactionalProducersOfTwoClustersAreFarApart() {
        assertThat(Math.abs(producerId(east, "first") - producerId(west, "first")))
                .isGreaterThan(1L << 32);
    }

    private static long producerId(TestCluster cluster, @Nullable String transactionalId) {
        try (RawClient client = new RawClient(cluster.config(0).kafka().port())) {
            InitProducerIdResponseData response =
                    client.call(Requests.initProducerId(transactionalId), 4, InitProducerIdResponseData.class);
            assertThat(response.errorCode()).isZero();
            return response.producerId();
        }
    }

    /** Sends batches of one record, each again while the server asks for that, and returns their offsets. */
    private static List<Long> produce(TestCluster cluster, String topic, long producerId, int... sequences) {
        List<Long> offsets = new ArrayList<>();
        try (RawClient client = new RawClient(cluster.config(0).kafka().port())) {
            for (int sequence : sequences) {
                Await.until("the batch is stored", () -> {
                    MemoryRecords batch = MemoryRecords.withIdempotentRecords(
                            Compression.NONE, producerId, (short) 0, sequence, Requests.record(1, "k", "" + sequence));
                    var result = client.call(Requests.produce(topic, 0, batch), 9, ProduceResponseData.class)
                            .responses()
                            .iterator()
                            .next()
                            .partitionResponses()
                            .get(0);
                    Errors error = Errors.forCode(result.errorCode());
                    if (error != Errors.NONE && !(error.exception() instanceof RetriableException)) {
                        throw new AssertionError(error.name());
                    }
                    return error == Errors.NONE && offsets.add(result.baseOffset());
                });
            }
        }
        return offsets;
    }

    @Test
    void aShareGroupContinuesAtItsFirstUnfinishedRecord() {
        east.streams().create("jobs");
        east.streams().put("jobs", "key", "a", "b", "c");
        int port = east.config(0).kafka().port();
        ShareRequests.setConfigs(
                port, "sharers", "share.auto.offset.reset=earliest", "share.record.lock.duration.ms=500000");
        try (RawShareConsumer consumer = new RawShareConsumer(new RawClient(port), "sharers", "jobs")) {
            consumer.join();
            consumer.acknowledge(consumer.take(1), RawShareConsumer.ACCEPT);
        }

        assertThat(toWest("run", "jobs", "--once")).startsWith("0:").contains("Share group sharers is copied");

        try (var consumer = west.kafka().shareConsumer("sharers", List.of("jobs"), Map.of())) {
            assertThat(ShareGroupsIT.poll(consumer, 2))
                    .extracting(ConsumerRecord::value)
                    .containsExactly("b", "c");
            assertThat(consumer.acquisitionLockTimeoutMs()).hasValue(500_000);
        }
    }

    @Test
    void aForcedPromotionNamesAShareGroupThatHasBeenRehearsed() throws Exception {
        east.streams().create("errands");
        put(east, "errands", "a");
        put(east, "errands", "b");
        try (Admin source = east.kafka().admin(Map.of())) {
            source.alterShareGroupOffsets("runners", Map.of(new TopicPartition("errands", 0), 0L))
                    .all()
                    .get();
        }
        assertThat(toWest("run", "errands", "--once")).startsWith("0:");
        int port = west.config(0).kafka().port();
        try (RawShareConsumer rehearsal = new RawShareConsumer(new RawClient(port), "runners", "errands")) {
            rehearsal.join();
            // The first record stays unfinished, so the start does not move.
            var unused = rehearsal.take(1);
            rehearsal.acknowledge(rehearsal.take(1), RawShareConsumer.ACCEPT);
            rehearsal.client.send(ShareRequests.heartbeat("runners", rehearsal.member, -1, "errands"), 1);
        }

        assertThat(force(west, "errands")).startsWith("1:").contains("--keep-positions runners.");
        assertThat(toWest("run", "errands", "--once")).startsWith("1:").contains("has run in this cluster");
        try (Admin copy = west.kafka().admin(Map.of())) {
            copy.deleteShareGroups(List.of("runners")).all().get();
        }
        assertThat(toWest("run", "errands", "--once")).startsWith("0:");
        assertThat(force(west, "errands")).startsWith("0:");

        put(west, "errands", "c");
        try (var consumer = west.kafka().shareConsumer("runners", List.of("errands"), Map.of())) {
            List<String> values = new ArrayList<>();
            Await.until(
                    "the last record has arrived",
                    LIMIT,
                    () -> {
                        consumer.poll(Duration.ofMillis(100)).forEach(record -> values.add(record.value()));
                        return values.contains("c");
                    },
                    values::toString);
            assertThat(values).contains("b");
        }
    }

    @Test
    void aGroupThatWasNeverSeenRunningKeepsItsOffsetsAndAForcedPromotionNamesIt() throws Exception {
        TopicPartition read = new TopicPartition("tried", 0);
        TopicPartition unread = new TopicPartition("tried", 1);
        try (Admin source = east.kafka().admin(Map.of());
                Admin copy = west.kafka().admin(Map.of());
                var producer = east.kafka().producer(Map.of())) {
            source.createTopics(List.of(new NewTopic("tried", 2, (short) 1)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>("tried", 1, "k", "unread")).get();
            source.alterConsumerGroupOffsets("trial", Map.of(read, new OffsetAndMetadata(0)))
                    .all()
                    .get();
            assertThat(toWest("run", "tried", "--once")).startsWith("0:");
            copy.alterConsumerGroupOffsets("trial", Map.of(unread, new OffsetAndMetadata(1)))
                    .all()
                    .get();
            copy.alterConsumerGroupOffsets("local", Map.of(unread, new OffsetAndMetadata(1)))
                    .all()
                    .get();

            assertThat(force(west, "tried"))
                    .startsWith("1:")
                    .contains("Nothing was promoted", "--keep-positions trial.");
            assertThat(toWest("run", "tried", "--once")).startsWith("1:").contains("has run in this cluster");
            assertThat(toWest("promote", "tried")).startsWith("1:").contains("trial", "Nothing was promoted");
            assertThat(millrace(west, "mirror", "promote", "tried", "--force", "--keep-positions", "trial"))
                    .startsWith("0:");

            assertThat(copy.listConsumerGroupOffsets("trial")
                            .partitionsToOffsetAndMetadata()
                            .get())
                    .containsEntry(unread, new OffsetAndMetadata(1));
        }
    }

    /** The other copier has read the source before the group existed, as if it had another source. */
    @ParameterizedTest
    @CsvSource({"paired,paired", "crowded,neighbor"})
    void anotherCopierDoesNotMakeTheFirstOffsetsOfAGroupLookLikeItsOwn(String stream, String other) throws Exception {
        Stream.of(stream, other).distinct().forEach(east.streams()::create);
        MirrorRun earlier = new MirrorRun(mirror(other, new AtomicLong(), request -> {}));
        Await.until("the positions are read", () -> earlier.round(true).caughtUp());
        try (Admin source = east.kafka().admin(Map.of())) {
            source.alterConsumerGroupOffsets(stream, Map.of(new TopicPartition(stream, 0), new OffsetAndMetadata(0)))
                    .all()
                    .get();
        }
        List<MirrorRun.Round> between = new ArrayList<>();
        MirrorRun later = new MirrorRun(mirror(stream, new AtomicLong(), request -> {
            if (request instanceof CommitOffsetsRequest) {
                between.add(earlier.round(false));
            }
        }));
        assertThat(later.catchUp().problems()).isEmpty();
        assertThat(between).isNotEmpty();

        assertThat(toWest("run", stream, "--once")).startsWith("0:");
    }

    @Test
    void aGroupOfTheSdkThatHasReadTheCopyFirstKeepsItsCheckpoints() throws Exception {
        east.streams().create("early");
        put(east, "early", "a");
        assertThat(toWest("run", "early", "--once")).startsWith("0:");
        assertThat(consumeUpTo(west, "early", "a")).containsExactly("a");
        put(east, "early", "b");
        assertThat(consumeUpTo(east, "early", "b")).containsExactly("a", "b");

        assertThat(toWest("run", "early", "--once")).startsWith("1:").contains("has run in this cluster");

        assertThat(consumeUpTo(west, "early", "b")).containsExactly("b");
    }

    @Test
    void aForcedFailbackNamesTheLeasesOfAReshardThatTheRejoinHasUndone() {
        east.streams().create("undone");
        put(east, "undone", "a");
        assertThat(toWest("run", "undone", "--once")).startsWith("0:");
        assertThat(force(west, "undone")).startsWith("0:");
        scale(east, "undone", 2);
        put(east, "undone", "b");
        storeLease(ClusterCalls.of(east.client()), "undone-kcl");
        try {
            assertThat(toEast("rejoin", "undone")).startsWith("0:");

            assertThat(force(east, "undone")).startsWith("1:").contains("--keep-positions undone-kcl.");
        } finally {
            ClusterCalls.of(east.client())
                    .call(
                            TableServiceGrpc.getDeleteTableMethod(),
                            DeleteTableRequest.newBuilder()
                                    .setTableName("undone-kcl")
                                    .build());
        }
    }

    @Test
    void aFrozenMirrorChangesNoPositionsAfterAForcedPromotion() throws Exception {
        TopicPartition read = new TopicPartition("frozen", 0);
        ClusterCalls copy = ClusterCalls.of(west.client());
        TopicPartition deleted = new TopicPartition("frozen", 1);
        try (Admin source = east.kafka().admin(Map.of())) {
            east.streams().create("frozen");
            scale(east, "frozen", 2);
            put(east, "frozen", "a");
            assertThat(consumeUpTo(east, "frozen", "a")).containsExactly("a");
            source.alterConsumerGroupOffsets("icy", Map.of(deleted, new OffsetAndMetadata(0)))
                    .all()
                    .get();
            assertThat(toWest("run", "frozen", "--once")).startsWith("0:");
            source.alterConsumerGroupOffsets("icy", Map.of(read, new OffsetAndMetadata(0)))
                    .all()
                    .get();
            source.alterShareGroupOffsets("icy-sharers", Map.of(read, 0L)).all().get();
            source.deleteConsumerGroupOffsets("icy", Set.of(deleted)).all().get();
        }
        storeLease(ClusterCalls.of(east.client()), "icy-kcl");
        List<Object> requests = new CopyOnWriteArrayList<>();
        assertThat(new MirrorRun(mirror("frozen", new AtomicLong(), requests::add))
                        .catchUp()
                        .problems())
                .isEmpty();
        // The requests arrive again, as those of a process that froze just before it sent them.
        Map<String, Runnable> writes = new HashMap<>();
        for (Object request : requests) {
            if (request instanceof CommitOffsetsRequest commit) {
                writes.put(commit.getShare() ? "starts" : "offsets", () -> copy.commit(commit));
            } else if (request instanceof DeleteOffsetsRequest deletion) {
                writes.put("deletion", () -> copy.deleteOffsets(deletion));
            } else if (request instanceof ImportCheckpointsRequest checkpoints) {
                writes.put(
                        "checkpoints",
                        () -> copy.call(MirrorStreamServiceGrpc.getImportCheckpointsMethod(), checkpoints));
            } else if (request instanceof WriteItemsRequest items
                    && items.getTableName().equals("icy-kcl")) {
                writes.put("leases", () -> {
                    ItemWriteResult result = copy.call(TableServiceGrpc.getWriteItemsMethod(), items)
                            .getResults(0);
                    if (!result.getErrorCode().isEmpty()) {
                        throw new MillraceException(ErrorCode.RESOURCE_IN_USE, result.getErrorMessage());
                    }
                });
            }
        }
        assertThat(accepted(writes))
                .containsExactlyInAnyOrder("offsets", "starts", "deletion", "checkpoints", "leases");

        assertThat(force(west, "frozen")).startsWith("0:");
        assertThat(accepted(writes)).isEmpty();

        // After a failback, the stream is a copy with the same owner again.
        assertThat(toEast("rejoin", "frozen")).startsWith("0:");
        assertThat(toEast("promote", "frozen", "--kcl-stream", "icy-kcl=frozen"))
                .startsWith("0:");
        assertThat(accepted(writes)).isEmpty();

        // Its lease fits many streams, which would prevent the promotions of other tests.
        for (TestCluster cluster : List.of(east, west)) {
            ClusterCalls.of(cluster.client())
                    .call(
                            TableServiceGrpc.getDeleteTableMethod(),
                            DeleteTableRequest.newBuilder()
                                    .setTableName("icy-kcl")
                                    .build());
        }
    }

    @Test
    void aGroupThatHasRunOnTheCopyKeepsItsPositionsUntilItIsDeleted() throws Exception {
        east.streams().create("shared");
        east.streams().put("shared", "key", "a", "b");
        assertThat(toWest("run", "shared", "--once")).startsWith("0:");
        try (var own = west.kafka().consumer(Map.of("group.id", "namesake"))) {
            own.subscribe(List.of("shared"));
            Await.until(
                    "the consumer has joined",
                    LIMIT,
                    () -> {
                        own.poll(Duration.ofMillis(100));
                        return !own.assignment().isEmpty();
                    },
                    () -> "");
            assertThat(toWest("run", "shared", "--once")).startsWith("0:");
            own.commitSync(Map.of(new TopicPartition("shared", 0), new OffsetAndMetadata(1)));
        }
        try (RawClient client = new RawClient(east.config(0).kafka().port())) {
            client.send(Requests.commit("namesake", "shared", 0, 2, ""), 8);
        }

        assertThat(toWest("run", "shared", "--once")).startsWith("1:").contains("has run in this cluster");
        assertThat(toWest("promote", "shared")).startsWith("1:").contains("namesake", "Nothing was promoted");

        try (Admin copy = west.kafka().admin(Map.of())) {
            copy.deleteConsumerGroups(List.of("namesake")).all().get();
        }
        assertThat(toWest("promote", "shared")).startsWith("0:");
    }

    private static List<String> accepted(Map<String, Runnable> writes) {
        List<String> accepted = new ArrayList<>();
        writes.forEach((name, write) -> {
            try {
                write.run();
                accepted.add(name);
            } catch (MillraceException e) {
                assertThat(e.code()).isEqualTo(ErrorCode.RESOURCE_IN_USE);
            }
        });
        return accepted;
    }

    private static void storeLease(ClusterCalls cluster, String table) {
        storeItem(cluster, table, "leaseKey", "shardId-000000000001");
    }

    private static void storeItem(ClusterCalls cluster, String table, String keyAttribute, String key) {
        cluster.call(
                TableServiceGrpc.getCreateTableMethod(),
                CreateTableRequest.newBuilder()
                        .setTableName(table)
                        .setKeyAttribute(keyAttribute)
                        .build());
        WriteItemsRequest.Builder request = WriteItemsRequest.newBuilder().setTableName(table);
        Attributes.Builder lease = request.addWritesBuilder().getPutBuilder();
        Map.of(keyAttribute, key, "checkpoint", "TRIM_HORIZON")
                .forEach((name, text) -> lease.putValues(
                        name, AttributeValue.newBuilder().setS(text).build()));
        lease.putValues("leaseCounter", AttributeValue.newBuilder().setN("1").build());
        cluster.call(TableServiceGrpc.getWriteItemsMethod(), request.build());
    }

    @Test
    void groupsKeepTheirConfigsEvenWithoutOffsets() {
        east.streams().create("chores");
        east.streams().create("elsewhere");
        east.streams().put("chores", "key", "a", "b");
        int port = east.config(0).kafka().port();
        for (String group : List.of("unborn", "committed", "foreign")) {
            ShareRequests.setConfigs(port, group, "share.auto.offset.reset=earliest");
        }
        try (RawClient client = new RawClient(port)) {
            client.send(Requests.commit("committed", "chores", 0, 1, ""), 8);
            client.send(Requests.commit("foreign", "elsewhere", 0, 0, ""), 8);
        }
        ClusterCalls calls = ClusterCalls.of(west.client());

        assertThat(toWest("run", "chores", "--once")).startsWith("0:");

        assertThat(ClusterGroupConfigs.list(calls).getConfiguredNamesList())
                .contains("unborn", "committed")
                .doesNotContain("foreign");
        assertThat(ClusterGroupConfigs.read(calls, "unborn")).isEqualTo(Map.of("share.auto.offset.reset", "earliest"));

        ClusterGroupConfigs.store(ClusterCalls.of(east.client()), "committed", Map.of());
        assertThat(toWest("run", "chores", "--once")).startsWith("0:");
        assertThat(ClusterGroupConfigs.read(calls, "committed")).isEmpty();
    }

    @Test
    void aGroupContinuesThroughAForcedPromotionAndAFailback() throws Exception {
        east.streams().create("orders");
        put(east, "orders", "a");
        scale(east, "orders", 2);
        put(east, "orders", "b");
        assertThat(consumeUpTo(east, "orders", "b")).containsExactly("a", "b");
        put(east, "orders", "c");
        assertThat(toWest("run", "orders", "--once")).startsWith("0:");
        assertThatThrownBy(() -> put(west, "orders", "x")).hasMessageContaining("is a mirror");
        assertThat(west.metrics(0)).contains("millrace_mirror_lag_seconds{mirror=\"orders\"");

        HttpRequest page = HttpRequest.newBuilder(URI.create(
                        "http://127.0.0.1:" + west.config(0).console().port() + "/api/stream?name=orders"))
                .build();
        assertThat(HttpClient.newHttpClient()
                        .send(page, HttpResponse.BodyHandlers.ofString())
                        .body())
                .containsPattern("lagSeconds.:[0-9]");

        put(east, "orders", "never copied");
        assertThat(force(west, "orders")).startsWith("0:");
        assertThat(new Imports(ClusterCalls.of(west.client()))
                        .describe("orders", 0)
                        .values())
                .as("the gap of an empty shard must not expire at once")
                .allMatch(shard -> shard.getLastArrivalMillis() > 0);
        scale(east, "orders", 1);
        put(east, "orders", "stale");
        put(west, "orders", "d");
        assertThat(consumeUpTo(west, "orders", "d")).containsExactly("c", "d");
        assertThat(toEast("run", "orders", "--once")).startsWith("1:").contains("mirror rejoin orders");
        assertThat(toEast("rejoin", "orders")).startsWith("0:").contains("orders.diverged-1");
        put(west, "orders", "e");
        assertThat(toEast("promote", "orders")).startsWith("0:");

        assertThatThrownBy(() -> put(west, "orders", "x")).hasMessageContaining("is a mirror");
        assertThat(consumeUpTo(east, "orders", "e")).containsExactly("e");
        assertThat(east.streams().texts("orders", ReaderOptions.polling())).containsExactly("a", "b", "c", "d", "e");
        assertThat(east.streams().texts("orders.diverged-1", ReaderOptions.polling()))
                .containsExactly("never copied", "stale");
    }

    /** To the mirror, a cluster that has deleted the stream looks like a third one that never had it. */
    @Test
    void aCopyIsNotCopiedAndTheRunSaysSo() {
        east.streams().create("secondhand");
        assertThat(toWest("run", "secondhand", "--once")).startsWith("0:");
        assertThat(toEast("run", "secondhand", "--once")).startsWith("0:");
        east.streams().delete("secondhand");

        assertThat(toEast("run", "secondhand", "--once"))
                .startsWith("1:")
                .contains("a read-only copy that belongs to mirror secondhand", "--from the cluster that writes it");

        assertThat(ClusterCalls.of(east.client()).streams("secondhand"::equals)).isEmpty();
    }

    @Test
    void stopsAndSaysSoIfTheSourceHasDeletedRecordsOrTheStream() throws Exception {
        east.streams().create("trimmed");
        assertThat(toWest("run", "trimmed", "--once")).startsWith("0:");
        try (Admin admin = east.kafka().admin(Map.of());
                var producer = east.kafka().producer(Map.of())) {
            producer.send(new ProducerRecord<>("trimmed", "lost")).get();
            producer.send(new ProducerRecord<>("trimmed", "kept")).get();
            admin.deleteRecords(Map.of(new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(1)))
                    .all()
                    .get();
        }
        assertThat(toWest("run", "trimmed", "--once")).startsWith("1:").contains("between the offsets 0 and 1");
        assertThat(west.metrics(0)).containsPattern("millrace_mirror_stalled.mirror=.trimmed.* 1.0");
        assertThat(west.client().admin().clusterStatus().problems())
                .anyMatch(problem -> problem.startsWith("Mirror trimmed is stalled"));
        assertThat(toWest("promote", "trimmed")).startsWith("1:");
        put(east, "trimmed", "still writable");
        assertThat(toWest("run", "trimmed", "--once", "--follow-deletions", ".*"))
                .startsWith("0:");

        east.client().admin().deleteStream("trimmed");
        east.client().admin().awaitDeleted("trimmed", LIMIT);
        assertThat(toWest("run", "trimmed", "--once")).startsWith("1:").contains("The source has no stream");
        east.streams().create("trimmed");
        assertThat(toWest("run", "trimmed", "--once"))
                .startsWith("1:")
                .contains("created again", "Keep the copy")
                .doesNotContain("Delete");
        assertThat(west.streams().texts("trimmed", ReaderOptions.polling())).containsExactly("kept", "still writable");
    }

    @Test
    void continuesAfterRecordsThatTheCopyWouldHaveExpiredToo() {
        east.client().topics().create("brief", 1, Map.of("retention.ms", "3000"));
        east.client().admin().awaitActive("brief", LIMIT);
        assertThat(toWest("run", "brief", "--once")).startsWith("0:");

        putAndAwaitExpiry("brief");
        assertThat(toWest("run", "brief", "--once")).startsWith("0:").contains("between the offsets 0 and 1");
        putAndAwaitExpiry("brief");
        put(east, "brief", "later");
        assertThat(toWest("run", "brief", "--once")).startsWith("0:").contains("between the offsets 1 and ");

        assertThat(firstShard(west, "brief").getEndOffset()).isEqualTo(3);
    }

    /** The copy was made two days ago, which is beyond the retention period. Only the mirror of the idle stream has run since. */
    @ParameterizedTest
    @CsvSource({"idle, 1", "last, 2"})
    void stopsIfYoungRecordsWereDeletedFromAStreamWithAnOldCopy(String stream, long deletedBelow) throws Exception {
        east.streams().create(stream);
        long twoDays = Duration.ofDays(2).toNanos();
        AtomicLong nanos = new AtomicLong(-twoDays);
        MirrorRun run = new MirrorRun(mirror(stream, nanos, request -> {}));
        assertThat(run.catchUp().problems()).isEmpty();
        nanos.set(0);
        if (stream.equals("idle")) {
            assertThat(run.catchUp().problems()).isEmpty();
        }
        putTwoAndDelete(stream, deletedBelow);

        assertThat(run.catchUp().problems().get(stream)).contains("between the offsets 0 and " + deletedBelow);
    }

    @Test
    void stopsIfTheSourceHasDeletedRecordsUnderAShorterRetentionThanTheCopyHas() throws Exception {
        east.streams().create("shortened");
        AtomicLong twoDaysAgo = new AtomicLong(-Duration.ofDays(2).toNanos());
        assertThat(new MirrorRun(mirror("shortened", twoDaysAgo, request -> {}))
                        .catchUp()
                        .problems())
                .isEmpty();
        east.client().topics().configure("shortened", Map.of("retention.ms", "3600000"), List.of());
        putTwoAndDelete("shortened", 1);

        assertThat(toWest("run", "shortened", "--once")).startsWith("1:").contains("between the offsets 0 and 1");
    }

    private void putTwoAndDelete(String stream, long deletedBelow) throws Exception {
        put(east, stream, "first");
        put(east, stream, "second");
        try (Admin admin = east.kafka().admin(Map.of())) {
            admin.deleteRecords(Map.of(new TopicPartition(stream, 0), RecordsToDelete.beforeOffset(deletedBelow)))
                    .all()
                    .get();
        }
    }

    private void putAndAwaitExpiry(String stream) {
        put(east, stream, "expired");
        Await.until(
                "the record has expired",
                LIMIT,
                () -> {
                    ImportState shard = firstShard(east, stream);
                    return shard.getFirstOffset() == shard.getEndOffset();
                },
                () -> firstShard(east, stream).toString());
    }

    private static ImportState firstShard(TestCluster cluster, String stream) {
        return ClusterCalls.of(cluster.client())
                .call(
                        ImportServiceGrpc.getDescribeImportsMethod(),
                        DescribeImportsRequest.newBuilder()
                                .setStreamName(stream)
                                .build())
                .getShards(0);
    }

    @Test
    void reportsAMissedTombstoneUntilItIsWrittenAgain() throws Exception {
        try (Admin admin = east.kafka().admin(Map.of());
                var producer = east.kafka().producer(Map.of())) {
            Map<String, String> configs = new HashMap<>(CompactionIT.EAGER);
            configs.put("delete.retention.ms", "86400000");
            admin.createTopics(List.of(new NewTopic("table", 1, (short) 1).configs(configs)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>("table", "deleted", "old")).get();
            assertThat(toWest("run", "table", "--once")).startsWith("0:");
            // The copy keeps the longer time, which says nothing about the source's tombstones.
            east.client().topics().configure("table", Map.of("delete.retention.ms", "1"), List.of());
            producer.send(new ProducerRecord<>("table", "deleted", null)).get();
            producer.send(new ProducerRecord<>("table", "other", "kept")).get();
        }
        Await.until(
                "the tombstone is gone",
                LIMIT,
                () -> east.streams().texts("table", ReaderOptions.polling()).equals(List.of("kept")),
                () -> "");
        assertThat(toWest("run", "table", "--once")).startsWith("1:").contains("has missed tombstones", "offset 0");
        assertThat(toWest("promote", "table")).startsWith("1:").contains("has missed tombstones");

        east.client().topics().configure("table", Map.of("delete.retention.ms", "86400000"), List.of());
        try (var producer = east.kafka().producer(Map.of())) {
            producer.send(new ProducerRecord<>("table", "deleted", null)).get();
        }
        assertThat(toWest("promote", "table")).startsWith("0:");
    }

    @Test
    void aValueThatADescendantHasSupersededIsNoMissedTombstone() {
        east.streams().create("moving");
        Map<String, String> configs = new HashMap<>(CompactionIT.EAGER);
        configs.put("min.compaction.lag.ms", "86400000");
        east.client().topics().configure("moving", configs, List.of());
        // The MD5 hash of this key is in the upper half, which becomes partition 1.
        east.streams().put("moving", "b", "old");
        assertThat(toWest("run", "moving", "--once")).startsWith("0:");
        // The copy keeps the longer lag, and with it the old value.
        east.client().topics().configure("moving", Map.of("min.compaction.lag.ms", "0"), List.of());
        scale(east, "moving", 2);
        east.streams().put("moving", "b", "unseen", "new");
        Await.until(
                "the old value is gone",
                LIMIT,
                () -> east.streams().texts("moving").equals(List.of("new")),
                () -> "");

        assertThat(toWest("run", "moving", "--once")).startsWith("0:").contains("its keys are being compared");
        assertThat(west.streams().texts("moving")).containsExactly("old", "new");
    }

    @ParameterizedTest
    @CsvSource({
        "cleanup.policy,delete,60",
        "delete.retention.ms,86400000,60",
        "cleanup.policy,delete,2",
        "cleanup.policy,delete,0"
    })
    void reportsATombstoneThatWasRemovedUnderTemporaryConfigs(String config, String usual, int frozenSeconds)
            throws Exception {
        String topic = "temporary-" + frozenSeconds + "-" + config;
        Map<String, String> eager = new HashMap<>(CompactionIT.EAGER);
        eager.put("delete.retention.ms", "1");
        Map<String, String> configs = new HashMap<>(eager);
        configs.put(config, usual);
        try (Admin admin = east.kafka().admin(Map.of());
                var producer = east.kafka().producer(Map.of())) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1).configs(configs)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>(topic, "deleted", "old")).get();
            assertThat(toWest("run", topic, "--once")).startsWith("0:");
            producer.send(new ProducerRecord<>(topic, "other", "first")).get();
            AtomicLong nanos = new AtomicLong();
            // The mirror freezes after it has read the source's configs and offsets, or it all happens between two
            // steps.
            Mirror mirror = mirror(topic, nanos, request -> {
                if ((frozenSeconds == 0 || request instanceof GetRecordsRequest)
                        && nanos.compareAndSet(0, TimeUnit.SECONDS.toNanos(frozenSeconds) + 1)) {
                    var unused = producer.send(new ProducerRecord<>(topic, "deleted", null));
                    var unusedToo = producer.send(new ProducerRecord<>(topic, "other", "kept"));
                    producer.flush();
                    east.client().topics().configure(topic, eager, List.of());
                    Await.until(
                            "the tombstone is gone",
                            LIMIT,
                            () -> east.streams()
                                    .texts(topic, ReaderOptions.polling())
                                    .equals(List.of("kept")),
                            () -> "");
                    east.client().topics().configure(topic, configs, List.of());
                }
            });

            assertThat(new MirrorRun(mirror).catchUp().problems().values())
                    .singleElement()
                    .asString()
                    .contains("has missed tombstones", "offset 0");
        }
    }

    @Test
    void aSlowRejoinSavesTheRecordsOfACompactedTopic() throws Exception {
        try (Admin admin = west.kafka().admin(Map.of());
                var producer = west.kafka().producer(Map.of())) {
            admin.createTopics(List.of(new NewTopic("lone", 1, (short) 1).configs(CompactionIT.EAGER)))
                    .all()
                    .get();
            assertThat(toEast("run", "lone", "--once")).startsWith("0:");
            assertThat(force(east, "lone")).startsWith("0:");
            // The gap comes after the first page.
            for (String key : List.of("a", "b", "c", "d", "d")) {
                producer.send(new ProducerRecord<>("lone", key, "x".repeat(700_000)))
                        .get();
            }
        }
        Await.until(
                "the topic is compacted",
                LIMIT,
                () -> west.streams().texts("lone", ReaderOptions.polling()).size() == 4,
                () -> "");
        AtomicLong nanos = new AtomicLong();
        List<String> positions = new CopyOnWriteArrayList<>();
        Mirror mirror = mirror("lone", nanos, request -> {
            if (request instanceof ImportBlocksRequest blocks) {
                nanos.addAndGet(TimeUnit.MINUTES.toNanos(1));
                assertThat(blocks.getSourcePosition()).doesNotContain("doubt");
                positions.add(blocks.getSourcePosition());
            }
        });

        assertThat(new Rejoin(mirror).run()).hasSize(1);
        assertThat(positions).hasSizeGreaterThan(2);
    }

    @Test
    void aSlowCopyOfACompactedTopicContinuesIfItHasMissedNoTombstone() throws Exception {
        try (Admin admin = east.kafka().admin(Map.of());
                var producer = east.kafka().producer(Map.of())) {
            Map<String, String> configs = new HashMap<>(CompactionIT.EAGER);
            configs.put("delete.retention.ms", "1");
            admin.createTopics(List.of(new NewTopic("slow", 1, (short) 1).configs(configs)))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>("slow", "key", "first")).get();
            assertThat(toWest("run", "slow", "--once")).startsWith("0:");
            producer.send(new ProducerRecord<>("slow", "key", "second")).get();
            producer.send(new ProducerRecord<>("slow", "key", "third")).get();
        }
        Await.until(
                "the source is compacted",
                LIMIT,
                () -> east.streams().texts("slow", ReaderOptions.polling()).equals(List.of("third")),
                () -> "");

        assertThat(toWest("run", "slow", "--once")).startsWith("0:").contains("keys are being compared");
        assertThat(toWest("promote", "slow")).startsWith("0:").doesNotContain("keys are being compared");
        assertThat(west.streams().texts("slow", ReaderOptions.polling())).endsWith("third");
    }

    @Test
    void aShorterRetentionReachesTheCopyOnlyAfterTheDelay() {
        east.streams().create("mistyped");
        assertThat(toWest("run", "mistyped", "--once")).startsWith("0:");
        Duration before = west.client().admin().describeStream("mistyped").retention();
        east.client().topics().configure("mistyped", Map.of("retention.ms", "7"), List.of());

        assertThat(toWest("run", "mistyped", "--once")).startsWith("0:").contains("would delete records");
        assertThat(west.client().admin().describeStream("mistyped").retention()).isEqualTo(before);
        assertThat(status(west)).contains("stream mistyped now has a retention");
        assertThat(toWest("run", "mistyped", "--once", "--deletion-delay", "0s"))
                .startsWith("0:");
        assertThat(west.client().admin().describeStream("mistyped").retention()).isLessThan(before);
        assertThat(status(west)).doesNotContain("stream mistyped now has");
    }

    @Test
    void aPromotionWithoutASelectionNamesTheStreamsOutsideTheMirror() {
        east.streams().create("part");
        east.streams().create("left-out");
        assertThat(toWest("run", "part", "--once")).startsWith("0:");

        assertThat(millrace(west, "mirror", "promote", "part", "--from", east.endpoint(), "--timeout", "2m"))
                .startsWith("0:")
                .contains("part is promoted")
                .containsPattern("no copy: .*left-out");
    }

    @Test
    void aPromotionLeavesNoNewStreamBehind() {
        Function<String, String> mirror = command -> millrace(
                west,
                ("mirror " + command + " shop --streams shop.* --timeout 2m --from " + east.endpoint()).split(" ", -1));
        east.streams().create("shop");
        assertThat(mirror.apply("run --once")).startsWith("0:");
        east.streams().create("shop-new");

        assertThat(mirror.apply("promote")).startsWith("1:").contains("no copy: shop-new");
        put(east, "shop", "still writable");
        assertThat(mirror.apply("run --once")).startsWith("0:");
        assertThat(mirror.apply("promote")).startsWith("0:").contains("shop-new is promoted");
    }

    @Test
    void aPromotionLeavesNoQueueDeliveryOrFunctionBehindUnlessThatIsAccepted() throws Exception {
        Function<String, String> mirror = command -> millrace(
                west,
                ("mirror " + command + " mall --streams mall.* --timeout 2m --from " + east.endpoint()).split(" ", -1));
        east.streams().create("mall");
        Files.createDirectories(east.delivered().resolve("archive"));
        assertThat(mirror.apply("run --once")).startsWith("0:");
        Stream.of(
                        "queue create mall-mail",
                        "queue create unselected",
                        "queue create billing --stream mall",
                        "queue create in-both --stream mall",
                        "delivery create archive --stream mall --bucket archive",
                        "function create notify --stream mall --url " + east.registryUrl(),
                        "function create send --queue mall-mail --url " + east.registryUrl())
                .forEach(command ->
                        assertThat(millrace(east, command.split(" ", -1))).startsWith("0:"));
        Stream.of("queue create mall-mail", "queue create in-both --stream mall")
                .forEach(command ->
                        assertThat(millrace(west, command.split(" ", -1))).startsWith("0:"));
        storeItem(ClusterCalls.of(east.client()), "binder", "metadataKey", "web:mall");
        storeItem(ClusterCalls.of(east.client()), "unselected-binder", "metadataKey", "web:small");
        // A worker's ID usually begins with its host, which may have the name of the stream.
        storeItem(ClusterCalls.of(east.client()), "unselected-WorkerMetricStats", "wid", "mall:5f3a");
        String[] left = {
            "queue mall-mail", "queue billing", "delivery archive", "function notify", "function send", "table binder"
        };

        assertThat(mirror.apply("promote"))
                .startsWith("1:")
                .contains(left)
                .contains("Nothing was promoted", "--leave-behind")
                .doesNotContain("unselected", "in-both");
        put(east, "mall", "still writable");

        assertThat(mirror.apply("promote --leave-behind"))
                .startsWith("0:")
                .contains("mall is promoted")
                .contains(left);
        List.of("send", "notify").forEach(east.client().functions()::delete);
        east.client().deliveries().delete("archive");
        for (String queue : List.of("mall-mail", "unselected")) {
            assertThat(millrace(east, "queue", "delete", queue, "--yes")).startsWith("0:");
        }
    }

    @Test
    void aPromotionThatCannotCheckTheSourceSaysSo() {
        east.streams().create("blind");
        assertThat(toWest("run", "blind", "--once")).startsWith("0:");
        Mirror denied = mirror("blind", new AtomicLong(), request -> {
            if (request instanceof ListQueuesRequest) {
                throw new MillraceException(ErrorCode.ACCESS_DENIED, "Listing is denied.");
            }
        });

        assertThatThrownBy(() -> new PlannedPromotion(denied, true, false).run())
                .hasMessageContaining("any queue (not checked: Listing is denied.)");
        assertThat(force(west, "blind")).startsWith("0:").contains("blind is promoted", "any queue", "not checked");
    }

    @Test
    void schemasKeepTheirIdsAndAConflictPreventsAPromotion() {
        RegistryHttp source = new RegistryHttp(HttpClient.newBuilder(), east.registryUrl());
        RegistryHttp copy = new RegistryHttp(HttpClient.newBuilder(), west.registryUrl());
        SampleSchemas.register(source);
        east.streams().create("schemas");
        assertThat(toWest("run", "schemas", "--once")).startsWith("0:");
        SampleSchemas.assertCopied(source, copy);

        source.ok("POST /subjects/late/versions", RegistryHttp.schema("AVRO", "'long'"));
        copy.ok("POST /subjects/late/versions", RegistryHttp.schema("AVRO", "'bytes'"));
        assertThat(toWest("promote", "schemas")).startsWith("1:").contains("The schema late cannot be copied");
        copy.ok("DELETE /subjects/late");
        copy.ok("DELETE /subjects/late?permanent=true");
        assertThat(toWest("promote", "schemas")).startsWith("0:");
    }

    @Test
    void aVersionThatWasDeletedBetweenTwoPassesIsCopied() {
        RegistryHttp source = new RegistryHttp(HttpClient.newBuilder(), east.registryUrl());
        RegistryHttp copy = new RegistryHttp(HttpClient.newBuilder(), west.registryUrl());
        east.streams().create("withdrawn");
        source.ok("POST /subjects/withdrawn/versions", RegistryHttp.schema("AVRO", "['null', 'int']"));
        assertThat(toWest("run", "withdrawn", "--once")).startsWith("0:");
        String path = "GET /schemas/ids/"
                + source.ok("POST /subjects/withdrawn/versions", RegistryHttp.schema("AVRO", "['null', 'long']"))
                        .get("id");
        source.ok("DELETE /subjects/withdrawn/versions/2");

        assertThat(toWest("run", "withdrawn", "--once")).startsWith("0:");

        assertThat(copy.ok(path)).isEqualTo(source.ok(path));
        purge("withdrawn", source, copy);
    }

    @Test
    void aMirrorCopiesOnlyChangesOfLevelsSoThatItDoesNotUndoThoseOfTheOtherDirection() {
        RegistryHttp source = new RegistryHttp(HttpClient.newBuilder(), east.registryUrl());
        RegistryHttp copy = new RegistryHttp(HttpClient.newBuilder(), west.registryUrl());
        east.streams().create("levels");
        source.ok("POST /subjects/levels/versions", RegistryHttp.schema("AVRO", "['null', 'boolean']"));
        Mirror mirror = new Mirror(
                ClusterCalls.of(east.client()),
                ClusterCalls.of(west.client()),
                new Mirror.Settings(
                        new MirrorName("levels"), "levels"::equals, any -> false, "", Map.of(), true, Duration.ZERO),
                new Mirror.Context(west.environment().time(), Runnable::run, Runnable::run, notice -> {}));
        assertThat(new MirrorRun(mirror).catchUp().problems()).isEmpty();

        copy.ok("PUT /config/levels", "{\"compatibility\": \"FULL_TRANSITIVE\"}");
        assertThat(new MirrorRun(mirror).catchUp().problems()).isEmpty();
        assertThat(copy.ok("GET /config/levels?defaultToGlobal=true").toString())
                .contains("FULL_TRANSITIVE");

        source.ok("PUT /config/levels", "{\"compatibility\": \"FORWARD_TRANSITIVE\"}");
        assertThat(new MirrorRun(mirror).catchUp().problems()).isEmpty();
        assertThat(copy.ok("GET /config/levels").toString()).contains("FORWARD_TRANSITIVE");
        purge("levels", source, copy);
    }

    private static void purge(String subject, RegistryHttp... registries) {
        for (RegistryHttp registry : registries) {
            registry.ok("DELETE /subjects/" + subject);
            registry.ok("DELETE /subjects/" + subject + "?permanent=true");
        }
    }

    private static List<String> consumeUpTo(TestCluster cluster, String stream, String last) throws Exception {
        String group = "workers-of-" + stream;
        List<String> seen = new CopyOnWriteArrayList<>();
        try (ConsumerGroup unused = cluster.client().consumerGroup(group).stream(stream, StartPosition.trimHorizon())
                .failoverTime(Duration.ofMinutes(2))
                .start(record -> seen.add(new String(record.data(), UTF_8)))) {
            Await.until(
                    "the group has stored its checkpoint",
                    LIMIT,
                    () -> seen.contains(last)
                            && cluster.client().groups().groupLag(group).records() == 0,
                    seen::toString);
        }
        Await.until(
                "the worker has left",
                () -> cluster.client().groups().describeGroup(group).workers().isEmpty());
        return seen;
    }

    @Test
    void aForcedPromotionSkipsTheSchemaIdsThatTheSourceMayHaveGivenOut() {
        RegistryHttp copy = new RegistryHttp(HttpClient.newBuilder(), west.registryUrl());
        east.streams().create("renumbered");
        assertThat(toWest("run", "renumbered", "--once")).startsWith("0:");

        assertThat(force(west, "renumbered")).startsWith("0:").doesNotContain("warning");

        assertThat(copy.ok("GET /subjects?deleted=true").toString()).doesNotContain("skipped");
        assertThat(copy.ok("POST /subjects/renumbered/versions", RegistryHttp.schema("AVRO", "'float'"))
                        .get("id")
                        .asInt())
                .isGreaterThan(1_000_000);
        copy.ok("DELETE /subjects/renumbered");
        copy.ok("DELETE /subjects/renumbered?permanent=true");
    }

    private static void put(TestCluster cluster, String stream, String value) {
        cluster.client().put(stream, "key", value.getBytes(UTF_8));
    }

    private static void scale(TestCluster cluster, String stream, int shards) {
        cluster.client().admin().updateShardCount(stream, shards);
        cluster.client().admin().awaitActive(stream, LIMIT);
    }

    private static String status(TestCluster cluster) {
        return millrace(cluster, "mirror", "status", "--timeout", "2m");
    }

    private static String force(TestCluster cluster, String name) {
        return millrace(cluster, "mirror", "promote", name, "--force", "--timeout", "2m");
    }

    private String toWest(String command, String name, String... more) {
        return mirror(east, west, command, name, more);
    }

    private String toEast(String command, String name, String... more) {
        return mirror(west, east, command, name, more);
    }

    private static String mirror(TestCluster from, TestCluster to, String command, String name, String... more) {
        return millrace(
                to,
                Stream.concat(
                                Stream.of(
                                        "mirror",
                                        command,
                                        name,
                                        "--streams",
                                        name,
                                        "--from",
                                        from.endpoint(),
                                        "--timeout",
                                        "2m"),
                                Stream.of(more))
                        .toArray(String[]::new));
    }
}

package io.millrace.flink;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Context;
import io.millrace.client.PreparedBatch;
import io.millrace.client.Producer;
import io.millrace.client.ReplayProducer;
import io.millrace.client.ShardDescription;
import io.millrace.client.ShardEvent;
import io.millrace.client.ShardSetReader;
import io.millrace.client.StartPosition;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.UserRecord;
import io.millrace.flink.sink.MillraceSink;
import io.millrace.flink.sink.PendingBatch;
import io.millrace.flink.sink.RecordEncoder;
import io.millrace.flink.source.MillraceSource;
import io.millrace.flink.source.RecordDecoder;
import io.millrace.flink.source.ShardSplit;
import io.millrace.flink.source.StreamRecord;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.api.connector.sink2.mocks.MockCommitRequest;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.testutils.source.reader.TestingReaderContext;
import org.apache.flink.connector.testutils.source.reader.TestingReaderOutput;
import org.apache.flink.connector.testutils.source.reader.TestingSplitEnumeratorContext;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.runtime.metrics.groups.InternalSinkWriterMetricGroup;
import org.apache.flink.runtime.metrics.groups.UnregisteredMetricGroups;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.ProcessFunction;
import org.apache.flink.util.Collector;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The connector and the parts of the SDK that it relies on, against a real server. */
class ConnectorIT {
    private static final int KEYS = 50;
    private static final AtomicInteger FAILURES = new AtomicInteger();
    private static final AtomicInteger LATE = new AtomicInteger();
    private static final AtomicLong WATERMARK = new AtomicLong();

    private static TestCluster server;

    @BeforeAll
    static void start(@TempDir Path directory) {
        server = TestCluster.builder(directory)
                .unlimited()
                .setting("roles", "controller, node")
                .setting("limits.min-retention", "1s")
                .setting("retention.interval", "1s")
                .start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    private static List<UserRecord> numbered(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i ->
                        new UserRecord("k" + i % KEYS, null, String.valueOf(i).getBytes(UTF_8)))
                .toList();
    }

    private static void put(String stream, List<UserRecord> records) {
        try (Producer producer = server.client().producer(stream)) {
            records.forEach(record -> producer.send(record.partitionKey(), record.data()));
        }
    }

    private static void scale(String stream, int shards) {
        server.client().admin().updateShardCount(stream, shards);
        server.client().admin().awaitActive(stream, Await.LIMIT);
    }

    private static void assertEachOnceInKeyOrder(String stream, int count) {
        List<Integer> numbers = server.streams().read(stream).stream()
                .map(record -> Integer.valueOf(new String(record.data(), UTF_8)))
                .toList();
        assertThat(numbers).hasSize(count);
        assertThat(numbers.stream().collect(Collectors.groupingBy(n -> n % KEYS)))
                .isEqualTo(IntStream.range(0, count).boxed().collect(Collectors.groupingBy(n -> n % KEYS)));
    }

    private static List<byte[]> prepare(ReplayProducer producer, List<UserRecord> records) throws InterruptedException {
        List<byte[]> batches = new ArrayList<>();
        for (int done = 0; done < records.size(); ) {
            PreparedBatch batch = producer.prepare(records.subList(done, records.size()));
            done += batch.records();
            batches.add(batch.bytes());
        }
        return batches;
    }

    private static void commit(String stream, List<byte[]> batches, boolean replayed) throws InterruptedException {
        try (ReplayProducer producer = server.client().replayProducer(stream)) {
            for (byte[] batch : batches) {
                assertThat(producer.commit(batch, replayed)).isEmpty();
            }
        }
    }

    /** Counts how often it is closed, and then fails. */
    private static final class FailingToClose implements RecordDecoder<String> {
        private static final long serialVersionUID = 1L;

        private int closes;

        @Override
        public void decode(StreamRecord record, List<String> elements) {}

        @Override
        public void close() {
            closes++;
            throw new IllegalStateException("cannot close");
        }

        @Override
        public TypeInformation<String> getProducedType() {
            return Types.STRING;
        }
    }

    @Test
    void aReaderThatCannotStartClosesItsDecoder() {
        FailingToClose decoder = new FailingToClose();
        var source = new MillraceSource<>(Map.of("endpoint", server.endpoint(), "stream", "absent"), decoder);

        assertThatThrownBy(() -> source.createReader(new TestingReaderContext()))
                .hasStackTraceContaining("absent");
        assertThat(decoder.closes).isEqualTo(1);
    }

    @Test
    void aReaderClosesItsClientAlthoughItsDecoderFails() throws Exception {
        server.streams().create("closing", 1);
        Set<Thread> before = Thread.getAllStackTraces().keySet();
        var reader = new MillraceSource<>(
                        Map.of("endpoint", server.endpoint(), "stream", "closing"), new FailingToClose())
                .createReader(new TestingReaderContext());
        var unused = reader.isAvailable(); // This starts the timer thread of its client.
        List<Thread> started = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && thread.getName().equals("millrace-timer"))
                .toList();
        assertThat(started).isNotEmpty();

        assertThatThrownBy(reader::close).hasMessage("cannot close");
        Await.until("the client's threads have ended", () -> started.stream().noneMatch(Thread::isAlive));
    }

    @Test
    void replayedBatchesAreStoredOnceAcrossReshards() throws InterruptedException {
        server.streams().create("replayed", 1);
        List<byte[]> batches;
        try (ReplayProducer producer = server.client().replayProducer("replayed")) {
            batches = prepare(producer, numbered(0, 12_000));
        }
        assertThat(batches).hasSize(5);
        commit("replayed", batches.subList(0, 3), false);
        scale("replayed", 2);
        commit("replayed", batches.subList(0, 4), true);
        scale("replayed", 3);
        scale("replayed", 2);
        commit("replayed", batches, true);
        commit("replayed", batches, true);
        assertEachOnceInKeyOrder("replayed", 12_000);
    }

    @Test
    void keyedBatchesKeepTheirTombstonesAndEveryRecordWhenATopicGrows() throws InterruptedException {
        server.client().topics().create("growing", 2, Map.of());
        server.client().admin().awaitActive("growing", Await.LIMIT);
        // Most of these keys are outside the range of the first shard.
        List<UserRecord> records = IntStream.range(0, KEYS)
                .mapToObj(i -> new UserRecord("k" + i, HashKey.MIN, new byte[i % 2]))
                .toList();
        List<byte[]> batches;
        try (ReplayProducer producer = server.client().replayProducer("growing")) {
            batches = List.of(producer.prepareKeyed(records).bytes());
        }
        server.client().topics().grow("growing", 4);
        server.client().admin().awaitActive("growing", Await.LIMIT);
        commit("growing", batches, false);
        commit("growing", batches, true);
        assertThat(server.streams().read("growing"))
                .hasSize(KEYS)
                .filteredOn(record -> record.value() == null)
                .hasSize(KEYS / 2);
    }

    @Test
    void batchesAreStoredOnceAndInKeyOrderWhenTheyAreReplayedAfterBarriersAndGrowth() throws InterruptedException {
        String topic = "replaced";
        server.client().topics().create(topic, 3, Map.of());
        server.client().admin().awaitActive(topic, Await.LIMIT);
        List<byte[]> batches = new ArrayList<>();
        try (ReplayProducer producer = server.client().replayProducer(topic)) {
            for (int from = 0; from < 1200; from += 300) {
                batches.add(producer.prepare(numbered(from, from + 300)).bytes());
            }
        }
        List<String> changes = List.of("crc32", "6", "java", "md5");
        for (int i = 0; i < changes.size(); i++) {
            if (changes.get(i).equals("6")) {
                server.client().topics().grow(topic, 6);
            } else {
                server.client().topics().configure(topic, Map.of("key.placement", changes.get(i)), List.of());
            }
            server.client().admin().awaitActive(topic, Await.LIMIT);
            commit(topic, batches.subList(0, i + 1), true);
        }
        assertEachOnceInKeyOrder(topic, 1200);
    }

    private WriterInitContext writerContext() {
        return (WriterInitContext) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {WriterInitContext.class},
                (proxy, method, arguments) -> method.getName().equals("metricGroup")
                        ? InternalSinkWriterMetricGroup.wrap(
                                UnregisteredMetricGroups.createUnregisteredOperatorMetricGroup())
                        : null);
    }

    @Test
    void aSinkThatNamesMd5SetsItOnlyIfNoWriterDependsOnAnotherPlacement() throws Exception {
        Function<String, MillraceSink<String>> sinks = topic -> MillraceSink.of(
                Map.of("endpoint", server.endpoint(), "stream", topic, "sink.partitioner", "md5"),
                text -> text.getBytes(UTF_8));
        for (String topic : List.of("unused", "used")) {
            server.client().topics().create(topic, 2, Map.of());
            server.client().admin().awaitActive(topic, Await.LIMIT);
        }
        server.streams().put("used", "k", "v");

        sinks.apply("unused").createWriter(writerContext()).close();

        assertThat(server.client().topics().describe("unused").configs()).containsEntry("key.placement", "md5");
        assertThatThrownBy(() -> sinks.apply("used").createWriter(writerContext()))
                .hasStackTraceContaining("places keys with java");
    }

    @Test
    void outputThatWaitsForFailedCheckpointsCountsTowardTheLimit() throws Exception {
        server.streams().create("pending", 1);
        MillraceSink<String> sink = MillraceSink.of(
                Map.of("endpoint", server.endpoint(), "stream", "pending", "sink.max-pending-size", "25 kb"),
                text -> text.getBytes(UTF_8));
        try (var writer = (CommittingSinkWriter<String, PendingBatch>) sink.createWriter(writerContext());
                Committer<PendingBatch> committer = committer(sink)) {
            Callable<Collection<PendingBatch>> checkpoint = () -> {
                writer.write("x".repeat(10_000), null);
                writer.flush(false);
                return writer.prepareCommit();
            };
            for (int stored = 0; stored < 5; stored++) {
                committer.commit(checkpoint.call().stream()
                        .<Committer.CommitRequest<PendingBatch>>map(MockCommitRequest::new)
                        .toList());
            }
            checkpoint.call();
            checkpoint.call();
            assertThatThrownBy(checkpoint::call).hasMessageContaining("'sink.max-pending-size'");
        }
    }

    @SuppressWarnings("unchecked") // An exactly-once sink commits these batches.
    private static Committer<PendingBatch> committer(MillraceSink<?> sink) throws IOException {
        return ((SupportsCommitter<PendingBatch>) sink).createCommitter(null);
    }

    @Test
    void aReplayIsRecognizedAfterAThousandOtherProducers() throws InterruptedException {
        server.streams().create("crowded", 1);
        try (ReplayProducer producer = server.client().replayProducer("crowded")) {
            List<byte[]> first = prepare(producer, numbered(0, 1));
            commit("crowded", first, false);
            IntStream.range(0, 20)
                    .mapToObj(thread -> CompletableFuture.runAsync(
                            () -> IntStream.range(0, 50).forEach(i -> put("crowded", numbered(7, 8))),
                            task -> new Thread(task).start()))
                    .toList()
                    .forEach(CompletableFuture::join);
            List<byte[]> second = prepare(producer, numbered(1, 2));
            commit("crowded", second, false);
            commit("crowded", second, true);
            assertThat(producer.commit(first.get(0), true)).isEmpty();
        }
        assertThat(server.streams().read("crowded")).hasSize(1002);
    }

    private static ShardEvent next(ShardSetReader reader, Predicate<ShardEvent> wanted) throws Exception {
        while (true) {
            reader.available().get(Await.LIMIT.toSeconds(), TimeUnit.SECONDS);
            Optional<ShardEvent> event = reader.poll().filter(wanted);
            if (event.isPresent()) {
                return event.get();
            }
        }
    }

    @Test
    @Timeout(60)
    void aReaderLearnsOfExpiredRecordsEvenIfNoneFollow() throws Exception {
        server.client().admin().createStream("expiring", 1, Duration.ofSeconds(1), 1024, Map.of());
        server.client().admin().awaitActive("expiring", Await.LIMIT);
        put("expiring", numbered(0, 10));
        Await.until(
                "the records have expired",
                () -> server.streams().read("expiring").isEmpty());
        try (ShardSetReader reader = server.client().shardSetReader("expiring", 1)) {
            reader.add("shardId-000000000000", 3);
            ShardEvent event = next(reader, any -> true);
            assertThat(event.missedRecords()).isEqualTo(7);
            assertThat(event.nextOffset()).isEqualTo(10);
        }
    }

    /** Records that were gone before the job started are no gap. */
    @ParameterizedTest
    @ValueSource(strings = {"earliest", "2020-01-01T00:00:00Z"})
    @Timeout(60)
    void recordsThatExpireWhileAChildWaitsForItsParentsAreReported(String start) throws Exception {
        String stream = "waiting-" + start.length();
        server.streams().create(stream, 2);
        scale(stream, 1);
        put(stream, numbered(0, 10));
        expireAll(stream);
        put(stream, numbered(10, 17));
        var source = MillraceSource.of(
                Map.of(
                        "endpoint",
                        server.endpoint(),
                        "stream",
                        stream,
                        "scan.start",
                        start,
                        "scan.bounded",
                        "true",
                        "scan.child-start",
                        "parents"),
                new SimpleStringSchema());
        var coordinator = new TestingSplitEnumeratorContext<ShardSplit>(1);
        var task = new TestingReaderContext();
        TestingReaderOutput<String> output = new TestingReaderOutput<>() {
            @Override
            public void markIdle() {}
        };
        try (var enumerator = source.createEnumerator(coordinator);
                var reader = source.createReader(task)) {
            coordinator.registerReader(0, "localhost");
            enumerator.start();
            coordinator.triggerAllActions();
            expireAll(stream);

            assertThatThrownBy(() -> {
                        int given = 0;
                        while (reader.pollNext(output) != InputStatus.END_OF_INPUT) {
                            for (SourceEvent report : task.getSentEvents()) {
                                enumerator.handleSourceEvent(0, report);
                                var splits =
                                        coordinator.getSplitAssignments().get(0).getAssignedSplits();
                                reader.addSplits(splits.subList(given, splits.size()));
                                given = splits.size();
                                var replies = coordinator.getSentEvents().get(0);
                                reader.handleSourceEvents(replies.get(replies.size() - 1));
                            }
                            task.clearSentEvents();
                            reader.isAvailable().get();
                        }
                    })
                    .hasStackTraceContaining(": 7 records in shardId-000000000002");
        }
    }

    @ParameterizedTest
    @CsvSource({"earliest, false", "earliest, true", "latest, true"})
    @Timeout(60)
    void aCheckpointFixesTheStartOfAShardThatHasNotResponded(String start, boolean isRestored) throws Exception {
        String stream = "silent-" + start + "-" + isRestored;
        server.streams().create(stream, 1);
        put(stream, numbered(0, 10));
        var source = MillraceSource.of(
                Map.of("endpoint", server.endpoint(), "stream", stream, "scan.start", start), new SimpleStringSchema());
        var coordinator = new TestingSplitEnumeratorContext<ShardSplit>(1);
        ShardSplit split;
        try (var enumerator = source.createEnumerator(coordinator)) {
            coordinator.registerReader(0, "localhost");
            enumerator.start();
            coordinator.triggerAllActions();
            split = coordinator.getSplitAssignments().get(0).getAssignedSplits().getFirst();
        }
        if (isRestored) {
            try (var reader = source.createReader(new TestingReaderContext())) {
                reader.addSplits(List.of(split));
                split = reader.snapshotState(1).getFirst();
            }
        }
        if (start.equals("earliest")) {
            expireAll(stream);
        }
        put(stream, numbered(10, 11));

        var serializer = source.getSplitSerializer();
        TestingReaderOutput<String> output = new TestingReaderOutput<>();
        try (var reader = source.createReader(new TestingReaderContext())) {
            reader.addSplits(List.of(serializer.deserialize(serializer.getVersion(), serializer.serialize(split))));
            Throwable failure = catchThrowable(() -> {
                while (output.getEmittedRecords().isEmpty()) {
                    reader.isAvailable().get();
                    reader.pollNext(output);
                }
            });
            if (isRestored && start.equals("earliest")) {
                assertThat(failure).hasStackTraceContaining(": 10 records in shardId-000000000000");
            } else {
                assertThat(failure).isNull();
                assertThat(output.getEmittedRecords()).containsExactly("10");
            }
        }
    }

    private static void expireAll(String stream) {
        server.client().topics().configure(stream, Map.of("retention.bytes", "0"), List.of());
        Await.until(
                "the records have expired", () -> server.streams().read(stream).isEmpty());
        server.client().topics().configure(stream, Map.of(), List.of("retention.bytes"));
    }

    @Test
    @Timeout(60)
    void aSmallBufferServesAllShardsAndAPausedOneBlocksNoOther() throws Exception {
        server.streams().create("many", 20);
        put("many", numbered(0, 2000));
        List<String> shards = server.client().admin().listShards("many").stream()
                .map(ShardDescription::shardId)
                .toList();
        int records = 0;
        try (ShardSetReader reader = server.client().shardSetReader("many", 1)) {
            shards.forEach(shard -> reader.add(shard, StartPosition.trimHorizon()));
            reader.setPaused(shards.get(0), true);
            Set<String> caughtUp = new HashSet<>();
            while (caughtUp.size() < shards.size()) {
                reader.setPaused(shards.get(0), caughtUp.size() < shards.size() - 1);
                ShardEvent event = next(reader, any -> true);
                assertThat(event.shardId().equals(shards.get(0)) && caughtUp.size() < shards.size() - 1)
                        .isFalse();
                records += event.records().size();
                if (event.status() == ShardEvent.Status.CAUGHT_UP) {
                    assertThat(event.completeBeforeMillis()).isPositive();
                    caughtUp.add(event.shardId());
                }
            }
        }
        assertThat(records).isEqualTo(2000);
    }

    /** Fails twice, and counts the records that are behind the watermark. */
    private static final class Observer extends ProcessFunction<String, String> {
        private static final long serialVersionUID = 1L;

        @Override
        public void processElement(String number, Context context, Collector<String> out) {
            if ((number.equals("1500") && FAILURES.compareAndSet(0, 1))
                    || (number.equals("3500") && FAILURES.compareAndSet(1, 2))) {
                throw new IllegalStateException("a failure for the test");
            }
            if (context.timestamp() <= context.timerService().currentWatermark()) {
                LATE.incrementAndGet();
            }
            WATERMARK.accumulateAndGet(context.timerService().currentWatermark(), Math::max);
            out.collect(number);
        }
    }

    private static final class Keyed implements RecordEncoder<String> {
        private static final long serialVersionUID = 1L;

        @Override
        public byte[] data(String number) {
            return number.getBytes(UTF_8);
        }

        @Override
        public String partitionKey(String number) {
            return "k" + Integer.parseInt(number) % KEYS;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"streaming", "batch"})
    void aJobWithoutCheckpointsReadsChildShards(String mode) throws Exception {
        String stream = "unchecked-" + mode;
        server.streams().create(stream, 1);
        put(stream, numbered(0, 10));
        scale(stream, 2);
        put(stream, numbered(10, 20));
        StreamExecutionEnvironment flink = StreamExecutionEnvironment.createLocalEnvironment(
                1, Configuration.fromMap(Map.of("execution.runtime-mode", mode, "rest.bind-address", "127.0.0.1")));
        var source = MillraceSource.of(
                Map.of("endpoint", server.endpoint(), "stream", stream, "scan.bounded", "true"),
                new SimpleStringSchema());

        assertThat(flink.fromSource(source, WatermarkStrategy.noWatermarks(), stream)
                        .executeAndCollect(21))
                .hasSize(20);
    }

    /** With the source's own watermarks, single tasks restart; with a strategy, the records are shuffled. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void copiesExactlyOnceWhileTasksFailAndBothStreamsReshard(boolean arrivalWatermarks) throws Exception {
        String from = "from-" + arrivalWatermarks;
        String to = "to-" + arrivalWatermarks;
        FAILURES.set(0);
        LATE.set(0);
        WATERMARK.set(0);
        server.streams().create(from, 2);
        server.streams().create(to, 1);
        put(from, numbered(0, 1000));
        scale(from, 3);
        put(from, numbered(1000, 2000));
        StreamExecutionEnvironment flink = StreamExecutionEnvironment.createLocalEnvironment(
                2,
                Configuration.fromMap(Map.of(
                        "execution.checkpointing.interval",
                        "100 ms",
                        "restart-strategy.type",
                        "fixed-delay",
                        "restart-strategy.fixed-delay.attempts",
                        "2",
                        "restart-strategy.fixed-delay.delay",
                        "10 ms",
                        "rest.bind-address",
                        "127.0.0.1")));
        DataStream<String> numbers = flink.fromSource(
                MillraceSource.of(
                        Map.of(
                                "endpoint",
                                server.endpoint(),
                                "stream",
                                from,
                                "scan.arrival-watermarks",
                                String.valueOf(arrivalWatermarks),
                                "scan.idle-timeout",
                                "1 h"),
                        new SimpleStringSchema()),
                arrivalWatermarks ? WatermarkStrategy.noWatermarks() : WatermarkStrategy.forMonotonousTimestamps(),
                from);
        (arrivalWatermarks ? numbers : numbers.keyBy(number -> Integer.parseInt(number) % KEYS))
                .process(new Observer())
                .sinkTo(MillraceSink.of(Map.of("endpoint", server.endpoint(), "stream", to), new Keyed()));
        JobClient job = flink.executeAsync();
        try {
            for (int round = 2; round < 5; round++) {
                int count = round * 1000;
                Await.until(
                        count + " records are copied",
                        () -> server.streams().read(to).size() >= count);
                if (round < 4) {
                    scale(from, round);
                    put(from, numbered(count, count + 1000));
                    scale(to, round);
                }
            }
        } finally {
            job.cancel().get();
        }
        assertEachOnceInKeyOrder(to, 4000);
        assertThat(FAILURES).hasValue(2);
        assertThat(LATE).hasValue(0);
        assertThat(WATERMARK).hasPositiveValue();
    }

    @Test
    void unknownOptionsAreRejectedByName() {
        assertThatThrownBy(() -> MillraceSource.of(
                        Map.of("endpoint", "x", "stream", "y", "scan.begin", "latest"), new SimpleStringSchema()))
                .hasMessageContaining("'scan.begin'")
                .hasMessageContaining("scan.start");
        assertThatThrownBy(() ->
                        MillraceSink.of(Map.of("endpoint", "x", "stream", "y", "access-key-id", "a"), new Keyed()))
                .hasMessageContaining("'secret-access-key'");
    }
}

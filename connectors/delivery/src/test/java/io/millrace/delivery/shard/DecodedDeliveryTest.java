package io.millrace.delivery.shard;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.format.DeadLetterLine;
import io.millrace.delivery.format.Decoder;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.format.SchemaDecoder;
import io.millrace.delivery.parquet.ReadParquet;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.record.KeyDecoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.SchemaType;
import io.millrace.testkit.Await;
import io.millrace.testkit.GlueSample;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Ranges of records that have a schema. */
class DecodedDeliveryTest {

    private static final long MEMORY = 1 << 20;

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard shard = new TestShard(0);
    private final List<String> fields = new ArrayList<>(List.of("n", "count"));
    private final AtomicInteger guidLookups = new AtomicInteger();
    private boolean isDown;

    /** Schema N has one integer, which is named by element N - 1 of the list. */
    private final Registry registry = new Registry() {
        @Override
        public Optional<Entry> byId(int id) {
            if (isDown) {
                throw new RegistryUnavailableException("it is down");
            }
            return id > fields.size()
                    ? Optional.empty()
                    : Optional.of(new Entry(
                            id,
                            SchemaType.PROTOBUF,
                            "syntax = 'proto3'; message M { int32 " + fields.get(id - 1) + " = 1; }",
                            List.of()));
        }

        @Override
        public Optional<Entry> byGuid(UUID guid) {
            guidLookups.incrementAndGet();
            return Optional.of(
                    new Entry(9, SchemaType.AVRO, GlueSample.named("avro").schema(), List.of()));
        }

        @Override
        public Optional<Entry> version(String subject, int version) {
            return Optional.empty();
        }

        @Override
        public Optional<Entry> latest(String subject) {
            return Optional.empty();
        }
    };

    private Target parquet(int version) {
        SchemaDecoder decoder = new SchemaDecoder(
                registry,
                environment.time(),
                SchemaDecoder.Reader.fixed(
                        registry.byId(version).map(entry -> SchemaLoader.load(registry, entry)),
                        "",
                        SubjectColumns.Rules.TYPED),
                KeyDecoder.Settings.NONE);
        return TestShard.parquetTarget(fields.get(version - 1) + " integer").decoding(decoder.step(), decoder);
    }

    private static ConsumerRecord record(int offset, int schema) {
        return TestShard.record(offset, 0, "")
                .withData(HexFormat.of().parseHex("00%08x0008%02x".formatted(schema, offset)));
    }

    private List<String> rows() throws IOException {
        List<String> rows = new ArrayList<>();
        for (Map.Entry<String, byte[]> file : shard.store.files.entrySet()) {
            if (file.getKey().startsWith("data/")) {
                rows.addAll(ReadParquet.rows(file.getValue()));
            }
        }
        return rows;
    }

    @Test
    void aRecordWaitsWhileTheRegistryIsUnavailable() throws IOException {
        ShardDelivery delivery = shard.hold(environment, parquet(1), Steps.NONE, MEMORY);
        isDown = true;
        assertThatThrownBy(() -> delivery.take(record(1, 1))).isInstanceOf(Decoder.NotYetException.class);

        isDown = false;
        delivery.take(record(1, 1));
        delivery.cutEarly();

        assertThat(rows()).containsExactly("n: 1");
        assertThat(shard.count("millrace_delivery_failed_records_total")).isZero();
    }

    @Test
    void aCompressedRecordGetsItsSchemaAndThenWaitsForMemory() throws InterruptedException {
        Target target = parquet(1);
        DeliveryParts parts = shard.parts(environment, target, Steps.NONE, MEMORY);
        RecordConverter converter = new RecordConverter(parts, target.steps(), RecordFormat.BYTES);
        ConsumerRecord record = record(1, 1).withData(GlueSample.named("avro").zlib());
        CompletableFuture<RecordContents> contents = new CompletableFuture<>();
        Thread worker = new Thread(() -> contents.complete(converter.contents(record)));

        var unused = parts.memory().decompressing((int) MEMORY, () -> {
            worker.start();
            Await.until(
                    "the worker waits or ends", () -> worker.getState() == Thread.State.WAITING || !worker.isAlive());
            assertThat(contents).isNotDone();
            return assertThat(guidLookups).hasValue(1);
        });
        worker.join();

        assertThat(contents).isCompletedWithValueMatching(it -> !it.isDeadLetter());
    }

    /** With the later version's names, the record would fill none of the interrupted file's columns. */
    @Test
    void anInterruptedFileIsWrittenAgainWithItsOwnVersion() throws IOException {
        interrupt(record(1, 1));

        shard.records.add(record(2, 1));
        resume(parquet(2));

        assertThat(rows()).containsExactly("n: 1", "count: 2");
    }

    @Test
    void aRecordWhoseSchemaAppearsAfterItWasStagedStaysInTheErrorOutput() throws IOException {
        interrupt(record(1, 1), record(2, 3));

        fields.add("imported");
        resume(parquet(1));

        assertThat(rows()).containsExactly("n: 1");
        assertThat(shard.store.lines("dead/")).hasSize(1);
    }

    @Test
    void withoutStagingARecordWhoseSchemaAppearsBeforeTheSecondAttemptLeavesTheErrorOutput() throws IOException {
        interrupt(record(1, 1), record(2, 3));
        shard.unstage();
        assertThat(shard.store.files.keySet()).anyMatch(key -> key.startsWith("dead/"));

        fields.add("imported");
        resume(parquet(1));

        assertThat(rows()).containsExactly("n: 1", "n: 2");
        assertThat(shard.store.files.keySet()).noneMatch(key -> key.startsWith("dead/"));
    }

    @Test
    void laterStepsSeeJson() {
        SchemaDecoder decoder = new SchemaDecoder(
                registry,
                environment.time(),
                SchemaDecoder.Reader.fixed(Optional.empty(), "", SubjectColumns.Rules.TYPED),
                KeyDecoder.Settings.NONE);
        List<RecordStep> steps = List.of(decoder.step(), new RecordStep(RecordStep.Kind.APPEND_DELIMITER, ";"));

        RecordContents contents =
                RecordContents.of(record(5, 2), steps, RecordFormat.BYTES, new DeadLetterLine("arn", ""), decoder);

        assertThat(contents.pieces()).singleElement().isEqualTo("{\"count\":5};".getBytes(UTF_8));
    }

    /** Writes a range of version 1, and loses its checkpoint. */
    private void interrupt(ConsumerRecord... records) {
        interrupt(parquet(1), records);
    }

    private void interrupt(Target target, ConsumerRecord... records) {
        shard.records.addAll(List.of(records));
        int objects = records.length;
        ShardDelivery before = shard.hold(
                environment,
                target,
                () -> {
                    if (shard.store.files.size() == objects) {
                        throw new Killed();
                    }
                },
                MEMORY);
        shard.records.forEach(before::take);
        assertThatThrownBy(before::cutEarly).isInstanceOf(Killed.class);
        assertThat(shard.checkpoint).isNull();
    }

    private void resume(Target target) {
        ShardDelivery after = shard.hold(environment, target, Steps.NONE, MEMORY);
        shard.unread().forEach(after::take);
        after.cutEarly();
    }

    private static final class Killed extends Error {
        private static final long serialVersionUID = 1;
    }

    @Test
    void anInterruptedFileWithTooManyColumnsForItsLeaseIsWrittenOnce() throws IOException {
        Random random = new Random(1);
        String wide = Stream.generate(() -> "c" + random.nextLong() + " text")
                .limit(600)
                .collect(Collectors.joining(", "));
        Target narrow = parquet(1);
        Route route = narrow.route();
        Target target = new Target(
                narrow.name(),
                narrow.id(),
                narrow.deadLetters(),
                narrow.steps(),
                new Route(
                        new Output.Parquet(Schema.parseOfAnySize("n integer, " + wide)),
                        route.bucket(),
                        route.names(),
                        route.traits(),
                        route.compression(),
                        route.freshness(),
                        route.size(),
                        route.backup()),
                narrow.decoder(),
                RowOptions.DEFAULT);
        assertThat(target.plan(record(1, 1), 0).toBytes()).hasSizeLessThan(1000);
        interrupt(target, record(1, 1));
        resume(target);
        assertThat(rows()).containsExactly("n: 1");
    }
}

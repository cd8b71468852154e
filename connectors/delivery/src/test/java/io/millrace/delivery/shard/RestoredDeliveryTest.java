package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.Decoder;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.EndpointException.Kind;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The backup has the offsets 0 to 4, of which none was delivered yet. */
class RestoredDeliveryTest {

    private static final long AFTER_GAP = 5 + RestoreInfo.MIN_SKIPPED_OFFSETS;
    private static final List<ConsumerRecord> NEW = records(AFTER_GAP, AFTER_GAP + 3);

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard shard = new TestShard(0);

    private static List<ConsumerRecord> records(long from, long to) {
        return LongStream.range(from, to)
                .mapToObj(offset -> TestShard.record(offset, 0, "{\"n\": " + offset + "}"))
                .toList();
    }

    private static List<String> payloads(long end) {
        return Stream.concat(records(0, end).stream(), NEW.stream())
                .map(record -> "{\"n\": " + record.sequenceNumber().offset() + "}")
                .toList();
    }

    /** The lost cluster delivers the records below an offset, and the restored one the backup and new records. */
    private void deliverLoseAndRestore(Target target, long deliveredEnd) {
        deliver(target, records(0, deliveredEnd));
        restore();
        deliver(target, Stream.concat(records(0, 5).stream(), NEW.stream()).toList());
    }

    private void restore() {
        shard.checkpoint = null;
        long now = NEW.get(0).arrivalMillis();
        shard.overlap = Overlap.of(new RestoreInfo("id", now - 1000, now), 1);
    }

    private void deliver(Target target, List<ConsumerRecord> records) {
        ShardDelivery delivery = shard.hold(environment, target, Steps.NONE, 64 << 20);
        assertThat(records).allMatch(delivery::take);
        environment.runFor(TestShard.FRESHNESS);
        delivery.abandon();
    }

    @Test
    void anObjectWithRecordsThatTheBackupLacksIsKept() {
        deliverLoseAndRestore(TestShard.target(Compression.NONE), 8);

        assertThat(shard.store.lines()).isEqualTo(payloads(8));
    }

    @Test
    void anObjectWithFewerRecordsIsReplaced() {
        deliverLoseAndRestore(TestShard.target(Compression.NONE), 2);

        assertThat(shard.store.lines()).isEqualTo(payloads(5));
    }

    /** Another record can make a compressed object shorter. */
    @Test
    void compressedObjectsAreComparedByTheirRecords() {
        Target target = TestShard.target(Compression.GZIP);
        List<ConsumerRecord> same = LongStream.range(0, 100)
                .mapToObj(offset -> TestShard.record(offset, 0, "{\"n\": 1}"))
                .toList();
        int count = IntStream.range(1, same.size())
                .filter(it -> gzipLength(it) > gzipLength(it + 1))
                .findFirst()
                .orElseThrow();
        deliver(target, same.subList(0, count));
        restore();
        deliver(target, same.subList(0, count + 1));
        assertThat(shard.store.lines()).hasSize(count + 1);

        restore();
        deliver(target, same.subList(0, count));
        assertThat(shard.store.lines()).hasSize(count + 1);
    }

    private static long gzipLength(int lines) {
        ObjectBytes plain = ObjectBytes.of("{\"n\": 1}\n".repeat(lines).getBytes(StandardCharsets.UTF_8));
        return Compression.GZIP.compress(plain, "").length();
    }

    @Test
    void aParquetFileOfTheLostClusterIsNotComparedByItsLength() {
        deliverLoseAndRestore(TestShard.parquetTarget("n integer"), 2);

        assertThat(shard.store.files).hasSize(3);
    }

    @Test
    void noRangeSpansAShortGap() {
        ConsumerRecord restored = TestShard.record(4, 0, "");
        ConsumerRecord next = TestShard.record(9, 0, "");
        long between = restored.arrivalMillis() + 1;

        assertThat(Overlap.NONE.separates(restored, next)).isFalse();
        assertThat(Overlap.of(new RestoreInfo("id", 1, between), 1).separates(restored, next))
                .isTrue();
        assertThat(Overlap.NONE.withGaps(shard -> 5).separates(restored, next)).isTrue();
        assertThat(Overlap.NONE.withGaps(shard -> 4).separates(restored, next)).isFalse();
    }

    @Test
    void aDeliveryThatIsCreatedAfterTheRestoreHasDeliveredNothing() {
        assertThat(Overlap.of(new RestoreInfo("id", 1000, 2000), 2000)).isEqualTo(Overlap.NONE);
        assertThat(Overlap.of(RestoreInfo.NONE, 2000)).isEqualTo(Overlap.NONE);
    }

    @Test
    void theErrorsOfTheLostClusterDoNotShowThatALongerRequestWasSent() {
        Target target = TestShard.endpointTarget(Duration.ZERO);
        shard.endpoint.refuses = Optional.of(Kind.REFUSED);
        deliver(target, records(0, 2));
        assertThat(shard.store.lines()).hasSize(2);
        shard.endpoint.refuses = Optional.empty();
        restore();

        ShardDelivery crashing = shard.hold(
                environment,
                target,
                () -> {
                    if (shard.prepared != null) {
                        throw new IllegalStateException("the server has crashed");
                    }
                },
                64 << 20);
        assertThat(records(0, 5)).allMatch(crashing::take);
        crashing.cutEarly();
        crashing.abandon();
        assertThat(shard.prepared).isNotNull();

        deliver(target, Stream.concat(records(0, 5).stream(), NEW.stream()).toList());
        assertThat(shard.endpoint.payloads()).isEqualTo(payloads(5));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 8})
    void anEndpointThatIgnoresKnownRequestsGetsEveryRecord(int deliveredEnd) {
        deliverLoseAndRestore(TestShard.endpointTarget(Duration.ofMinutes(5)), deliveredEnd);
        assertThat(shard.endpoint.payloads()).hasSameElementsAs(payloads(Math.max(5, deliveredEnd)));
    }

    @Test
    void aLongerFileOfTheLostClusterHidesNoRecordThatOnlyTheRestoredOneCanTransform() {
        Target target = TransformedDeliveryTest.target(
                "data/", RecordStep.function("clean", 0, 1), new RecordStep(RecordStep.Kind.APPEND_DELIMITER, "\n"));
        shard.function.failures = 1;
        deliverLoseAndRestore(target, 8);
        assertThat(shard.store.lines("bad/")).hasSize(1);
        assertThat(shard.store.lines("data/")).contains("{\"n\":0,\"seen\":true}");
    }

    /** Each cluster has one record in its file and the other in its error output, but not the same one. */
    @Test
    void aRangePreparedDuringTheBackupLosesNoRecordIfTheFunctionFailsForAnother() {
        Target target = TransformedDeliveryTest.target(
                "data/", RecordStep.function("clean", 0, 1), new RecordStep(RecordStep.Kind.APPEND_DELIMITER, "\n"));
        List<ConsumerRecord> both =
                List.of(TestShard.record(0, 0, "{\"n\": 0}" + " ".repeat(200)), TestShard.record(1, 0, "{\"n\": 1}"));
        shard.function.failures = 1;
        deliver(target, both);
        assertThat(shard.store.lines("data/")).containsExactly("{\"n\":1,\"seen\":true}");

        restore();
        shard.prepared =
                new Prepared(Mark.of(both.get(1)), target.plan(both.get(0)).withRecords(both.size()));
        shard.functions = (endpoint, request) -> {
            shard.function.failures = shard.function.asked.size() == 3 ? 1 : 0;
            return shard.function.call(endpoint, request);
        };
        deliver(target, both);

        assertThat(shard.function.asked).hasSize(4);
        assertThat(shard.store.lines("data/")).containsExactly("{\"n\":0,\"seen\":true}");
        assertThat(shard.store.lines("bad/"))
                .singleElement()
                .asString()
                .contains(Base64.getEncoder().encodeToString(both.get(1).data()));
    }

    @Test
    void aLongerFileOfTheLostClusterHidesNoRecordThatOnlyTheRestoredOneCanDecode() {
        RecordStep step = RecordStep.decode("");
        deliver(TestShard.target(Compression.NONE).decoding(step, failingFor(1)), records(0, 8));
        restore();
        deliver(TestShard.target(Compression.NONE).decoding(step, failingFor(2)), records(0, 5));

        assertThat(shard.store.lines("data/")).containsAll(payloads(8).subList(0, 8));
    }

    private static Decoder failingFor(long offset) {
        return (record, step) -> {
            if (record.sequenceNumber().offset() == offset) {
                throw UnprocessableException.misfit("its schema is unknown");
            }
            return new Decoder.Decoded(record, null);
        };
    }

    @Test
    void aFileFromAnotherVersionOfTheDeliveryHidesNoRecord() {
        Target plain = TestShard.target(Compression.NONE);
        RecordStep padding = new RecordStep(RecordStep.Kind.APPEND_DELIMITER, " ".repeat(100));
        deliver(new Target(plain.name(), plain.id(), plain.arn(), List.of(padding), plain.route()), records(0, 1));
        assertThat(shard.store.lines()).singleElement().asString().hasSizeGreaterThan(100);
        restore();
        deliver(plain, records(0, 5));

        assertThat(shard.store.lines()).containsAll(payloads(5).subList(0, 5));
    }

    @Test
    void newNamesAreNotTooLongForAStoreThatTookTheOriginalOnes() {
        Target target = TestShard.parquetTarget("n integer");
        int limit = target.plan(NEW.get(0)).key().length();
        shard.store.refuses = key -> key.length() > limit;

        deliverLoseAndRestore(target, 2);

        assertThat(shard.checkpoint).isEqualTo(Mark.of(NEW.get(NEW.size() - 1)));
    }
}

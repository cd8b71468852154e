package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.EndpointException.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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

    @ParameterizedTest
    @ValueSource(ints = {2, 8})
    void theFilesOfTheLostClusterStay(int deliveredEnd) {
        deliverLoseAndRestore(TestShard.target(Compression.NONE), deliveredEnd);

        assertThat(shard.store.lines())
                .hasSameElementsAs(payloads(Math.max(5, deliveredEnd)))
                .hasSize(deliveredEnd + payloads(5).size());
    }

    /** Version 0.2.0 gave the ranges of a restored cluster the lost cluster's names. */
    @Test
    void aPreparedRangeWithTheNameOfALongerFileDoesNotReplaceIt() {
        Target target = TestShard.target(Compression.NONE);
        deliver(target, records(0, 8));
        restore();
        shard.prepared = new Prepared(
                Mark.of(records(0, 5).get(4)), shard.history.get(0).plan().withRecords(5));

        deliver(target, Stream.concat(records(0, 5).stream(), NEW.stream()).toList());

        assertThat(shard.store.lines()).hasSameElementsAs(payloads(8));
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
        assertThat(Overlap.of(new RestoreInfo("id", 1000, 2000), 2000).contains(1))
                .isFalse();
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
    void newNamesAreNotTooLongForAStoreThatTookTheOriginalOnes() {
        RangePlan plan = TestShard.parquetTarget("n integer").plan(NEW.get(0), 0);

        assertThat(plan.renamed(1).key()).isNotEqualTo(plan.key()).hasSameSizeAs(plan.key());
    }
}

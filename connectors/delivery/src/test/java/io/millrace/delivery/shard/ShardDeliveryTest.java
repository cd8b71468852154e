package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.Stall;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ShardDeliveryTest {

    private static final long MEMORY = 1 << 20;

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);

    private ShardDelivery hold(TestShard shard) {
        return shard.hold(environment, TestShard.target(Compression.NONE), Steps.NONE, MEMORY);
    }

    @Test
    void anObjectEndsInTimeAlsoWhenNoRecordFollows() {
        TestShard shard = new TestShard(2);
        ShardDelivery delivery = hold(shard);
        delivery.take(shard.records.get(0));
        environment.runFor(TestShard.FRESHNESS.minusSeconds(1));
        delivery.take(shard.records.get(1));
        assertThat(shard.store.objects).isEmpty();
        assertThat(delivery.oldestArrival()).hasValue(shard.records.get(0).arrivalMillis());

        environment.runFor(Duration.ofSeconds(1));

        assertThat(shard.store.objects).hasSize(1);
        assertThat(shard.store.lines()).isEqualTo(shard.payloads());
        assertThat(shard.store.objects.keySet().iterator().next())
                .matches("data/s/d-000002-0000000000000000-0000[0-9a-f]{8}");
        assertThat(delivery.oldestArrival()).isEmpty();
        assertThat(shard.checkpoint).isEqualTo(Mark.of(shard.records.get(1)));
        assertThat(shard.count("millrace_delivery_records_total")).isEqualTo(2);
        assertThat(shard.count("millrace_delivery_objects_total")).isEqualTo(1);
        assertThat(shard.count("millrace_delivery_bytes_total")).isEqualTo(18);
    }

    @Test
    void whatIsNoJsonGoesToTheDeadLetters() {
        TestShard shard = new TestShard(1);
        ShardDelivery delivery = hold(shard);
        delivery.take(shard.records.get(0));
        delivery.take(TestShard.record(7, 0, "GET /"));
        delivery.cutEarly();

        assertThat(shard.store.objects).hasSize(2);
        String dead = shard.store.objects.entrySet().stream()
                .filter(object -> object.getKey().startsWith("dead/s/d-"))
                .findFirst()
                .orElseThrow()
                .getValue();
        assertThat(dead).contains("\"errorCode\":\"DESERIALIZATION_ERROR\"").contains("\"rawData\":\"R0VUIC8=\"");
        assertThat(shard.count("millrace_delivery_failed_records_total")).isEqualTo(1);
    }

    @Test
    void aStoreThatIsAwayIsTriedAgainUntilItIsBack() {
        TestShard shard = new TestShard(3);
        shard.store.away = true;
        ShardDelivery delivery = hold(shard);
        delivery.take(shard.records.get(0));
        delivery.cutEarly();
        delivery.take(shard.records.get(1)); // goes on while the one before waits
        environment.runFor(Duration.ofMinutes(30));
        int tries = shard.store.tries;
        assertThat(tries).isBetween(15, 200);
        assertThat(shard.count("millrace_delivery_retries_total")).isEqualTo(tries);
        assertThat(shard.checkpoint).isNull();

        shard.store.away = false;
        environment.runFor(Duration.ofMinutes(2));
        assertThat(shard.store.lines()).isEqualTo(shard.payloads().subList(0, 2));

        delivery.take(shard.records.get(2));
        environment.runFor(TestShard.FRESHNESS);
        assertThat(shard.store.lines()).isEqualTo(shard.payloads());
    }

    @Test
    void takesNothingMoreWhenTheMemoryIsFull() {
        TestShard shard = new TestShard(0);
        shard.store.away = true;
        ShardDelivery delivery = shard.hold(environment, TestShard.target(Compression.NONE), Steps.NONE, 100_000);
        int taken = 0;
        ConsumerRecord next = TestShard.record(0, 0, "\"" + "a".repeat(998) + "\"");
        while (delivery.take(next)) {
            taken++;
            next = TestShard.record(taken, 0, "\"" + "a".repeat(998) + "\"");
        }
        assertThat(taken).isBetween(50, 100);

        shard.store.away = false;
        environment.runFor(Duration.ofMinutes(4));
        assertThat(delivery.take(next)).isTrue();
        delivery.cutEarly();
        assertThat(shard.store.lines()).hasSize(taken + 1);
    }

    @Test
    void aRecordThatIsGivenAgainIsLeftOut() {
        TestShard shard = new TestShard(3);
        ShardDelivery delivery = hold(shard);
        shard.records.forEach(delivery::take);
        shard.records.forEach(delivery::take);
        delivery.cutEarly();
        assertThat(shard.store.lines()).isEqualTo(shard.payloads());
    }

    /** A range was prepared, and the stream has forgotten its beginning before it is written again. */
    @Test
    void aWholeObjectIsNotReplacedByWhatIsLeftOfItsRecords() {
        for (boolean written : List.of(true, false)) {
            TestShard shard = new TestShard(9);
            shard.store.away = !written;
            // The object is written or not; the checkpoint is not stored in either case.
            ShardDelivery first = shard.hold(environment, TestShard.target(Compression.NONE), Steps.NONE, MEMORY);
            shard.records.subList(0, 6).forEach(first::take);
            first.cutEarly();
            if (written) {
                shard.checkpoint = null;
                shard.prepared = shard.history.get(0);
            }
            first.abandon();
            shard.store.away = false;

            ShardDelivery next = hold(shard);
            shard.records.subList(3, 9).forEach(next::take);
            next.cutEarly();

            assertThat(shard.store.lines())
                    .as("written before: " + written)
                    .isEqualTo(written ? shard.payloads() : shard.payloads().subList(3, 9));
            assertThat(shard.count("millrace_delivery_expired_records_total")).isEqualTo(3);
        }
    }

    @Test
    void anInterruptedRangeKeepsItsNameAndCompressionAfterAnUpdate() {
        TestShard shard = new TestShard(6);
        ShardDelivery before = hold(shard);
        shard.records.subList(0, 4).forEach(before::take);
        before.cutEarly();
        String first = shard.history.get(0).plan().key();
        shard.checkpoint = null;
        shard.prepared = shard.history.get(0);

        ShardDelivery after = shard.hold(environment, TestShard.target(Compression.GZIP), Steps.NONE, MEMORY);
        shard.records.forEach(after::take);
        after.cutEarly();

        assertThat(shard.store.objects.keySet()).hasSize(2).contains(first).anyMatch(key -> key.endsWith(".gz"));
        assertThat(shard.store.lines()).containsExactlyInAnyOrderElementsOf(shard.payloads());
    }

    @Test
    void aRangeOfWhichNothingIsLeftHoldsNothingUp() throws InterruptedException {
        TestShard shard = new TestShard(9);
        shard.prepared = new Prepared(
                Mark.of(shard.records.get(5)),
                TestShard.target(Compression.NONE).plan(shard.records.get(0), 0).withRecords(6));
        ShardDelivery next = hold(shard);
        shard.records.subList(6, 9).forEach(next::take);
        assertThat(next.finish()).isTrue();
        assertThat(shard.store.lines()).isEqualTo(shard.payloads().subList(6, 9));
        assertThat(shard.count("millrace_delivery_expired_records_total")).isEqualTo(6);
    }

    @Test
    void leavesAtOnceWhenTheStoreIsAwayAndTheNextHolderGoesOn() throws InterruptedException {
        TestShard shard = new TestShard(5);
        shard.store.away = true;
        ShardDelivery first = hold(shard);
        shard.records.subList(0, 3).forEach(first::take);
        first.leave(Duration.ofDays(1));
        assertThat(shard.checkpoint).isNull();

        shard.store.away = false;
        environment.runFor(Duration.ofMinutes(5));
        assertThat(shard.store.objects).isEmpty();
        ShardDelivery next = hold(shard);
        shard.records.forEach(next::take);
        next.leave(Duration.ofDays(1));
        assertThat(shard.store.lines()).isEqualTo(shard.payloads());
        assertThat(shard.store.objects).hasSize(2);
    }

    /** The children of a shard begin when it is whole, so its end waits for the store, and for nothing else. */
    @Test
    void theEndOfAShardWaitsForTheStoreUntilTheShardIsTakenAway() {
        TestShard shard = new TestShard(2);
        shard.store.away = true;
        ShardDelivery delivery = hold(shard);
        shard.records.forEach(delivery::take);
        CompletableFuture<Boolean> finished = CompletableFuture.supplyAsync(() -> {
            try {
                return delivery.finish();
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        });
        Await.until("the end has tried the store", () -> shard.count("millrace_delivery_retries_total") > 0);
        assertThat(finished).isNotDone();
        delivery.abandon();
        assertThat(finished.join()).isFalse();
    }

    @Test
    void aShardThatCannotWriteSaysWhyAndSinceWhen() {
        TestShard shard = new TestShard(1);
        shard.store.away = true;
        ShardDelivery delivery = hold(shard);
        delivery.take(shard.records.get(0));
        assertThat(delivery.stall()).isEmpty();
        long began = environment.time().wallMillis();
        delivery.cutEarly();
        environment.runFor(Duration.ofMinutes(10));
        assertThat(delivery.stall()).contains(new Stall(Stall.Cause.DESTINATION, began, "s/2: the store is away"));

        shard.store.away = false;
        environment.runFor(Duration.ofMinutes(3));
        assertThat(delivery.stall()).isEmpty();
    }

    @Test
    void aShardThatFindsNoMemorySaysSoAndIsNotFresh() {
        TestShard shard = new TestShard(1);
        ShardDelivery delivery = shard.hold(environment, TestShard.target(Compression.NONE), Steps.NONE, 1000);
        assertThat(delivery.take(shard.records.get(0))).isFalse();
        assertThat(delivery.stall()).isEmpty();
        environment.runFor(Duration.ofMinutes(1));
        assertThat(delivery.stall().map(Stall::cause)).contains(Stall.Cause.MEMORY);
        assertThat(delivery.oldestArrival()).hasValue(shard.records.get(0).arrivalMillis());
    }

    @Test
    void aWriteThatNeverEndsIsAStall() {
        StallWatch watch = new StallWatch("s/2", environment.time());
        watch.writing(0);
        environment.runFor(Duration.ofMinutes(5));
        assertThat(watch.stall(1)).as("an object was written meanwhile").isEmpty();
        environment.runFor(Duration.ofMinutes(5));
        assertThat(watch.stall(1).orElseThrow().reason()).contains("has not responded yet");
    }

    @Test
    void aRecordThatCouldNeverFitIntoMemoryGoesToTheErrorOutput() {
        TestShard shard = new TestShard(0);
        String columns =
                IntStream.range(0, 200).mapToObj(i -> "c" + i + " text").collect(Collectors.joining("\n"));
        ShardDelivery delivery = shard.hold(environment, TestShard.parquetTarget(columns), Steps.NONE, MEMORY);
        assertThat(delivery.take(TestShard.record(0, 0, "{\"c0\":1}".repeat(10_000))))
                .isTrue();
        assertThat(delivery.take(TestShard.record(1, 0, "{\"c0\":1}"))).isTrue();
        delivery.cutEarly();
        assertThat(shard.store.lines("dead/")).singleElement().asString().contains("more than half of delivery.memory");
        assertThat(shard.count("millrace_delivery_records_total")).isEqualTo(1);
    }

    /** Parquet has no pages in ZIP, so finishing the file fails. */
    private static TestShard unfinishable(UnaryOperator<RangePlan> history) {
        TestShard shard = new TestShard(1);
        RangePlan plan = TestShard.parquetTarget("n integer").plan(shard.records.get(0), 0);
        shard.prepared = new Prepared(
                Mark.of(shard.records.get(0)),
                RangePlan.of(new ObjectMapper()
                        .valueToTree(history.apply(plan.withRecords(1)))
                        .toString()
                        .replace("\"NONE\"", "\"ZIP\"")
                        .getBytes(StandardCharsets.UTF_8)));
        return shard;
    }

    @Test
    void theRecordsOfAFileThatRepeatedlyCannotBeFinishedGoToTheErrorOutput() {
        TestShard shard = unfinishable(RangePlan::withFinishFailure);
        for (int i = 1; i < RangePlan.MAX_FINISH_FAILURES; i++) {
            failToFinish(shard);
        }
        ShardDelivery delivery = hold(shard);
        delivery.take(shard.records.get(0));
        delivery.take(TestShard.record(1, 0, "{}"));
        delivery.cutEarly();

        assertThat(shard.store.lines("dead/"))
                .singleElement()
                .asString()
                .contains("could not be finished in 3 attempts", "rawData");
        assertThat(shard.store.lines("data/")).containsExactly("{}");
        assertThat(shard.count("millrace_delivery_failed_records_total")).isEqualTo(1);
        assertThat(shard.prepared).isNull();
    }

    @Test
    void aFileThatAFormerHolderHasFinishedIsNeverGivenUp() {
        TestShard shard = unfinishable(plan -> plan);
        for (int i = 0; i <= RangePlan.MAX_FINISH_FAILURES; i++) {
            failToFinish(shard);
        }
    }

    @Test
    void finishingAFileErasesItsFailuresBeforeItIsWritten() {
        TestShard shard = new TestShard(1);
        RangePlan plan = TestShard.parquetTarget("n integer").plan(shard.records.get(0), 0);
        shard.prepared =
                new Prepared(Mark.of(shard.records.get(0)), plan.withRecords(1).withFinishFailure());
        shard.store.away = true;

        hold(shard).take(shard.records.get(0));

        assertThat(shard.prepared.plan().mayBeWrittenDirectly()).isTrue();
    }

    private void failToFinish(TestShard shard) {
        ShardDelivery delivery = hold(shard);
        delivery.take(shard.records.get(0));
        environment.runFor(Duration.ofMinutes(5));
        assertThat(shard.store.objects).isEmpty();
        assertThat(shard.checkpoint).isNull();
        assertThat(delivery.broken().orElseThrow()).contains("an object cannot be finished");
    }
}

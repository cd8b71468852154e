package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.search.SearchIndex;
import io.millrace.delivery.destination.search.SearchIndex.Rotation;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.name.DeliveryStreamNames;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.retry.ErrorRetry.Outcome;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.DeliveryError;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.EndpointException.Kind;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Records that could not be delivered, and can be now. */
class ErrorRetryTest {

    private static final Target TRANSFORMED = TransformedDeliveryTest.target(
            "data/", RecordStep.function("clean", 0, 1), new RecordStep(RecordStep.Kind.APPEND_DELIMITER, "\n"));

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard shard = new TestShard(6);

    /** Attempts on different servers draw different random numbers. */
    private int lastSeed = 1;

    private void deliver(Target target) {
        ShardDelivery delivery = shard.hold(environment, target, Steps.NONE, 64 << 20);
        shard.unread().forEach(delivery::take);
        delivery.cutEarly();
    }

    private static Target as(RecordFormat format) {
        Target json = TestShard.target(Compression.GZIP);
        return new Target(
                json.name(),
                json.id(),
                json.arn(),
                json.steps(),
                new Route(
                        new Output.Plain(format),
                        json.route().bucket(),
                        json.route().names(),
                        json.route().traits(),
                        json.route().compression(),
                        json.route().freshness(),
                        json.route().size(),
                        Optional.empty()));
    }

    @Test
    void whatTheDeliveryTakesNowIsDeliveredAndTheRestStays() {
        shard.records.set(2, TestShard.record(0, 2, "two"));
        shard.records.set(
                4,
                new ConsumerRecord(
                        "s",
                        "shardId-000000000002",
                        shard.records.get(4).sequenceNumber(),
                        1,
                        "key",
                        Optional.empty(),
                        new byte[] {(byte) 0xff},
                        5));
        deliver(TestShard.target(Compression.GZIP));
        assertThat(shard.store.lines("dead/")).hasSize(2);
        assertThat(shard.store.lines("data/")).hasSize(4);

        ErrorRetry unchanged = shard.retry(environment, TestShard.target(Compression.GZIP), Steps.NONE);
        Outcome first = unchanged.next("s", "").orElseThrow();
        assertThat(first).returns(0L, Outcome::delivered).returns(2L, Outcome::left);
        assertThat(first.reason()).startsWith("the payload is not JSON");
        assertThat(unchanged.next("s", first.object())).isEmpty();

        Outcome second = shard.retry(environment, as(RecordFormat.TEXT), Steps.NONE)
                .next("s", "")
                .orElseThrow();
        assertThat(second).isEqualTo(new Outcome(first.object(), 1, 1, "the payload is not UTF-8"));
        assertThat(shard.store.lines("data/")).hasSize(5).contains("two");
        assertThat(shard.store.lines("dead/")).hasSize(1);

        Outcome third = shard.retry(environment, as(RecordFormat.BYTES), Steps.NONE)
                .next("s", "")
                .orElseThrow();
        assertThat(third).isEqualTo(new Outcome(first.object(), 1, 0, ""));
        assertThat(shard.store.lines("dead/")).isEmpty();
        assertThat(shard.store.objects).hasSize(3);
        assertThat(shard.retry(environment, as(RecordFormat.BYTES), Steps.NONE).next("s", ""))
                .isEmpty();
    }

    @Test
    void errorsAreListedWithoutBeingChanged() {
        Target target = TestShard.target(Compression.GZIP);
        assertThat(ErrorListing.of(shard.store, target, new ErrorSource("s", 0)).getErrorsList())
                .isEmpty();
        shard.records.set(2, TestShard.record(0, 2, "two"));
        deliver(target);

        assertThat(ErrorListing.of(shard.store, target, new ErrorSource("s", 0)).getErrorsList())
                .singleElement()
                .satisfies(error -> {
                    assertThat(error.getMessage()).startsWith("the payload is not JSON");
                    assertThat(error.getSequenceNumber())
                            .isEqualTo(shard.records.get(2).sequenceNumber().toString());
                });
        assertThat(shard.store.lines("dead/")).hasSize(1);
    }

    @Test
    void aLaterDeliveryOfTheNameGetsNoErrorsOfAnotherStream() {
        shard.records.set(2, TestShard.record(0, 2, "two"));
        deliver(TestShard.target(Compression.NONE));
        String foreign = shard.store.lines("dead/").get(0).replace("\"streamName\":\"s\"", "\"streamName\":\"other\"");
        shard.store.write(
                shard.store.list("dead/", "", 1).get(0),
                ObjectBytes.of(foreign.getBytes(StandardCharsets.UTF_8)),
                ObjectStore.Traits.NONE);
        Target later = TestShard.target(Compression.NONE);

        assertThat(ErrorListing.of(shard.store, later, new ErrorSource("s", 0)).getErrorsList())
                .singleElement()
                .returns("", DeliveryError::getSequenceNumber);
        Outcome outcome =
                shard.retry(environment, later, Steps.NONE).next("s", "").orElseThrow();
        assertThat(outcome.reason()).contains("an earlier delivery of this name");
        assertThat(shard.store.lines("dead/")).containsExactly(foreign);
    }

    @Test
    void anEntryWithoutAStreamIsJudgedByItsTime() {
        String line = "{\"attemptEndingTimestamp\":100,\"rawData\":\"\"}";

        assertThat(FailedRecord.parse(line, new ErrorSource("s", 100), 1).record().stream())
                .isEqualTo("s");
        assertThatThrownBy(() -> FailedRecord.parse(line, new ErrorSource("s", 101), 1))
                .hasMessageContaining("an earlier delivery of this name");
    }

    @Test
    void theLatestErrorsOfEveryShardAreRead() {
        TreeSet<String> objects = new TreeSet<>();
        for (int offset = 0; offset < 100; offset++) {
            objects.add(String.format("errors/2026/d-000000-%016x-0", offset));
            objects.add(String.format("errors/2026/d-000001-%016x-0", offset));
        }

        assertThat(ErrorListing.latest(objects))
                .contains(objects.last(), "errors/2026/d-000000-0000000000000063-0")
                .doesNotContain(objects.first());
    }

    /** Killed before and after each call; the next try gives the records the same names. */
    @Test
    void eachRecordIsDeliveredOnceWhereverATryEnds() {
        for (int step = 1; step <= 8; step++) {
            int last = step;
            shard.checkpoint = null;
            shard.store.objects.clear();
            shard.records.set(2, TestShard.record(0, 2, "two"));
            deliver(TestShard.target(Compression.GZIP));
            int[] steps = {0};
            try {
                Optional<Outcome> unused = shard.retry(environment, as(RecordFormat.TEXT), () -> {
                            if (++steps[0] >= last) {
                                throw new StackOverflowError("killed");
                            }
                        })
                        .next("s", "");
            } catch (StackOverflowError killed) {
                assertThat(shard.store.lines("dead/")).hasSize(step == 8 ? 0 : 1);
            }
            Optional<Outcome> unused =
                    shard.retry(environment, as(RecordFormat.TEXT), Steps.NONE).next("s", "");
            assertThat(shard.store.lines("data/")).as("step " + step).hasSize(6).containsOnlyOnce("two");
            assertThat(shard.store.lines("dead/")).isEmpty();
        }
    }

    /** Returns a shard whose two records are in the error output, because their function has failed. */
    private TestShard withFailedRecords() {
        TestShard failed = new TestShard(2);
        failed.function.failures = 2;
        ShardDelivery delivery = failed.hold(environment, TRANSFORMED, Steps.NONE, 64 << 20);
        failed.unread().forEach(delivery::take);
        delivery.cutEarly();
        assertThat(failed.store.lines("bad/")).hasSize(2);
        return failed;
    }

    private void retry(TestShard failed, int failures, Steps steps) {
        failed.function.failures = failures;
        var unused = failed.retry(new SimulatedEnvironment(++lastSeed), TRANSFORMED, steps)
                .next("s", "");
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 0", "2, 0", "0, 2"})
    void overlappingAttemptsDeliverEachRecordOnce(int firstFailures, int secondFailures) {
        int steps = countSteps(firstFailures);
        for (int frozen = 1; frozen <= steps; frozen++) {
            for (int killed = frozen; killed <= steps + 1; killed++) {
                TestShard failed = withFailedRecords();
                Steps other = at(frozen, () -> {
                    int failures = failed.function.failures;
                    retry(failed, secondFailures, Steps.NONE);
                    failed.function.failures = failures;
                });
                Steps kill = at(killed, ErrorRetryTest::kill);
                Throwable end = catchThrowable(() -> retry(failed, firstFailures, () -> {
                    other.step();
                    kill.step();
                }));
                // An attempt that was overtaken can end before a later step.
                if (killed == frozen || end != null) {
                    assertThat(end).hasMessage("killed");
                }
                assertRetriesDeliverEachRecordOnce(failed, "frozen at step " + frozen + ", killed at step " + killed);
            }
        }
    }

    /** The late attempt has read the error object before the other one replaced it. */
    @Test
    void anAttemptThatFindsItsObjectReplacedWritesNothingAndSaysSo() {
        TestShard failed = withFailedRecords();
        Steps other = at(1, () -> retry(failed, 1, Steps.NONE));

        Outcome late =
                failed.retry(environment, TRANSFORMED, other).next("s", "").orElseThrow();

        assertThat(late.delivered()).isZero();
        assertThat(late.reason()).contains("another run");
        assertThat(failed.store.lines("data/")).hasSize(1);
        assertThat(failed.store.objects.keySet()).noneMatch(key -> key.contains(Staging.NAME));
    }

    /** The lock of the error object has ended, but whatever a run stages is too new to be deleted. */
    @Test
    void anAttemptThatChangesNothingDoesNotBindTheNextInALockedBucket() {
        TestShard failed = withFailedRecords();
        failed.store.locks = key -> key.contains(Staging.NAME);
        retry(failed, 2, Steps.NONE);
        assertThat(failed.store.lines("bad/")).hasSize(2);

        assertRetriesDeliverEachRecordOnce(failed, "the function works again");
    }

    private int countSteps(int failures) {
        AtomicInteger steps = new AtomicInteger();
        retry(withFailedRecords(), failures, steps::incrementAndGet);
        return steps.get();
    }

    /** The first run may only complete an earlier one. */
    private void assertRetriesDeliverEachRecordOnce(TestShard failed, String schedule) {
        retry(failed, 0, Steps.NONE);
        retry(failed, 0, Steps.NONE);
        assertThat(failed.store.lines("data/")).as(schedule).hasSize(2).doesNotHaveDuplicates();
        assertThat(failed.store.lines("bad/")).as(schedule).isEmpty();
    }

    private static Steps at(int step, Runnable event) {
        AtomicInteger steps = new AtomicInteger();
        return () -> {
            if (steps.incrementAndGet() == step) {
                event.run();
            }
        };
    }

    private static void kill() {
        throw new StackOverflowError("killed");
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1, 0"})
    void aCrashRepeatsNoRecordIfTheFunctionThenFailsForOthers(int firstFailures, int secondFailures) {
        for (int step = countSteps(firstFailures); step > 0; step--) {
            TestShard failed = withFailedRecords();
            Steps kill = at(step, ErrorRetryTest::kill);
            assertThatThrownBy(() -> retry(failed, firstFailures, kill)).hasMessage("killed");
            // After the error object has been replaced, no later run knows the names of what was staged.
            boolean isResumed = failed.store.lines("bad/").size() == 2;
            retry(failed, secondFailures, Steps.NONE);
            assertRetriesDeliverEachRecordOnce(failed, "step " + step);
            if (isResumed) {
                assertThat(failed.store.objects.keySet()).allMatch(key -> key.startsWith("data/"));
            }
        }
    }

    private static Target firehoseEndpoint(List<RecordStep> steps) {
        Target plain = TestShard.endpointTarget(Duration.ZERO);
        return new Target(
                plain.name(),
                plain.id(),
                plain.arn(),
                steps,
                new Route(
                        plain.output(),
                        plain.route().bucket(),
                        new DeliveryStreamNames(
                                "d",
                                "d-1",
                                1,
                                FirehosePrefix.ofErrors("bad/", "", FirehosePrefix.HTTP_ENDPOINT_FAILED),
                                FirehosePrefix.ofErrors("bad/", ""),
                                ZoneOffset.UTC,
                                "",
                                ""),
                        plain.route().traits(),
                        plain.route().compression(),
                        plain.route().freshness(),
                        plain.route().size(),
                        Optional.empty()));
    }

    /** The lost cluster may have sent fewer records under the first ID. */
    @Test
    void aRequestWhoseIdWasRenewedIsRetriedWithTheNewId() {
        Target target = firehoseEndpoint(List.of(RecordStep.function("clean", 0, 1)));
        shard.records.clear();
        shard.records.add(TestShard.record(0, 0, "{}"));
        RangePlan plan = target.plan(shard.records.get(0)).withRecords(1);
        shard.prepared = new Prepared(Mark.of(shard.records.get(0)), plan);
        shard.overlap = new Overlap(Long.MAX_VALUE, 0, number -> 0);
        shard.endpoint.refuses = Optional.of(Kind.TOO_LARGE);
        deliver(target);

        shard.overlap = Overlap.NONE;
        shard.endpoint.refuses = Optional.empty();
        ErrorRetry retry = shard.retry(environment, target, Steps.NONE);
        assertThat(retry.next("s", "").orElseThrow().delivered()).isOne();
        assertThat(shard.endpoint.requests).hasSize(1).doesNotContainKey(plan.requestId());
    }

    /** It may have taken them the first time, and not have said so. */
    @Test
    void anEndpointGetsTheRequestThatItKnows() {
        Target target = firehoseEndpoint(List.of());
        shard.endpoint.refuses = Optional.of(Kind.TOO_LARGE);
        deliver(target);
        assertThat(shard.store.lines("bad/http-endpoint-failed/")).hasSize(6);

        ErrorRetry retry = shard.retry(environment, target, Steps.NONE);
        assertThat(retry.next("s", "").orElseThrow().left()).isEqualTo(6);
        shard.endpoint.refuses = Optional.empty();
        assertThat(retry.next("s", "").orElseThrow().delivered()).isEqualTo(6);
        assertThat(shard.endpoint.payloads()).isEqualTo(shard.payloads());
        assertThat(shard.endpoint.requests.keySet())
                .containsExactly(target.plan(shard.records.get(0)).requestId());
        assertThat(shard.store.objects).isEmpty();
    }

    @Test
    void documentsKeepTheirIds() {
        MemoryCluster cluster = new MemoryCluster();
        shard.calls = cluster;
        Target target =
                TestShard.indexTarget("https://search.example", new SearchIndex("logs", Rotation.NONE, "", true));
        deliver(target);
        List<String> ids = List.copyOf(cluster.documents.keySet());
        cluster.documents.clear();
        shard.store.objects.clear();
        shard.checkpoint = null;
        cluster.status = 400;
        deliver(target);
        assertThat(cluster.documents).isEmpty();

        cluster.status = 200;
        assertThat(shard.retry(environment, target, Steps.NONE)
                        .next("s", "")
                        .orElseThrow()
                        .delivered())
                .isEqualTo(6);
        assertThat(cluster.documents.keySet()).containsExactlyElementsOf(ids);
    }
}

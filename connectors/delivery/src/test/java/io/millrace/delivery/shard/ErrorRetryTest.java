package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Mark;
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
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.delivery.retry.ErrorListing;
import io.millrace.delivery.retry.ErrorRetry;
import io.millrace.delivery.retry.ErrorRetry.Outcome;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.DeliveryError;
import io.millrace.proto.api.v1.ListErrorsResponse;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.EndpointException.Kind;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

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

    static Target as(RecordFormat format) {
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
        assertThat(shard.store.lines("dead/")).hasSize(2);
        assertThat(listed(shard, as(RecordFormat.TEXT)))
                .singleElement()
                .returns("the payload is not UTF-8", DeliveryError::getMessage);

        Outcome third = shard.retry(environment, as(RecordFormat.BYTES), Steps.NONE)
                .next("s", "")
                .orElseThrow();
        assertThat(third).isEqualTo(new Outcome(first.object(), 1, 0, ""));
        assertThat(shard.store.lines("dead/")).isEmpty();
        assertThat(shard.store.objects).as("three files and a receipt").hasSize(4);
        assertThat(shard.retry(environment, as(RecordFormat.BYTES), Steps.NONE).next("s", ""))
                .isEmpty();
    }

    @Test
    void errorsAreListedWithoutBeingChanged() {
        Target target = TestShard.target(Compression.GZIP);
        assertThat(ErrorListing.of(shard.store, target, new ErrorSource("s", 0), shard.safeguards)
                        .getErrorsList())
                .isEmpty();
        shard.records.set(2, TestShard.record(0, 2, "two"));
        deliver(target);

        assertThat(ErrorListing.of(shard.store, target, new ErrorSource("s", 0), shard.safeguards)
                        .getErrorsList())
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

        assertThat(ErrorListing.of(shard.store, later, new ErrorSource("s", 0), shard.safeguards))
                .returns(0, ListErrorsResponse::getErrorsCount)
                .returns(0L, ListErrorsResponse::getRecordCount)
                .returns(1, ListErrorsResponse::getForeignObjectCount);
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

    private Outcome retry(TestShard failed, int failures) {
        failed.function.failures = failures;
        return failed.retry(new SimulatedEnvironment(++lastSeed), TRANSFORMED, Steps.NONE)
                .next("s", "")
                .orElseThrow();
    }

    private static List<DeliveryError> listed(TestShard from, Target target) {
        return ErrorListing.of(from.store, target, new ErrorSource("s", 0), from.safeguards)
                .getErrorsList();
    }

    @Test
    void aRunThatAnotherHasOvertakenWritesNothingAndSaysSo() {
        TestShard failed = withFailedRecords();
        failed.functions = (endpoint, request) -> {
            failed.functions = failed.function;
            retry(failed, 1);
            return failed.function.call(endpoint, request);
        };

        Outcome late = retry(failed, 0);

        assertThat(late.delivered()).isZero();
        assertThat(late.reason()).contains("another run");
        assertThat(failed.store.lines("data/")).hasSize(1);
        assertThat(listed(failed, TRANSFORMED)).hasSize(1);
    }

    @Test
    void aLockedErrorFileIsRetriedOnce() {
        TestShard failed = withFailedRecords();
        failed.store.locks = key -> true;

        assertThat(retry(failed, 2).left()).isEqualTo(2);
        assertThat(retry(failed, 0).delivered()).isEqualTo(2);

        assertThat(failed.retry(environment, TRANSFORMED, Steps.NONE).next("s", ""))
                .isEmpty();
        assertThat(failed.store.lines("data/")).hasSize(2);
        assertThat(ErrorListing.of(failed.store, TRANSFORMED, new ErrorSource("s", 0), failed.safeguards))
                .isEqualTo(ListErrorsResponse.newBuilder().setRecordCount(0).build());
    }

    @Test
    void aReceiptHidesNoRecordThatItsFileDidNotHave() {
        TestShard failed = withFailedRecords();
        String name = failed.store.list("bad/", "", 1).get(0);
        String both = failed.store.objects.get(name);
        failed.store.objects.put(name, failed.store.lines("bad/").get(0) + "\n");
        assertThat(retry(failed, 0).delivered()).isOne();

        failed.store.objects.put(name, both);

        assertThat(listed(failed, TRANSFORMED)).hasSize(1);
        assertThat(retry(failed, 0).delivered()).isOne();
        assertThat(failed.store.lines("data/")).hasSize(2).doesNotHaveDuplicates();
    }

    @Test
    void manyReceiptsHideNoError() {
        TestShard failed = withFailedRecords();
        String name = failed.store.list("bad/", "", 1).get(0);
        for (int i = 0; i < 10_000; i++) {
            failed.store.objects.put(ReceiptNames.folder(name + i) + "0000000001-0123456789abcdef-2done", "");
        }
        failed.store.objects.keySet().forEach(key -> failed.store.files.putIfAbsent(key, new byte[0]));

        assertThat(listed(failed, TRANSFORMED)).hasSize(2);
    }

    @Test
    void stagedFilesAreListedUntilTheyAreWritten() {
        TestShard failed = withFailedRecords();
        failed.store.refuses = key -> key.startsWith("data/");
        assertThatThrownBy(() -> retry(failed, 0)).hasMessageContaining("invalid");
        assertThat(listed(failed, TRANSFORMED))
                .singleElement()
                .returns(RetriedRange.INTERRUPTED, DeliveryError::getMessage);

        failed.store.refuses = key -> false;
        assertThat(retry(failed, 2).delivered()).isEqualTo(2);
        assertThat(listed(failed, TRANSFORMED)).isEmpty();
    }

    private void rejectOnlyRecord() {
        shard.records.clear();
        shard.records.add(TestShard.record(0, 2, "two"));
        deliver(TestShard.target(Compression.NONE));
    }

    @Test
    void aLaterDeliveryOfAnotherKindKeepsTheRequestThatARetryHasStaged() {
        rejectOnlyRecord();
        shard.endpoint.refuses = Optional.of(Kind.REFUSED);
        Outcome failed = shard.retry(environment, TestShard.endpointTarget(Duration.ZERO), Steps.NONE)
                .next("s", "")
                .orElseThrow();
        assertThat(failed.reason()).contains("refuses");

        ErrorRetry later = shard.retry(environment, as(RecordFormat.BYTES), Steps.NONE);
        Outcome refused = later.next("s", "").orElseThrow();

        assertThat(refused).returns(0L, Outcome::delivered).returns(1L, Outcome::left);
        String receipts = ReceiptNames.folder(refused.object());
        assertThat(refused.reason()).contains("another kind of destination", receipts);
        shard.store.list(receipts, "", 10).forEach(shard.store::delete);
        assertThat(later.next("s", "").orElseThrow().delivered()).isOne();
        assertThat(shard.store.lines("data/")).contains("two");
    }

    @Test
    void aLaterDeliveryOfAnotherKindKeepsTheFilesThatARetryHasStaged() {
        rejectOnlyRecord();
        shard.store.refuses = key -> key.startsWith("data/");
        assertThatThrownBy(() -> shard.retry(environment, as(RecordFormat.BYTES), Steps.NONE)
                        .next("s", ""))
                .hasMessageContaining("invalid");

        Outcome refused = shard.retry(environment, TestShard.endpointTarget(Duration.ZERO), Steps.NONE)
                .next("s", "")
                .orElseThrow();

        assertThat(refused.left()).isOne();
        assertThat(refused.reason()).contains("another kind of destination");
    }

    /** It has staged a file with the first record, and may have written it. */
    @Test
    void aRetryOfAnEarlierVersionIsCompleted() {
        TestShard failed = withFailedRecords();
        String name = failed.store.list("bad/", "", 1).get(0);
        String version = bytes(name + bytes(failed.store.objects.get(name)).hash())
                .hash()
                .substring(0, 32);
        ObjectBytes left = bytes(failed.store.lines("bad/").get(1) + "\n");
        failed.store.write(
                TRANSFORMED.errorFolder("s") + ".staged-retries/" + version + "-none-0000000001-0123456789abcdef.copy",
                new RangeOutcome(new ObjectBytes(), left, Map.of("data/earlier", bytes("first\n")), 0, 0).toContent(),
                ObjectStore.Traits.NONE);

        assertThat(retry(failed, 0).delivered()).isEqualTo(2);
        assertThat(failed.store.lines("data/")).hasSize(2).contains("first");
    }

    private static ObjectBytes bytes(String text) {
        return ObjectBytes.of(text.getBytes(StandardCharsets.UTF_8));
    }

    /** The first run freezes before its request, and the endpoint rejects that of the second. */
    @Test
    void aRequestThatArrivesAfterItsSuccessorHasFailedIsNoLongerListed() {
        Target target = firehoseEndpoint(List.of());
        shard.endpoint.refuses = Optional.of(Kind.TOO_LARGE);
        deliver(target);
        shard.calls = (endpoint, request) -> {
            shard.calls = shard.endpoint;
            if (shard.endpoint.refuses.isPresent()) {
                assertThat(shard.retry(new SimulatedEnvironment(2), target, Steps.NONE)
                                .next("s", "")
                                .orElseThrow())
                        .returns(6L, Outcome::left);
                shard.endpoint.refuses = Optional.empty();
            }
            return shard.endpoint.call(endpoint, request);
        };

        assertThat(shard.retry(environment, target, Steps.NONE).next("s", "").orElseThrow())
                .returns(6L, Outcome::delivered);
        assertThat(listed(shard, target)).isEmpty();
        assertThat(shard.endpoint.payloads()).isEqualTo(shard.payloads());
    }

    static Target firehoseEndpoint(List<RecordStep> steps) {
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
        RangePlan plan = target.plan(shard.records.get(0), 0).withRecords(1);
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
                .containsExactly(shard.history.get(0).plan().requestId());
        assertThat(shard.store.lines()).isEmpty();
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

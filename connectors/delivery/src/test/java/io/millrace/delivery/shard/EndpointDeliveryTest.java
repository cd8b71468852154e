package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.client.ConsumerRecord;
import io.millrace.delivery.DeliveryTargets;
import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordProcessor;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.workers.http.EndpointException.Kind;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Records that are posted to an endpoint, and where they are when it does not take them. */
class EndpointDeliveryTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final long MEMORY = 64 << 20;
    private static final Duration TIMEOUT = Duration.ofSeconds(300);

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);

    private ShardDelivery hold(TestShard shard, Duration timeout) {
        return shard.hold(environment, TestShard.endpointTarget(timeout), Steps.NONE, MEMORY);
    }

    private static List<String> failedPayloads(TestShard shard) throws IOException {
        List<String> payloads = new ArrayList<>();
        for (String line : shard.store.lines()) {
            JsonNode failed = new ObjectMapper().readTree(line);
            assertThat(failed.path("errorMessage").asText()).isEqualTo("the \"endpoint\" refuses");
            payloads.add(
                    new String(Base64.getDecoder().decode(failed.path("rawData").asText()), StandardCharsets.UTF_8));
        }
        return payloads;
    }

    @Test
    void theEndpointHasEachRecordAndTheBucketNone() {
        TestShard shard = new TestShard(5);
        ShardDelivery delivery = hold(shard, TIMEOUT);
        shard.records.forEach(delivery::take);
        environment.runFor(TestShard.FRESHNESS);

        assertThat(shard.endpoint.payloads()).isEqualTo(shard.payloads());
        assertThat(shard.endpoint.requests.keySet())
                .singleElement()
                .asString()
                .matches("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
        assertThat(shard.store.objects).isEmpty();
        assertThat(shard.checkpoint).isEqualTo(Mark.of(shard.records.get(4)));
        assertThat(shard.count("millrace_delivery_records_total")).isEqualTo(5);
        assertThat(shard.count("millrace_delivery_objects_total")).isEqualTo(1);
    }

    @Test
    void anEndpointThatIsBackInTimeGetsTheSameRequest() {
        TestShard shard = new TestShard(5);
        shard.endpoint.refuses = Optional.of(Kind.WRONG_ANSWER);
        ShardDelivery delivery = hold(shard, TIMEOUT);
        shard.records.forEach(delivery::take);
        delivery.cutEarly();
        environment.runFor(Duration.ofSeconds(200));
        assertThat(shard.endpoint.tries).isBetween(7, 9);
        assertThat(shard.checkpoint).isNull();

        shard.endpoint.refuses = Optional.empty();
        environment.runFor(Duration.ofSeconds(130));
        assertThat(shard.endpoint.payloads()).isEqualTo(shard.payloads());
        assertThat(shard.store.objects).isEmpty();
    }

    @Test
    void whenTimeoutIsOverTheBucketHasTheRecordsAndTheShardGoesOn() throws IOException {
        TestShard shard = new TestShard(5);
        shard.endpoint.refuses = Optional.of(Kind.REFUSED);
        ShardDelivery delivery = hold(shard, TIMEOUT);
        shard.records.subList(0, 3).forEach(delivery::take);
        delivery.cutEarly();
        environment.runFor(TIMEOUT.minusSeconds(1));
        assertThat(shard.store.objects).isEmpty();
        environment.runFor(Duration.ofSeconds(1));

        assertThat(failedPayloads(shard)).isEqualTo(shard.payloads().subList(0, 3));
        JsonNode first = new ObjectMapper().readTree(shard.store.lines().get(0));
        assertThat(first.path("attemptsMade").asInt()).isEqualTo(shard.endpoint.tries);
        assertThat(first.path("streamName").asText()).isEqualTo("s");
        assertThat(first.path("arrivalTimestamp").asLong())
                .isEqualTo(shard.records.get(0).arrivalMillis());
        assertThat(first.path("errorCode").asText()).isEqualTo("HttpEndpoint.DestinationException");
        assertThat(shard.count("millrace_delivery_failed_records_total")).isEqualTo(3);
        assertThat(shard.count("millrace_delivery_records_total")).isZero();

        shard.endpoint.refuses = Optional.empty();
        shard.records.forEach(delivery::take);
        delivery.cutEarly();
        assertThat(shard.endpoint.payloads()).isEqualTo(shard.payloads().subList(3, 5));
    }

    @Test
    void whatIsTooLargeOrMayNotBeTriedAgainIsAskedOnce() throws IOException {
        for (Kind kind : List.of(Kind.TOO_LARGE, Kind.REFUSED)) {
            TestShard shard = new TestShard(2);
            shard.endpoint.refuses = Optional.of(kind);
            ShardDelivery delivery = hold(shard, kind == Kind.TOO_LARGE ? TIMEOUT : Duration.ZERO);
            shard.records.forEach(delivery::take);
            delivery.cutEarly();
            assertThat(shard.endpoint.tries).isEqualTo(1);
            assertThat(failedPayloads(shard)).isEqualTo(shard.payloads());
        }
    }

    /** While its bucket is away, the endpoint is not asked again for records that were given up. */
    @Test
    void whatWasGivenUpStaysSo() throws IOException {
        TestShard shard = new TestShard(2);
        shard.endpoint.refuses = Optional.of(Kind.TOO_LARGE);
        shard.store.away = true;
        ShardDelivery delivery = hold(shard, TIMEOUT);
        shard.records.forEach(delivery::take);
        delivery.cutEarly();
        shard.endpoint.refuses = Optional.empty();
        environment.runFor(Duration.ofMinutes(5));
        shard.store.away = false;
        environment.runFor(Duration.ofMinutes(5));
        assertThat(shard.endpoint.tries).isEqualTo(1);
        assertThat(failedPayloads(shard)).isEqualTo(shard.payloads());
    }

    /** The holder before has written the records to the bucket and died; by now the endpoint would take them. */
    @Test
    void theNextHolderKnowsWhatWasGivenUp() throws IOException {
        TestShard shard = new TestShard(4);
        shard.endpoint.refuses = Optional.of(Kind.TOO_LARGE);
        ShardDelivery first = hold(shard, TIMEOUT);
        shard.records.subList(0, 2).forEach(first::take);
        first.cutEarly();
        first.abandon();
        shard.checkpoint = null;
        shard.prepared = shard.history.get(0);
        shard.endpoint.refuses = Optional.empty();

        ShardDelivery next = hold(shard, TIMEOUT);
        shard.records.forEach(next::take);
        next.cutEarly();
        assertThat(failedPayloads(shard)).isEqualTo(shard.payloads().subList(0, 2));
        assertThat(shard.endpoint.payloads()).isEqualTo(shard.payloads().subList(2, 4));
    }

    private void transformAndSend(TestShard shard, Steps steps) {
        Target plain = TestShard.endpointTarget(TIMEOUT);
        Target target = new Target("d", "d-1", plain.arn(), List.of(RecordStep.function("clean", 0, 1)), plain.route());
        ShardDelivery holder = shard.hold(environment, target, steps, MEMORY);
        assertThat(shard.unread()).allMatch(holder::take);
        holder.cutEarly();
        holder.abandon();
    }

    /** The first holder freezes at each step in turn, and the function fails for the first record at only one of the holders. */
    @ParameterizedTest
    @CsvSource({"1, 0", "0, 1"})
    void holdersWhoseFunctionsFailDifferentlyDeliverEachRecordOnce(int firstFailures, int nextFailures)
            throws IOException {
        boolean wasRepeated = false;
        for (int freeze = 1; ; freeze++) {
            TestShard shard = new TestShard(2);
            AtomicInteger stepsLeft = new AtomicInteger(freeze);
            shard.function.failures = firstFailures;
            transformAndSend(shard, () -> {
                if (stepsLeft.decrementAndGet() == 0) {
                    shard.function.failures = nextFailures;
                    transformAndSend(shard, Steps.NONE);
                }
            });
            List<Integer> numbers = new ArrayList<>();
            for (String payload : shard.endpoint.payloads()) {
                numbers.add(JSON.readTree(payload).path("n").asInt());
            }
            for (String line : shard.store.lines()) {
                numbers.add(JSON.readTree(JSON.readTree(line).path("rawData").binaryValue())
                        .path("n")
                        .asInt());
            }
            assertThat(numbers).as("step %d", freeze).containsExactlyInAnyOrder(0, 1);
            wasRepeated |= shard.endpoint.tries > 1;
            if (stepsLeft.get() > 0) {
                assertThat(shard.store.objects.keySet()).noneMatch(key -> key.contains(Staging.NAME));
                break;
            }
        }
        assertThat(wasRepeated).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"level 9", "incomplete copy", "copy deleted", "restored"})
    void withoutAStagedRequestNoRecordIsDroppedAsARepetition(String cause) throws IOException {
        TestShard shard = new TestShard(2);
        shard.function.failures = 1;
        List<Prepared> leases = new ArrayList<>();
        transformAndSend(shard, () -> {
            if (shard.prepared != null) {
                leases.add(shard.prepared);
            }
            if (shard.endpoint.tries > 0) {
                throw new IllegalStateException("the server has crashed");
            }
        });
        shard.store.objects.clear();
        if (cause.equals("level 9")) {
            shard.unstage();
        } else if (cause.equals("incomplete copy")) {
            shard.prepared = leases.stream()
                    .filter(it -> it.plan().staging() != null)
                    .findFirst()
                    .orElseThrow();
        } else if (cause.equals("restored")) {
            shard.prepared = leases.get(0);
            shard.overlap = new Overlap(Long.MAX_VALUE, 0, number -> 0);
        }
        transformAndSend(shard, Steps.NONE);

        assertThat(shard.endpoint.tries).isEqualTo(2);
        assertThat(shard.endpoint.payloads()).contains("{\"n\":0,\"seen\":true}");
    }

    /** That version sent the planned ID even if the function had failed for some records. */
    @Test
    void aTransformedRequestOfTheFirstVersionGetsANewId() throws IOException {
        TestShard shard = new TestShard(2);
        transformAndSend(shard, () -> {
            if (shard.endpoint.tries > 0) {
                throw new IllegalStateException("the server has crashed");
            }
        });
        assertThat(shard.endpoint.requests).hasSize(1);
        shard.unstage();
        shard.endpoint.requests.replaceAll((id, records) -> records.subList(1, 2));

        transformAndSend(shard, Steps.NONE);

        assertThat(shard.endpoint.payloads()).contains("{\"n\":0,\"seen\":true}");
    }

    @Test
    void aRequestHasAtMostTenThousandRecords() {
        TestShard shard = new TestShard(0);
        ShardDelivery delivery = hold(shard, TIMEOUT);
        for (int i = 0; i < 25_000; i++) {
            ConsumerRecord record = TestShard.record(i, 0, Integer.toString(i));
            assertThat(delivery.take(record)).isTrue();
        }
        delivery.cutEarly();
        assertThat(shard.endpoint.requests.values()).extracting(List::size).containsExactly(10_000, 10_000, 5_000);
    }

    /** Returns the target of a definition that sets no limit on retries. */
    private static Target byDefault(RecordProcessor... processors) {
        DeliverySpec.Builder spec = DeliverySpec.newBuilder()
                .addAllProcessors(List.of(processors))
                .setHttp(HttpDestination.newBuilder()
                        .setUrl("https://hooks.example/records")
                        .setSizeMib(5)
                        .setFailed(ObjectDestination.newBuilder()
                                .setBucket("archive")
                                .setNames(FirehoseNames.getDefaultInstance())));
        return DeliveryTargets.of(
                Delivery.newBuilder().setName("d").setId("d-1").setSpec(spec).build(), Delivery::getId, it -> "");
    }

    private static RecordProcessor.Builder handler() {
        return RecordProcessor.newBuilder()
                .setStep(io.millrace.proto.api.v1.RecordStep.CALL_FUNCTION)
                .setFunction("clean")
                .setBatchBytes(1 << 20);
    }

    private ShardDelivery send(TestShard shard, Target target, Duration wait) {
        ShardDelivery delivery = shard.hold(environment, target, Steps.NONE, MEMORY);
        assertThat(shard.unread()).allMatch(delivery::take);
        delivery.cutEarly();
        environment.runFor(wait);
        return delivery;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 401, 404, 429, 500, 503})
    void byDefaultAnUnavailableEndpointGetsItsRecordsAfterAnyOutage(int status) {
        TestShard shard = new TestShard(100);
        shard.endpoint.status = status;
        shard.endpoint.refuses = Optional.of(Kind.NO_ANSWER).filter(it -> status == 0);
        ShardDelivery delivery = send(shard, byDefault(), Duration.ofHours(5));
        assertThat(shard.store.objects).isEmpty();
        assertThat(delivery.stall()).isPresent();

        shard.endpoint.status = 200;
        shard.endpoint.refuses = Optional.empty();
        environment.runFor(Duration.ofMinutes(3));
        assertThat(shard.endpoint.payloads()).isEqualTo(shard.payloads());
        assertThat(delivery.stall()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"400, 4", "422, 4", "413, 1"})
    void byDefaultRejectedRecordsDoNotStopTheShard(int status, int tries) {
        TestShard shard = new TestShard(3);
        shard.endpoint.status = status;
        send(shard, byDefault(), Duration.ofMinutes(1));
        assertThat(shard.endpoint.tries).isEqualTo(tries);
        assertThat(shard.store.lines()).hasSize(3).allMatch(line -> line.contains("status " + status));
        assertThat(shard.checkpoint).isEqualTo(Mark.of(shard.records.get(2)));
    }

    @Test
    void byDefaultAnUnavailableHandlerGetsItsRecordsAfterAnyOutage() {
        TestShard shard = new TestShard(3);
        shard.function.failures = Integer.MAX_VALUE;
        shard.function.failureStatus = 503;
        send(shard, byDefault(handler().build()), Duration.ofHours(1)).abandon();
        // The next holder reads the steps from the lease, which earlier versions must understand.
        assertThat(new String(shard.prepared.plan().toBytes(), StandardCharsets.UTF_8))
                .doesNotContain("waits");
        ShardDelivery next = send(shard, byDefault(handler().build()), Duration.ofHours(1));
        assertThat(shard.store.objects).isEmpty();
        assertThat(next.stall()).isPresent();

        shard.function.failureStatus = 500;
        shard.function.failures = 3;
        environment.runFor(Duration.ofMinutes(15));
        assertThat(next.stall()).isEmpty();
        assertThat(shard.store.lines()).isEmpty();
        assertThat(shard.endpoint.payloads()).hasSize(3);
    }

    @Test
    void byDefaultAHandlerThatThisServerLacksStallsTheShard() {
        TestShard shard = new TestShard(3);
        ShardDelivery delivery =
                send(shard, byDefault(handler().setFunction("gone").build()), Duration.ofHours(1));
        assertThat(shard.store.objects).isEmpty();
        assertThat(delivery.stall()).get().asString().contains("there is no function 'gone'");
    }

    @ParameterizedTest
    @CsvSource({"500, false", "400, false", "503, true"})
    void aHandlerIsGivenUpIfItFailsOrTheUserHasSetALimit(int status, boolean isLimited) {
        TestShard shard = new TestShard(3);
        shard.function.failures = Integer.MAX_VALUE;
        shard.function.failureStatus = status;
        send(shard, byDefault((isLimited ? handler().setRetries(3) : handler()).build()), Duration.ofMinutes(1));
        assertThat(shard.function.asked).hasSize(4);
        assertThat(shard.store.lines()).hasSize(3).allMatch(line -> line.contains("Lambda.FunctionError"));
    }
}

package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.RecordStep.Kind;
import io.millrace.delivery.name.DeliveryStreamNames;
import io.millrace.delivery.shard.TestShard.Steps;
import io.millrace.objectstore.ObjectStore;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Records that a function transforms, and objects that their partition keys name. */
class TransformedDeliveryTest {

    private static final RecordStep FUNCTION = RecordStep.function("clean", 2, 1 << 20);
    private static final RecordStep KEYS = RecordStep.keys("{kind: .kind}");
    private static final RecordStep APPEND = new RecordStep(Kind.APPEND_DELIMITER, "\n");

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final TestShard shard = new TestShard(6);

    static Target target(String prefix, RecordStep... steps) {
        return new Target(
                "d",
                "d-1",
                "arn:aws:firehose:eu-1:123456789012:deliverystream/d",
                List.of(steps),
                new Route(
                        new Output.Plain(RecordFormat.BYTES),
                        "archive",
                        new DeliveryStreamNames(
                                "d",
                                "d-1",
                                1,
                                FirehosePrefix.ofRecords(prefix),
                                FirehosePrefix.ofErrors("bad/", prefix),
                                ZoneOffset.UTC,
                                "",
                                ""),
                        ObjectStore.Traits.NONE,
                        Compression.NONE,
                        TestShard.FRESHNESS,
                        Output.MAX_OBJECT_BYTES,
                        Optional.empty()));
    }

    private void deliver(Target target, Steps steps) {
        ShardDelivery delivery = shard.hold(environment, target, steps, 64 << 20);
        shard.unread().forEach(delivery::take);
        delivery.cutEarly();
    }

    @Test
    void aFunctionChangesDropsAndFailsRecords() throws IOException {
        shard.records.set(1, TestShard.record(0, 1, "{\"drop\": 1}"));
        shard.records.set(2, TestShard.record(0, 2, "{\"fail\": 1}"));
        deliver(target("data/", FUNCTION, APPEND), Steps.NONE);

        assertThat(shard.store.lines("data/"))
                .containsExactly(
                        "{\"n\":0,\"seen\":true}",
                        "{\"n\":3,\"seen\":true}",
                        "{\"n\":4,\"seen\":true}",
                        "{\"n\":5,\"seen\":true}");
        JsonNode failed = new ObjectMapper()
                .readTree(shard.store.lines("bad/processing-failed/").get(0));
        assertThat(failed.path("lambdaArn").asText()).isEqualTo("clean");
        assertThat(failed.path("errorCode").asText()).isEqualTo("Lambda.ProcessingFailedStatus");
        assertThat(failed.path("rawData").binaryValue())
                .isEqualTo(shard.records.get(2).data());
        assertThat(shard.count("millrace_delivery_failed_records_total")).isEqualTo(1);

        assertThat(shard.count("millrace_delivery_dropped_records_total")).isEqualTo(1);
        assertThat(shard.count("millrace_delivery_records_total")).isEqualTo(4);

        JsonNode asked = shard.function.asked.get(0);
        assertThat(asked.path("region").asText()).isEqualTo("eu-1");
        assertThat(asked.path("sourceKinesisStreamArn").asText())
                .isEqualTo("arn:aws:kinesis:eu-1:123456789012:stream/s");
        assertThat(asked.at("/records/0/kinesisRecordMetadata/partitionKey").asText())
                .isEqualTo("key");
        assertThat(asked.at("/records/3/kinesisRecordMetadata/subsequenceNumber")
                        .isInt())
                .isTrue();
    }

    @Test
    void aFunctionThatFailsIsAskedAgainAndThenItsRecordsGoToTheErrors() throws IOException {
        shard.function.failures = 2;
        deliver(target("data/", FUNCTION, APPEND), Steps.NONE);
        assertThat(shard.store.objects).isEmpty();
        environment.runFor(Duration.ofSeconds(5));
        assertThat(shard.store.lines("data/")).hasSize(6);

        shard.checkpoint = null;
        shard.store.objects.clear();
        shard.function.forgets = true;
        deliver(target("data/", FUNCTION, APPEND), Steps.NONE);
        environment.runFor(Duration.ofSeconds(5));
        assertThat(shard.store.lines("data/")).isEmpty();
        assertThat(shard.store.lines("bad/"))
                .hasSize(6)
                .allMatch(line -> line.contains("has no result for the recordId"))
                .allMatch(line -> line.contains("\"errorCode\":\"Lambda.MissingRecordId\""));
        assertThat(new ObjectMapper()
                        .readTree(shard.store.lines("bad/").get(0))
                        .path("attemptsMade")
                        .asInt())
                .isEqualTo(3);
    }

    @Test
    void partitionKeysNameTheObjects() {
        shard.records.set(3, TestShard.record(1, 0, "{\"kind\": \"a/../../b\"}"));
        shard.records.set(4, TestShard.record(1, 1, "{\"kind\": \"\"}"));
        for (int i : new int[] {0, 1, 2, 5}) {
            shard.records.set(i, TestShard.record(i / 3, i % 3, "{\"n\": " + i + ", \"kind\": \"k" + i % 2 + "\"}"));
        }
        deliver(
                target("!{partitionKeyFromQuery:kind}/!{partitionKeyFromLambda:parity}/", FUNCTION, KEYS, APPEND),
                Steps.NONE);
        assertThat(shard.store.objects.keySet()).noneMatch(key -> key.contains("!{"));
        assertThat(shard.store.lines("k0/even/")).hasSize(2);
        assertThat(shard.store.lines("k1/odd/")).hasSize(2);
        assertThat(shard.store.lines("bad/"))
                .hasSize(2)
                .anyMatch(line -> line.contains("which is not a valid object name"))
                .anyMatch(line -> line.contains("the record has no partition key 'kind'"));
    }

    @Test
    void waitingForAFunctionDoesNotChangeTheNamesOfObjects() {
        assertThat(RecordStep.function("clean", 9))
                .hasToString(
                        "RecordStep[kind=CALL_FUNCTION, delimiter=, text=clean, retries=3, batch=9, jqNumbers=false]");
    }
}

package io.millrace.functions.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.SequenceNumber;
import io.millrace.functions.plan.EventRecord;
import io.millrace.functions.plan.Position;
import io.millrace.functions.plan.Step;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailureRecordsTest {

    private static final EventSource SOURCE =
            new EventSource("us-east-1", "000000000000", "stream-arn", "function-arn");

    private final KinesisEvents events =
            new KinesisEvents(SOURCE, "shardId-000000000000", new RecordFilters(List.of()), false);

    private EventRecord record(int offset, String key, int bytes) {
        return Objects.requireNonNull(events.encode(new ConsumerRecord(
                "s",
                "shardId-000000000000",
                new SequenceNumber(1, 0, offset),
                0,
                key,
                Optional.empty(),
                new byte[bytes],
                1_700_000_000_007L)));
    }

    /** Returns the members of a record in its failure record, except those that every record has. */
    private String additions(String partitionKey, Optional<HashKey> hashKey, @Nullable RecordDetails details)
            throws IOException {
        EventRecord record = Objects.requireNonNull(events.encode(new ConsumerRecord(
                "s",
                "shardId-000000000000",
                new SequenceNumber(1, 0, 0),
                0,
                partitionKey,
                hashKey,
                new byte[0],
                1,
                details)));
        Step step = new Step(
                Step.Kind.GIVE_UP, 0, new Position(0, 0), List.of(record), 1, Optional.empty(), "boom", 500, 0);
        byte[] document = new FailureRecords(SOURCE, "shardId-000000000000", events)
                .documents(step, 2000, 0)
                .get(0);
        JsonNode event = JsonFormat.MAPPER.readTree(
                JsonFormat.MAPPER.readTree(document).path("payload").asText());
        return ((ObjectNode) event.at("/Records/0/kinesis"))
                .remove(List.of(
                        "kinesisSchemaVersion",
                        "data",
                        "partitionKey",
                        "sequenceNumber",
                        "approximateArrivalTimestamp"))
                .toString();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a    | 61   | false | -1 | {}
            ''   |      | false | -1 | {}
            ''   | ''   | false | -1 | {"key":""}
            ff00 | ff00 | false | -1 | {"key":"/wA="}
            a    | 61   | true  | -1 | {"nullValue":true}
            a    | 61   | false | 0  | {"timestampMillis":0}
            """)
    void aKafkaRecordStaysWhole(
            String partitionKey, @Nullable String hexKey, boolean isTombstone, long timestamp, String expected)
            throws IOException {
        RecordDetails details = new RecordDetails(new BatchRecord(
                hexKey == null ? null : ByteBuffer.wrap(HexFormat.of().parseHex(hexKey)),
                isTombstone ? null : ByteBuffer.allocate(0),
                RecordHeaders.NONE,
                timestamp));

        assertThat(additions(partitionKey, Optional.empty(), details)).isEqualTo(expected);
    }

    @Test
    void aRecordOfAnAggregateKeepsItsHashKey() throws IOException {
        assertThat(additions("a", Optional.empty(), null)).isEqualTo("{}");
        assertThat(additions("a", Optional.of(HashKey.parse("7")), null)).isEqualTo("{\"explicitHashKey\":\"7\"}");
    }

    @Test
    void recordsOfAnySizeCanBeReassembledFromSmallMessages() throws IOException {
        List<EventRecord> records =
                List.of(record(0, "a", 10), record(1, "\"é😀\n", 10), record(2, "large", 5000), record(3, "b", 0));
        Step step = new Step(Step.Kind.GIVE_UP, 0, new Position(0, 0), records, 3, Optional.empty(), "boom", 500, 0);

        List<JsonNode> found = new ArrayList<>();
        StringBuilder payload = new StringBuilder();
        for (byte[] bytes : new FailureRecords(SOURCE, "shardId-000000000000", events).documents(step, 2000, 0)) {
            JsonNode document = JsonFormat.MAPPER.readTree(bytes);
            assertThat(document.path("payload").asText()).hasSizeLessThanOrEqualTo(2000);
            assertThat(document.at("/requestContext/approximateInvokeCount").asInt())
                    .isEqualTo(3);
            payload.append(document.path("payload").asText());
            if (document.path("part").asInt() == document.path("parts").asInt()) {
                JsonFormat.MAPPER
                        .readTree(payload.toString())
                        .path("Records")
                        .forEach(record -> found.add(record.path("kinesis")));
                payload.setLength(0);
            }
        }

        assertThat(found)
                .extracting(record -> record.path("partitionKey").asText())
                .containsExactly("a", "\"é😀\n", "large", "b");
        assertThat(found.get(2).path("data").binaryValue()).hasSize(5000);
        assertThat(found.get(0).path("approximateArrivalTimestamp").asText()).isEqualTo("1700000000.007");
    }
}

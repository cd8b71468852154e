package io.millrace.functions.call;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.DeadLetter;
import io.millrace.client.RecordDetails;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.record.SequenceNumber;
import io.millrace.common.record.StoredRecord;
import io.millrace.functions.plan.EventRecord;
import io.millrace.functions.plan.Position;
import io.millrace.functions.plan.Step;
import io.millrace.proto.api.v1.Erasure;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FailureEnvelopesTest {

    private static final String SHARD = "shardId-000000000000";
    private static final ByteString BINARY = ByteString.fromHex("ff00");

    private final ErasedRecords erased = ErasedRecords.of(
            List.of(Erasure.newBuilder().addCopiedFrom("s").build()),
            List.of(ByteString.copyFromUtf8("gone"), BINARY),
            new FailureEnvelopes());

    private static ConsumerRecord record(int offset, String key, byte[] data, @Nullable RecordDetails details) {
        return new ConsumerRecord(
                "s",
                SHARD,
                new SequenceNumber(1, 0, offset),
                0,
                key,
                Optional.empty(),
                data,
                1_700_000_000_000L + offset,
                details);
    }

    private static ConsumerRecord record(int offset, String key, byte[] data) {
        return record(offset, key, data, null);
    }

    private static List<byte[]> failures(String stream, int maxPayload, ConsumerRecord... records) {
        EventSource source = new EventSource("r", "0", "arn:aws:kinesis:r:0:stream/" + stream, "function");
        KinesisEvents events = new KinesisEvents(source, SHARD, new RecordFilters(List.of()), false);
        List<EventRecord> encoded = Stream.of(records)
                .map(record -> Objects.requireNonNull(events.encode(record)))
                .toList();
        Step step = new Step(Step.Kind.GIVE_UP, 0, new Position(0, 0), encoded, 1, Optional.empty(), "QUOTE", 500, 0);
        return new FailureRecords(source, SHARD, events).documents(step, maxPayload, 0);
    }

    private static byte[] failure(String stream, ConsumerRecord... records) {
        return failures(stream, Integer.MAX_VALUE, records).getFirst();
    }

    private static byte[] letter(String stream, String key, byte[] data) {
        return new DeadLetter("app", stream, SHARD, "1", 0, key, 1, 1, "QUOTE", data).toBytes();
    }

    private static byte[] aggregate(String... keys) throws Exception {
        ByteArrayOutputStream message = new ByteArrayOutputStream();
        for (int i = 0; i < keys.length; i++) {
            message.write(new byte[] {0x0a, (byte) keys[i].length()});
            message.write(keys[i].getBytes(UTF_8));
            message.write(new byte[] {0x1a, 4, 0x08, (byte) i, 0x1a, 0});
        }
        return ByteBuffer.allocate(4 + message.size() + 16)
                .putInt(0xF3899AC2)
                .put(message.toByteArray())
                .put(MessageDigest.getInstance("MD5").digest(message.toByteArray()))
                .array();
    }

    private Verdict judge(byte[] data) {
        return erased.judge(new StoredRecord(0, UTF_8.encode(SHARD), null, ByteBuffer.wrap(data)));
    }

    private byte[] edited(byte[] data) {
        return ByteString.copyFrom(((Verdict.Edit) judge(data)).data()).toByteArray();
    }

    @Test
    void aFailureRecordKeepsOnlyTheRecordsOfOtherKeys() throws IOException {
        ConsumerRecord first = record(10, "stays", new byte[] {1});
        ConsumerRecord second = record(12, "stays too", new byte[] {2});
        RecordDetails kafka =
                new RecordDetails(new BatchRecord(BINARY.asReadOnlyByteBuffer(), null, RecordHeaders.NONE, 1));

        JsonNode found = JsonFormat.MAPPER.readTree(edited(
                failure("s", record(9, "gone", new byte[3]), first, second, record(13, "text", new byte[0], kafka))));

        JsonNode expected = JsonFormat.MAPPER.readTree(failure("s", first, second));
        assertThat(found.path("payload")).isEqualTo(expected.path("payload"));
        assertThat(found.path("KinesisBatchInfo")).isEqualTo(expected.path("KinesisBatchInfo"));
        assertThat(found.toString()).doesNotContain("QUOTE");
    }

    @Test
    void anEnvelopeStaysOrGoesWithAllItsRecords() throws Exception {
        assertThat(judge(failure("s", record(0, "gone", new byte[1])))).isEqualTo(Verdict.REMOVE);
        assertThat(judge(failure("other", record(0, "gone", new byte[1])))).isEqualTo(Verdict.KEEP);
        assertThat(judge(failure("s", record(0, "a", aggregate("gone"))))).isEqualTo(Verdict.REMOVE);
        assertThat(judge(failure("s", record(0, "a", aggregate("gone", "b"))))).isEqualTo(Verdict.MIXED);
        assertThat(judge(letter("s", "gone", new byte[1]))).isEqualTo(Verdict.REMOVE);
        assertThat(judge(letter("s", "stays", new byte[1]))).isEqualTo(Verdict.KEEP);
        assertThat(judge(letter("other", "gone", new byte[1]))).isEqualTo(Verdict.KEEP);
        assertThat(judge(letter("s", "a", aggregate("gone", "b")))).isEqualTo(Verdict.MIXED);
    }

    @Test
    void anEnvelopeWithinOthersIsEdited() throws IOException {
        byte[] inner = failure("s", record(0, "gone", new byte[1]), record(1, "stays", new byte[1]));

        DeadLetter letter =
                DeadLetter.parse(edited(letter("second", SHARD, failure("first", record(0, SHARD, inner)))));

        assertThat(letter.cause()).isEmpty();
        JsonNode event = JsonFormat.MAPPER.readTree(
                JsonFormat.MAPPER.readTree(letter.data()).path("payload").asText());
        assertThat(event.at("/Records/0/kinesis/data").binaryValue()).isEqualTo(edited(inner));
    }

    @Test
    void allPartsOfARecordGetOneVerdict() throws Exception {
        byte[] large = new byte[5000];
        byte[] mixed = failure("s", record(0, "gone", large), record(1, "stays", large));

        assertThat(parts("s", record(0, "gone", large))).containsOnly(Verdict.REMOVE);
        assertThat(parts("s", record(0, "stays", large))).containsOnly(Verdict.KEEP);
        assertThat(parts("s", record(0, "a", aggregate("gone", "b")))).containsOnly(Verdict.MIXED);
        assertThat(parts("first", record(0, SHARD, letter("s", "gone", large)))).containsOnly(Verdict.REMOVE);
        assertThat(parts("first", record(0, SHARD, mixed))).containsOnly(Verdict.MIXED);
    }

    private List<Verdict> parts(String stream, ConsumerRecord record) {
        List<byte[]> parts = failures(stream, 200, record);
        assertThat(parts).hasSizeGreaterThan(1);
        return parts.stream().map(this::judge).toList();
    }

    @Test
    void aPartWithoutKeysIsUnknown() throws IOException {
        byte[] part = failures("s", 200, record(0, "stays", new byte[500])).getFirst();

        assertThat(judge(JsonFormat.bytes(((ObjectNode) JsonFormat.MAPPER.readTree(part)).without("keys"))))
                .isEqualTo(Verdict.MIXED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "{\"version\":1,\"application\":",
                "{\"version\":1,\"application\":7}\n",
                "{\"requestContext\":{",
                "{\"requestContext\":{},\"KinesisBatchInfo\":{\"streamArn\":\":stream/s\"}}",
                "{\"requestContext\":{},\"KinesisBatchInfo\":{\"streamArn\":\":stream/s\"},"
                        + "\"payload\":\"{\\\"Records\\\":[{\\\"kinesis\\\":{\\\"data\\\":\\\"?\\\"}}]}\"}"
            })
    void garbageIsNoEnvelope(String data) {
        assertThat(judge(data.getBytes(UTF_8))).isEqualTo(Verdict.KEEP);
    }
}

package io.millrace.common.erasure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.record.StoredRecord;
import io.millrace.proto.api.v1.Erasure;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ErasedRecordsTest {
    /** Stored entries depend on this. The value is the first half of test case 2 of RFC 4231. */
    @Test
    void aHashIsTheStartOfAnHmac() {
        ByteString hash =
                new KeyHashes(ByteString.copyFromUtf8("Jefe")).of(UTF_8.encode("what do ya want for nothing?"));

        assertThat(HexFormat.of().formatHex(hash.toByteArray())).isEqualTo("5bdcc146bf60754e6a042426089575c7");
    }

    @Test
    void eachErasureCoversItsOwnKeysUpToItsOwnEnds() {
        ErasedRecords records = ErasedRecords.of(
                List.of(
                        ErasureBounds.within(erasure("east", "ann").build(), 2, Map.of(1, 10L)),
                        ErasureBounds.within(erasure("west", "bea").build(), 3, Map.of(1, 20L, 2, 5L))),
                Envelopes.NONE);

        assertThat(records.judge(0, 99, record("ann"))).as("a closed shard").isEqualTo(Verdict.REMOVE);
        assertThat(records.judge(1, 9, record("ann"))).isEqualTo(Verdict.REMOVE);
        assertThat(records.judge(1, 10, record("ann"))).isEqualTo(Verdict.KEEP);
        assertThat(records.judge(2, 0, record("ann"))).as("a later shard").isEqualTo(Verdict.KEEP);
        assertThat(records.judge(1, 10, record("bea"))).isEqualTo(Verdict.REMOVE);
        assertThat(records.judge(1, 0, record("cem"))).isEqualTo(Verdict.KEEP);
    }

    @Test
    void aSharedDeadLetterTopicKeepsTheSameKeyOfOtherTopics() {
        ErasedRecords records = ErasedRecords.of(
                List.of(erasure("salt", "7").addCopiedFrom("customers").build()), Envelopes.NONE);

        assertThat(records.judge(record("7", "customers"))).isEqualTo(Verdict.REMOVE);
        assertThat(records.judge(record("7", "customers", "retries"))).isEqualTo(Verdict.REMOVE);
        assertThat(records.judge(record("7", "orders"))).isEqualTo(Verdict.KEEP);
        assertThat(records.judge(record("7"))).isEqualTo(Verdict.KEEP);
        assertThat(records.judge(record("8", "customers"))).isEqualTo(Verdict.KEEP);
    }

    @Test
    void anEnvelopeThatContainsItselfEnds() {
        ErasedRecords records = ErasedRecords.of(
                List.of(erasure("salt", "7").addCopiedFrom("customers").build()),
                (envelope, contents) -> contents.judge("orders", envelope));

        assertThat(records.judge(record("7"))).isEqualTo(Verdict.KEEP);
    }

    private static Erasure.Builder erasure(String salt, String key) {
        ByteString bytes = ByteString.copyFromUtf8(salt);
        return ErasureBounds.ALL.toBuilder()
                .setSalt(bytes)
                .setKeyHashes(new KeyHashes(bytes).ofAll(List.of(ByteString.copyFromUtf8(key))));
    }

    private static StoredRecord record(String key, String... deadLetterOf) {
        RecordHeaders headers = RecordHeaders.of(Stream.of(deadLetterOf)
                .map(topic -> new RecordHeader(UTF_8.encode(ErasedRecords.DEAD_LETTER_TOPIC), UTF_8.encode(topic)))
                .toList());
        return new StoredRecord(
                0,
                UTF_8.encode(key),
                null,
                UTF_8.encode("value"),
                new BatchRecord(UTF_8.encode(key), UTF_8.encode("value"), headers, 0));
    }
}

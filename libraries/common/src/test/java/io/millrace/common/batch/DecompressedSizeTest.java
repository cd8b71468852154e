package io.millrace.common.batch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A small batch must not keep a large buffer alive, or caches and readers would hold far more than their limits. */
class DecompressedSizeTest {

    private static final byte[] RECORDS = "a record, ".repeat(20).getBytes(UTF_8);

    @ParameterizedTest
    @EnumSource
    void theBufferFitsTheRecords(BatchCompression compression) {
        check(compression, compression.compress(RECORDS, 0, RECORDS.length));
    }

    /** Kafka's Java producer writes such frames. */
    @Test
    void theBufferFitsAZstandardFrameThatDoesNotStateItsSize() {
        ByteBuffer frame = BatchCompression.ZSTD.compress(RECORDS, 0, RECORDS.length);
        int singleSegment = 0x20;
        assertThat(frame.get(4) & singleSegment).isNotZero();
        // Without this flag, the next byte is the size of the window instead.
        frame.put(4, (byte) (frame.get(4) & ~singleSegment)).put(5, (byte) 0);

        check(BatchCompression.ZSTD, frame);
    }

    private static void check(BatchCompression compression, ByteBuffer stored) {
        ByteBuffer records = compression.decompress(stored, 1 << 20);

        assertThat(records).isEqualTo(ByteBuffer.wrap(RECORDS));
        assertThat(records.capacity()).isLessThanOrEqualTo(2 * RECORDS.length);
    }
}

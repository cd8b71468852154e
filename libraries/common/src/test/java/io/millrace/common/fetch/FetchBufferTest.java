package io.millrace.common.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FetchBufferTest {

    private static final int CHUNK = BufferPool.CHUNK_BYTES;

    private final BufferPool pool = new BufferPool(2 * CHUNK);
    private final FetchBuffer buffer = new FetchBuffer(pool);

    @Test
    void chunksStayWithAReadThatOutlivesItsCall() {
        assertThat(buffer.beginReading()).isTrue();
        assertThat(buffer.allocate(1, 1)).isNotNull();

        buffer.close();
        assertThat(pool.lentBytes()).isEqualTo(CHUNK);

        buffer.endReading();
        buffer.close();
        assertThat(pool.lentBytes()).isZero();
        assertThat(buffer.allocate(1, 1)).isNull();
    }

    @Test
    void chunksStayWithThePortAfterTheRead() {
        assertThat(buffer.beginReading()).isTrue();
        assertThat(buffer.allocate(1, 1)).isNotNull();
        buffer.endReading();

        assertThat(pool.lentBytes()).isEqualTo(CHUNK);
        assertThat(buffer.beginReading()).as("a second read").isFalse();
    }

    @Test
    void aCanceledCallIsNotReadIntoIt() {
        buffer.close();

        assertThat(buffer.beginReading()).isFalse();
    }

    @Test
    void regionsAdjoinWithinAChunkAndEndWithThePool() {
        assertThat(buffer.beginReading()).isTrue();
        Region first = buffer.allocate(10, 100);
        Region rest = buffer.allocate(10, Integer.MAX_VALUE);
        Region next = buffer.allocate(10, 0);

        assertThat(first.plus(rest).length()).isEqualTo(CHUNK);
        assertThat(first.isFollowedBy(rest)).isTrue();
        assertThat(first.part(0, 0).isFollowedBy(next)).isFalse();
        assertThat(buffer.allocate(CHUNK, CHUNK)).isNull();
        assertThat(pool.lentBytes()).isEqualTo(2 * CHUNK);
    }
}

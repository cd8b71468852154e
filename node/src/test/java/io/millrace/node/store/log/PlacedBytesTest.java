package io.millrace.node.store.log;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class PlacedBytesTest {

    private final PlacedBytes placed = new PlacedBytes();

    @Test
    void sumsUpEachRangeOnce() {
        placed.beginAfter(4);
        placed.add(5, counts(Map.of(1L, 10L, 2L, 20L)));
        placed.add(7, counts(Map.of(1L, 5L)));
        placed.add(8, counts(Map.of(1L, 1L)));
        assertThat(placed.take(5, 7).map(BlockCounts::bytesByShard)).hasValue(Map.of(1L, 15L, 2L, 20L));
        assertThat(placed.take(8, 9).map(BlockCounts::bytesByShard)).hasValue(Map.of(1L, 1L));
        assertThat(placed.take(8, 9)).as("a range that was forgotten").isEmpty();
    }

    @Test
    void doesNotGuessWhatCameBeforeItsBeginning() {
        assertThat(placed.take(0, 1)).isEmpty();
        placed.beginAfter(4);
        placed.add(5, counts(Map.of(1L, 10L)));
        assertThat(placed.take(4, 5)).isEmpty();
    }

    @Test
    void isBounded() {
        placed.beginAfter(-1);
        for (long index = 0; index < 10_000; index++) {
            placed.add(index, counts(Map.of(1L, 1L)));
        }
        assertThat(placed.take(0, 9_999)).isEmpty();
        placed.add(10_000, counts(Map.of(1L, 3L)));
        assertThat(placed.take(10_000, 10_000).map(BlockCounts::bytesByShard)).hasValue(Map.of(1L, 3L));
    }

    private static BlockCounts counts(Map<Long, Long> bytesByShard) {
        BlockCounts counts = new BlockCounts();
        bytesByShard.forEach(counts::add);
        return counts;
    }
}

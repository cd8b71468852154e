package io.millrace.node.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.id.ProducerId;
import io.millrace.node.shard.ProducerMemory.ProducerBlock;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ProducerTableTest {

    private final ProducerTable table = new ProducerTable();
    private final Map<ProducerId, ProducerMemory> model = new HashMap<>();
    private final CountedRows rows = new CountedRows();

    @Test
    void answersLikeAMapWhateverIsStored() {
        Random random = new Random(1);
        for (int step = 0; step < 20_000; step++) {
            ProducerId producer = new ProducerId(random.nextInt(3) - 1, random.nextInt(100) - 50);
            switch (random.nextInt(8)) {
                // Several writes share a log entry, a few indexes are of another log, and times do not always rise.
                case 0, 1, 2 -> put(producer, step / 20, step + random.nextInt(300));
                case 3 -> put(producer, random.nextInt(10) == 0 ? step / 40 : step / 20, step);
                case 4 -> removeOldest();
                case 5 -> table.stored(() -> rows);
                default -> {
                    long millis = step - random.nextInt(1_500);
                    assertThat(table.hasIdleSince(millis))
                            .isEqualTo(model.values().stream().anyMatch(memory -> memory.lastArrivalMillis() < millis));
                }
            }
            assertThat(table.get(producer)).isEqualTo(model.get(producer));
            assertThat(table.size()).isEqualTo(model.size());
        }
    }

    @Test
    void aFullShardDoesNotReadAllRowsForEachNewProducerOrRetry() {
        for (int i = 0; i < 3_200; i++) {
            put(new ProducerId(1, i), i, i);
        }
        table.stored(() -> rows);

        for (int i = 3_200; i < 4_200; i++) {
            var unused = table.removeOldest();
            put(new ProducerId(1, i), i, i);
            table.stored(() -> rows);
            assertThat(table.hasIdleSince(i - 100)).isTrue();
            assertThat(table.hasIdleSince(0)).isFalse();
        }

        assertThat(rows.passes).isLessThan(10);
    }

    @Test
    void anHeirOfNoProducersDoesNotReadItsParentAgain() {
        table.stored(() -> rows);
        ProducerTable heir = new ProducerTable();
        heir.inherit(table, rows);

        put(new ProducerId(1, 1), 1, 1);
        table.stored(() -> rows);

        assertThat(heir.get(new ProducerId(1, 1))).isNull();
    }

    private void put(ProducerId producer, long logIndex, long arrivalMillis) {
        ProducerMemory memory = new ProducerMemory(List.of(new ProducerBlock(0, 0, arrivalMillis, 1)), logIndex);
        table.put(producer, memory);
        model.put(producer, memory);
    }

    private void removeOldest() {
        model.entrySet().stream()
                .min(Comparator.comparingLong((Map.Entry<ProducerId, ProducerMemory> entry) ->
                                entry.getValue().lastIndex())
                        .thenComparing(Map.Entry::getKey))
                .ifPresent(oldest -> {
                    assertThat(table.oldestArrivalMillis())
                            .isEqualTo(oldest.getValue().lastArrivalMillis());
                    assertThat(table.removeOldest()).isEqualTo(oldest.getKey());
                    model.remove(oldest.getKey());
                });
    }

    private static final class CountedRows implements ProducerRows {
        private final Map<ProducerId, ProducerMemory> stored = new TreeMap<>();
        int passes;

        @Override
        public @Nullable ProducerMemory get(ProducerId producer) {
            return stored.get(producer);
        }

        @Override
        public void forEach(BiConsumer<ProducerId, ProducerMemory> visitor) {
            passes++;
            stored.forEach(visitor);
        }

        @Override
        public void changed(ProducerId producer, @Nullable ProducerMemory memory) {
            stored.compute(producer, (id, former) -> memory);
        }
    }
}

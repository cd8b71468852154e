package io.millrace.common.collection;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.pcollections.TreePMap;

class MapEditTest {

    /** From one change, made in the tree as it is, to far more than there were entries: a new tree. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 10, 100, 1_000, 5_000})
    void givesWhatTheSameChangesOneByOneGive(int changes) {
        Random random = new Random(changes);
        TreeMap<Integer, String> expected = new TreeMap<>();
        for (int key = 0; key < 1_000; key++) {
            expected.put(2 * key, "old");
        }
        TreePMap<Integer, String> base = TreePMap.fromSortedMap(expected);
        Map<Integer, String> before = Map.copyOf(expected);
        MapEdit<Integer, String> edit = new MapEdit<>(base);

        for (int i = 0; i < changes; i++) {
            int key = random.nextInt(3_000);
            assertThat(edit.get(key)).isEqualTo(expected.get(key));
            if (random.nextInt(3) == 0) {
                edit.remove(key);
                expected.remove(key);
            } else {
                edit.put(key, "new " + i);
                expected.put(key, "new " + i);
            }
            assertThat(edit.get(key)).isEqualTo(expected.get(key));
        }

        assertThat(edit.apply()).containsExactlyEntriesOf(expected);
        assertThat(edit.apply().floorEntry(1_001)).isEqualTo(expected.floorEntry(1_001));
        assertThat(base).as("the base never changes").isEqualTo(before);
    }
}

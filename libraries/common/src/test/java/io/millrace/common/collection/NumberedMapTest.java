package io.millrace.common.collection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NumberedMapTest {

    /** Numbers close together share pages; far apart, pages come and go and there are gaps. */
    @ParameterizedTest
    @ValueSource(longs = {1, 7, 1_000_000_007L})
    void isAsASortedMapThroughAllChanges(long distance) {
        Random random = new Random(distance);
        TreeMap<Long, String> expected = new TreeMap<>();
        NumberedMap<String> map = NumberedMap.empty();
        for (int round = 0; round < 300; round++) {
            NumberedMap<String> before = map;
            List<String> valuesBefore = List.copyOf(expected.values());
            NumberedMap.Edit<String> edit = map.edit();
            int changes = random.nextInt(60);
            for (int change = 0; change < changes; change++) {
                long number = random.nextInt(400) * distance;
                // Times of growth and times in which nearly all go.
                if (random.nextInt(10) < (round / 50 % 2 == 0 ? 3 : 8)) {
                    edit.remove(number);
                    expected.remove(number);
                } else {
                    edit.put(number, "round " + round + ", " + number);
                    expected.put(number, "round " + round + ", " + number);
                }
                assertThat(edit.get(number)).isEqualTo(expected.get(number));
            }
            map = edit.apply();

            check(map, expected, random.nextInt(400) * distance);
            assertThat(before.values()).as("earlier maps never change").containsExactlyElementsOf(valuesBefore);
        }
    }

    private static void check(NumberedMap<String> map, TreeMap<Long, String> expected, long number) {
        assertThat(map.values()).containsExactlyElementsOf(expected.values());
        assertThat(map.size()).isEqualTo(expected.size());
        assertThat(map.isEmpty()).isEqualTo(expected.isEmpty());
        assertThat(map.highest()).isEqualTo(expected.isEmpty() ? -1 : expected.lastKey());
        assertThat(map.get(number)).isEqualTo(expected.get(number));
        assertThat(map.above(number))
                .containsExactlyElementsOf(expected.tailMap(number, false).values());
        assertThat(map.above(-1)).containsExactlyElementsOf(expected.values());
        assertThat(map.above(map.highest())).isEmpty();
    }

    @Test
    void mapsWithTheSameValuesAreEqualHoweverTheyWereMade() {
        NumberedMap.Edit<String> edit = NumberedMap.<String>empty().edit();
        edit.put(3, "three");
        NumberedMap<String> first = edit.apply();
        edit.put(500, "gone soon");
        assertThat(edit.apply()).isNotEqualTo(first);
        edit.remove(500);
        NumberedMap<String> second = edit.apply();

        assertThat(second).isEqualTo(first).hasSameHashCodeAs(first).hasToString("[three]");
        edit.put(3, "another");
        assertThat(edit.apply()).isNotEqualTo(first);
        edit.remove(3);
        edit.put(4, "three");
        assertThat(edit.apply()).as("the same value at another number").isNotEqualTo(first);
    }

    @Test
    void refusesNegativeNumbers() {
        NumberedMap.Edit<String> edit = NumberedMap.<String>empty().edit();
        assertThatThrownBy(() -> edit.put(-1, "none")).hasMessageContaining("-1");
        assertThat(edit.get(-1)).isNull();
    }
}

package io.millrace.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sql.OperatorNumbers.Entry;
import io.millrace.sql.OperatorNumbers.Traits;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class OperatorNumbersTest {
    /** Each word is an operator of the same identity: a letter for its target and a digit for its filter. */
    private static List<Traits> plan(String words) {
        return Stream.of(words.split(" ", -1))
                .map(word -> new Traits("count", word.substring(0, 1), word.substring(1, 2)))
                .toList();
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource({
        "unchanged, a1 b2, a1 b2, 1 2",
        "reordered, a1 b2, b2 a1, 2 1",
        "added in front, a1, b2 a1, 2 1",
        "first removed, a1 b2, b2, 2",
        "replaced, a1 b2, c3 b2, 3 2",
        "reordered with other filters, a1 b2, b3 a4, 2 1",
        "reordered with other targets, a1 b2, c2 d1, 2 1",
        "one target and reordered, a1 a2, a2 a3, 2 1",
        "one target and ambiguous, a1 a2, a3 a4, 3 4",
        "one becomes two, a1, a2 a3, 2 3",
        "indistinguishable, a1 a1, a1 a1, 1 2",
        "alone, a1, b2, 1"
    })
    void anOperatorKeepsItsNumberOnlyIfItIsRecognized(String change, String before, String after, String expected) {
        OperatorNumbers first = OperatorNumbers.inOrder(plan(before));
        assertThat(OperatorNumbers.parse(first.text()).find(plan(after)).entries().stream()
                        .map(Entry::number)
                        .map(String::valueOf)
                        .collect(Collectors.joining(" ")))
                .as(change)
                .isEqualTo(expected);
    }
}

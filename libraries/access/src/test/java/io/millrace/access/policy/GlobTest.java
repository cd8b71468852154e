package io.millrace.access.policy;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GlobTest {

    @ParameterizedTest
    @CsvSource({
        "'', '', true",
        "'', a, false",
        "*, '', true",
        "**, abc, true",
        "a*, a, true",
        "*a, a, true",
        "a*a, a, false",
        "a*a, aa, true",
        "a*b*c, a.b.b.c, true",
        "a*b*c, acb, false",
        "*ab*ab, ab, false",
        "*ab*ab, aab, false",
        "*ab*ab, abab, true",
        "?, '', false",
        "?, ?, true",
        "a?c, abc, true",
        "a?c, ac, false",
        "*?b?*, abc, true",
        "*?b?*, ab, false",
        "*a?b, axaxb, true",
        "a.c, abc, false"
    })
    void matches(String pattern, String text, boolean expected) {
        assertThat(Glob.of(pattern).matches(text)).isEqualTo(expected);
    }

    @Test
    void decidesAsARegularExpressionDoes() {
        Random random = new Random(7);
        int matches = 0;
        for (int i = 0; i < 20_000; i++) {
            String pattern = text(random, "ab*?");
            String text = text(random, "ab");
            boolean expected = Pattern.matches(pattern.replace("*", ".*").replace('?', '.'), text);
            assertThat(Glob.of(pattern).matches(text))
                    .as(pattern + " of " + text)
                    .isEqualTo(expected);
            matches += expected ? 1 : 0;
        }
        assertThat(matches).isBetween(2_000, 18_000);
    }

    private static String text(Random random, String letters) {
        StringBuilder text = new StringBuilder();
        for (int length = random.nextInt(8); length > 0; length--) {
            text.append(letters.charAt(random.nextInt(letters.length())));
        }
        return text.toString();
    }

    /** With backtracking this would not end before the sun does. */
    @Test
    void endsWithManyWildcards() {
        Glob glob = Glob.of("*a".repeat(10_000) + "b");
        assertThat(glob.matches("a".repeat(20_000))).isFalse();
        assertThat(glob.matches("a".repeat(20_000) + "b")).isTrue();
        Glob withFreeCharacters = Glob.of("*?a".repeat(5_000) + "b");
        assertThat(withFreeCharacters.matches("a".repeat(20_000))).isFalse();
    }
}

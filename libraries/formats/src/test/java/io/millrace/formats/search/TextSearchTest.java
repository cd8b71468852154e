package io.millrace.formats.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TextSearchTest {

    /** A percent sign stands for a backslash. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"n":"MÜLLER"}        | müller    | true
            {"n":"M%u00DCller"}   | müller    | true
            {"n":"M%u00dcller"}   | %u00dc    | true
            {"n":"M%%u00fcller"}  | müller    | false
            {"n":"%ud83d%ude00"}  | 😀        | true
            {"url":"a%/b %"c%""}  | a/b "c"   | true
            %u00f %uzzzz %        | ü         | false
            abABabAC              | abac      | true
            ab                    | abc       | false
            a[b                   | a{b       | false
            """)
    void findsTextInAnyCaseAndBehindEscapes(String data, String text, boolean isFound) {
        assertThat(new TextSearch(text.replace('%', '\\'))
                        .isIn(data.replace('%', '\\').getBytes(UTF_8)))
                .isEqualTo(isFound);
    }

    @Test
    void skippingMissesNoMatch() {
        Random random = new Random(1);
        for (int i = 0; i < 20_000; i++) {
            String data = word(random, random.nextInt(30));
            String text = word(random, 1 + random.nextInt(3)).toLowerCase(Locale.ROOT);
            assertThat(new TextSearch(text).isIn(data.getBytes(UTF_8)))
                    .as("%s in %s", text, data)
                    .isEqualTo(data.toLowerCase(Locale.ROOT).contains(text));
        }
    }

    private static String word(Random random, int length) {
        String letters = "aAzZ1!@`[é";
        return random.ints(length, 0, letters.length())
                .mapToObj(at -> letters.substring(at, at + 1))
                .collect(Collectors.joining());
    }
}

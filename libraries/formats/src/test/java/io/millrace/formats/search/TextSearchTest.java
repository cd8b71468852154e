package io.millrace.formats.search;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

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
        assertThat(TextSearch.contains(data.replace('%', '\\').getBytes(UTF_8), text.replace('%', '\\')))
                .isEqualTo(isFound);
    }
}

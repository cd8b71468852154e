package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CopyErrorsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            COPY t2, line 17, column c3: "4"                          | 17
            COPY t2, Zeile 17: »4«                                    | 17
            t2のCOPY、行 17、列 c3: "4"                                | 17
            PL/pgSQL function t2_check() line 3 at RAISE~COPY t2, line 17 | 17
            PL/pgSQL function t2_check() line 3 at RAISE              | 0
            COPY t2                                                   | 0
            """)
    void theLineIsFoundInAnyLanguage(String context, int line) {
        assertThat(CopyErrors.line(context.replace('~', '\n'), "t2")).isEqualTo(line);
    }
}

package io.millrace.delivery.destination.postgres;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ColumnFitTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            integer       | double precision | 9007199254740992      | kept
            integer       | double precision | 9007199254740993      | stalled
            integer       | double precision | 1700000000123457000   | stalled
            int           | real             | 16777217              | stalled
            int           | real             | 0                     | kept
            decimal(20,9) | real             | 19.990000000          | kept
            decimal(20,2) | double precision | 123456789012345678.91 | stalled
            double        | numeric(10,2)    | 1.25                  | kept
            double        | numeric(10,2)    | 0.30000000000000004   | kept
            double        | numeric(10,2)    | NaN                   | kept
            double        | numeric(10,2)    | 1.255                 | numeric
            double        | numeric(10,2)    | -Infinity             | numeric
            float         | numeric(10,2)    | 1.0E-5                | numeric
            integer       | numeric(5,0)     | 100000                | numeric
            decimal(6,3)  | numeric(4,1)     | 1.255                 | numeric(6,3)
            """)
    void noNumberIsRoundedSilently(String field, String column, String value, String expected) {
        ColumnType type = Schema.parse("v " + field).columns().get(0).type();
        assertThat(ColumnFit.of(type, column)
                        .filter(fit -> !fit.holds().test(value))
                        .map(fit -> fit.wider().orElse("stalled"))
                        .orElse("kept"))
                .isEqualTo(expected);
    }
}

package io.millrace.common.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConnectTypesTest {

    @ParameterizedTest
    @CsvSource({
        "io.debezium.time.MicroTimestamp, 31536000000000, 1971-01-01T00:00:00Z",
        "io.debezium.time.Timestamp, 253402300799999, 9999-12-31T23:59:59.999Z",
        "io.debezium.time.NanoTimestamp, -1, 1969-12-31T23:59:59.999999999Z",
        "org.apache.kafka.connect.data.Date, -365, 1969-01-01T00:00:00Z"
    })
    void theNameOfATypeGivesItsUnit(String name, BigDecimal count, Instant expected) {
        assertThat(ConnectTypes.time(name).orElseThrow().unit().instant(count)).contains(expected);
    }

    @Test
    void aNumberInAFinerUnitIsRejected() {
        assertThat(EpochUnit.SECONDS.instant(new BigDecimal("1700000000000"))).isEmpty();
        assertThat(EpochUnit.NANOS.instant(new BigDecimal("1e-999999999"))).isEmpty();
    }

    @Test
    void decimalsAreTwosComplementInBase64() {
        assertThat(ConnectTypes.decimal("BOI=", 2)).contains(new BigDecimal("12.50"));
        assertThat(ConnectTypes.decimal("/w==", 3)).contains(new BigDecimal("-0.001"));
        assertThat(ConnectTypes.decimal("", 0)).isEmpty();
        assertThat(ConnectTypes.decimal("12.5", 0)).isEmpty();
    }
}

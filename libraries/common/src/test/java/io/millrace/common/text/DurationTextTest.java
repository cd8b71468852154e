package io.millrace.common.text;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationTextTest {

    @ParameterizedTest
    @CsvSource({"7d, P7D", "36h, PT36H", "1h30m, PT90M", "1 h 30 m, PT90M", "500ms, PT0.5S", "2W, P14D", "10S, PT10S"})
    void readsWhatPeopleWrite(String text, Duration expected) {
        assertThat(DurationText.parse(text)).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "7", "d", "7 days", "-1h", "1h-30m", "h1", "1.5h", "9999999999999d"})
    void refusesTheRestAndSaysHow(String text) {
        assertThatThrownBy(() -> DurationText.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("'" + text + "'")
                .hasMessageContaining("7d");
    }

    @ParameterizedTest
    @ValueSource(strings = {"999999999999d", "99999999999w", "9999999999w9999999999w"})
    void refusesMoreMillisecondsThanALongHolds(String text) {
        assertThatThrownBy(() -> DurationText.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("'" + text + "' is too long");
    }
}

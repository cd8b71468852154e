package io.millrace.common.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.math.BigDecimal;
import java.time.Instant;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MomentsTest {

    @ParameterizedTest
    @CsvSource({
        "2026-05-17T10:05:03Z, 2026-05-17T10:05:03Z",
        "2026-05-17t10:05:03.123456z, 2026-05-17T10:05:03.123456Z",
        "2026-05-17T12:05:03+02:00, 2026-05-17T10:05:03Z",
        "2026-05-17 12:05:03.5 +0200, 2026-05-17T10:05:03.5Z",
        "2026-05-17T12:05+02, 2026-05-17T10:05:00Z",
        "2026-05-17 10:05:03 UTC, 2026-05-17T10:05:03Z",
        "'2026-05-17 10:05:03,123', 2026-05-17T10:05:03.123Z",
        "' 2026-05-17 ', 2026-05-17T00:00:00Z"
    })
    void textsAreInUtcUnlessTheySayOtherwise(String text, Instant moment) {
        assertThat(Moments.parse(text)).contains(moment);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"", "yesterday", "2026-13-01", "2026-05-17T25:00:00Z", "17/05/2026 10:05", "2026-05-17 at noon"})
    void anythingElseIsNoMoment(String text) {
        assertThat(Moments.parse(text)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "1431857103, 2015-05-17T10:05:03Z",
        "1431857103.25, 2015-05-17T10:05:03.25Z",
        "1431857103250, 2015-05-17T10:05:03.25Z",
        "1431857103250000, 2015-05-17T10:05:03.25Z",
        "1431857103250000000, 2015-05-17T10:05:03.25Z",
        "-1.5, 1969-12-31T23:59:58.5Z",
        "0, 1970-01-01T00:00:00Z"
    })
    void numbersAreSecondsOrPartsOfThem(BigDecimal number, Instant moment) {
        assertThat(Moments.of(number)).contains(moment);
    }

    @Test
    void aNumberBeyondAllTimesIsNoMoment() {
        assertThat(Moments.of(new BigDecimal("1e30"))).isEmpty();
        assertThat(Moments.of(new BigDecimal("1e999999999"))).isEmpty();
    }

    @Test
    void timesAreFormattedAsByInstant() {
        for (String text :
                "0001-01-01T00:00:00.000000010Z 2026-05-17T10:05:00Z 2026-05-17T10:05:00.120Z 1969-12-31T23:59:59.000001Z -0043-03-15T00:00:07Z"
                        .split(" ", -1)) {
            assertThat(Moments.format(Instant.parse(text))).isEqualTo(text);
        }
    }

    @Test
    void theShortcutForUtcAgreesWithThePatterns() {
        Random random = new Random(1);
        String characters = "0123456789-:.,TZ ";
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text =
                    new StringBuilder("2016-12-31T23:59:50.1234567891".substring(0, 18 + random.nextInt(13)));
            text.setCharAt(random.nextInt(text.length()), characters.charAt(random.nextInt(characters.length())));
            assertThat(Moments.parse(text + "Z")).as("%s", text).isEqualTo(Moments.parse(text + "Z "));
        }
    }
}

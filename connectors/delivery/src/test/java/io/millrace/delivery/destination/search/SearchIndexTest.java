package io.millrace.delivery.destination.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.destination.search.SearchIndex.Rotation;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SearchIndexTest {

    /** January 1 of 2027 is a Friday, so its week begins on December 27. */
    @ParameterizedTest
    @CsvSource({
        "NONE,  2026-12-21T09:59:59Z, logs",
        "HOUR,  2026-12-21T09:59:59Z, logs-2026-12-21-09",
        "DAY,   2026-12-21T09:59:59Z, logs-2026-12-21",
        "MONTH, 2026-12-21T09:59:59Z, logs-2026-12",
        "WEEK,  2026-12-26T23:59:59Z, logs-2026-w52",
        "WEEK,  2026-12-27T00:00:00Z, logs-2027-w01",
        "WEEK,  2027-01-03T00:00:00Z, logs-2027-w02",
    })
    void namesEndWithTheTimeOfArrival(Rotation rotation, Instant arrival, String name) {
        assertThat(new SearchIndex("logs", rotation, "", true).at(arrival.toEpochMilli()))
                .isEqualTo(name);
    }
}

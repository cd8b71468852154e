package io.millrace.cli.record;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LastRecordsTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

    @Test
    void aRejectedStartWidensTheSearchUpToTheMaximumAge() {
        assertThat(secondsSearched(ErrorCode.INVALID_ARGUMENT)).containsExactly(2L, 16L, 60L);
    }

    @Test
    void anotherFailureEndsTheSearch() {
        assertThat(secondsSearched(ErrorCode.UNAVAILABLE)).containsExactly(2L);
    }

    private static List<Long> secondsSearched(ErrorCode code) {
        MillraceException failure = new MillraceException(code, "rejected");
        List<Long> windows = new ArrayList<>();
        assertThatThrownBy(() -> LastRecords.find(1, Duration.ofMinutes(1), NOW, record -> true, start -> {
                    windows.add((NOW.toEpochMilli() - start.timestampMillis()) / 1000);
                    throw failure;
                }))
                .isSameAs(failure);
        return windows;
    }
}

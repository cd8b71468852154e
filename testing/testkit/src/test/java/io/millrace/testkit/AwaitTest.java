package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AwaitTest {
    private final MillraceException noLeader = new MillraceException(ErrorCode.NO_LEADER, "an election");
    private final Queue<RuntimeException> errors = new ArrayDeque<>();

    private boolean holdsAfterTheErrors() {
        if (!errors.isEmpty()) {
            throw errors.remove();
        }
        return true;
    }

    @Test
    void survivesRetryableErrors() {
        errors.addAll(List.of(noLeader, new CompletionException(noLeader), Status.UNAVAILABLE.asRuntimeException()));

        Await.until("it holds", this::holdsAfterTheErrors);

        assertThat(errors).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"ACCESS_DENIED", "INTERNAL", "CORRUPT"})
    void endsOnOtherErrors(ErrorCode code) {
        MillraceException error = new MillraceException(code, "final", noLeader);
        errors.add(error);

        assertThatThrownBy(() -> Await.until("it holds", this::holdsAfterTheErrors))
                .isSameAs(error);
    }

    @Test
    void aTimeoutShowsTheLastErrorEvenIfTheStateIsUnknown() {
        errors.add(noLeader);

        assertThatThrownBy(() -> Await.until("it holds", Duration.ofNanos(-1), this::holdsAfterTheErrors, () -> {
                    throw noLeader;
                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("it holds")
                .hasCause(noLeader);
    }
}

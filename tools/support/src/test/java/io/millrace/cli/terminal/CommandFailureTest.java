package io.millrace.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.net.Endpoint;
import java.util.List;
import org.junit.jupiter.api.Test;

class CommandFailureTest {
    @Test
    void aClusterWithoutALeaderIsNotTakenForAMissingOne() {
        assertThat(failure(ErrorCode.NO_LEADER).getMessage())
                .contains("majority", "recovery.md")
                .doesNotContain("millrace dev", "no response");
        assertThat(failure(ErrorCode.NO_LEADER).exitCode()).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(failure(ErrorCode.UNAVAILABLE)).hasMessageContaining("no response from n1:7400");
    }

    private static CommandFailure failure(ErrorCode code) {
        return CommandFailure.unreachable(
                List.of(new Endpoint("n1", 7400)), "reason", new MillraceException(code, "reason"));
    }
}

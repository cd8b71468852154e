package io.millrace.common.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.net.ConnectException;
import org.junit.jupiter.api.Test;

class GrpcErrorsTest {
    private static final String TIMEOUT =
            "CallOptions deadline exceeded after 9.999973169s. Name resolution delay 0.000000000 seconds. ";
    private static final String REFUSED = "finishConnect(..) failed with error(-111): Connection refused";

    @Test
    void aTimeoutOmitsTheStateOfTheChannel() {
        assertThat(message(Status.DEADLINE_EXCEEDED.withDescription(TIMEOUT + "[remote_addr=/127.0.0.1:1]")))
                .isEqualTo("deadline exceeded after 9.999s");
    }

    @Test
    void aTimeoutWithoutAConnectionNamesTheCauseWithoutItsStackTrace() {
        String description = TIMEOUT + """
                [closed=[], open=[[wait_for_ready, Last Pick Failure=Status{code=UNAVAILABLE, description=io exception, \
                cause=io.netty.channel.AbstractChannel$AnnotatedConnectException: %s: /127.0.0.1:1
                \tat io.netty.channel.unix.Errors.newConnectException0(Errors.java:166)
                }, was_still_waiting]]]""".formatted(REFUSED);

        assertThat(message(Status.DEADLINE_EXCEEDED.withDescription(description)))
                .isEqualTo("deadline exceeded after 9.999s (Connection refused: /127.0.0.1:1)");
    }

    @Test
    void aRefusedConnectionOmitsTheSystemCall() {
        assertThat(message(Status.UNAVAILABLE.withDescription("io exception").withCause(new ConnectException(REFUSED))))
                .isEqualTo("Connection refused");
    }

    private static String message(Status status) {
        return GrpcErrors.fromStatus(status.asRuntimeException()).getMessage();
    }
}

package io.millrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.TestPorts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Clients can still reach a server that is cut off from the others. It fails their calls, and takes seconds for each. */
class IsolatedServerTest {

    private final List<String> servers =
            Stream.generate(() -> "127.0.0.1:" + TestPorts.next()).limit(3).toList();
    private final String isolated = servers.get(0);
    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final ClientChannels channels = new ClientChannels(
            servers, name -> NettyChannelBuilder.forTarget(name).usePlaintext().build(), environment.time());
    private final BlockingCalls calls = new BlockingCalls(channels, environment);

    @AfterEach
    void close() {
        channels.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_LEADER", "OUTCOME_UNKNOWN", "TIMEOUT", "UNAVAILABLE"})
    void itGetsNoCallsForAWhile(ErrorCode error) {
        assertThat(calledServers(List.of(isolated), error))
                .containsOnlyOnce(isolated)
                .containsAll(servers);

        environment.runFor(Duration.ofMinutes(1));
        assertThat(calledServers(List.of(), error)).containsAll(servers);
    }

    @Test
    void serversTakeTurnsIfAllOfThemFail() {
        assertThat(calledServers(servers, ErrorCode.NO_LEADER).subList(6, 9)).containsAll(servers);
    }

    @Test
    void aMistakeOfTheCallerDoesNotCount() {
        assertThat(calledServers(List.of(isolated), ErrorCode.INVALID_ARGUMENT))
                .filteredOn(isolated::equals)
                .hasSize(3);
    }

    /** Makes nine calls that have no time for a second attempt. */
    private List<String> calledServers(List<String> failing, ErrorCode error) {
        List<String> called = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            Throwable failure = catchThrowable(() -> calls.write(Duration.ZERO, (channel, left, reply) -> {
                called.add(channel.authority());
                if (failing.contains(channel.authority())) {
                    reply.onError(GrpcErrors.toStatus(new MillraceException(error, "failed")));
                } else {
                    reply.onNext("stored");
                    reply.onCompleted();
                }
            }));
            assertThat(failure != null).isEqualTo(failing.contains(called.get(i)));
            // The connections themselves are fine.
            servers.forEach(channels::answered);
        }
        return called;
    }
}

package io.millrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.millrace.client.fake.FakeCluster;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.StreamSummary;
import io.millrace.testkit.Await;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A machine that loses its power, or a firewall that forgets a connection: nobody says that the connection is gone. */
@Timeout(120)
class SilentServerTest {

    private static final String SERVER = "a:1";

    private final FakeCluster cluster = new FakeCluster("orders", 1, SERVER);
    private final SilentTunnel tunnel = new SilentTunnel(cluster.portOf(SERVER));
    private final SystemEnvironment real = new SystemEnvironment();
    private final SimulatedEnvironment clock = new SimulatedEnvironment(1);
    private final NettyChannels opener =
            new NettyChannels(ChannelSecurity.PLAINTEXT, CallerCredentials.none(), real.time());
    private final ClientChannels channels =
            new ClientChannels(List.of(SERVER), endpoint -> opener.apply("127.0.0.1:" + tunnel.port()), clock.time());
    private final BlockingCalls calls = new BlockingCalls(channels, real);

    @AfterEach
    void close() throws IOException {
        channels.close();
        tunnel.close();
        cluster.close();
        real.close();
    }

    private StreamSummary call(Duration timeout) {
        return calls.write(
                timeout,
                (channel, left, reply) -> AdminServiceGrpc.newStub(channel)
                        .withDeadlineAfter(left.toNanos(), TimeUnit.NANOSECONDS)
                        .describeStreamSummary(DescribeStreamSummaryRequest.getDefaultInstance(), reply));
    }

    @Test
    void itsConnectionIsBrokenAndItGetsNoCallsUntilItIsBack() {
        assertThat(call(Duration.ofSeconds(60)).getStreamName()).isEqualTo("orders");

        tunnel.fallSilent();
        MillraceException failure = catchThrowableOfType(MillraceException.class, () -> call(Duration.ofMillis(100)));
        assertThat(failure.code()).isEqualTo(ErrorCode.TIMEOUT);
        assertThat(channels.isGood(SERVER)).as("right after the failure").isFalse();
        Await.until("the client gives the connection up", () -> tunnel.closedByClient() > 0);

        clock.runFor(Duration.ofSeconds(1));
        assertThat(channels.isGood(SERVER)).as("while it does not connect").isFalse();

        tunnel.speakAgain();
        Await.until("it is called again", () -> channels.isGood(SERVER));
        assertThat(call(Duration.ofSeconds(60)).getStreamName()).isEqualTo("orders");
    }
}

package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.MethodDescriptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TargetStreamTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final List<String> notices = new ArrayList<>();

    @Test
    void anOutageIsAnnouncedAndThenEndsTheRestoreWithItsCause() {
        ClusterCalls outage = new ClusterCalls(new ClusterCalls.Transport() {
            @Override
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                throw new MillraceException(ErrorCode.KEY_SERVICE_UNAVAILABLE, "Vault is sealed.");
            }

            @Override
            public void pause(Duration time) {
                environment.runFor(time);
            }
        });
        TargetStream target =
                new TargetStream(outage, "orders", Duration.ofMinutes(2), environment.time(), notices::add);

        assertThatThrownBy(() -> target.follow(FollowSourceRequest.newBuilder()))
                .hasMessage("The restore has made no progress for 2 m. Vault is sealed.");
        assertThat(notices).containsExactly("Waiting for the cluster. Vault is sealed.");
    }
}

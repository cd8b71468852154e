package io.millrace.backup.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.FollowSourceRequest;
import io.millrace.proto.api.v1.ListDeletedStreamsResponse;
import io.millrace.proto.api.v1.ListStreamsResponse;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.StreamSummary;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class TargetStreamTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final List<String> notices = new ArrayList<>();

    @Test
    void theOriginalIsMeasuredUnlessALaterStreamOfTheTargetsNameIsDeleted() {
        assertThat(successors(() -> deleted("other", 8))).hasSize(1);
        assertThat(successors(() -> deleted("orders", 6))).hasSize(1);
        assertThat(successors(() -> deleted("orders", 8))).isEmpty();
        assertThat(notices).isEmpty();
    }

    @Test
    void aCallerWhoMayNotMeasureGetsTheSafeGap() {
        assertThat(successors(() -> {
                    throw new MillraceException(ErrorCode.ACCESS_DENIED, "It is denied.");
                }))
                .isEmpty();
        assertThat(notices).singleElement().asString().contains("safe size", "It is denied.");
    }

    private static Message deleted(String name, long uid) {
        return ListDeletedStreamsResponse.newBuilder()
                .addStreams(ListDeletedStreamsResponse.Entry.newBuilder()
                        .setStreamName(name)
                        .setStreamUid(uid))
                .build();
    }

    /** The cluster has the original, with the UID 7, under another name. */
    private List<TargetStream.State> successors(Supplier<Message> deleted) {
        ClusterCalls calls = new ClusterCalls(new ClusterCalls.Transport() {
            @Override
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                Message response = switch (String.valueOf(method.getBareMethodName())) {
                    case "ListStreams" ->
                        ListStreamsResponse.newBuilder()
                                .addStreams(StreamSummary.newBuilder()
                                        .setStreamName("newer")
                                        .setStreamUid(7))
                                .build();
                    case "DescribeLayout" ->
                        StreamLayout.newBuilder().setStreamUid(7).build();
                    case "ListDeletedStreams" -> deleted.get();
                    default -> Empty.getDefaultInstance();
                };
                return method.parseResponse(response.toByteString().newInput());
            }

            @Override
            public void pause(Duration time) {}
        });
        return new TargetStream(calls, "orders", Duration.ofMinutes(2), environment.time(), notices::add)
                .successors(7, new TargetStream.State(StreamLayout.getDefaultInstance(), Map.of()));
    }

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

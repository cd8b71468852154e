package io.millrace.kafka.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ControllerCallsTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private int attempts;

    @Test
    void aCommitIsRepeatedDuringAnElectionOnlyWhileItsConnectionIsOpen() {
        RequestContext context = context();
        CompletableFuture<?> commit = ControllerCalls.retrying(
                context, KafkaGroupServiceGrpc.getCommitOffsetsMethod(), CommitOffsetsRequest.getDefaultInstance());
        environment.runFor(Duration.ofSeconds(1));
        int whileOpen = attempts;
        assertThat(whileOpen).isGreaterThan(1);
        assertThat(commit).isNotDone();

        context.cancel();
        environment.runFor(Duration.ofSeconds(1));

        assertThat(attempts).isEqualTo(whileOpen);
        assertThat(commit).isCompletedExceptionally();
    }

    private RequestContext context() {
        Backend backend = new Backend(
                new NodeId("n1"),
                new WithoutLeader(),
                (caller, method, request) -> true,
                () -> MetadataImage.EMPTY,
                environment,
                new CollectorRegistry(),
                0,
                null);
        Client client = (Client) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Client.class},
                (proxy, caller, arguments) -> Callers.ANONYMOUS);
        return new RequestContext(backend, client, (short) 0, "");
    }

    /** Like the channel within a server, it delivers a request at once, so a cancellation comes too late. */
    private final class WithoutLeader extends Channel {

        @Override
        public String authority() {
            return "controllers";
        }

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    attempts++;
                    StatusRuntimeException failure =
                            GrpcErrors.toStatus(new MillraceException(ErrorCode.NO_LEADER, "no leader"));
                    listener.onClose(failure.getStatus(), failure.getTrailers());
                }

                @Override
                public void request(int messages) {}

                @Override
                public void cancel(String message, Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }
    }
}

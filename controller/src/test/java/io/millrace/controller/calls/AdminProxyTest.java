package io.millrace.controller.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ListStreamsRequest;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class AdminProxyTest {

    /** The client asks again then, and finds the next leader. */
    @Test
    void aLeaderThatIsGoneIsNoLeader() throws IOException {
        AdminProxy proxy =
                new AdminProxy(() -> Optional.of("gone:7400"), new Forwarding(endpoint -> new NobodyThere()));
        Server server = InProcessServerBuilder.forName("proxy")
                .directExecutor()
                .addServices(proxy.services())
                .build()
                .start();
        ManagedChannel channel =
                InProcessChannelBuilder.forName("proxy").directExecutor().build();
        try {
            Throwable refusal = catchThrowable(() ->
                    AdminServiceGrpc.newBlockingStub(channel).listStreams(ListStreamsRequest.getDefaultInstance()));

            MillraceException known = GrpcErrors.fromStatus(refusal);
            assertThat(known.code()).isEqualTo(ErrorCode.NO_LEADER);
            assertThat(known).hasMessage("the leading controller is unreachable: Connection refused");
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    /** Connections are refused. */
    private static final class NobodyThere extends Channel {

        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {
                    listener.onClose(
                            Status.UNAVAILABLE
                                    .withDescription("Connection refused")
                                    .withCause(new ConnectException("Connection refused")),
                            new Metadata());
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

        @Override
        public String authority() {
            return "gone";
        }
    }
}

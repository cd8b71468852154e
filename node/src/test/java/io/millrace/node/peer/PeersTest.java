package io.millrace.node.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.AppendBlocksResponse;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class PeersTest {

    @Test
    void aWriteThatFoundNoConnectionIsCertainlyNotStored() throws IOException {
        assertThat(appendFailingWith(new ConnectException("Connection refused")))
                .isEqualTo(ErrorCode.NO_LEADER);
    }

    @Test
    void aWriteWhoseConnectionBrokeMayBeStored() throws IOException {
        assertThat(appendFailingWith(new SocketException("Connection reset"))).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
    }

    private static ErrorCode appendFailingWith(IOException cause) throws IOException {
        String name = InProcessServerBuilder.generateName();
        Server server = InProcessServerBuilder.forName(name)
                .addService(new StreamServiceGrpc.StreamServiceImplBase() {
                    @Override
                    public void appendBlocks(AppendBlocksRequest request, StreamObserver<AppendBlocksResponse> reply) {
                        reply.onError(Status.UNAVAILABLE.withCause(cause).asException());
                    }
                })
                .build()
                .start();
        ManagedChannel channel = InProcessChannelBuilder.forName(name)
                .propagateCauseWithStatus(true)
                .build();
        try {
            var append = new Peers(endpoint -> channel, Duration.ofMinutes(1))
                    .append(name, AppendBlocksRequest.getDefaultInstance());
            return GrpcErrors.fromStatus(catchThrowable(append::join)).code();
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }
}

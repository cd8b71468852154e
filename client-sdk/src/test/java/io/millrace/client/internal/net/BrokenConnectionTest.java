package io.millrace.client.internal.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.ClientTransportFilter;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.testkit.Await;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BrokenConnectionTest {
    private final CompletableFuture<Void> sent = new CompletableFuture<>();
    private final CompletableFuture<Void> disconnected = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    /** gRPC ends a call, and releases its buffers, only when it holds no more messages. */
    @Test
    void aCallWithUnreadMessagesEndsWhenItIsGivenUpAfterItsConnection() throws Exception {
        Server server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(new OneEvent())
                .build()
                .start();
        ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .addTransportFilter(new ClientTransportFilter() {
                    @Override
                    public void transportTerminated(Attributes attributes) {
                        disconnected.complete(null);
                    }
                })
                .build();
        try {
            Paused call = new Paused();
            call.begin(observer ->
                    StreamServiceGrpc.newStub(channel).subscribe(SubscribeRequest.getDefaultInstance(), observer));
            assertThat(sent).succeedsWithin(Await.LIMIT);
            server.shutdown();
            assertThat(disconnected).succeedsWithin(Await.LIMIT);
            assertThat(ended).isNotDone();

            call.giveUp();

            assertThat(ended).succeedsWithin(Await.LIMIT);
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private final class OneEvent extends StreamServiceGrpc.StreamServiceImplBase {
        @Override
        public void subscribe(SubscribeRequest request, StreamObserver<SubscribeEvent> events) {
            events.onNext(SubscribeEvent.getDefaultInstance());
            events.onError(Status.UNAVAILABLE.asRuntimeException());
            sent.complete(null);
        }
    }

    private final class Paused extends StreamingCall<SubscribeRequest, SubscribeEvent> {
        Paused() {
            super("the reader is closed");
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<SubscribeRequest> call) {
            super.beforeStart(call);
            call.disableAutoRequestWithInitial(0);
        }

        @Override
        public void onNext(SubscribeEvent event) {}

        @Override
        public void onError(Throwable failure) {
            ended.complete(null);
        }

        @Override
        public void onCompleted() {}
    }
}

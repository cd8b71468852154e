package io.millrace.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Await;
import io.millrace.testkit.Stalls;
import io.millrace.testkit.TestPorts;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The gRPC port and the ports that call within the process, such as the gateway, share the threads that run handlers. */
class CallThreadsTest {
    private static final int FLOOD = 2 * GrpcExecutor.CROWDED;

    private final CompletableFuture<Void> crowded = new CompletableFuture<>();
    private final ExecutorService pool = GrpcExecutor.create(() -> crowded.complete(null));
    private final ExecutorService callbacks = GrpcExecutor.create();
    private final AtomicBoolean isFlooding = new AtomicBoolean(true);
    private final AtomicInteger floodResponses = new AtomicInteger();

    @AfterEach
    void stop() {
        isFlooding.set(false);
        crowded.complete(null);
        callbacks.shutdownNow();
        pool.shutdownNow();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anOrdinaryClientSucceedsDuringAFloodOfCalls(boolean floodsInProcess) throws IOException {
        var services = List.of(
                new StreamServiceGrpc.StreamServiceImplBase() {
                    @Override
                    public void getRecords(GetRecordsRequest request, StreamObserver<GetRecordsResponse> response) {
                        crowded.join();
                        response.onNext(GetRecordsResponse.getDefaultInstance());
                        response.onCompleted();
                    }
                }.bindService());
        int port = TestPorts.next();
        String address = "127.0.0.1:" + port;
        ServerConfig config = ConfigLoader.of(Map.of("listen.grpc-port", String.valueOf(port)));
        try (InProcessEndpoint local = new InProcessEndpoint(services, List.of(), pool, new Stalls().watch());
                GrpcEndpoint network = new GrpcEndpoint(
                        config,
                        Optional.empty(),
                        services,
                        List.of(),
                        List.of(),
                        List.of(),
                        pool,
                        new Stalls().watch());
                ServerChannels careless = new ServerChannels(config, Optional.empty(), callbacks);
                ServerChannels ordinary = new ServerChannels(config, Optional.empty(), callbacks)) {
            assertThat(network.port()).isEqualTo(port);
            for (int call = 0; call < FLOOD; call++) {
                callAgainAndAgain(floodsInProcess ? local.channel() : careless.to(address));
            }
            Await.until("the threads are reported as crowded", crowded::isDone);

            for (Channel channel : List.of(local.channel(), ordinary.to(address))) {
                assertThat(StreamServiceGrpc.newBlockingStub(channel)
                                .withDeadlineAfter(1, TimeUnit.MINUTES)
                                .getRecords(GetRecordsRequest.getDefaultInstance()))
                        .isEqualTo(GetRecordsResponse.getDefaultInstance());
            }

            int before = floodResponses.get();
            Await.until("the flood goes on", () -> floodResponses.get() > before);
            isFlooding.set(false);
        }
    }

    private void callAgainAndAgain(Channel channel) {
        StreamServiceGrpc.newStub(channel).getRecords(GetRecordsRequest.getDefaultInstance(), new StreamObserver<>() {
            @Override
            public void onNext(GetRecordsResponse response) {
                floodResponses.incrementAndGet();
            }

            @Override
            public void onError(Throwable closed) {}

            @Override
            public void onCompleted() {
                if (isFlooding.get()) {
                    callAgainAndAgain(channel);
                }
            }
        });
    }
}

package io.millrace.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordResponse;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.testkit.Await;
import io.millrace.testkit.Stalls;
import io.millrace.web.TransferMemory;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The budgets of {@link ResponseTransfers} and {@link RequestTransfers}, over real connections. */
@Timeout(180)
class CallMemoryTest {

    private static final int MIB = 1 << 20;
    private static final int BUDGET = 32 * MIB;

    private final List<Integer> pollSizes = new CopyOnWriteArrayList<>();
    private final List<StreamObserver<PutRecordResponse>> puts = new CopyOnWriteArrayList<>();
    private final AtomicInteger canceledSubscriptions = new AtomicInteger();
    private final Stalls stalls = new Stalls();
    private final TransferMemory requests = new TransferMemory(BUDGET, stalls.watch());
    private final TransferMemory responses = new TransferMemory(BUDGET, stalls.watch());
    private final AtomicInteger waitingSubscriptions = new AtomicInteger();
    private final List<Status.Code> ends = new CopyOnWriteArrayList<>();
    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<ClientCall<?, ?>> unreadCalls = new ArrayList<>();
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void open() throws IOException {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .maxInboundMessageSize(GrpcLimits.MESSAGE_BYTES)
                .channelType(NioServerSocketChannel.class)
                .bossEventLoopGroup(loop)
                .workerEventLoopGroup(loop)
                .addService(new Service())
                .intercept(ResponseTransfers.overNetwork(responses));
        InlinePuts.install(builder, Runnable::run);
        RequestTransfers.install(builder, requests);
        Http2Streams.install(builder, Optional.empty());
        server = builder.build().start();
        channel = connect(server.getPort());
    }

    private static ManagedChannel connect(int port) {
        return NettyChannelBuilder.forAddress("127.0.0.1", port)
                .usePlaintext()
                .flowControlWindow(64 << 10)
                .maxInboundMessageSize(GrpcLimits.MESSAGE_BYTES)
                .build();
    }

    @AfterEach
    void close() {
        unreadCalls.forEach(call -> call.cancel("the test has ended", null));
        channel.shutdownNow();
        server.shutdownNow();
        var unused = loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }

    @Test
    void pollsShrinkWhileOthersAreNotReadAndGrowAgainAfterward() {
        List<ClientCall<?, ?>> unread = new ArrayList<>();
        for (int i = 1; i <= 12; i++) {
            unread.add(unread(StreamServiceGrpc.getGetRecordsMethod(), GetRecordsRequest.getDefaultInstance()));
            Await.until("the server has responded", () -> pollSizes.size() == unread.size());
        }

        assertThat(pollSizes.stream().mapToInt(size -> size).sum()).isLessThan(BUDGET);
        assertThat(poll(0)).isBetween(1, MIB);
        assertThat(codeOf(StreamServiceGrpc.newFutureStub(channel).getRecords(request(4 * MIB))))
                .as("a block that cannot be made smaller")
                .isEqualTo(ErrorCode.OVERLOADED);

        unread.forEach(call -> call.cancel("gone", null));
        for (int i = 0; i < 6; i++) {
            Await.until("polls have their size again", () -> poll(0) == BUDGET / 4);
        }
    }

    @Test
    void subscriptionsWaitForMemoryAndFrozenOnesLoseTheirs() throws Exception {
        for (int i = 1; i <= 4; i++) {
            var unused = unread(StreamServiceGrpc.getSubscribeMethod(), SubscribeRequest.getDefaultInstance());
            long expected = 4L * MIB * i;
            Await.until("the event is held", () -> responses.held() > expected);
        }
        var events = StreamServiceGrpc.newBlockingStub(channel).subscribe(SubscribeRequest.getDefaultInstance());
        Await.until("the subscription waits", () -> waitingSubscriptions.get() > 0);
        assertThat(poll(0)).isGreaterThan(2 * MIB);

        stalls.pass(StallWatch.PATIENCE.minusMillis(100));
        assertThat(stalls.ended()).isZero();
        assertThat(responses.held()).isLessThan(21L * MIB);
        stalls.pass(StallWatch.INTERVAL);
        stalls.pass(StallWatch.INTERVAL);

        for (int i = 0; i < 10; i++) {
            assertThat(events.next().getSerializedSize()).isGreaterThan(4 * MIB);
        }
        Await.until("the handlers of the ended calls have stopped", () -> canceledSubscriptions.get() >= 3);
        unreadCalls.forEach(call -> call.request(1));
        Await.until("their clients know", () -> ends.size() >= 3);
        assertThat(ends).containsOnly(Status.Code.RESOURCE_EXHAUSTED);
    }

    @Test
    void aResponseOnASlowNetworkOutlivesALaterOneThatIsNotRead() throws Exception {
        try (Relay network = new Relay()) {
            network.downstream.release(MIB);
            Future<GetRecordsResponse> slow =
                    StreamServiceGrpc.newFutureStub(network.channel).getRecords(request(12 * MIB));
            Await.until("the response is held", () -> responses.held() > 12L * MIB);
            stalls.pass(Duration.ofMillis(100));
            var unused = unread(StreamServiceGrpc.getGetRecordsMethod(), request(9 * MIB));
            Await.until("both responses are held", () -> responses.held() > 21L * MIB);
            awaitReports();

            stalls.pass(StallWatch.PATIENCE.minusMillis(200));
            network.downstream.release(8 * MIB);
            Await.until("the network has carried more", () -> network.downstream.availablePermits() < Relay.STEP);
            awaitReports();
            assertThat(codeOf(StreamServiceGrpc.newFutureStub(channel).getRecords(request(8 * MIB))))
                    .isEqualTo(ErrorCode.OVERLOADED);
            stalls.pass(StallWatch.INTERVAL);

            assertThat(stalls.ended()).isOne();
            network.downstream.release(16 * MIB);
            assertThat(slow.get().getSerializedSize()).isGreaterThan(12 * MIB);
        }
    }

    @Test
    void aPutThatStopsHalfwayLosesItsMemoryAndOneThatWaitsForTheLogDoesNot() throws Exception {
        Future<?> complete = put(channel, 15 * MIB);
        Await.until("it waits for the log", () -> puts.size() == 1);
        try (Relay network = new Relay()) {
            network.downstream.release(MIB);
            network.upstream.drainPermits();
            network.upstream.release(12 * MIB);
            Future<?> frozen = put(network.channel, 15 * MIB);
            Await.until("most of it has arrived", () -> requests.held() > 26L * MIB);
            Await.until("the network is silent", () -> network.upstream.availablePermits() < Relay.STEP);

            Await.until("the frozen put is ended", () -> {
                assertThat(codeOf(put(channel, 8 * MIB))).isEqualTo(ErrorCode.OVERLOADED);
                stalls.pass(StallWatch.INTERVAL);
                return stalls.ended() > 0;
            });

            assertThat(codeOf(frozen)).isEqualTo(ErrorCode.OVERLOADED);
            var unused = put(channel, 8 * MIB);
            Await.until("another put gets through", () -> puts.size() == 2);
            assertThat(complete).isNotDone();
        }
    }

    /** Streams report their progress on the network's thread, in real time. A task that is due later runs after them. */
    private void awaitReports() throws Exception {
        loop.schedule(() -> {}, 2 * StallWatch.INTERVAL.toMillis(), TimeUnit.MILLISECONDS)
                .get();
    }

    /** A connection that carries only as many bytes in each direction as the test permits. */
    private final class Relay implements AutoCloseable {

        static final int STEP = 16 << 10;

        final Semaphore upstream = new Semaphore(64 * MIB);
        final Semaphore downstream = new Semaphore(0);
        final ManagedChannel channel;
        private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        private final Socket near;
        private final Socket far = new Socket(InetAddress.getLoopbackAddress(), server.getPort());

        Relay() throws IOException {
            try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                channel = connect(port.getLocalPort());
                var unused = channel.getState(true);
                near = port.accept();
            }
            threads.execute(() -> carry(near, far, upstream));
            threads.execute(() -> carry(far, near, downstream));
        }

        private static void carry(Socket from, Socket to, Semaphore permits) {
            byte[] bytes = new byte[STEP];
            try {
                for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
                    permits.acquire(count);
                    to.getOutputStream().write(bytes, 0, count);
                }
            } catch (IOException | InterruptedException closed) {
                Thread.currentThread().interrupt();
            }
        }

        @Override
        public void close() throws IOException {
            channel.shutdownNow();
            threads.shutdownNow();
            near.close();
            far.close();
        }
    }

    @Test
    void aLargePutThatDoesNotFitNeverReachesItsHandler() throws Exception {
        List<Future<?>> accepted = List.of(put(channel, 15 * MIB), put(channel, 15 * MIB));
        Await.until("both wait for the log", () -> puts.size() == 2);

        assertThat(codeOf(put(channel, 3 * MIB))).isEqualTo(ErrorCode.OVERLOADED);
        var unused = put(channel, 100);
        Await.until("a small put gets through", () -> puts.size() == 3);

        for (StreamObserver<PutRecordResponse> waiting : puts) {
            waiting.onNext(PutRecordResponse.getDefaultInstance());
            waiting.onCompleted();
        }
        for (Future<?> put : accepted) {
            put.get();
        }
        var unusedToo = put(channel, 15 * MIB);
        Await.until("the memory is free again", () -> puts.size() == 4);
    }

    private static Future<?> put(ManagedChannel channel, int bytes) {
        return StreamServiceGrpc.newFutureStub(channel)
                .putRecord(PutRecordRequest.newBuilder()
                        .setData(ByteString.copyFrom(new byte[bytes]))
                        .build());
    }

    private int poll(int blockBytes) {
        return StreamServiceGrpc.newBlockingStub(channel)
                .getRecords(request(blockBytes))
                .getNextShardIterator()
                .length();
    }

    /** The service takes the limit for the size of its next block. */
    private static GetRecordsRequest request(int blockBytes) {
        return GetRecordsRequest.newBuilder().setLimit(blockBytes).build();
    }

    private <Q, A> ClientCall<Q, A> unread(MethodDescriptor<Q, A> method, Q request) {
        ClientCall<Q, A> call = channel.newCall(method, CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        ends.add(status.getCode());
                    }
                },
                new Metadata());
        call.sendMessage(request);
        call.halfClose();
        unreadCalls.add(call);
        return call;
    }

    private static ErrorCode codeOf(Future<?> call) {
        try {
            throw new AssertionError("the call has succeeded: " + call.get().getClass());
        } catch (ExecutionException | InterruptedException e) {
            return GrpcErrors.fromStatus(e).code();
        }
    }

    private final class Service extends StreamServiceGrpc.StreamServiceImplBase {

        @Override
        public void getRecords(GetRecordsRequest request, StreamObserver<GetRecordsResponse> caller) {
            int bytes = Math.max(request.getLimit(), request.getMaxBytes() == 0 ? 10 * MIB : request.getMaxBytes());
            caller.onNext(GetRecordsResponse.newBuilder()
                    .setNextShardIterator("x".repeat(bytes))
                    .build());
            caller.onCompleted();
            pollSizes.add(bytes);
        }

        @Override
        public void subscribe(SubscribeRequest request, StreamObserver<SubscribeEvent> caller) {
            ServerCallStreamObserver<SubscribeEvent> call = (ServerCallStreamObserver<SubscribeEvent>) caller;
            call.setOnCancelHandler(canceledSubscriptions::incrementAndGet);
            call.setOnReadyHandler(() -> {
                if (call.isReady()) {
                    call.onNext(SubscribeEvent.newBuilder()
                            .setContinuationSequenceNumber("x".repeat(4 * MIB))
                            .build());
                } else if (responses.held() > BUDGET / 2) {
                    waitingSubscriptions.incrementAndGet();
                }
            });
        }

        @Override
        public void putRecord(PutRecordRequest request, StreamObserver<PutRecordResponse> caller) {
            puts.add(caller);
        }
    }
}

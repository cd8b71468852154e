package io.millrace.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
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
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The budgets of {@link ResponseMemory} and {@link PutMemory}, over real connections. */
@Timeout(180)
class CallMemoryTest {

    private static final int MIB = 1 << 20;
    private static final int BUDGET = 32 * MIB;

    private final List<Integer> pollSizes = new CopyOnWriteArrayList<>();
    private final List<StreamObserver<PutRecordResponse>> puts = new CopyOnWriteArrayList<>();
    private final AtomicInteger canceledSubscriptions = new AtomicInteger();
    private Server server;
    private ManagedChannel channel;

    @BeforeEach
    void open() throws IOException {
        NettyServerBuilder builder = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .maxInboundMessageSize(GrpcLimits.MESSAGE_BYTES)
                .addService(new Service())
                .intercept(new ResponseMemory(StreamServiceGrpc.getGetRecordsMethod(), BUDGET, Runnable::run))
                .intercept(new ResponseMemory(StreamServiceGrpc.getSubscribeMethod(), BUDGET, Runnable::run));
        InlinePuts.install(builder, Runnable::run);
        PutMemory.install(builder, BUDGET);
        server = builder.build().start();
        channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
                .usePlaintext()
                .flowControlWindow(64 << 10)
                .maxInboundMessageSize(GrpcLimits.MESSAGE_BYTES)
                .build();
    }

    @AfterEach
    void close() {
        channel.shutdownNow();
        server.shutdownNow();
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
    void aSubscriptionEndsIfItsEventDoesNotFitAndOneThatIsReadHoldsNothing() {
        var read = StreamServiceGrpc.newBlockingStub(channel).subscribe(SubscribeRequest.getDefaultInstance());
        for (int i = 0; i < 10; i++) {
            assertThat(read.next().getSerializedSize()).isGreaterThan(4 * MIB);
        }
        assertThat(canceledSubscriptions).hasValue(0);

        for (int i = 0; i < 12; i++) {
            var unused = unread(StreamServiceGrpc.getSubscribeMethod(), SubscribeRequest.getDefaultInstance());
        }
        Await.until("the handlers of the rejected calls have stopped", () -> canceledSubscriptions.get() >= 6);
    }

    @Test
    void aLargePutThatDoesNotFitNeverReachesItsHandler() throws Exception {
        List<Future<?>> accepted = List.of(put(15 * MIB), put(15 * MIB));
        Await.until("both wait for the log", () -> puts.size() == 2);

        assertThat(codeOf(put(3 * MIB))).isEqualTo(ErrorCode.OVERLOADED);
        var unused = put(100);
        Await.until("a small put gets through", () -> puts.size() == 3);

        for (StreamObserver<PutRecordResponse> waiting : puts) {
            waiting.onNext(PutRecordResponse.getDefaultInstance());
            waiting.onCompleted();
        }
        for (Future<?> put : accepted) {
            put.get();
        }
        var unusedToo = put(15 * MIB);
        Await.until("the memory is free again", () -> puts.size() == 4);
    }

    private Future<?> put(int bytes) {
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
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        call.sendMessage(request);
        call.halfClose();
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
                }
            });
        }

        @Override
        public void putRecord(PutRecordRequest request, StreamObserver<PutRecordResponse> caller) {
            puts.add(caller);
        }
    }
}

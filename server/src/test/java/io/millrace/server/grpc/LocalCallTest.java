package io.millrace.server.grpc;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.millrace.common.batch.RecordBatch;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.testkit.Await;
import io.millrace.testkit.Stalls;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Each case also runs on gRPC's own in-process transport, which shows what is right. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class LocalCallTest {
    private static final MethodDescriptor<AppendBatchesRequest, AppendBatchesResponse> METHOD =
            PartitionServiceGrpc.getAppendBatchesMethod();

    private final ExecutorService pool = GrpcExecutor.create();
    private final BlockingQueue<String> handlerEvents = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> callerEvents = new LinkedBlockingQueue<>();
    private final Map<String, Thread> threads = new ConcurrentHashMap<>();
    private final CompletableFuture<ServerCall<AppendBatchesRequest, AppendBatchesResponse>> served =
            new CompletableFuture<>();
    private final CompletableFuture<Context> handlerContext = new CompletableFuture<>();

    @Parameter
    boolean isReference;

    private Channel channel;
    private Runnable stop;

    @BeforeEach
    void open() throws IOException {
        ServerServiceDefinition service = ServerServiceDefinition.builder(PartitionServiceGrpc.SERVICE_NAME)
                .addMethod(METHOD, (call, headers) -> {
                    handlerContext.complete(Context.current());
                    served.complete(call);
                    return new Handler();
                })
                .build();
        if (isReference) {
            String name = InProcessServerBuilder.generateName();
            Server server = InProcessServerBuilder.forName(name)
                    .addService(service)
                    .executor(pool)
                    .build()
                    .start();
            ManagedChannel managed =
                    InProcessChannelBuilder.forName(name).executor(pool).build();
            channel = managed;
            stop = () -> {
                managed.shutdownNow();
                server.shutdownNow();
            };
        } else {
            InProcessEndpoint endpoint = new InProcessEndpoint(List.of(service), List.of(), pool, new Stalls().watch());
            channel = endpoint.channel();
            stop = endpoint::close;
        }
    }

    @AfterEach
    void close() {
        stop.run();
        pool.shutdownNow();
    }

    @Test
    void requestsWaitUntilTheHandlerAsksAndTheEndFollowsThem() throws Exception {
        var call = start(CallOptions.DEFAULT);
        call.sendMessage(request("first", 100, 0));
        call.sendMessage(request("second", 100, 0));
        call.halfClose();
        served.join().request(1);
        expect(handlerEvents, "first");
        served.join().triggerEvent("nothing more");
        expect(handlerEvents, "nothing more");
        assertThat(call.isReady()).isFalse();

        served.join().request(1);

        expect(handlerEvents, "second", "half-closed");
    }

    @Test
    void responsesWaitUntilTheCallerAsksAndTheStatusFollowsThem() throws Exception {
        var call = start(CallOptions.DEFAULT);
        var handler = served.join();
        assertThat(handler.isReady()).isFalse();
        call.request(1);
        Await.until("the handler may send", handler::isReady);

        handler.sendHeaders(new Metadata());
        handler.sendMessage(response(1));
        handler.sendMessage(response(2));
        assertThat(handler.isReady()).isFalse();
        handler.close(Status.NOT_FOUND, new Metadata());

        expect(callerEvents, "headers", "1");
        expect(handlerEvents, "complete");
        Await.until("the context ends", handlerContext.join()::isCancelled);
        assertThat(callerEvents).isEmpty();
        call.request(1);
        expect(callerEvents, "2", "NOT_FOUND");
    }

    @Test
    void aCancellationReachesBothSides() throws Exception {
        var call = start(CallOptions.DEFAULT);
        served.join();
        call.cancel("enough", null);

        expectAbort("CANCELLED");
    }

    @Test
    void theCallersContextCancels() throws Exception {
        try (Context.CancellableContext context = Context.current().withCancellation()) {
            context.run(() -> start(CallOptions.DEFAULT));
            served.join();
        }

        expectAbort("CANCELLED");
    }

    @Test
    void theEndOfTheEndpointBreaksOldAndNewCalls() throws Exception {
        start(CallOptions.DEFAULT);
        served.join();
        stop.run();

        expectAbort("UNAVAILABLE");
        start(CallOptions.DEFAULT);
        expect(callerEvents, "UNAVAILABLE");
    }

    @Test
    void aDeadlineEndsTheCallWhetherOrNotItHadPassedAtTheStart() throws Exception {
        for (int millis : List.of(-1, 50)) {
            start(CallOptions.DEFAULT.withDeadlineAfter(millis, MILLISECONDS));
            expect(callerEvents, "DEADLINE_EXCEEDED");
        }
    }

    @Test
    void anUnknownMethodIsUnimplemented() throws Exception {
        channel.newCall(METHOD.toBuilder().setFullMethodName("no.Such/Method").build(), CallOptions.DEFAULT)
                .start(new Caller(), new Metadata());

        expect(callerEvents, "UNIMPLEMENTED");
    }

    @Test
    void onlySmallUncompressedBatchesThatWereAskedForRunOnTheCallersThread() throws Exception {
        var call = start(CallOptions.DEFAULT);
        served.join().request(2);
        call.sendMessage(request("small", 100, 0));
        call.sendMessage(request("large", InlinePuts.MAX_INLINE_BYTES, 0));
        call.sendMessage(request("held back", 100, 0));
        expect(handlerEvents, "small", "large");
        served.join().request(1);
        expect(handlerEvents, "held back");

        assertThat(threads.get("small").equals(Thread.currentThread())).isEqualTo(!isReference);
        assertThat(List.of(threads.get("large"), threads.get("held back"))).doesNotContain(Thread.currentThread());
        assertThat(InlinePuts.isSmall(request("compressed", 100, 3))).isFalse();
    }

    /** The handler's side may hold locks that the handler takes in the other order. */
    @Test
    void aFullPoolDoesNotMakeTheHandlersSideRunTheHandler() throws Exception {
        start(CallOptions.DEFAULT).sendMessage(request("held back", 100, 0));
        served.join();
        CompletableFuture<Void> resumed = new CompletableFuture<>();
        Thread test = Thread.currentThread();
        AtomicBoolean isFull = new AtomicBoolean();
        while (!isFull.get() && !isReference) {
            pool.execute(() -> {
                if (Thread.currentThread().equals(test)) {
                    isFull.set(true);
                } else {
                    resumed.join();
                }
            });
        }

        served.join().request(1);
        resumed.complete(null);

        expect(handlerEvents, "held back");
        assertThat(threads.get("held back")).isNotEqualTo(test);
    }

    private void expectAbort(String status) throws InterruptedException {
        expect(callerEvents, status);
        expect(handlerEvents, "canceled");
        Await.until("the context ends", handlerContext.join()::isCancelled);
        assertThat(served.join().isCancelled()).isTrue();
    }

    private static void expect(BlockingQueue<String> events, String... expected) throws InterruptedException {
        for (String event : expected) {
            assertThat(events.poll(1, MINUTES)).isEqualTo(event);
        }
    }

    private ClientCall<AppendBatchesRequest, AppendBatchesResponse> start(CallOptions options) {
        var call = channel.newCall(METHOD, options);
        call.start(new Caller(), new Metadata());
        return call;
    }

    private static AppendBatchesRequest request(String name, int bytes, int codec) {
        byte[] batch = new byte[RecordBatch.HEADER_BYTES + bytes];
        batch[22] = (byte) codec;
        return AppendBatchesRequest.newBuilder()
                .setTransactionalId(name)
                .addBatches(PartitionBatch.newBuilder().setData(ByteString.copyFrom(batch)))
                .build();
    }

    private static AppendBatchesResponse response(int number) {
        return AppendBatchesResponse.newBuilder().setThrottleMillis(number).build();
    }

    private final class Handler extends ServerCall.Listener<AppendBatchesRequest> {
        @Override
        public void onMessage(AppendBatchesRequest request) {
            threads.put(request.getTransactionalId(), Thread.currentThread());
            handlerEvents.add(request.getTransactionalId());
        }

        @Override
        public void onEvent(Object event) {
            handlerEvents.add(event.toString());
        }

        @Override
        public void onHalfClose() {
            handlerEvents.add("half-closed");
        }

        @Override
        public void onCancel() {
            handlerEvents.add("canceled");
        }

        @Override
        public void onComplete() {
            handlerEvents.add("complete");
        }
    }

    private final class Caller extends ClientCall.Listener<AppendBatchesResponse> {
        @Override
        public void onHeaders(Metadata headers) {
            callerEvents.add("headers");
        }

        @Override
        public void onMessage(AppendBatchesResponse response) {
            callerEvents.add(Integer.toString(response.getThrottleMillis()));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            callerEvents.add(status.getCode().name());
        }
    }
}

package io.millrace.server.grpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.record.BlockCodec;
import io.millrace.common.record.BlockHeader;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.AppendBlocksResponse;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordResponse;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.SendMessagesRequest;
import io.millrace.proto.api.v1.SendMessagesResponse;
import io.millrace.proto.api.v1.ShardBlock;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.testkit.Stalls;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs with a {@link LocalCall}, and with a transport as on the gRPC port. */
@ParameterizedClass
@ValueSource(booleans = {false, true})
class InlinePutsTest {
    private final ExecutorService pool = GrpcExecutor.create();
    private final AtomicReference<String> thread = new AtomicReference<>();
    private final AtomicBoolean hadDeadline = new AtomicBoolean();

    @Parameter
    boolean isLocal;

    private Channel channel;
    private Runnable stop;

    @BeforeEach
    void open() throws IOException {
        StreamServiceGrpc.StreamServiceImplBase service = new StreamServiceGrpc.StreamServiceImplBase() {
            @Override
            public void putRecord(PutRecordRequest request, StreamObserver<PutRecordResponse> observer) {
                if (request.getDryRun()) {
                    throw new MillraceException(ErrorCode.VALIDATION, "rejected");
                }
                respond(observer, PutRecordResponse.getDefaultInstance());
            }

            @Override
            public void appendBlocks(AppendBlocksRequest request, StreamObserver<AppendBlocksResponse> observer) {
                respond(observer, AppendBlocksResponse.getDefaultInstance());
            }

            @Override
            public void getRecords(GetRecordsRequest request, StreamObserver<GetRecordsResponse> observer) {
                respond(observer, GetRecordsResponse.getDefaultInstance());
            }
        };
        QueueServiceGrpc.QueueServiceImplBase queues = new QueueServiceGrpc.QueueServiceImplBase() {
            @Override
            public void sendMessages(SendMessagesRequest request, StreamObserver<SendMessagesResponse> observer) {
                respond(observer, SendMessagesResponse.getDefaultInstance());
            }
        };
        List<ServerServiceDefinition> services = List.of(service.bindService(), queues.bindService());
        if (isLocal) {
            InProcessEndpoint endpoint = new InProcessEndpoint(services, List.of(), pool, new Stalls().watch());
            channel = endpoint.channel();
            stop = endpoint::close;
        } else {
            InProcessServerBuilder builder = InProcessServerBuilder.forName("inline-puts")
                    .addServices(services)
                    .intercept(new ErrorTranslation());
            InlinePuts.install(builder, pool);
            stop = builder.build().start()::shutdownNow;
            channel = InProcessChannelBuilder.forName("inline-puts").build();
        }
    }

    @AfterEach
    void close() {
        if (channel instanceof ManagedChannel managed) {
            managed.shutdownNow();
        }
        stop.run();
        pool.shutdownNow();
    }

    @Test
    void onlySmallUncompressedPutsRunOnTheReceivingThread() {
        assertThat(isInline(() -> stub().putRecord(put(100).build()))).isTrue();
        assertThat(isInline(() -> stub().appendBlocks(block(BlockCodec.NONE)))).isTrue();
        assertThat(isInline(
                        () -> stub().putRecord(put(InlinePuts.MAX_INLINE_BYTES).build())))
                .isFalse();
        assertThat(isInline(() -> stub().appendBlocks(block(BlockCodec.ZSTD)))).isFalse();
        assertThat(isInline(() -> stub().getRecords(GetRecordsRequest.getDefaultInstance())))
                .isFalse();
    }

    @Test
    void onlyMessagesWithoutAGroupAreSentOnTheReceivingThread() {
        var queues = QueueServiceGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
        for (String group : List.of("", "orders")) {
            SendMessagesRequest.Builder request = SendMessagesRequest.newBuilder();
            request.addMessagesBuilder().setGroupId(group);
            assertThat(isInline(() -> queues.sendMessages(request.build()))).isEqualTo(group.isEmpty());
        }
    }

    @Test
    void errorsAreTranslatedOnBothThreads() {
        for (int bytes : List.of(100, InlinePuts.MAX_INLINE_BYTES)) {
            Throwable failure = catchThrowable(
                    () -> stub().putRecord(put(bytes).setDryRun(true).build()));
            assertThat(GrpcErrors.fromStatus(failure).code()).isEqualTo(ErrorCode.VALIDATION);
        }
    }

    private boolean isInline(Runnable call) {
        call.run();
        assertThat(hadDeadline).isTrue();
        return thread.get().equals(Thread.currentThread().getName());
    }

    private <T> void respond(StreamObserver<T> observer, T response) {
        thread.set(Thread.currentThread().getName());
        hadDeadline.set(Context.current().getDeadline() != null);
        observer.onNext(response);
        observer.onCompleted();
    }

    private StreamServiceGrpc.StreamServiceBlockingStub stub() {
        return StreamServiceGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
    }

    private static PutRecordRequest.Builder put(int bytes) {
        return PutRecordRequest.newBuilder().setData(ByteString.copyFrom(new byte[bytes]));
    }

    private static AppendBlocksRequest block(BlockCodec codec) {
        ByteBuffer header = ByteBuffer.allocate(BlockHeader.SIZE);
        new BlockHeader(codec.id(), 1, 0, 0, 0, 0).write(header);
        return AppendBlocksRequest.newBuilder()
                .addBlocks(ShardBlock.newBuilder().setBlock(ByteString.copyFrom(header.array())))
                .build();
    }
}

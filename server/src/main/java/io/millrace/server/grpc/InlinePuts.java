package io.millrace.server.grpc;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerBuilder;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.record.BlockHeader;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.PartitionBatch;
import io.millrace.proto.api.v1.PartitionServiceGrpc;
import io.millrace.proto.api.v1.QueueServiceGrpc;
import io.millrace.proto.api.v1.SendMessagesRequest;
import io.millrace.proto.api.v1.ShardBlock;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.TransactionServiceGrpc;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Handles small puts and commits on the thread that received them, and all other calls on a pool. Passing a call to the pool and back takes several
 * thread switches, which cost more than validating and queuing a few records. The handlers of puts never block.
 * Sending, receiving and deleting messages count as puts, because they too only queue an entry for the log.
 */
final class InlinePuts implements ServerCallExecutorSupplier, ServerInterceptor {
    /** Larger requests would keep a thread from its other connections for too long. */
    static final int MAX_INLINE_BYTES = 64 << 10;

    private static final Set<String> PUTS = Set.of(
            StreamServiceGrpc.getPutRecordMethod().getFullMethodName(),
            StreamServiceGrpc.getPutRecordsMethod().getFullMethodName(),
            StreamServiceGrpc.getAppendBlocksMethod().getFullMethodName(),
            QueueServiceGrpc.getSendMessagesMethod().getFullMethodName(),
            QueueServiceGrpc.getReceiveMessagesMethod().getFullMethodName(),
            QueueServiceGrpc.getDeleteMessagesMethod().getFullMethodName());

    /** These only queue a task for the thread of the coordinators, or forward the call. */
    private static final Set<String> COMMITS = Set.of(
            KafkaGroupServiceGrpc.getCommitOffsetsMethod().getFullMethodName(),
            TransactionServiceGrpc.getAddOffsetsToTransactionMethod().getFullMethodName(),
            TransactionServiceGrpc.getCommitOffsetsInTransactionMethod().getFullMethodName(),
            TransactionServiceGrpc.getEndTransactionMethod().getFullMethodName(),
            ControllerServiceGrpc.getJoinTransactionMethod().getFullMethodName());

    /** This call carries all writes of a Kafka connection. Only a {@link LocalCall} can choose a thread for each of them. */
    private static final String BATCHES =
            PartitionServiceGrpc.getAppendBatchesMethod().getFullMethodName();

    private final Executor pool;

    private InlinePuts(Executor pool) {
        this.pool = pool;
    }

    /** Sets the threads of a server. Call this after adding its interceptors, so that they run on the same threads as the handlers. */
    static void install(ServerBuilder<?> server, Executor pool) {
        InlinePuts puts = new InlinePuts(pool);
        server.directExecutor().callExecutor(puts).intercept(puts);
    }

    @Override
    public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata headers) {
        return beginsInline(call) ? null : pool;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> handler = next.startCall(call, headers);
        return beginsInline(call) ? new Put<>(handler, pool) : handler;
    }

    private static boolean beginsInline(ServerCall<?, ?> call) {
        return beginsInline(call.getMethodDescriptor().getFullMethodName());
    }

    private static boolean beginsInline(String method) {
        return PUTS.contains(method) || COMMITS.contains(method);
    }

    /** Returns whether the handler of a {@link LocalCall} may run on its caller's thread, for the requests that are small. */
    static boolean beginsInlineLocally(MethodDescriptor<?, ?> method) {
        return beginsInline(method.getFullMethodName()) || BATCHES.equals(method.getFullMethodName());
    }

    static boolean isSmall(Object request) {
        return ((MessageLite) request).getSerializedSize() <= MAX_INLINE_BYTES
                && !(request instanceof AppendBatchesRequest batches
                        && batches.getBatchesList().stream().anyMatch(InlinePuts::mayExpand))
                && !(request instanceof SendMessagesRequest send && mayReadState(send))
                && !(request instanceof AppendBlocksRequest blocks
                        && blocks.getBlocksList().stream().anyMatch(InlinePuts::mayExpand));
    }

    /** An ordered queue may look up a group on disk. */
    private static boolean mayReadState(SendMessagesRequest send) {
        return send.getMessagesList().stream()
                .anyMatch(message -> !message.getGroupId().isEmpty());
    }

    private static boolean mayExpand(ShardBlock block) {
        return !BlockHeader.isUncompressed(block.getBlock().asReadOnlyByteBuffer());
    }

    private static boolean mayExpand(PartitionBatch batch) {
        return !RecordBatch.isUncompressed(batch.getData().asReadOnlyByteBuffer());
    }

    /** Moves to the pool when the request turns out to be large, and keeps the events of the call in order there. */
    private static final class Put<Q> extends ServerCall.Listener<Q> {
        private final ServerCall.Listener<Q> handler;
        private final Executor pool;
        private @Nullable CompletableFuture<Void> lastOnPool;

        Put(ServerCall.Listener<Q> handler, Executor pool) {
            this.handler = handler;
            this.pool = pool;
        }

        @Override
        public void onMessage(Q request) {
            if (lastOnPool == null && !isSmall(request)) {
                lastOnPool = CompletableFuture.completedFuture(null);
            }
            run(() -> handler.onMessage(request));
        }

        @Override
        public void onHalfClose() {
            run(handler::onHalfClose);
        }

        @Override
        public void onReady() {
            run(handler::onReady);
        }

        @Override
        public void onCancel() {
            run(handler::onCancel);
        }

        @Override
        public void onComplete() {
            run(handler::onComplete);
        }

        private void run(Runnable event) {
            if (lastOnPool == null) {
                event.run();
            } else {
                lastOnPool = lastOnPool.thenRunAsync(Context.current().wrap(event), pool);
            }
        }
    }
}

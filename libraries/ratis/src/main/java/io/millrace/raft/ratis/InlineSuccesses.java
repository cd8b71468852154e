package io.millrace.raft.ratis;

import io.millrace.common.env.DaemonThreads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives a follower's responses on gRPC's event loop, which all groups share. Only a success is handled there. Any other event takes a
 * lock that the sender holds while it reads from the disk, so it goes to a pool, and later events follow it in order.
 *
 * <p>The waiting events are bounded by the requests that were sent. gRPC calls one method at a time.
 */
public final class InlineSuccesses implements StreamObserver<AppendEntriesReplyProto> {

    private static final Logger LOG = LoggerFactory.getLogger(InlineSuccesses.class);

    /** This stands in for gRPC's own shared pool. A stream occupies at most one thread, and idle threads end. */
    private static final Executor POOL = Executors.newCachedThreadPool(DaemonThreads.named("raft-responses"));

    private final StreamObserver<AppendEntriesReplyProto> handler;
    private CompletableFuture<Void> lastOnPool = CompletableFuture.completedFuture(null);

    public InlineSuccesses(StreamObserver<AppendEntriesReplyProto> handler) {
        this.handler = handler;
    }

    @Override
    public void onNext(AppendEntriesReplyProto reply) {
        if (reply.getResult() == AppendEntriesReplyProto.AppendResult.SUCCESS && lastOnPool.isDone()) {
            handler.onNext(reply);
        } else {
            onPool(() -> handler.onNext(reply));
        }
    }

    @Override
    public void onError(Throwable failure) {
        onPool(() -> handler.onError(failure));
    }

    @Override
    public void onCompleted() {
        onPool(handler::onCompleted);
    }

    private void onPool(Runnable event) {
        lastOnPool = lastOnPool.thenRunAsync(event, POOL).exceptionally(failure -> {
            LOG.error("A follower's response could not be handled", failure);
            return null;
        });
    }
}

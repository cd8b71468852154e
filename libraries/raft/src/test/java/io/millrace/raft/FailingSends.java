package io.millrace.raft;

import io.millrace.common.id.NodeId;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.util.CodeInjectionForTesting;

/** Throws on the thread that sends an append. A real sender fails if an entry is purged or unreadable. One may exist at a time. */
final class FailingSends implements AutoCloseable {

    private final AtomicInteger failures = new AtomicInteger();

    /** Fails the next append to a member. */
    FailingSends(NodeId receiver) {
        this(once(receiver));
    }

    /** @param fails is asked with the receiver of each append */
    FailingSends(Predicate<NodeId> fails) {
        this((receiver, append) -> fails.test(receiver));
    }

    /** Fails all appends with entries to some members, which still get heartbeats. */
    static FailingSends ofEntries(Predicate<NodeId> receivers) {
        return new FailingSends((receiver, append) -> append.getEntriesCount() > 0 && receivers.test(receiver));
    }

    private FailingSends(BiPredicate<NodeId, AppendEntriesRequestProto> fails) {
        CodeInjectionForTesting.put(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST, (sender, none, arguments) -> {
            if (arguments[0] instanceof AppendEntriesRequestProto append
                    && fails.test(
                            new NodeId(append.getServerRequest().getReplyId().toStringUtf8()), append)) {
                failures.incrementAndGet();
                throw new IllegalStateException("The test has failed this append.");
            }
            return true;
        });
    }

    private static Predicate<NodeId> once(NodeId receiver) {
        AtomicBoolean hasFailed = new AtomicBoolean();
        return node -> node.equals(receiver) && !hasFailed.getAndSet(true);
    }

    int failures() {
        return failures.get();
    }

    @Override
    public void close() {
        CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }
}

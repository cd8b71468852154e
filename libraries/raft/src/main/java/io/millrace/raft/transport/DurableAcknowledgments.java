package io.millrace.raft.transport;

import java.util.function.ToLongFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;

/**
 * Keeps a follower from acknowledging more than it has flushed. When a leader sends entries again on a new stream, Ratis finds them in
 * memory and responds at once, although they may still wait for the disk. The response to a later entry covers what is withheld here,
 * and {@code LostAcknowledgments} ensures that there is one.
 *
 * @param flushed returns the last index that a group's log has flushed, or -1 if it is not running
 */
record DurableAcknowledgments(ToLongFunction<RaftGroupId> flushed) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    @SuppressWarnings("unchecked") // The replacement has the type of the original.
                    public void sendMessage(A message) {
                        super.sendMessage(
                                message instanceof AppendEntriesReplyProto reply ? (A) limit(reply) : message);
                    }
                },
                headers);
    }

    private AppendEntriesReplyProto limit(AppendEntriesReplyProto reply) {
        long durable = flushed.applyAsLong(
                ProtoUtils.toRaftGroupId(reply.getServerReply().getRaftGroupId()));
        return reply.getMatchIndex() > durable
                ? reply.toBuilder().setMatchIndex(durable).build()
                : reply;
    }
}

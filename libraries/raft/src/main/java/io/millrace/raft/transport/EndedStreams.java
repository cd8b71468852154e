package io.millrace.raft.transport;

import io.millrace.raft.replica.LagMonitor;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Watches the streams of appends from leaders: what they say is committed, and when they end, as they do when a leader
 * steps down or its process exits.
 */
public final class EndedStreams implements ServerInterceptor {

    private static final String APPENDS = "appendEntries";

    /** Is told on gRPC's threads, and must not wait. */
    public interface Heard {

        void ended(RaftGroupId group, RaftPeerId leader);
    }

    private final Heard heard;
    private final Function<RaftGroupId, @Nullable LagMonitor> monitors;

    EndedStreams(Heard heard, Function<RaftGroupId, @Nullable LagMonitor> monitors) {
        this.monitors = monitors;
        this.heard = heard;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> listener = next.startCall(call, headers);
        return APPENDS.equals(call.getMethodDescriptor().getBareMethodName()) ? new Appends<>(listener) : listener;
    }

    /** Ratis lowers an append's commit index to its last entry, which would hide any lag. The members' own indexes are exact. */
    private static long committed(AppendEntriesRequestProto append) {
        long index = append.getLeaderCommit();
        for (int i = 0; i < append.getCommitInfosCount(); i++) {
            index = Math.max(index, append.getCommitInfos(i).getCommitIndex());
        }
        return index;
    }

    /** One stream; all its appends have the same sender and the same group. */
    private final class Appends<Q> extends SimpleForwardingServerCallListener<Q> {

        private @Nullable RaftRpcRequestProto sender;

        Appends(ServerCall.Listener<Q> listener) {
            super(listener);
        }

        @Override
        public void onMessage(Q message) {
            if (message instanceof AppendEntriesRequestProto append) {
                if (sender == null) {
                    sender = append.getServerRequest();
                }
                LagMonitor monitor = monitors.apply(ProtoUtils.toRaftGroupId(sender.getRaftGroupId()));
                if (monitor != null) {
                    monitor.leaderCommitted(committed(append));
                }
            }
            super.onMessage(message);
        }

        @Override
        public void onHalfClose() {
            super.onHalfClose();
            ended();
        }

        @Override
        public void onCancel() {
            super.onCancel();
            ended();
        }

        private void ended() {
            if (sender != null) {
                heard.ended(
                        ProtoUtils.toRaftGroupId(sender.getRaftGroupId()), RaftPeerId.valueOf(sender.getRequestorId()));
            }
        }
    }
}

package io.millrace.raft.transport;

import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;

/** Rejects a leader's appends and requests to install a checkpoint before Ratis sees them. The leader then tries again. */
final class LeaderGate implements ServerInterceptor {
    private static final Set<String> METHODS = Set.of("appendEntries", "installSnapshot");

    private final BiFunction<RaftGroupId, Object, Optional<String>> objections;

    /** @param objections says why a group cannot take a message, as the predicate of a sentence */
    LeaderGate(BiFunction<RaftGroupId, Object, Optional<String>> objections) {
        this.objections = objections;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> listener = next.startCall(call, headers);
        return METHODS.contains(String.valueOf(call.getMethodDescriptor().getBareMethodName()))
                ? new Messages<>(call, listener)
                : listener;
    }

    private final class Messages<Q, A> extends SimpleForwardingServerCallListener<Q> {

        private final ServerCall<Q, A> call;
        private boolean refused;

        Messages(ServerCall<Q, A> call, ServerCall.Listener<Q> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            if (!refused && message instanceof InstallSnapshotRequestProto install) {
                check(install.getServerRequest(), message);
            } else if (!refused && message instanceof AppendEntriesRequestProto append) {
                check(append.getServerRequest(), message);
            }
            if (!refused) {
                super.onMessage(message);
            }
        }

        private void check(RaftRpcRequestProto header, Object message) {
            RaftGroupId group = ProtoUtils.toRaftGroupId(header.getRaftGroupId());
            objections.apply(group, message).ifPresent(objection -> {
                refused = true;
                call.close(Status.UNAVAILABLE.withDescription(group + " " + objection), new Metadata());
            });
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }
    }
}

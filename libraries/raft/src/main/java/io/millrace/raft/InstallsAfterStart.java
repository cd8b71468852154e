package io.millrace.raft;

import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;

/**
 * Refuses a leader that wants a checkpoint installed in a group that is just starting; it asks again. Ratis would let it in before the log is
 * open: {@code SnapshotInstallationHandler} makes the replica a follower, and then the start fails, which looks as if the log could not be read.
 */
final class InstallsAfterStart implements ServerInterceptor {

    private static final String INSTALLS = "installSnapshot";

    private final Predicate<RaftGroupId> isStarting;

    InstallsAfterStart(Predicate<RaftGroupId> isStarting) {
        this.isStarting = isStarting;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ServerCall.Listener<Q> listener = next.startCall(call, headers);
        return INSTALLS.equals(call.getMethodDescriptor().getBareMethodName())
                ? new Installs<>(call, listener)
                : listener;
    }

    private final class Installs<Q, A> extends SimpleForwardingServerCallListener<Q> {

        private final ServerCall<Q, A> call;
        private boolean refused;

        Installs(ServerCall<Q, A> call, ServerCall.Listener<Q> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            if (!refused && message instanceof InstallSnapshotRequestProto install) {
                RaftGroupId group =
                        ProtoUtils.toRaftGroupId(install.getServerRequest().getRaftGroupId());
                if (isStarting.test(group)) {
                    refused = true;
                    call.close(Status.UNAVAILABLE.withDescription(group + " is starting"), new Metadata());
                }
            }
            if (!refused) {
                super.onMessage(message);
            }
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }
    }
}

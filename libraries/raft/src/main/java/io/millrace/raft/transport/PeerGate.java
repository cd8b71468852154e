package io.millrace.raft.transport;

import io.millrace.common.id.NodeId;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnknownFieldSet;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Stamps this server's Raft requests, and rejects those of others that fail the {@link PeerCheck}. Ratis offers no way to add a
 * gRPC header, so the stamp is an additional field of the request, which no log stores. Thread-safe.
 */
final class PeerGate implements ServerInterceptor {

    /** Far above the numbers of Ratis' own fields. */
    private static final int STAMP_FIELD = 2000;

    private final NodeId self;
    private volatile PeerCheck check = PeerCheck.NONE;

    PeerGate(NodeId self) {
        this.self = self;
    }

    void use(PeerCheck next) {
        check = next;
    }

    RaftRpcRequestProto stamped(RaftRpcRequestProto header) {
        UnknownFieldSet.Field stamp = UnknownFieldSet.Field.newBuilder()
                .addLengthDelimited(ByteString.copyFromUtf8(check.stamp()))
                .build();
        return header.toBuilder()
                .setUnknownFields(UnknownFieldSet.newBuilder()
                        .addField(STAMP_FIELD, stamp)
                        .build())
                .build();
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        return new Requests<>(call, next.startCall(call, headers));
    }

    private static Optional<RaftRpcRequestProto> header(Object message) {
        if (message instanceof AppendEntriesRequestProto append) {
            return Optional.of(append.getServerRequest());
        } else if (message instanceof RequestVoteRequestProto vote) {
            return Optional.of(vote.getServerRequest());
        } else if (message instanceof InstallSnapshotRequestProto install) {
            return Optional.of(install.getServerRequest());
        } else if (message instanceof StartLeaderElectionRequestProto transfer) {
            return Optional.of(transfer.getServerRequest());
        }
        return Optional.empty(); // No server sends Ratis' requests for a read index.
    }

    private final class Requests<Q, A> extends SimpleForwardingServerCallListener<Q> {

        private final ServerCall<Q, A> call;
        private boolean refused;

        Requests(ServerCall<Q, A> call, ServerCall.Listener<Q> listener) {
            super(listener);
            this.call = call;
        }

        @Override
        public void onMessage(Q message) {
            if (refused) {
                return;
            }
            Optional<String> objection = header(message).flatMap(this::objection);
            if (objection.isPresent()) {
                refused = true;
                call.close(Status.UNAVAILABLE.withDescription(objection.get()), new Metadata());
            } else {
                super.onMessage(message);
            }
        }

        private Optional<String> objection(RaftRpcRequestProto header) {
            // After an address has passed to another member, its sender would count one copy twice.
            String receiver = header.getReplyId().toStringUtf8();
            if (!receiver.equals(self.value())) {
                return Optional.of("the address of " + receiver + " leads to " + self);
            }
            List<ByteString> stamps =
                    header.getUnknownFields().getField(STAMP_FIELD).getLengthDelimitedList();
            NodeId sender = new NodeId(header.getRequestorId().toStringUtf8());
            return stamps.isEmpty()
                    ? Optional.of(sender + " runs a version that does not name its cluster; upgrade it")
                    : check.objection(sender, stamps.get(0).toStringUtf8());
        }

        @Override
        public void onHalfClose() {
            if (!refused) {
                super.onHalfClose();
            }
        }
    }
}

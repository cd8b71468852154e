package io.millrace.controller.group;

import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.controller.group.session.AssignedLease;
import io.millrace.controller.group.session.LeaseEpoch;
import io.millrace.controller.group.session.LostLease;
import io.millrace.controller.group.session.WorkerSession;
import io.millrace.controller.group.state.GroupSettings;
import io.millrace.proto.api.v1.CoordinatorMessage;
import io.millrace.proto.api.v1.HeartbeatAck;
import io.millrace.proto.api.v1.Joined;
import io.millrace.proto.api.v1.LeasesAssigned;
import io.millrace.proto.api.v1.LeasesLost;
import io.millrace.proto.api.v1.LeasesReleased;
import io.millrace.proto.api.v1.LeasesRevoked;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * One Work call. A worker that does not read gets no more acknowledgements, so it stops by itself; all else is said once per lease and
 * epoch and is bounded by that. The coordinator's thread, except {@link #cancelled}.
 */
final class GrpcWorkerSession implements WorkerSession {

    private static final int MAX_IN_MESSAGE = 1000;
    private static final int HEARTBEATS_PER_FAILOVER = 3;

    private final ServerCallStreamObserver<CoordinatorMessage> call;
    private final TimeSource time;
    private volatile boolean open = true;

    GrpcWorkerSession(ServerCallStreamObserver<CoordinatorMessage> call, TimeSource time) {
        this.call = call;
        this.time = time;
    }

    /** The other side has gone. Thread-safe. */
    void cancelled() {
        open = false;
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public void joined(GroupSettings settings, List<LeaseEpoch> kept) {
        Joined.Builder joined = Joined.newBuilder()
                .setFailoverMillis((int) settings.failover().toMillis())
                .setHeartbeatIntervalMillis((int) settings.failover().toMillis() / HEARTBEATS_PER_FAILOVER)
                .setDrainMillis((int) settings.drain().toMillis())
                .setServerMillis(time.wallMillis());
        kept.forEach(token -> joined.addKept(GroupMessages.token(token)));
        send(CoordinatorMessage.newBuilder().setJoined(joined));
    }

    @Override
    public void assigned(List<AssignedLease> leases) {
        inParts(leases, part -> {
            LeasesAssigned.Builder assigned = LeasesAssigned.newBuilder();
            part.forEach(lease -> assigned.addLeases(GroupMessages.lease(lease)));
            send(CoordinatorMessage.newBuilder().setAssigned(assigned));
        });
    }

    @Override
    public void revoked(List<LeaseEpoch> leases, Duration drain) {
        inParts(leases, part -> {
            LeasesRevoked.Builder revoked = LeasesRevoked.newBuilder().setDrainMillis((int) drain.toMillis());
            part.forEach(token -> revoked.addLeases(GroupMessages.token(token)));
            send(CoordinatorMessage.newBuilder().setRevoked(revoked));
        });
    }

    @Override
    public void released(List<LeaseEpoch> leases) {
        inParts(leases, part -> {
            LeasesReleased.Builder released = LeasesReleased.newBuilder();
            part.forEach(token -> released.addLeases(GroupMessages.token(token)));
            send(CoordinatorMessage.newBuilder().setReleased(released));
        });
    }

    @Override
    public void lost(List<LostLease> leases) {
        inParts(leases, part -> {
            LeasesLost.Builder lost = LeasesLost.newBuilder();
            part.forEach(lease -> lost.addLeases(io.millrace.proto.api.v1.LostLease.newBuilder()
                    .setLease(GroupMessages.token(lease.token()))
                    .setReason(lease.reason())));
            send(CoordinatorMessage.newBuilder().setLost(lost));
        });
    }

    @Override
    public void acknowledged(long heartbeat) {
        if (call.isReady()) {
            send(CoordinatorMessage.newBuilder()
                    .setHeartbeatAck(
                            HeartbeatAck.newBuilder().setNumber(heartbeat).setServerMillis(time.wallMillis())));
        }
    }

    @Override
    public void completed() {
        if (open) {
            open = false;
            call.onCompleted();
        }
    }

    @Override
    public void ended(MillraceException reason) {
        if (open) {
            open = false;
            call.onError(GrpcErrors.toStatus(reason));
        }
    }

    /** A message that does not make sense. */
    void refused(RuntimeException reason) {
        ended(
                reason instanceof MillraceException known
                        ? known
                        : new MillraceException(ErrorCode.INTERNAL, "internal error; see the server's log", reason));
    }

    private void send(CoordinatorMessage.Builder message) {
        if (open) {
            call.onNext(message.build());
        }
    }

    private static <T> void inParts(List<T> all, Consumer<List<T>> part) {
        for (int from = 0; from < all.size(); from += MAX_IN_MESSAGE) {
            part.accept(all.subList(from, Math.min(all.size(), from + MAX_IN_MESSAGE)));
        }
    }
}

package io.millrace.raft.transport;

import io.millrace.common.env.DaemonThreads;
import io.millrace.raft.socket.FollowerSocket;
import io.millrace.raft.transport.SilentPeers.Kind;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a leader's requests to one follower, with the stamp of the {@link PeerGate}. Heartbeats always use gRPC. So do entries, until the follower
 * has accepted some and a {@link FollowerSocket} is connected, and again after that socket has ended. A follower that is down or rejects its
 * leader therefore causes no handshakes, and one that knows only gRPC keeps getting it.
 */
final class EntrySender extends GrpcLogAppender {

    private static final Logger SOCKETS = LoggerFactory.getLogger(EntrySender.class);

    /** The wait after a socket that never worked or fell silent. */
    private static final int PAUSE_ROUNDS = 60;

    /** Guards the writes of {@link #socket} and the three fields after it. */
    private final Object sockets = new Object();

    private volatile @Nullable FollowerSocket socket;
    private int pauseRounds;
    private boolean hasReportedFailure;
    private boolean isStopped;

    /** The socket that carried the last entries. */
    private volatile @Nullable FollowerSocket used;

    /** Whether the appender's thread has told the follower to install a checkpoint since its last append. */
    private boolean notified;

    EntrySender(RaftServer.Division division, LeaderState leader, FollowerInfo follower) {
        super(division, leader, follower);
    }

    /** Ratis' constructor already needs this, so it cannot be a field. */
    private StampedRpc rpc() {
        return (StampedRpc) getServer().getRaftServer().getServerRpc();
    }

    @Override
    public GrpcServicesImpl getServerRpc() {
        return rpc().ratis();
    }

    @Override
    public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
            throws RaftLogIOException {
        if (notified) {
            // Ratis hides the response to a notification, but waits for it without a limit before it comes here.
            notified = false;
            rpc().silent().responded(getFollowerId(), Kind.NOTIFICATIONS);
        }
        AppendEntriesRequestProto request = super.newAppendEntriesRequest(callId, heartbeat);
        return request == null
                ? null
                : request.toBuilder()
                        .setServerRequest(rpc().gate().stamped(request.getServerRequest()))
                        .build();
    }

    @Override
    public InstallSnapshotRequestProto newInstallSnapshotNotificationRequest(TermIndex firstAvailable) {
        notified = true;
        rpc().silent().sent(getFollowerId(), Kind.NOTIFICATIONS);
        InstallSnapshotRequestProto request = super.newInstallSnapshotNotificationRequest(firstAvailable);
        return request.toBuilder()
                .setServerRequest(rpc().gate().stamped(request.getServerRequest()))
                .build();
    }

    @Override
    protected boolean divert(AppendEntriesRequestProto request) {
        boolean hasEntries = request.getEntriesCount() > 0;
        FollowerSocket current = socket;
        if (hasEntries && current != null && current.send(request)) {
            used = current;
            return true;
        }
        rpc().silent().sent(getFollowerId(), hasEntries ? Kind.ENTRIES : Kind.HEARTBEATS);
        return false;
    }

    @Override
    protected boolean isBacklogged() {
        FollowerSocket current = socket;
        if (current == null || !current.wasConnected()) {
            return false;
        }
        // A first request that overtook those on gRPC's connection would be rejected.
        return current.equals(used) ? current.isBacklogged() : hasPendingDataRequests();
    }

    @Override
    protected void onGrpcResponse(AppendEntriesReplyProto response) {
        rpc().silent().responded(getFollowerId(), response.getIsHearbeat() ? Kind.HEARTBEATS : Kind.ENTRIES);
        if (!response.getIsHearbeat() && response.getResult() == AppendResult.SUCCESS) {
            connect();
        }
    }

    private void connect() {
        synchronized (sockets) {
            if (socket == null && pauseRounds == 0 && !isStopped) {
                String name = getFollower().getName();
                FollowerSocket next = new FollowerSocket(DaemonThreads.named("raft-send-" + name));
                DaemonThreads.named("raft-responses-" + name)
                        .newThread(() -> runSocket(next))
                        .start();
                socket = next;
                rpc().senders().add(this);
            }
        }
    }

    private void runSocket(FollowerSocket current) {
        try {
            current.run(rpc().address(getFollowerId()), rpc().tls(), divertedResponses());
        } catch (IOException | RuntimeException ended) {
            if (current.neverWorked()) {
                pause("a socket has not worked (" + ended + ")");
            }
        } finally {
            current.close();
            if (current.wasConnected()) {
                forgetPendingRequests();
            }
            synchronized (sockets) {
                socket = null;
            }
        }
    }

    /** Ends a round of about a second. Each group has its own socket, which can die alone. */
    void round(int timeoutRounds) {
        synchronized (sockets) {
            pauseRounds = Math.max(0, pauseRounds - 1);
        }
        FollowerSocket current = socket;
        if (current == null) {
            return;
        }
        if (current.round() > timeoutRounds) {
            // The cause may be a slow disk or link, for which the timeout of gRPC's connection grows.
            pause("its socket has not responded for " + timeoutRounds + " s");
            current.close();
        } else if (getFollower().getLastRpcResponseTime().elapsedTimeMs() > timeoutRounds * 1000L) {
            // The follower may return at another address.
            current.close();
        }
    }

    private void pause(String reason) {
        synchronized (sockets) {
            pauseRounds = PAUSE_ROUNDS;
            if (isStopped || hasReportedFailure) {
                return;
            }
            hasReportedFailure = true;
        }
        SOCKETS.info(
                "{}: entries are sent over gRPC, which takes more CPU time, because {}. A socket is tried again every minute",
                getFollower().getName(),
                reason);
    }

    @Override
    public CompletableFuture<LifeCycle.State> stopAsync() {
        synchronized (sockets) {
            isStopped = true;
        }
        rpc().senders().remove(this);
        FollowerSocket current = socket;
        if (current != null) {
            current.close();
        }
        return super.stopAsync();
    }
}

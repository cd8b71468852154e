package io.millrace.raft.transport;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the peers whose gRPC connections must be replaced.
 *
 * <p>A connection dies without a sign if its peer vanishes or a firewall forgets it. TCP gives up only after a quarter of an hour,
 * and Ratis' timeouts end a request but keep its connection. Pings cannot tell, because earlier versions reject frequent ones. So a
 * peer counts as silent when requests of one kind have had no response for a while. The kinds are counted apart, because
 * heartbeats have a connection of their own, and either connection can die alone. Ratis hides rejections, so they count as silence
 * too; a needless replacement costs only a new handshake.
 *
 * <p>Time is counted in rounds, so that a pause of this process is not held against its peers. Thread-safe; nothing blocks.
 */
final class SilentPeers {
    private static final Logger LOG = LoggerFactory.getLogger(SilentPeers.class);

    /** Entries may be slow only because of a disk or a link, and a replacement sends them again. So their wait doubles up to this factor. */
    private static final int MAX_BACKOFF = 16;

    /** An election abandons the requests that it does not need. So for votes, only the rounds in which one is requested count. */
    private static final int VOTING_ROUNDS = 3;

    /** What a server sends to a peer. */
    enum Kind {
        HEARTBEATS,
        ENTRIES,
        /** They tell a follower to install a checkpoint. */
        NOTIFICATIONS,
        VOTES
    }

    private final int timeoutRounds;
    private final Map<RaftPeerId, Peer> peers = new ConcurrentHashMap<>();

    SilentPeers(int timeoutRounds) {
        this.timeoutRounds = timeoutRounds;
    }

    int timeoutRounds() {
        return timeoutRounds;
    }

    void sent(RaftPeerId peer, Kind kind) {
        peer(peer).sent(kind);
    }

    void responded(RaftPeerId peer, Kind kind) {
        peer(peer).responded(kind);
    }

    /** Ends a round, and returns the peers that have become silent. Their waits begin again with their next requests. */
    List<RaftPeerId> round() {
        List<RaftPeerId> silent = new ArrayList<>();
        peers.forEach((id, peer) -> {
            if (peer.round()) {
                silent.add(id);
            }
        });
        return silent;
    }

    private Peer peer(RaftPeerId id) {
        Peer known = peers.get(id);
        return known != null ? known : peers.computeIfAbsent(id, Peer::new);
    }

    private final class Peer {
        private final RaftPeerId id;

        /** By kind, the rounds that have begun since its first request after the last response; 0 without such a request. */
        private final long[] waits = new long[Kind.values().length];

        private int backoff = 1;
        private boolean askedForVote;
        private boolean reported;

        Peer(RaftPeerId id) {
            this.id = id;
        }

        synchronized void sent(Kind kind) {
            waits[kind.ordinal()] = Math.max(1, waits[kind.ordinal()]);
            askedForVote |= kind == Kind.VOTES;
        }

        synchronized void responded(Kind kind) {
            waits[kind.ordinal()] = 0;
            reported = false;
            if (kind == Kind.ENTRIES) {
                backoff = 1;
                // Votes use the same connection. A distant peer may never respond to one before the election is
                // decided.
                waits[Kind.VOTES.ordinal()] = 0;
            }
        }

        synchronized boolean round() {
            Optional<Kind> overdue =
                    Stream.of(Kind.values()).filter(this::isOverdue).findFirst();
            overdue.ifPresent(this::giveUp);
            for (Kind kind : Kind.values()) {
                if (waits[kind.ordinal()] > 0 && (askedForVote || kind != Kind.VOTES)) {
                    waits[kind.ordinal()]++;
                }
            }
            askedForVote = false;
            return overdue.isPresent();
        }

        private boolean isOverdue(Kind kind) {
            long wait = waits[kind.ordinal()];
            return switch (kind) {
                case HEARTBEATS, NOTIFICATIONS -> wait > timeoutRounds;
                case ENTRIES -> wait > (long) timeoutRounds * backoff;
                case VOTES -> wait > VOTING_ROUNDS && askedForVote;
            };
        }

        private void giveUp(Kind kind) {
            Arrays.fill(waits, 0);
            if (kind == Kind.ENTRIES) {
                backoff = Math.min(MAX_BACKOFF, 2 * backoff);
            }
            if (!reported) {
                reported = true;
                LOG.warn(
                        "Server {} has not responded to Raft's requests ({}), so the connections to it are being replaced",
                        id,
                        kind.name().toLowerCase(Locale.ROOT));
            }
        }
    }
}

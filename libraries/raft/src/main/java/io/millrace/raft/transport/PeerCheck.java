package io.millrace.raft.transport;

import io.millrace.common.id.NodeId;
import java.util.Optional;

/** Decides whose Raft messages reach this server's replicas. Implementations are thread-safe. */
public interface PeerCheck {

    /** Admits every server. */
    PeerCheck NONE = new PeerCheck() {
        @Override
        public String stamp() {
            return "";
        }

        @Override
        public Optional<String> objection(NodeId sender, Optional<String> stamp) {
            return Optional.empty();
        }
    };

    /** Returns the text that this server adds to each of its requests. This must not block. */
    String stamp();

    /**
     * Returns why a request is rejected, if it is.
     *
     * @param stamp empty if the sender runs an earlier version. Only then may this block, and it is called once for a stream.
     */
    Optional<String> objection(NodeId sender, Optional<String> stamp);
}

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
        public Optional<String> objection(NodeId sender, String stamp) {
            return Optional.empty();
        }
    };

    /** Returns the text that this server adds to each of its requests. This must not block. */
    String stamp();

    /** Returns why a request is rejected, if it is. This must not block. */
    Optional<String> objection(NodeId sender, String stamp);
}

package io.millrace.server.identity;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.NodeId;
import io.millrace.common.job.RepeatedWarnings;
import io.millrace.raft.transport.PeerCheck;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rejects the Raft requests of servers of other clusters. Thread-safe. */
public final class RaftCheck implements PeerCheck {

    private static final Logger LOG = LoggerFactory.getLogger(RaftCheck.class);

    private final ServerIdentity identity;
    private final RepeatedWarnings<NodeId> warnings;

    public RaftCheck(ServerIdentity identity, TimeSource time) {
        this.identity = identity;
        warnings = new RepeatedWarnings<>(time);
    }

    @Override
    public String stamp() {
        return identity.stamp().text();
    }

    @Override
    public Optional<String> objection(NodeId sender, String stamp) {
        ClusterStamp own = identity.stamp();
        ClusterStamp theirs = ClusterStamp.parse(stamp);
        if (own.matches(theirs) && !predatesRestore(own, theirs.id())) {
            return Optional.empty();
        }
        String reason =
                sender + " belongs to " + (theirs.id().isEmpty() ? "an unknown cluster" : "cluster " + theirs.id())
                        + ", but the receiver belongs to cluster " + own.id();
        if (warnings.admit(sender)) {
            LOG.warn("The Raft port rejected {}: {}", sender, SafeText.of(reason));
        }
        return Optional.of(reason);
    }

    /** A server may have its ID only in a log that it has yet to replay. A restored cluster begins with a snapshot instead. */
    private static boolean predatesRestore(ClusterStamp own, String id) {
        return id.isEmpty() && !own.provisionalId().isEmpty();
    }
}

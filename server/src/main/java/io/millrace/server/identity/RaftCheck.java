package io.millrace.server.identity;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.SafeText;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.NodeId;
import io.millrace.common.job.RepeatedWarnings;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.proto.internal.v1.IdentifyResponse;
import io.millrace.raft.transport.PeerCheck;
import io.millrace.server.config.ControllerAddress;
import io.millrace.server.config.ServerConfig;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rejects the Raft requests of servers of other clusters. Thread-safe. */
public final class RaftCheck implements PeerCheck {

    private static final Logger LOG = LoggerFactory.getLogger(RaftCheck.class);

    private final ServerIdentity identity;
    private final List<ControllerAddress> controllers;
    private final IdentityProbe probe;
    private final RepeatedWarnings<NodeId> warnings;

    public RaftCheck(ServerConfig config, ServerIdentity identity, Channels channels, TimeSource time) {
        this.identity = identity;
        controllers = config.cluster().controllers();
        probe = new IdentityProbe(config.node().id(), channels);
        warnings = new RepeatedWarnings<>(time);
    }

    @Override
    public String stamp() {
        return identity.stamp().text();
    }

    @Override
    public Optional<String> objection(NodeId sender, Optional<String> stamp) {
        ClusterStamp own = identity.stamp();
        Optional<String> foreign = stamp.isPresent()
                ? stamp.map(ClusterStamp::parse)
                        .filter(theirs -> !own.matches(theirs) || predatesRestore(own, theirs.id()))
                        .map(ClusterStamp::id)
                : ask(sender)
                        .filter(answer -> own.excludes(answer) || predatesRestore(own, answer.getClusterId()))
                        .map(IdentifyResponse::getClusterId);
        return foreign.map(id -> {
            String reason = sender + " belongs to " + (id.isEmpty() ? "an unknown cluster" : "cluster " + id)
                    + ", but the receiver belongs to cluster " + own.id();
            if (warnings.admit(sender)) {
                LOG.warn("The Raft port rejected {}: {}", sender, SafeText.of(reason));
            }
            return reason;
        });
    }

    /** A server may have its ID only in a log that it has yet to replay. A restored cluster begins with a snapshot instead. */
    private static boolean predatesRestore(ClusterStamp own, String id) {
        return id.isEmpty() && !own.provisionalId().isEmpty();
    }

    /** A server of an earlier version that does not tell is admitted, because an upgrade must not stop its groups. */
    private Optional<IdentifyResponse> ask(NodeId sender) {
        return controllers.stream()
                .filter(controller -> controller.id().equals(sender))
                .map(ControllerAddress::grpcEndpoint)
                .findFirst()
                .or(() -> identity.image().node(sender).map(NodeInfo::endpoint))
                .flatMap(endpoint -> probe.ask(endpoint).join())
                .filter(answer -> !answer.equals(IdentityProbe.WILL_NOT_SAY));
    }
}

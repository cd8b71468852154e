package io.millrace.server.identity;

import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.IdentifyResponse;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What follows from the responses of the controllers in a server's settings. Servers of two clusters reject each other anyway, so
 * this only decides which of them stops, and which cluster an empty server joins. In doubt, nobody stops and nobody joins. Pure.
 *
 * @param own what this server says about itself
 * @param listed the IDs in {@code cluster.controllers}
 * @param answers those of the listed controllers that responded, including this server if it is one
 */
record Survey(IdentifyResponse own, Set<NodeId> listed, Map<NodeId, IdentifyResponse> answers) {

    /** Returns the cluster of each controller that belongs to another one. */
    Map<NodeId, String> strangers() {
        return clusters(ClusterStamp.of(own)::excludes);
    }

    /** Returns the cluster of each controller that has one. */
    Map<NodeId, String> clusters() {
        return clusters(answer -> ClusterStamp.isFinal(answer.getClusterId()));
    }

    List<NodeId> silent() {
        return listed.stream().filter(id -> !answers.containsKey(id)).sorted().toList();
    }

    /** Returns whether this server must give way to another cluster. */
    boolean mustStop() {
        return answers.values().stream().filter(ClusterStamp.of(own)::excludes).anyMatch(this::prevails);
    }

    private boolean prevails(IdentifyResponse other) {
        if (own.getEstablished() || hasEstablishedPeer()) {
            // This server was cut off and given up for lost, and the cluster was restored without it.
            return hasMajority(other) && other.getEstablished() && other.getRestoredMillis() > own.getRestoredMillis();
        }
        // A server that runs alone is established too, but not among these controllers.
        boolean wasHereFirst =
                other.getEstablished() && other.getControllersList().equals(own.getControllersList());
        boolean isUnused = own.hasHasStreams() && !own.getHasStreams() && !hasMajority(own);
        return wasHereFirst || hasMajority(other) || (isUnused && other.getHasStreams());
    }

    /** Returns whether this server's cluster is that of the listed controllers. */
    boolean establishes() {
        return ClusterStamp.isFinal(own.getClusterId()) && !mustStop() && (hasMajority(own) || hasEstablishedPeer());
    }

    /** Returns the cluster that an empty server joins. A single controller may have founded a cluster of its own by mistake. */
    Optional<ClusterStamp> choice() {
        boolean unopposed =
                silent().isEmpty() && Set.copyOf(clusters().values()).size() == 1;
        return answers.values().stream()
                .filter(answer -> ClusterStamp.isFinal(answer.getClusterId()) && (unopposed || hasMajority(answer)))
                .map(ClusterStamp::of)
                .findFirst();
    }

    /** Returns whether controllers respond, but none will name its cluster. Registering then succeeds or shows the reason. */
    boolean isFutile() {
        return clusters().isEmpty() && answers.containsValue(IdentityProbe.WILL_NOT_SAY);
    }

    /** Returns whether another process of the same cluster has this server's node.id. */
    boolean isTwin(IdentifyResponse other) {
        return other.getNodeId().equals(own.getNodeId())
                && other.getProcess() != own.getProcess()
                && ClusterStamp.of(own).matches(ClusterStamp.of(other));
    }

    private boolean hasEstablishedPeer() {
        return members(own).anyMatch(IdentifyResponse::getEstablished);
    }

    private boolean hasMajority(IdentifyResponse member) {
        return 2 * members(member).count() > listed.size();
    }

    private Stream<IdentifyResponse> members(IdentifyResponse member) {
        return answers.values().stream().filter(answer -> answer.getClusterId().equals(member.getClusterId()));
    }

    private Map<NodeId, String> clusters(Predicate<IdentifyResponse> selected) {
        Map<NodeId, String> clusters = new TreeMap<>();
        answers.forEach((id, answer) -> {
            if (selected.test(answer)) {
                clusters.put(id, answer.getClusterId());
            }
        });
        return clusters;
    }
}

package io.millrace.server;

import io.grpc.StatusRuntimeException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.feature.ServerLevels;
import io.millrace.common.grpc.Channels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.server.config.ServerConfig;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Stops a rolling upgrade that begins below {@link FeatureLevels#FLOOR} at its first server, whose old version can then start again. */
final class UpgradeCheck {

    private static final long DEADLINE_SECONDS = 3;
    private static final String WAYS = "Either take a backup, stop all servers, and start this version on each, or"
            + " upgrade them one by one to " + FeatureLevels.FLOOR_RELEASE
            + " and run 'millrace cluster finalize-upgrade' first."
            + " See docs/operate/upgrade.md#upgrade-a-cluster-below-level-10";

    private UpgradeCheck() {}

    /**
     * Asks the other controllers, which must happen before any store is opened. This blocks for a few seconds if one hangs.
     *
     * @throws StartException if they run a cluster below the floor
     */
    static void run(ServerConfig config, Channels channels) {
        Map<NodeId, ServerLevels.Replica> others = new TreeMap<>();
        config.cluster()
                .controllers()
                .forEach(it -> others.put(it.id(), new ServerLevels.Replica(it.grpcEndpoint(), GroupId.METADATA)));
        others.remove(config.node().id());
        Map<NodeId, Integer> running = new ServerLevels(channels).ask(others).join();
        if (running.values().stream().allMatch(level -> level > FeatureLevels.FLOOR)) {
            return;
        }
        Optional<Integer> level = others.entrySet().stream()
                .filter(other -> running.containsKey(other.getKey()))
                .flatMap(other -> clusterLevel(channels, other.getValue().endpoint()))
                .findFirst();
        SortedMap<NodeId, Integer> old = ServerLevels.belowFloor(running);
        // An old server that has strayed into a raised cluster stops by itself.
        if (level.map(known -> known < FeatureLevels.FLOOR).orElse(!old.isEmpty())) {
            throw new StartException("This version cannot join a running cluster below feature level "
                    + FeatureLevels.FLOOR + ", but "
                    + (old.isEmpty() ? "this one has level " + level.orElseThrow() : ServerLevels.describe(old))
                    + ". The data of this server is unchanged. " + WAYS);
        }
    }

    /** Says why a server with such metadata serves nothing. It may have started before the old servers did. */
    static Optional<String> obstacle(ClusterInfo cluster) {
        return cluster.isBelowFloor()
                ? Optional.of("the cluster has feature level " + cluster.featureLevel() + ", and is raised to "
                        + FeatureLevels.FLOOR + " when a majority of the controllers runs this version and no server"
                        + " runs an older one. " + WAYS)
                : Optional.empty();
    }

    /** The result is empty while the controllers have no leader. */
    private static Stream<Integer> clusterLevel(Channels channels, String endpoint) {
        try {
            return Stream.of(AdminServiceGrpc.newBlockingStub(channels.to(endpoint))
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .clusterStatus(ClusterStatusRequest.getDefaultInstance())
                    .getFeatureLevel());
        } catch (StatusRuntimeException e) {
            return Stream.empty();
        }
    }
}

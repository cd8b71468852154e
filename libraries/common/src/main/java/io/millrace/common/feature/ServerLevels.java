package io.millrace.common.feature;

import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.DescribeReplicaRequest;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/** Asks servers for the highest feature level that their versions support, with a call that every release has. Thread-safe. */
public final class ServerLevels {

    private static final long DEADLINE_SECONDS = 3;

    private final Channels channels;

    /**
     * Where to ask. A server names its level only in the description of a replica that it holds.
     *
     * @param endpoint the server's gRPC endpoint
     * @param group a replica group of that server
     */
    public record Replica(String endpoint, GroupId group) {}

    /** Creates an instance that calls over channels that carry the cluster's secret. */
    public ServerLevels(Channels channels) {
        this.channels = channels;
    }

    /** Returns the level of each server that names one within three seconds. The future does not fail. */
    public CompletableFuture<Map<NodeId, Integer>> ask(Map<NodeId, Replica> servers) {
        Map<NodeId, Integer> levels = new ConcurrentHashMap<>();
        return CompletableFuture.allOf(servers.entrySet().stream()
                        .map(server -> ask(server.getValue()).thenAccept(level -> {
                            if (level > 0) {
                                levels.put(server.getKey(), level);
                            }
                        }))
                        .toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> levels);
    }

    /** Returns the servers that cannot run at {@link FeatureLevels#FLOOR}. */
    public static SortedMap<NodeId, Integer> belowFloor(Map<NodeId, Integer> levels) {
        SortedMap<NodeId, Integer> old = new TreeMap<>(levels);
        old.values().removeIf(level -> level >= FeatureLevels.FLOOR);
        return old;
    }

    /** Names servers and their levels in a clause. */
    public static String describe(SortedMap<NodeId, Integer> levels) {
        return levels.entrySet().stream()
                .map(server -> server.getKey() + " runs a version of level " + server.getValue())
                .collect(Collectors.joining(", and "));
    }

    private CompletableFuture<Integer> ask(Replica replica) {
        return Reply.<DescribeReplicaResponse>to(reply -> CheckpointServiceGrpc.newStub(channels.to(replica.endpoint()))
                        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                        .describeReplica(
                                DescribeReplicaRequest.newBuilder()
                                        .setGroup(replica.group().value())
                                        .build(),
                                reply))
                .handle((response, silence) -> silence == null ? response.getFeatureLevel() : 0);
    }
}

package io.millrace.controller.process;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.calls.GroupEndpoints;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * {@link ShardEnds} over NodeService. A sealed shard never changes, so any replica that has applied the seal knows its
 * end, whereas only the leader knows that of an open shard. The members of a group are asked in turn, beginning with its leader. Thread-safe.
 */
public final class GrpcShardEnds implements ShardEnds {
    private static final long TIMEOUT_SECONDS = 3;
    private static final int MAX_SHARDS_PER_CALL = 10_000;

    private final Channels channels;
    private final GroupEndpoints members;
    private final boolean open;

    private GrpcShardEnds(Channels channels, GroupEndpoints members, boolean open) {
        this.channels = channels;
        this.members = members;
        this.open = open;
    }

    public static ShardEnds ofSealed(Channels channels, GroupEndpoints members) {
        return new GrpcShardEnds(channels, members, false);
    }

    public static ShardEnds ofOpen(Channels channels, GroupEndpoints members) {
        return new GrpcShardEnds(channels, members, true);
    }

    @Override
    public CompletableFuture<Map<Integer, Long>> of(List<ShardInfo> shards) {
        Map<Integer, Long> ends = new ConcurrentHashMap<>();
        List<CompletableFuture<?>> calls = new ArrayList<>();
        shards.stream().collect(Collectors.groupingBy(ShardInfo::group)).forEach((group, all) -> {
            for (int from = 0; from < all.size(); from += MAX_SHARDS_PER_CALL) {
                List<ShardInfo> part = all.subList(from, Math.min(all.size(), from + MAX_SHARDS_PER_CALL));
                calls.add(ask(group, part, members.of(group)).thenAccept(ends::putAll));
            }
        });
        return CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new))
                .thenApply(done -> new TreeMap<>(ends));
    }

    private CompletableFuture<Map<Integer, Long>> ask(GroupId group, List<ShardInfo> shards, Deque<String> endpoints) {
        String endpoint = endpoints.poll();
        if (endpoint == null) {
            return CompletableFuture.failedFuture(new MillraceException(
                    open ? ErrorCode.NO_LEADER : ErrorCode.UNAVAILABLE,
                    open
                            ? "No leader of " + group
                                    + " reports where its shards end. Try again, or start at a time instead of LATEST."
                            : "no replica of " + group + " reports where its sealed shards end"));
        }
        MeasureShardsRequest.Builder request = MeasureShardsRequest.newBuilder()
                .setGroup(group.value())
                .setEndsOnly(true)
                .setLeaderOnly(open);
        shards.forEach(shard -> request.addPositions(ShardPosition.newBuilder().setShardUid(shard.uid())));
        return Reply.<MeasureShardsResponse>to(reply -> NodeServiceGrpc.newStub(channels.to(endpoint))
                        .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .measureShards(request.build(), reply))
                .handle((response, failure) -> failure == null ? ends(shards, response) : Map.<Integer, Long>of())
                .thenCompose(ends -> ends.size() == shards.size()
                        ? CompletableFuture.completedFuture(ends)
                        : ask(group, shards, endpoints));
    }

    private Map<Integer, Long> ends(List<ShardInfo> shards, MeasureShardsResponse response) {
        Map<Long, Integer> numbers = shards.stream()
                .collect(Collectors.toMap(ShardInfo::uid, shard -> shard.id().number()));
        return response.getShardsList().stream()
                .filter(measure -> open || measure.getSealed())
                .collect(Collectors.toMap(measure -> numbers.get(measure.getShardUid()), ShardMeasure::getNextOffset));
    }
}

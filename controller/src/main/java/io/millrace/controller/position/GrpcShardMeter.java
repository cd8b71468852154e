package io.millrace.controller.position;

import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.calls.GroupEndpoints;
import io.millrace.controller.group.lag.ShardMeter;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.group.state.LeasePosition.Processed;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * {@link ShardMeter} over NodeService. A leader knows every acknowledged record, so the members are asked which of them leads,
 * those first that others name; when none does, the first one that has answered so tells what it knows, which may be a few
 * records less: that there are none is not taken from it. Thread-safe.
 */
public final class GrpcShardMeter implements ShardMeter {

    private static final long DEADLINE_SECONDS = 5;

    private final Channels channels;
    private final GroupEndpoints members;

    /**
     * A meter.
     *
     * @param image latest metadata
     * @param leaders leader of a group, as far as known
     */
    public GrpcShardMeter(
            Channels channels, Supplier<MetadataImage> image, Function<GroupId, Optional<NodeId>> leaders) {
        this.channels = channels;
        members = new GroupEndpoints(image, leaders);
    }

    @Override
    public void measure(GroupId group, Map<Long, LeasePosition> positions, Consumer<Map<Long, Measure>> answer) {
        MeasureShardsRequest.Builder request = MeasureShardsRequest.newBuilder().setGroup(group.value());
        positions.forEach((shard, position) -> request.addPositions(position(shard, position)));
        new Call(request.build(), answer).askLeader(members.of(group));
    }

    @Override
    public void measureShares(
            GroupId group, String name, List<KafkaOffsetState> starts, Consumer<Map<Long, Measure>> answer) {
        new Call(
                        MeasureShardsRequest.newBuilder()
                                .setGroup(group.value())
                                .setShareGroup(name)
                                .addAllShareStarts(starts)
                                .build(),
                        answer)
                .askLeader(members.of(group));
    }

    /** Returns the UIDs of a group's shards in which a transaction is open, or none if the group has no leader. */
    public CompletableFuture<Set<Long>> shardsOfTransaction(int group, long number) {
        CompletableFuture<Set<Long>> shards = new CompletableFuture<>();
        MeasureShardsRequest request = MeasureShardsRequest.newBuilder()
                .setGroup(group)
                .setOpenTransaction(number)
                .build();
        new Call(request, found -> shards.complete(found.keySet())).askLeader(members.of(new GroupId(group)));
        return shards;
    }

    private static ShardPosition position(long shard, LeasePosition position) {
        ShardPosition.Builder proto = ShardPosition.newBuilder().setShardUid(shard);
        if (position instanceof LeasePosition.AtTimestamp at) {
            return proto.setTimestampMillis(at.millis()).build();
        }
        if (position instanceof Processed processed) {
            return proto.setOffset(processed.nextOffset()).build();
        }
        return proto.setOffset(0).build();
    }

    /** One measuring of a group: a member at a time, each with its own deadline. */
    private final class Call {

        private final MeasureShardsRequest request;
        private final Consumer<Map<Long, Measure>> answer;
        private final Deque<String> followers = new ArrayDeque<>();

        Call(MeasureShardsRequest request, Consumer<Map<Long, Measure>> answer) {
            this.request = request;
            this.answer = answer;
        }

        void askLeader(Deque<String> endpoints) {
            String endpoint = endpoints.poll();
            if (endpoint == null) {
                askFollower();
                return;
            }
            send(endpoint, request.toBuilder().setLeaderOnly(true).build(), answer, failure -> {
                if (failure.code().deniesLeadership()) {
                    followers.add(endpoint);
                    // Another member may be silent, and asking it first would cost its whole deadline.
                    failure.leaderEndpoint().filter(endpoints::remove).ifPresent(endpoints::addFirst);
                }
                askLeader(endpoints);
            });
        }

        private void askFollower() {
            String endpoint = followers.poll();
            if (endpoint == null) {
                answer.accept(Map.of());
                return;
            }
            send(endpoint, request, known -> answer.accept(withRecords(known)), failure -> askFollower());
        }

        private void send(
                String endpoint,
                MeasureShardsRequest asked,
                Consumer<Map<Long, Measure>> answered,
                Consumer<MillraceException> failed) {
            Reply<MeasureShardsResponse> reply = Reply.to(call -> NodeServiceGrpc.newStub(channels.to(endpoint))
                    .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                    .measureShards(asked, call));
            var unused = reply.whenComplete((response, failure) -> {
                if (failure == null) {
                    answered.accept(measures(response));
                } else {
                    failed.accept(GrpcErrors.fromStatus(failure));
                }
            });
        }
    }

    private static Map<Long, Measure> withRecords(Map<Long, Measure> measures) {
        Map<Long, Measure> some = new HashMap<>(measures);
        some.values().removeIf(measure -> measure.records() == 0);
        return some;
    }

    private static Map<Long, Measure> measures(MeasureShardsResponse response) {
        Map<Long, Measure> measures = new HashMap<>();
        for (ShardMeasure shard : response.getShardsList()) {
            measures.put(
                    shard.getShardUid(),
                    new Measure(
                            shard.getOffset(),
                            shard.getNextOffset(),
                            shard.getHiddenOffsets(),
                            shard.getArrivalMillis(),
                            shard.getBytesPerRecord(),
                            shard.hasStableOffset() && shard.getOffset() == shard.getStableOffset()
                                    ? shard.getOldestTransaction().getNumber()
                                    : 0,
                            shard.hasShare() ? Optional.of(shard.getShare()) : Optional.empty()));
        }
        return measures;
    }
}

package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.ExplainGroupRequest;
import io.millrace.proto.api.v1.ExplainGroupResponse;
import io.millrace.proto.api.v1.GroupLagRequest;
import io.millrace.proto.api.v1.GroupLagResponse;
import io.millrace.proto.api.v1.GroupPartition;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupState;
import io.millrace.proto.api.v1.GroupStream;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.GroupWorker;
import io.millrace.proto.api.v1.LeaseFailure;
import io.millrace.proto.api.v1.LeaseState;
import io.millrace.proto.api.v1.ShardExplanation;
import io.millrace.proto.api.v1.ShardLag;
import io.millrace.proto.api.v1.ShareCounts;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The consumer groups, and one of them. */
final class GroupPages {

    private static final Set<LeaseState> OVER = Set.of(LeaseState.LEASE_FINISHED, LeaseState.LEASE_BEFORE_START);
    private static final int MAX_SHARDS = 200;
    private static final int MAX_WORKERS = 200;

    private GroupPages() {}

    /** Groups whose names, or whose streams' names, contain a text. */
    static ObjectNode list(Visible visible, String text, int most) {
        String wanted = text.toLowerCase(Locale.ROOT);
        List<GroupSummary> named = visible.groups().stream()
                .filter(group -> Stream.concat(Stream.of(group.getGroupName()), group.getStreamNamesList().stream())
                        .anyMatch(name -> name.toLowerCase(Locale.ROOT).contains(wanted)))
                .toList();
        List<GroupSummary> matching = named.stream().filter(visible::isListed).toList();
        ObjectNode json = Json.object();
        json.put("mayListGroups", visible.rights().mayListGroups());
        json.put("hidden", named.size() - matching.size());
        json.put("all", visible.groups().size());
        json.put("matching", matching.size());
        json.set("groups", Json.array(matching.stream().limit(most).toList(), group -> summary(group, visible)));
        return json;
    }

    static ObjectNode summary(GroupSummary group, Visible visible) {
        ObjectNode json = Json.object()
                .put("name", group.getGroupName())
                .put("state", group.getState().name())
                .put("internal", visible.internal().hasGroup(group.getGroupName()))
                .put("kafkaProtocol", group.getKafkaProtocol())
                .put("workers", group.getWorkerCount())
                .put("held", group.getHeldLeaseCount())
                .put("unheld", group.getUnheldLeaseCount())
                .put("failing", group.getFailingLeaseCount());
        json.set("streams", Json.texts(group.getStreamNamesList()));
        visible.lag(group.getGroupName()).ifPresent(lag -> json.set("lag", lag(lag)));
        return json;
    }

    static ObjectNode lag(Snapshot.Lag lag) {
        return Json.object()
                .put("records", lag.records())
                .put("bytes", lag.bytes())
                .put("millis", lag.millis())
                .put("recordsPerSecond", Json.rounded(lag.recordsPerSecond()))
                .put("incomingPerSecond", Json.rounded(lag.incomingPerSecond()))
                .put("drainMillis", lag.drainMillis());
    }

    private record Row(Optional<ShardLag> lag, Optional<ShardExplanation> why) {

        long millis() {
            return lag.map(ShardLag::getMillisBehind).orElse(0L);
        }

        Optional<LeaseFailure> failure() {
            return why.filter(ShardExplanation::hasFailure).map(ShardExplanation::getFailure);
        }

        boolean isOver() {
            return why.map(shard -> OVER.contains(shard.getState())).orElse(false);
        }
    }

    /** All about one group: its workers, and shard by shard how far it is and why not further. */
    static ObjectNode group(Visible visible, String name) {
        DescribeGroupResponse group = visible.look(
                GroupServiceGrpc.getDescribeGroupMethod(),
                DescribeGroupRequest.newBuilder().setGroupName(name).build());
        Optional<GroupLagResponse> lag = visible.lookIfAllowed(
                GroupServiceGrpc.getGroupLagMethod(),
                GroupLagRequest.newBuilder().setGroupName(name).build());
        Optional<ExplainGroupResponse> why = visible.lookIfAllowed(
                GroupServiceGrpc.getExplainGroupMethod(),
                ExplainGroupRequest.newBuilder().setGroupName(name).build());
        ObjectNode json = summary(group.getSummary(), visible);
        json.set("may", visible.rights().onGroup(name));
        json.put("createdMillis", group.getSummary().getCreatedMillis());
        json.put("failoverMillis", group.getFailoverMillis());
        lag.ifPresent(known -> {
            json.set("lag", lag(Snapshot.Lag.of(known)));
            json.set("problems", Json.texts(known.getProblemsList()));
        });
        json.set("reads", Json.array(group.getStreamsList(), GroupPages::start));
        json.set(
                "workersList",
                Json.array(group.getWorkersList().stream().limit(MAX_WORKERS).toList(), GroupPages::worker));
        List<Row> rows = rows(lag, why);
        json.put("allShards", rows.size());
        json.set("shards", Json.array(rows.stream().limit(MAX_SHARDS).toList(), GroupPages::shard));
        addPartitions(json, lag.map(GroupLagResponse::getPartitionsList).orElse(group.getPartitionsList()));
        if (!group.getSummary().getKafkaProtocol().isEmpty()
                && group.getSummary().getState() == GroupState.GROUP_BALANCING) {
            rows.stream()
                    .flatMap(row -> row.why().stream())
                    .findFirst()
                    .ifPresent(shard -> json.put(
                            "rebalance",
                            "For " + shard.getShardId() + " of " + shard.getStreamName() + ", " + shard.getReason()
                                    + "."));
        }
        return json;
    }

    /** If there are too many, the page gets those with the oldest unread records. */
    private static void addPartitions(ObjectNode json, List<GroupPartition> partitions) {
        Comparator<GroupPartition> byAge =
                Comparator.comparingLong(partition -> partition.getLag().getMillisBehind());
        List<GroupPartition> shown = partitions.size() <= MAX_SHARDS
                ? partitions
                : partitions.stream().sorted(byAge.reversed()).limit(MAX_SHARDS).toList();
        json.put("allPartitions", partitions.size());
        json.set("partitions", Json.array(shown, GroupPages::partition));
    }

    /** Offsets are strings, because JavaScript rounds large numbers. */
    private static ObjectNode partition(GroupPartition partition) {
        ObjectNode json = Json.object()
                .put("stream", partition.getStreamName())
                .put("number", partition.getPartition())
                .put("worker", partition.getWorkerId());
        if (!partition.getOrderNote().isEmpty()) {
            json.put("orderNote", partition.getOrderNote());
        }
        if (partition.hasCommittedOffset()) {
            json.put("offset", Long.toString(partition.getCommittedOffset()));
        }
        if (partition.hasShare()) {
            ShareCounts share = partition.getShare();
            json.put("locked", share.getLockedRecords())
                    .put("rejected", share.getRejectedRecords())
                    .put("exhausted", share.getExhaustedRecords())
                    .put("expired", share.getExpiredOffsets())
                    .put("pendingDeadLetters", share.getPendingDeadLetters());
        }
        if (partition.hasLag()) {
            json.put("end", Long.toString(partition.getLag().getEndOffset()))
                    .put("records", partition.getLag().getRecordsBehind())
                    .put("millis", partition.getLag().getMillisBehind());
        }
        return json;
    }

    /** Shards that are still read, the failing ones first, and then those that are furthest behind. */
    private static List<Row> rows(Optional<GroupLagResponse> lag, Optional<ExplainGroupResponse> why) {
        Map<String, ShardLag> lags = lag.map(GroupLagResponse::getShardsList).orElse(List.of()).stream()
                .collect(Collectors.toMap(
                        shard -> shard.getStreamName() + "/" + shard.getShardId(), Function.identity()));
        Stream<Row> rows = why.isPresent()
                ? why.get().getShardsList().stream()
                        .map(shard -> new Row(
                                Optional.ofNullable(lags.get(shard.getStreamName() + "/" + shard.getShardId())),
                                Optional.of(shard)))
                : lags.values().stream().map(shard -> new Row(Optional.of(shard), Optional.empty()));
        return rows.filter(row -> !row.isOver())
                .sorted(Comparator.comparing((Row row) -> row.failure().isPresent())
                        .thenComparingLong(Row::millis)
                        .reversed())
                .toList();
    }

    private static ObjectNode start(GroupStream stream) {
        return Json.object()
                .put("stream", stream.getStreamName())
                .put("from", stream.getStart().getType().name())
                .put("millis", stream.getStart().getTimestampMillis());
    }

    private static ObjectNode worker(GroupWorker worker) {
        return Json.object()
                .put("id", worker.getWorkerId())
                .put("host", worker.getHost())
                .put("leases", worker.getLeaseCount())
                .put("heardMillis", worker.getMillisSinceHeartbeat())
                .put("connected", worker.getConnected());
    }

    private static ObjectNode shard(Row row) {
        ObjectNode json = Json.object();
        row.why()
                .ifPresent(shard -> json.put("stream", shard.getStreamName())
                        .put("shard", shard.getShardId())
                        .put("worker", shard.getWorkerId())
                        .put("state", shard.getState().name())
                        .put("why", shard.getReason()));
        row.failure()
                .ifPresent(failure -> json.putObject("failure")
                        .put("sequenceNumber", failure.getSequenceNumber())
                        .put("retrying", failure.getRetrying()));
        row.lag().ifPresent(shard -> {
            json.put("stream", shard.getStreamName())
                    .put("shard", shard.getShardId())
                    .put("worker", shard.getWorkerId());
            if (shard.getKnown()) {
                json.put("records", shard.getRecordsBehind()).put("millis", shard.getMillisBehind());
            }
        });
        return json;
    }
}

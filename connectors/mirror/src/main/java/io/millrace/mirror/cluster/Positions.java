package io.millrace.mirror.cluster;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.function.Functions;
import io.millrace.common.id.ShardId;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.ClusterGroupConfigs;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.DescribeTableRequest;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.LeaseDescription;
import io.millrace.proto.api.v1.LeasePosition;
import io.millrace.proto.api.v1.ListGroupsRequest;
import io.millrace.proto.api.v1.ListGroupsResponse;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.ProcessedRecord;
import io.millrace.proto.api.v1.ShardEnd;
import io.millrace.proto.api.v1.StreamLayout;
import io.millrace.proto.api.v1.TableDescription;
import io.millrace.proto.api.v1.TableServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Copies the positions of Kafka groups, consumer groups and KCL applications, as far as the copies have come. A group that runs
 * at the destination is left alone. An instance serves one pass, on one thread.
 */
final class Positions {
    private static final int MAX_OFFSETS = 500;
    private static final LeasePosition END = LeasePosition.newBuilder()
            .setShardEnd(ShardEnd.getDefaultInstance())
            .build();

    private final ClusterCalls source;
    private final ClusterCalls destination;
    private final Map<String, String> kclStreams;
    private final Map<String, StreamState> copies = new TreeMap<>();

    Positions(Site source, Site destination, Map<String, String> kclStreams, List<StreamState> copies) {
        this.source = source.calls();
        this.destination = destination.calls();
        this.kclStreams = kclStreams;
        copies.forEach(copy -> this.copies.put(copy.name(), copy));
    }

    /** Returns why positions could not be copied, by stream. A transient failure is thrown. */
    Map<String, String> copy(GroupConfigMirror configs, Consumer<String> notices) {
        List<GroupSummary> own = groups(destination);
        List<GroupSummary> originals = groups(source);
        configs.copy(originals, own, copies.keySet(), notices);
        Set<String> running = own.stream()
                .filter(group -> group.getWorkerCount() > 0 || group.getHeldLeaseCount() > 0)
                .map(GroupSummary::getGroupName)
                .collect(Collectors.toSet());
        Map<String, String> problems = new TreeMap<>();
        for (GroupSummary group : originals) {
            String name = group.getGroupName();
            List<String> streams =
                    kclStreams.containsKey(name) ? List.of(kclStreams.get(name)) : group.getStreamNamesList();
            List<StreamState> read = streams.stream()
                    .filter(copies::containsKey)
                    .map(stream -> Objects.requireNonNull(copies.get(stream)))
                    .toList();
            boolean kafka = !group.getKafkaProtocol().isEmpty();
            if (streams.isEmpty() && !kafka) {
                notices.accept("The checkpoints of KCL application " + name
                        + " are not copied, because its stream is not known. Add --kcl-stream " + name + "=STREAM.");
            }
            if (read.isEmpty()
                    || (!kafka && (name.startsWith(Functions.GROUP_PREFIX) || name.startsWith(Deliveries.group(""))))) {
                continue;
            }
            if (running.contains(name)) {
                notices.accept("The positions of group " + name + " are not copied while it runs in this cluster.");
                continue;
            }
            try {
                if (group.getKafkaProtocol().equals("share")) {
                    ClusterGroupConfigs.store(destination, name, ClusterGroupConfigs.read(source, name));
                    copyOffsets(name, true, read);
                    notices.accept(
                            "Share group " + name
                                    + " is copied with its start offsets. After a promotion, it gets all later records, even those that it has acknowledged.");
                } else if (kafka) {
                    copyOffsets(name, false, read);
                } else {
                    table(group)
                            .ifPresentOrElse(
                                    table -> new LeaseTableCopy(source, destination, table, read).copy(),
                                    () -> copyCheckpoints(name, read));
                }
            } catch (MillraceException e) {
                if (ClusterCalls.isTransient(e)) {
                    throw e;
                }
                read.forEach(copy -> problems.put(
                        copy.name(), "The positions of group " + name + " cannot be copied: " + e.getMessage()));
            }
        }
        return problems;
    }

    private static List<GroupSummary> groups(ClusterCalls cluster) {
        List<GroupSummary> groups = new ArrayList<>();
        ListGroupsResponse page;
        do {
            page = cluster.call(
                    GroupServiceGrpc.getListGroupsMethod(),
                    ListGroupsRequest.newBuilder()
                            .setLimit(1000)
                            .setExclusiveStartGroupName(
                                    groups.isEmpty()
                                            ? ""
                                            : groups.get(groups.size() - 1).getGroupName())
                            .build());
            groups.addAll(page.getGroupsList());
        } while (page.getHasMoreGroups());
        return groups;
    }

    /** A KCL application is listed as a group with the name and creation time of its table. */
    private Optional<CreateTableRequest> table(GroupSummary group) {
        if (group.getGroupName().length() < 3) {
            return Optional.empty();
        }
        return source.find(
                        TableServiceGrpc.getDescribeTableMethod(),
                        DescribeTableRequest.newBuilder()
                                .setTableName(group.getGroupName())
                                .build())
                .filter(table -> table.getCreatedMillis() == group.getCreatedMillis())
                .map(TableDescription::getTable);
    }

    private void copyOffsets(String group, boolean share, List<StreamState> read) {
        Map<String, Map<Integer, Long>> ends =
                read.stream().collect(Collectors.toMap(StreamState::name, StreamState::partitionEnds));
        FetchOffsetsRequest fetch = FetchOffsetsRequest.newBuilder()
                .setGroupName(group)
                .addAllTopicNames(ends.keySet())
                .setEpoch(-1)
                .setShare(share)
                .build();
        Map<String, Long> stored = new HashMap<>();
        destination
                .call(KafkaGroupServiceGrpc.getFetchOffsetsMethod(), fetch)
                .getOffsetsList()
                .forEach(offset -> stored.put(partition(offset), offset.getOffset()));
        List<KafkaOffset> changes = new ArrayList<>();
        FetchOffsetsResponse original = source.call(KafkaGroupServiceGrpc.getFetchOffsetsMethod(), fetch);
        if (original.getUnstableCount() > 0) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "The leader of " + partition(original.getUnstable(0))
                            + " has not reported the progress of share group " + group + ".");
        }
        for (KafkaOffset offset : original.getOffsetsList()) {
            Long end = ends.getOrDefault(offset.getTopicName(), Map.of()).get(offset.getPartition());
            long present = stored.getOrDefault(partition(offset), -1L);
            // An offset moves back only if the source's has, and not because another copier has come further.
            if (end != null && (Math.min(offset.getOffset(), end) > present || offset.getOffset() < present)) {
                changes.add(offset.toBuilder()
                        .setOffset(Math.min(offset.getOffset(), end))
                        .setLeaderEpoch(-1)
                        .setStreamUid(copy(offset.getTopicName()).getStreamUid())
                        .build());
            }
        }
        Set<String> replaced = changes.stream()
                .map(KafkaOffset::getTopicName)
                .distinct()
                .filter(this::isReplacedAtTheSource)
                .collect(Collectors.toSet());
        changes.removeIf(offset -> replaced.contains(offset.getTopicName()));
        for (int from = 0; from < changes.size(); from += MAX_OFFSETS) {
            KafkaGroupResponse response = destination.call(
                    KafkaGroupServiceGrpc.getCommitOffsetsMethod(),
                    CommitOffsetsRequest.newBuilder()
                            .setGroupName(group)
                            .setGeneration(-1)
                            .setShare(share)
                            .addAllOffsets(changes.subList(from, Math.min(changes.size(), from + MAX_OFFSETS)))
                            .build());
            Optional<String> rejection = response.hasError()
                    ? Optional.of(response.getError().getMessage())
                    : response.getResultsList().stream()
                            .filter(result -> !result.equals("NONE"))
                            .findFirst();
            if (rejection.isPresent()) {
                throw new MillraceException(ErrorCode.RESOURCE_IN_USE, rejection.get());
            }
        }
    }

    private StreamLayout copy(String stream) {
        return Objects.requireNonNull(copies.get(stream)).layout();
    }

    /** Positions are read by name, so this is asked after they were read. The next step of the copy reports the problem. */
    private boolean isReplacedAtTheSource(String stream) {
        return new Site(source)
                .find(stream)
                .filter(original -> Histories.areRelated(original, copy(stream)))
                .isEmpty();
    }

    private static String partition(KafkaOffset offset) {
        return offset.getTopicName() + "/" + offset.getPartition();
    }

    private void copyCheckpoints(String name, List<StreamState> read) {
        DescribeGroupResponse group = source.call(
                GroupServiceGrpc.getDescribeGroupMethod(),
                DescribeGroupRequest.newBuilder().setGroupName(name).build());
        for (StreamState copy : read) {
            Map<Integer, LeaseDescription> leases = group.getLeasesList().stream()
                    .filter(lease -> lease.getStreamName().equals(copy.name()))
                    .collect(Collectors.toMap(
                            lease -> ShardId.parse(lease.getShardId()).number(), lease -> lease));
            if (leases.isEmpty() || isReplacedAtTheSource(copy.name())) {
                continue;
            }
            ImportCheckpointsRequest.Builder request =
                    ImportCheckpointsRequest.newBuilder().setGroupName(name);
            group.getStreamsList().stream()
                    .filter(stream -> stream.getStreamName().equals(copy.name()))
                    .forEach(request::setStream);
            for (int shard : copy.shards().keySet()) {
                // A shard that has expired at the source has nothing left for the group.
                LeaseDescription lease = leases.getOrDefault(
                        shard, LeaseDescription.newBuilder().setCheckpoint(END).build());
                reached(copy, shard, lease.getCheckpoint())
                        .ifPresent(position -> request.addCheckpointsBuilder()
                                .setShardNumber(shard)
                                .setPosition(position)
                                .setBeforeStart(lease.getEpoch() == 0));
            }
            destination.call(MirrorStreamServiceGrpc.getImportCheckpointsMethod(), request.build());
        }
    }

    /** Returns a checkpoint, or the copy's last offset if that comes first. It is empty if nothing of the copy was processed. */
    private static Optional<LeasePosition> reached(StreamState copy, int shard, LeasePosition checkpoint) {
        if (!checkpoint.hasRecord() && !checkpoint.hasShardEnd()) {
            return Optional.empty();
        }
        if (checkpoint.hasRecord()
                ? copy.hasReached(shard, checkpoint.getRecord().getSequenceNumber())
                : copy.shard(shard).getClosed()) {
            return Optional.of(checkpoint);
        }
        return copy.last(shard)
                .map(last -> LeasePosition.newBuilder()
                        .setRecord(ProcessedRecord.newBuilder().setSequenceNumber(last))
                        .build());
    }
}

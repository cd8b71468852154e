package io.millrace.mirror.cluster;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.function.Functions;
import io.millrace.common.id.ShardId;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.ClusterGroupConfigs;
import io.millrace.proto.api.v1.Attributes;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.CopyFence;
import io.millrace.proto.api.v1.CreateTableRequest;
import io.millrace.proto.api.v1.DeleteOffsetsRequest;
import io.millrace.proto.api.v1.DescribeGroupRequest;
import io.millrace.proto.api.v1.DescribeGroupResponse;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.GroupServiceGrpc;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ImportCheckpointsRequest;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaOffset;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.LeaseDescription;
import io.millrace.proto.api.v1.LeasePosition;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.ProcessedRecord;
import io.millrace.proto.api.v1.ShardEnd;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The positions of Kafka groups, consumer groups and KCL applications, as the source had them at one time. They are stored later, when
 * the copies have the records that precede them ({@link HeldPositions}). The destination's {@link OwnGroups} are left
 * alone. One thread.
 */
final class Positions {
    private static final LeasePosition END = LeasePosition.newBuilder()
            .setShardEnd(ShardEnd.getDefaultInstance())
            .build();

    private final ClusterCalls source;
    private final ClusterCalls destination;
    private final boolean last;
    private final Map<String, String> kclStreams;
    private final Map<String, StreamLayout> layouts = new TreeMap<>();
    private final List<GroupSummary> originals;
    private final List<Group> groups = new ArrayList<>();
    private final List<String> remarks = new ArrayList<>();

    /** @param store stores the group's positions in the copies of its streams */
    private record Group(String name, List<String> streams, BiConsumer<List<StreamState>, CopiedPositions> store) {}

    /**
     * Reads the positions in the sources of some copies. A transient failure is thrown.
     *
     * @param last whether these are the final positions of a planned promotion
     */
    Positions(Site source, Site destination, Map<String, String> kclStreams, List<StreamState> copies, boolean last) {
        this.last = last;
        this.kclStreams = kclStreams;
        this.source = source.calls();
        this.destination = destination.calls();
        copies.forEach(copy -> layouts.put(copy.name(), copy.layout()));
        originals = source.groups();
        for (GroupSummary group : originals) {
            String name = group.getGroupName();
            List<String> read = streamsOf(group, kclStreams).stream()
                    .filter(layouts::containsKey)
                    .toList();
            boolean kafka = !group.getKafkaProtocol().isEmpty();
            if (!read.isEmpty()
                    && (kafka || !(name.startsWith(Functions.GROUP_PREFIX) || name.startsWith(Deliveries.group(""))))) {
                groups.add(new Group(name, read, read(group, read)));
            }
        }
    }

    /** Returns the streams that a group reads, as far as they are known. */
    static List<String> streamsOf(GroupSummary group, Map<String, String> kclStreams) {
        String given = kclStreams.get(group.getGroupName());
        return given == null ? group.getStreamNamesList() : List.of(given);
    }

    boolean isEmpty() {
        return groups.isEmpty();
    }

    /** A lasting failure is reported only when the positions are stored, because the group may then run at the destination. */
    private BiConsumer<List<StreamState>, CopiedPositions> read(GroupSummary group, List<String> streams) {
        String name = group.getGroupName();
        try {
            if (!group.getKafkaProtocol().isEmpty()) {
                return readOffsets(name, group.getKafkaProtocol().equals("share"), streams);
            }
            Optional<CreateTableRequest> table = new Site(source).table(group);
            if (table.isPresent()) {
                List<Attributes> items = new Site(source).items(table.get());
                return (copies, copied) -> {
                    List<StreamState> valid = copies.stream()
                            .filter(copy -> !areObsolete(copy.name()))
                            .toList();
                    if (!valid.isEmpty()) {
                        new LeaseTableCopy(destination, table.get(), valid)
                                .copy(items, copy -> !areObsolete(copy.name()));
                    }
                };
            }
            DescribeGroupResponse described = source.call(
                    GroupServiceGrpc.getDescribeGroupMethod(),
                    DescribeGroupRequest.newBuilder().setGroupName(name).build());
            return (copies, copied) -> storeCheckpoints(name, described, copies, copied);
        } catch (MillraceException e) {
            if (ClusterCalls.isTransient(e)) {
                throw e;
            }
            return (copies, copied) -> {
                throw e;
            };
        }
    }

    /** Returns why positions could not be copied, by stream. A transient failure is thrown. */
    Map<String, String> store(List<StreamState> current, GroupConfigMirror configs, Consumer<String> notices) {
        Map<String, StreamState> copies = current.stream()
                .filter(copy -> layouts.containsKey(copy.name())
                        && copy(copy.name()).getStreamUid() == copy.layout().getStreamUid())
                .collect(Collectors.toMap(StreamState::name, copy -> copy));
        if (copies.isEmpty()) {
            return Map.of();
        }
        OwnGroups own = OwnGroups.observe(new Site(destination), kclStreams, StreamState.layouts(copies.values()));
        configs.copy(originals, own.groups(), copies.keySet(), notices);
        CopiedPositions copied = new CopiedPositions(new Site(destination), own.groups());
        copied.update(
                copies.keySet().stream().map(this::copy).toList(),
                originals.stream().map(GroupSummary::getGroupName).collect(Collectors.toSet()),
                kclStreams);
        Map<String, String> problems = new TreeMap<>();
        for (Group group : groups) {
            List<StreamState> read = group.streams().stream()
                    .flatMap(stream -> Stream.ofNullable(copies.get(stream)))
                    .toList();
            if (read.isEmpty()) {
                continue;
            }
            try {
                read.forEach(copy -> copied.announce(group.name(), copy(copy.name()), List.of()));
                if (own.isRunning(group.name()) && !last) {
                    remarks.add("The positions of group " + group.name()
                            + " are not copied while it runs in this cluster.");
                    continue;
                }
                conflict(group, read, own, copied)
                        .ifPresentOrElse(
                                conflict -> read.forEach(copy -> problems.put(copy.name(), conflict)),
                                () -> group.store().accept(read, copied));
            } catch (MillraceException e) {
                if (ClusterCalls.isTransient(e)) {
                    throw e;
                }
                read.forEach(copy -> problems.put(
                        copy.name(),
                        "The positions of group " + group.name() + " cannot be copied: " + e.getMessage()));
            }
        }
        List<String> unplaced = unplacedApplications();
        if (last && !unplaced.isEmpty()) {
            problems.putIfAbsent(Collections.min(copies.keySet()), String.join(" ", unplaced));
        } else {
            unplaced.forEach(notices);
        }
        remarks.forEach(notices);
        return problems;
    }

    /** Returns why a promotion would lack positions, as far as that is known without storing any. */
    List<String> obstacles(List<StreamState> copies) {
        OwnGroups own = OwnGroups.observe(new Site(destination), kclStreams, StreamState.layouts(copies));
        CopiedPositions copied = new CopiedPositions(new Site(destination), own.groups());
        List<String> obstacles = new ArrayList<>(unplacedApplications());
        for (Group group : groups) {
            conflict(
                            group,
                            copies.stream()
                                    .filter(copy -> group.streams().contains(copy.name()))
                                    .toList(),
                            own,
                            copied)
                    .ifPresent(obstacles::add);
        }
        return obstacles;
    }

    private static Optional<String> conflict(
            Group group, List<StreamState> read, OwnGroups own, CopiedPositions copied) {
        String because = "The positions of group " + group.name() + " are not copied, because ";
        if (read.stream().anyMatch(copy -> !copied.hasRoom(group.name(), copy.layout()))) {
            return Optional.of(
                    because + "this cluster keeps track of at most " + CopiedPositions.MAX_ITEMS
                            + " copies and pairs of group and copy. Delete unused groups in both clusters, or mirror fewer streams.");
        }
        if (read.stream()
                .anyMatch(copy ->
                        own.hasRunOn(group.name(), copy.layout()) || copied.hasOwn(group.name(), copy.layout()))) {
            return Optional.of(because + "a group of that name has run in this cluster, and could skip records."
                    + " Stop and delete the group, or its lease table, in the cluster whose positions are not needed.");
        }
        return own.isRunning(group.name())
                ? Optional.of(because + "it runs in this cluster. Stop it here.")
                : Optional.empty();
    }

    /** Returns a sentence for each KCL application whose stream is not known. */
    private List<String> unplacedApplications() {
        List<String> sentences = new ArrayList<>();
        for (GroupSummary group : originals) {
            String name = group.getGroupName();
            String given = kclStreams.get(name);
            boolean isUnknown = given == null
                    ? group.getStreamNamesCount() == 0
                            && new Site(source).table(group).isPresent()
                    : !layouts.containsKey(given)
                            && new Site(source).find(given).isEmpty();
            if (isUnknown) {
                sentences.add("The checkpoints of KCL application " + name + " are not copied, because "
                        + (given == null ? "its stream is not known" : "the source has no stream " + given)
                        + ". Add --kcl-stream " + name + "=STREAM, or delete its lease table if it is no longer used.");
            }
        }
        return sentences;
    }

    private BiConsumer<List<StreamState>, CopiedPositions> readOffsets(
            String group, boolean share, List<String> streams) {
        FetchOffsetsRequest fetch = FetchOffsetsRequest.newBuilder()
                .setGroupName(group)
                .addAllTopicNames(streams)
                .setEpoch(-1)
                .setShare(share)
                .build();
        FetchOffsetsResponse original = source.call(KafkaGroupServiceGrpc.getFetchOffsetsMethod(), fetch);
        if (original.getUnstableCount() > 0) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "The leader of " + partition(original.getUnstable(0))
                            + " has not reported the progress of share group " + group + ".");
        }
        return (copies, copied) -> {
            if (share) {
                ClusterGroupConfigs.store(destination, group, ClusterGroupConfigs.read(source, group));
                remarks.add(
                        "Share group " + group
                                + " is copied with its start offsets. After a promotion, it gets all later records, even those that it has acknowledged.");
            }
            storeOffsets(fetch, original, copies, copied);
        };
    }

    private void storeOffsets(
            FetchOffsetsRequest fetch, FetchOffsetsResponse original, List<StreamState> read, CopiedPositions copied) {
        Map<String, Map<Integer, Long>> ends =
                read.stream().collect(Collectors.toMap(StreamState::name, StreamState::partitionEnds));
        FetchOffsetsResponse own = destination.call(KafkaGroupServiceGrpc.getFetchOffsetsMethod(), fetch);
        Map<String, Long> stored = new HashMap<>();
        own.getOffsetsList().forEach(offset -> stored.put(partition(offset), offset.getOffset()));
        List<KafkaOffset> changes = new ArrayList<>();
        for (KafkaOffset offset : original.getOffsetsList()) {
            Long end = ends.getOrDefault(offset.getTopicName(), Map.of()).get(offset.getPartition());
            long present = stored.getOrDefault(partition(offset), -1L);
            // An offset moves back only if the source's has, and not because another copier has come further.
            // A share group may have acknowledged records here after an equal start, and only setting it brings them
            // back.
            if (end != null
                    && (fetch.getShare()
                            || Math.min(offset.getOffset(), end) > present
                            || offset.getOffset() < present)) {
                changes.add(offset.toBuilder()
                        .setOffset(Math.min(offset.getOffset(), end))
                        .build());
            }
        }
        List<KafkaOffset> surplus = missing(all(own), original).stream()
                .filter(offset -> ends.containsKey(offset.getTopicName()))
                .toList();
        if (!surplus.isEmpty()) {
            // Another copier may have stored offsets that the source has got since these were read.
            surplus = missing(surplus, source.call(KafkaGroupServiceGrpc.getFetchOffsetsMethod(), fetch));
        }
        if (fetch.getShare()) {
            // A share group reads a partition that was added later from its beginning.
            surplus.forEach(
                    offset -> changes.add(offset.toBuilder().setOffset(0).build()));
        } else {
            List<KafkaOffset> deleted = forCopies(surplus);
            destination.deleteOffsets(DeleteOffsetsRequest.newBuilder()
                    .setGroupName(fetch.getGroupName())
                    .addAllOffsets(deleted)
                    .addAllCopies(fences(deleted))
                    .build());
        }
        List<KafkaOffset> committed = forCopies(changes);
        if (!fetch.getShare()) {
            committed.stream()
                    .collect(Collectors.groupingBy(
                            KafkaOffset::getTopicName,
                            TreeMap::new,
                            Collectors.mapping(
                                    offset -> StoredPositions.offset(offset.getPartition(), offset.getOffset()),
                                    Collectors.toList())))
                    .forEach((stream, offsets) -> copied.announce(fetch.getGroupName(), copy(stream), offsets));
        }
        destination.commit(CommitOffsetsRequest.newBuilder()
                .setGroupName(fetch.getGroupName())
                .setGeneration(-1)
                .setShare(fetch.getShare())
                .addAllOffsets(committed)
                .addAllCopies(fences(committed))
                .build());
    }

    private List<CopyFence> fences(List<KafkaOffset> offsets) {
        return offsets.stream()
                .map(offset -> ClusterCalls.fence(copy(offset.getTopicName())))
                .distinct()
                .toList();
    }

    /** Returns those offsets in whose partitions the source's group has none. */
    private static List<KafkaOffset> missing(List<KafkaOffset> offsets, FetchOffsetsResponse original) {
        Set<String> known = all(original).stream().map(Positions::partition).collect(Collectors.toSet());
        return offsets.stream()
                .filter(offset -> !known.contains(partition(offset)))
                .toList();
    }

    private static List<KafkaOffset> all(FetchOffsetsResponse response) {
        return Stream.concat(response.getOffsetsList().stream(), response.getUnstableList().stream())
                .toList();
    }

    /** Ties offsets to the copies for which they were read, and leaves out obsolete ones. */
    private List<KafkaOffset> forCopies(List<KafkaOffset> offsets) {
        Set<String> obsolete = offsets.stream()
                .map(KafkaOffset::getTopicName)
                .distinct()
                .filter(this::areObsolete)
                .collect(Collectors.toSet());
        return offsets.stream()
                .filter(offset -> !obsolete.contains(offset.getTopicName()))
                .map(offset -> offset.toBuilder()
                        .setLeaderEpoch(-1)
                        .setStreamUid(copy(offset.getTopicName()).getStreamUid())
                        .build())
                .toList();
    }

    private StreamLayout copy(String stream) {
        return Objects.requireNonNull(layouts.get(stream));
    }

    /**
     * Returns whether the source has been replaced or handed over since the positions were read. They are read by the stream's name, and
     * nothing may overwrite the final ones of a promotion, so this is asked just before they are stored. A forced promotion shows only in
     * the copy, which is asked last because the source may be slow. The fence of the write covers the time after that.
     */
    private boolean areObsolete(String stream) {
        String owner = copy(stream).getOwner();
        return new Site(source)
                .find(stream)
                .filter(original -> Histories.areRelated(original, copy(stream)))
                .filter(original ->
                        last || (original.getSuccessor().isEmpty() && !Histories.isNewer(original, copy(stream))))
                .flatMap(any -> new Site(destination).find(stream))
                .filter(now -> now.getOwner().equals(owner))
                .isEmpty();
    }

    private static String partition(KafkaOffset offset) {
        return offset.getTopicName() + "/" + offset.getPartition();
    }

    private void storeCheckpoints(
            String name, DescribeGroupResponse group, List<StreamState> read, CopiedPositions copied) {
        for (StreamState copy : read) {
            Map<Integer, LeaseDescription> leases = group.getLeasesList().stream()
                    .filter(lease -> lease.getStreamName().equals(copy.name()))
                    .collect(Collectors.toMap(
                            lease -> ShardId.parse(lease.getShardId()).number(), lease -> lease));
            if (leases.isEmpty() || areObsolete(copy.name())) {
                continue;
            }
            ImportCheckpointsRequest.Builder request = ImportCheckpointsRequest.newBuilder()
                    .setGroupName(name)
                    .addCopies(ClusterCalls.fence(copy(copy.name())));
            group.getStreamsList().stream()
                    .filter(stream -> stream.getStreamName().equals(copy.name()))
                    .forEach(request::setStream);
            Set<Integer> older = copy(copy.name()).getShardsList().stream()
                    .map(LayoutShard::getNumber)
                    .collect(Collectors.toSet());
            for (int shard : copy.shards().keySet()) {
                // A shard without a lease has expired at the source, unless it was opened after the positions were
                // read.
                if (!leases.containsKey(shard) && !older.contains(shard)) {
                    continue;
                }
                LeaseDescription lease = leases.getOrDefault(
                        shard, LeaseDescription.newBuilder().setCheckpoint(END).build());
                reached(copy, shard, lease.getCheckpoint())
                        .ifPresent(position -> request.addCheckpointsBuilder()
                                .setShardNumber(shard)
                                .setPosition(position)
                                .setBeforeStart(lease.getEpoch() == 0));
            }
            copied.announce(
                    name,
                    copy(copy.name()),
                    request.getCheckpointsList().stream()
                            .map(it -> StoredPositions.checkpoint(it.getShardNumber(), it.getPosition()))
                            .toList());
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

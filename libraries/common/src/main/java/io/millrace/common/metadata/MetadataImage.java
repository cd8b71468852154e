package io.millrace.common.metadata;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.pcollections.HashTreePMap;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * An immutable snapshot of the controllers' metadata. Nodes, gateways and controllers hold the latest version in a
 * volatile field. {@code MetadataDelta} applies changes, which arrive as records.
 *
 * <p>A command handler is a pure function from an image and a command to a list of records. Snapshots and the updates
 * for nodes contain records, not images, and controllers and nodes apply them with the same code, so they always agree.
 *
 * <p>Readers get a consistent view without locks. The maps are persistent, so a split in a cluster of 20,000 shards
 * copies only the parts that change. With mutable tables and locks, every reader on the data path would either wait for
 * writers or see a partial change.
 *
 * @param version increases by one with each applied change; 0 for the empty image
 * @param cluster the ID, secrets and counters of the cluster
 * @param streams the streams by name
 * @param streamNames the stream names by UID
 * @param nodes the nodes by ID
 * @param groups the replica groups by number
 * @param processes the long-running jobs in progress, by ID
 * @param accessKeys the access keys of the Kinesis protocol, by their public ID
 * @param access the identities and their policies
 * @param account the settings that do not belong to a single stream
 * @param definitions the objects that users define and servers execute
 * @param balance the moves of partitions between replica groups
 * @param erasures the erasures whose records could come back
 * @param index what follows from {@code streams}
 */
public record MetadataImage(
        long version,
        ClusterInfo cluster,
        TreePMap<String, StreamInfo> streams,
        PMap<Long, String> streamNames,
        TreePMap<NodeId, NodeInfo> nodes,
        TreePMap<GroupId, GroupInfo> groups,
        TreePMap<Long, ProcessInfo> processes,
        TreePMap<String, AccessKeyInfo> accessKeys,
        AccessRules access,
        AccountInfo account,
        Definitions definitions,
        BalanceInfo balance,
        ErasureLedger erasures,
        StreamIndex index) {

    /** The image before the first change. */
    public static final MetadataImage EMPTY = new MetadataImage(
            0,
            ClusterInfo.NONE,
            TreePMap.empty(),
            HashTreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty(),
            TreePMap.empty(),
            AccessRules.NONE,
            AccountInfo.NONE,
            Definitions.NONE,
            BalanceInfo.NONE,
            ErasureLedger.NONE,
            StreamIndex.EMPTY);

    /** Creates an image without processes or access keys. */
    public MetadataImage(
            long version,
            ClusterInfo cluster,
            TreePMap<String, StreamInfo> streams,
            PMap<Long, String> streamNames,
            TreePMap<NodeId, NodeInfo> nodes,
            TreePMap<GroupId, GroupInfo> groups) {
        this(
                version,
                cluster,
                streams,
                streamNames,
                nodes,
                groups,
                TreePMap.empty(),
                TreePMap.empty(),
                AccessRules.NONE,
                AccountInfo.NONE,
                Definitions.NONE,
                BalanceInfo.NONE,
                ErasureLedger.NONE,
                StreamIndex.of(streams.values()));
    }

    /** Finds a stream by its name. No name finds one of the {@link DeletedStreams}. */
    public Optional<StreamInfo> stream(String name) {
        return Optional.ofNullable(name.startsWith(DeletedStreams.MARK) ? null : streams.get(name));
    }

    /** Finds a stream whose records are stored, even if it is deleted. Code that serves clients uses {@link #visibleStream}. */
    public Optional<StreamInfo> stream(long uid) {
        return Optional.ofNullable(streamNames.get(uid)).map(streams::get);
    }

    /** Finds a stream, unless it is one of the {@link DeletedStreams}. */
    public Optional<StreamInfo> visibleStream(long uid) {
        return stream(uid).filter(stream -> !stream.isDeleted());
    }

    /** Returns the streams by name, without the {@link DeletedStreams}. */
    public TreePMap<String, StreamInfo> visibleStreams() {
        return streams.headMap(DeletedStreams.MARK);
    }

    public Optional<NodeInfo> node(NodeId id) {
        return Optional.ofNullable(nodes.get(id));
    }

    public Optional<GroupInfo> group(GroupId id) {
        return Optional.ofNullable(groups.get(id));
    }

    public Optional<AccessKeyInfo> accessKey(String id) {
        return Optional.ofNullable(accessKeys.get(id));
    }

    public Optional<ProcessInfo> process(long id) {
        return Optional.ofNullable(processes.get(id));
    }

    /** Returns the replica moves in progress, oldest first. */
    public Stream<ProcessInfo.Relocating> relocations() {
        return processes.values().stream()
                .filter(ProcessInfo.Relocating.class::isInstance)
                .map(ProcessInfo.Relocating.class::cast);
    }

    /** Returns the members of a group after a move, with the new replica in the position of the old one. */
    public List<NodeId> membersAfter(ProcessInfo.Relocating move) {
        List<NodeId> members =
                new ArrayList<>(group(move.group()).map(GroupInfo::replicas).orElse(List.of()));
        members.replaceAll(node -> node.equals(move.from()) ? move.to() : node);
        if (move.addsReplica()) {
            members.add(move.to());
        }
        return members;
    }

    /** Returns Kafka's leader epoch of a partition whose group is in this Raft term. */
    public int leaderEpoch(long streamUid, int partition, long term) {
        return cluster.restore().leaderEpoch(term + balance.epochOffset(streamUid, partition));
    }

    /** Returns the number of the next replica group. That of a deleted group is never used again. */
    public int nextGroupNumber() {
        return 1
                + Math.max(
                        groups.isEmpty() ? 0 : groups.lastKey().value(),
                        balance.state().getHighestDeletedGroup());
    }

    /** Returns the number of open shards in all streams that are not deleted. */
    public int openShardCount() {
        return index.openShards();
    }

    /** Returns the number of streams in on-demand mode. */
    public long onDemandStreamCount() {
        return visibleStreams().values().stream()
                .filter(stream -> stream.capacity().mode() == StreamMode.ON_DEMAND)
                .count();
    }

    /** Returns records that produce an equal image when {@link MetadataDelta} applies them to {@link #EMPTY}. */
    public List<MetadataRecord> toRecords() {
        List<MetadataRecord> records = new ArrayList<>();
        records().forEachRemaining(records::add);
        return records;
    }

    /** Returns the records of {@link #toRecords}, which are built as they are read, so that they need little memory. */
    public Iterator<MetadataRecord> records() {
        UserQuotas quotas = access.quotas();
        return Stream.of(
                        each(cluster.equals(ClusterInfo.NONE) ? List.of() : List.of(cluster), MetadataRecords::cluster),
                        each(nodes.values(), MetadataRecords::node),
                        each(groups.values(), group -> MetadataRecords.group(group.id(), group.replicas())),
                        streams.values().stream().flatMap(stream -> collected(records -> addRecords(stream, records))),
                        each(processes.values(), MetadataRecords::process),
                        each(accessKeys.values(), MetadataRecords::accessKey),
                        each(access.policies().entrySet(), it -> MetadataRecords.policy(it.getKey(), it.getValue())),
                        each(access.identities().values(), MetadataRecords::identity),
                        each(access.endedSessions().values(), MetadataRecords::endedSession),
                        each(access.acls().all(), MetadataRecords::acl),
                        each(quotas.byIdentity().values(), MetadataRecords::quota),
                        each(quotas.clients().byKey().values(), MetadataRecords::clientQuota),
                        each(
                                quotas.streamCreators().entrySet(),
                                it -> MetadataRecords.streamCreator(it.getKey(), it.getValue())),
                        each(account.equals(AccountInfo.NONE) ? List.of() : List.of(account), MetadataRecords::account),
                        each(definitions.byKey().values(), MetadataRecords::definition),
                        collected(balance::addRecords),
                        erasures.records())
                // An iterator over flatMap would buffer each of these streams as a whole.
                .reduce(Stream.empty(), Stream::concat)
                .iterator();
    }

    private static <T> Stream<MetadataRecord> each(Collection<T> values, Function<T, MetadataRecord> toRecord) {
        return values.stream().map(toRecord);
    }

    private static Stream<MetadataRecord> collected(Consumer<List<MetadataRecord>> source) {
        List<MetadataRecord> records = new ArrayList<>();
        source.accept(records);
        return records.stream();
    }

    /** Returns whether some shards may still lack the stream's fence. */
    public boolean isBeingFenced(StreamInfo stream) {
        return processes().get(stream.mirror().getFenceEpoch()) instanceof ProcessInfo.Resharding;
    }

    /** Adds the records that describe a stream. */
    public static void addRecords(StreamInfo stream, List<MetadataRecord> records) {
        records.add(MetadataRecords.stream(stream));
        if (!stream.options().equals(StreamOptions.NONE)) {
            records.add(MetadataRecords.options(stream.uid(), stream.options()));
        }
        stream.allShards().forEach(shard -> records.add(MetadataRecords.shard(stream.uid(), shard)));
        if (!stream.topic().equals(TopicInfo.NONE)) {
            records.add(TopicRecords.topic(stream.uid(), stream.topic()));
        }
        if (MirrorStreams.isFenced(stream) || stream.mirror().getPurgedRestoresCount() > 0) {
            records.add(MirrorStreams.record(stream.mirror().toBuilder()));
        }
        stream.storedPartitions()
                .values()
                .forEach(partition -> records.add(TopicRecords.partition(stream.uid(), partition)));
        stream.consumers().values().forEach(consumer -> records.add(MetadataRecords.consumer(stream.uid(), consumer)));
    }
}

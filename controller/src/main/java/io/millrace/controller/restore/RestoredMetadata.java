package io.millrace.controller.restore;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.BackupHistory;
import io.millrace.common.metadata.BalanceInfo;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.RunningBackups;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.common.metadata.TopicRecords;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.registry.state.RegistryState;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.storage.v1.BalanceRecord;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.ErasureRecord;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.PartitionMove;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The metadata with which a restored cluster begins (ADR 0028). A backup holds the metadata twice: as they were before its
 * data was copied (the cut), and after (later). Restored is the cut, without what was deleted in between, whose data may be
 * gone. Everybody who restores the same backup with the same names gets the same bytes.
 */
public final class RestoredMetadata {

    private final MetadataSnapshot cut;
    private final MetadataImage later;
    private final CoordinationState laterGroups;

    /** Records that were copied after the cut may use schemas that only the later copy has. */
    private final RegistryState laterRegistry;

    private RestoredMetadata(MetadataSnapshot cut, MetadataSnapshot later) {
        this.cut = cut;
        this.later = later.image();
        this.laterGroups = later.coordination();
        this.laterRegistry = later.registry();
    }

    /**
     * Reads a backup's two snapshots.
     *
     * @throws IllegalArgumentException when one of them is corrupt or of a newer format
     */
    public static RestoredMetadata read(byte[] cut, byte[] later) {
        return new RestoredMetadata(MetadataSnapshot.decode(cut), MetadataSnapshot.decode(later));
    }

    /** Nodes that hold each group's replicas, by the names that they had. */
    public Map<GroupId, GroupInfo> groups() {
        return cut.image().groups();
    }

    /** Returns the transactions of the cut, by whose decisions the restored replica groups must end theirs. */
    public Transactions transactions() {
        return cut.coordination().transactions();
    }

    /** Returns whether every group kept the records that the cut expects there until the backup ended. */
    public boolean keptMovedRecords() {
        return cut.image().balance().state().getReleases()
                == later.balance().state().getReleases();
    }

    /** Returns the later copy with the consumers and transactions of the cut, whose positions are not beyond the records. */
    public MetadataSnapshot latest() {
        return new MetadataSnapshot(
                later, cut.coordination().withEpochsFrom(laterGroups.nextEpoch()), laterRegistry, cut.position());
    }

    /** The metadata as they were cut. */
    public MetadataImage cut() {
        return cut.image();
    }

    /**
     * What the new cluster begins with.
     *
     * @param provisionalId the ID until the cluster starts; it keeps out servers of the lost cluster that come back
     * @param names new name of each node that gets one; others keep theirs
     * @param backupMillis when the backup began, in milliseconds since the epoch
     * @param shardEnds the offset of the next record of every shard in the backup, by UID
     */
    public Restored as(String provisionalId, Map<NodeId, NodeId> names, long backupMillis, Map<Long, Long> shardEnds) {
        return as(new RestoreInfo(provisionalId, backupMillis, 0), names, shardEnds);
    }

    /** Does the same for a restore that may have a chosen gap. */
    public Restored as(RestoreInfo restore, Map<NodeId, NodeId> names, Map<Long, Long> shardEnds) {
        List<MetadataRecord> changes = new ArrayList<>();
        changes.add(MetadataRecords.cluster(cluster(restore)));
        MetadataImage image = cut.image();
        // They register anew, with the addresses that they have then; groups wait until all their members have.
        image.nodes().keySet().forEach(node -> changes.add(MetadataRecords.nodeGone(node)));
        image.groups()
                .values()
                .forEach(group -> changes.add(MetadataRecords.group(
                        group.id(),
                        group.replicas().stream()
                                .map(node -> names.getOrDefault(node, node))
                                .toList())));
        image.relocations().forEach(move -> changes.add(MetadataRecords.processGone(move.id())));
        // Only a copy continues. The restored groups undo or finish all other moves before they start.
        image.balance().moves().values().stream()
                .filter(move -> move.getPhase() != PartitionMove.Phase.COPYING)
                .forEach(move -> changes.add(
                        BalanceInfo.recordOf(BalanceRecord.newBuilder().setMoveGone(move.getId()))));
        image.streams().values().forEach(stream -> changes.addAll(deletedFrom(stream)));
        image.definitions().byKey().values().stream()
                .filter(definition -> !isKept(definition))
                .forEach(definition -> changes.add(MetadataRecords.definition(definition.toBuilder()
                        .setStage(DefinitionStage.DEFINITION_STAGE_DELETING)
                        .build())));
        // A mirror or a place of backups that was added meanwhile has records of the backup too.
        image.erasures()
                .followers()
                .values()
                .forEach(follower -> changes.add(
                        ErasureLedger.recordOf(ErasureRecord.newBuilder().setFollowerGone(follower))));
        later.erasures().followers().values().forEach(follower -> changes.add(ErasureLedger.recordOf(follower)));
        long version = Math.max(image.version(), later.version()) + 1;
        MetadataImage restored = RestoredOrigins.addTo(
                MetadataDelta.next(image, version, changes),
                List.of(
                        RestoredOrigins.upgraded(image, cut.coordination()),
                        RestoredOrigins.upgraded(later, laterGroups)));
        return new Restored(new MetadataSnapshot(
                restored,
                RestoredLeases.fence(new DeliveryProgress(restored, shardEnds).advance(cut.coordination(), laterGroups))
                        .with(transactions()
                                .restored()
                                .withNumbersFrom(laterGroups.transactions().nextNumber())),
                laterRegistry,
                new LogPosition(LogPosition.RESTORED_TERM, cut.position().index())));
    }

    /** Like any new cluster, a restored one has the highest feature level. Its gaps need that. */
    private ClusterInfo cluster(RestoreInfo restore) {
        ClusterInfo before = cut.image().cluster();
        // The groups may have objects of a tier that began during the backup.
        return before.restoredAs(restore.provisionalId(), restore)
                .withTier(later.cluster().tier())
                .withBackups(RunningBackups.NONE)
                .withBackupHistory(BackupHistory.NONE)
                .withNextUid(Math.max(before.nextUid(), later.cluster().nextUid()))
                .withFeatureLevel(FeatureLevels.KNOWN);
    }

    /** What was deleted meanwhile is deleted again, with what the consumer groups of the cut know of it. */
    private boolean isKept(DefinitionState definition) {
        return later.definitions()
                .find(definition.getKind(), definition.getName())
                .filter(now -> now.getId().equals(definition.getId())
                        && now.getStage() != DefinitionStage.DEFINITION_STAGE_DELETING)
                .isPresent();
    }

    private List<MetadataRecord> deletedFrom(StreamInfo stream) {
        Optional<StreamInfo> now = later.stream(stream.uid()).filter(it -> it.status() != StreamStatus.DELETING);
        List<MetadataRecord> changes = new ArrayList<>();
        if (now.isEmpty()) {
            changes.add(MetadataRecords.streamGone(stream.uid()));
            processesOf(stream).forEach(id -> changes.add(MetadataRecords.processGone(id)));
            return changes;
        }
        for (ShardInfo shard : stream.allShards()) {
            if (now.get().shard(shard.id()).isEmpty()) {
                changes.add(MetadataRecords.shardGone(stream.uid(), shard.id()));
            }
        }
        changes.add(MetadataRecords.stream(MetadataRecords.state(stream)
                .setNextShardNumber(Math.max(stream.nextShardNumber(), now.get().nextShardNumber()))));
        // The groups were copied after the cut, so their blocks may need keys that only the later copy has.
        StreamOptions latest = now.get().options();
        if (!latest.encryption().equals(stream.options().encryption())) {
            changes.add(MetadataRecords.options(
                    stream.uid(),
                    stream.options()
                            .withEncryptionKeyId(latest.encryptionKeyId(), latest.encryptionChanges())
                            .withEncryption(latest.encryption())));
        }
        if (!now.get().topic().placement().equals(stream.topic().placement())) {
            changes.add(TopicRecords.topic(stream.uid(), placed(stream, now.get())));
        }
        return changes;
    }

    /**
     * The groups may have keys of writers that the cut does not know. The later placement explains them if it is for the same shards.
     * Otherwise the first routed write needs a barrier, unless earlier ones had settled the hash.
     */
    private static TopicInfo placed(StreamInfo stream, StreamInfo now) {
        TopicInfo topic = stream.topic();
        if (now.topic().isFixed()
                && stream.status() == StreamStatus.ACTIVE
                && now.nextShardNumber() == stream.nextShardNumber()
                && now.capacity().mode() == stream.capacity().mode()
                && now.topic().value(TopicConfigs.KEY_PLACEMENT).equals(topic.value(TopicConfigs.KEY_PLACEMENT))) {
            return topic.withPartitioning(Partitioning.FIXED)
                    .withPlacement(now.topic().placement());
        }
        return topic.isFixed() && !topic.placement().routed()
                ? topic.withPlacement(topic.placement().withInherited(true))
                : topic;
    }

    private List<Long> processesOf(StreamInfo stream) {
        return cut.image().processes().values().stream()
                .filter(process -> process.streamUid() == stream.uid())
                .map(ProcessInfo::id)
                .toList();
    }

    /** Metadata of a restored cluster before its first log entry. */
    public static final class Restored {

        private final MetadataSnapshot snapshot;

        private Restored(MetadataSnapshot snapshot) {
            this.snapshot = snapshot;
        }

        /** The metadata that nodes will get. */
        public MetadataImage image() {
            return snapshot.image();
        }

        /** Returns the same with entries of the ledger of erasures, which replace those that have their numbers. */
        public Restored with(List<ErasureEntry> entries) {
            ClusterInfo cluster = image().cluster();
            List<MetadataRecord> changes = new ArrayList<>();
            changes.add(MetadataRecords.cluster(cluster.withNextUid(
                    entries.stream().mapToLong(entry -> entry.getNumber() + 1).reduce(cluster.nextUid(), Math::max))));
            entries.forEach(entry -> changes.add(ErasureLedger.recordOf(entry)));
            return new Restored(new MetadataSnapshot(
                    MetadataDelta.next(image(), image().version(), changes),
                    snapshot.coordination(),
                    snapshot.registry(),
                    snapshot.position()));
        }

        /** The snapshot file of a controller. */
        public byte[] file() {
            return snapshot.encode();
        }
    }
}

package io.millrace.backup.salvage;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.node.tier.Catalog;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TierStanding;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.CatalogMetadata;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.StreamStage;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reads the metadata of a lost cluster from the catalog in its tier (ADR 0123). One thread; blocks. */
final class TierMetadata {
    private static final int TOKEN_KEY_BYTES = 32;

    private final ObjectStore store;
    private final Catalog catalog;
    private final MetadataImage root;
    private final Findings findings;

    /** @param clusterId empty if the place must have only one cluster */
    TierMetadata(ObjectStore store, Optional<String> clusterId, Findings findings) {
        this.store = store;
        this.findings = findings;
        Map<String, MetadataImage> roots = new TreeMap<>();
        for (String id : store.folders("")) {
            new Catalog(store, id)
                    .get(Catalog.CLUSTER, CatalogMetadata.parser())
                    .ifPresent(document -> document.content()
                            .ifPresent(content -> roots.put(
                                    id,
                                    MetadataDelta.next(
                                            MetadataImage.EMPTY, document.version(), content.getRecordsList()))));
        }
        String choices = roots.values().stream().map(this::describe).collect(Collectors.joining(", "));
        if (clusterId.isEmpty() && roots.size() > 1) {
            throw CommandFailure.refused(
                    "tier.place has several clusters: " + choices + "; choose the lost one with --cluster-id");
        }
        root = clusterId
                .or(() -> roots.keySet().stream().findFirst())
                .map(roots::get)
                .orElseThrow(() -> CommandFailure.refused("tier.place has no intact catalog"
                        + clusterId.map(id -> " of cluster " + id).orElse("")
                        + (roots.isEmpty() ? "" : ", only of " + choices)
                        + ". Check the setting. A cluster writes its catalog from feature level "
                        + FeatureLevels.TIER_CATALOG + " on"));
        if (root.cluster().featureLevel() > FeatureLevels.KNOWN) {
            throw CommandFailure.refused("the catalog has feature level "
                    + root.cluster().featureLevel() + "; recover it with a newer version");
        }
        catalog = new Catalog(store, root.cluster().clusterId());
        TierStanding standing = standing(root.cluster());
        if (standing.state() == TierStanding.State.SUPERSEDED) {
            findings.loss(
                    "Cluster " + standing.rival()
                            + " has adopted the tier since. What it has written and deleted is only in its own catalog, which --cluster-id selects.");
        } else if (standing.state() == TierStanding.State.DISPUTED) {
            findings.loss("Two copies of this cluster have written to the tier, so its catalog may mix their records.");
        }
    }

    private TierStanding standing(ClusterInfo cluster) {
        return TierOwners.read(store, cluster.tier().marker()).standing(TierOwners.Tenure.of(cluster));
    }

    private String describe(MetadataImage other) {
        ClusterInfo cluster = other.cluster();
        String role = cluster.awaitsTierAdoption()
                ? "restored without adoption"
                : standing(cluster).mayEvict() ? "owner" : "former owner";
        return cluster.clusterId() + " (" + role
                + lastSeen(cluster).map(time -> ", last seen " + time).orElse("") + ")";
    }

    private Optional<Instant> lastSeen(ClusterInfo cluster) {
        return Optional.ofNullable(
                        TierOwners.lastSeen(store, cluster.tier().marker()).get(cluster.clusterId()))
                .map(Instant::ofEpochMilli);
    }

    /** Returns when the cluster last reached its tier. */
    Optional<Instant> lastSeen() {
        return lastSeen(root.cluster());
    }

    /** Returns other metadata with the streams that have changed since, or new metadata with all streams. */
    MetadataSnapshot update(Optional<MetadataSnapshot> other) {
        MetadataSnapshot base = other.orElseGet(this::empty);
        MetadataImage image = base.image();
        long version = Math.max(image.version(), root.version());
        for (long uid : catalog.streams().keySet()) {
            Catalog.Document<CatalogMetadata> document =
                    catalog.get(Catalog.stream(uid), CatalogMetadata.parser()).orElseThrow();
            if (document.version() > base.image().version()) {
                version = Math.max(version, document.version());
                if (document.content().isPresent()) {
                    image = replace(image, uid, document.content().get());
                } else {
                    findings.loss("The catalog's document " + Catalog.stream(uid)
                            + " is corrupt, so that stream is missing or outdated.");
                }
            }
        }
        long nextUid = image.streams().values().stream()
                .flatMap(stream -> stream.allShards().stream())
                .mapToLong(shard -> shard.uid() + 1)
                .reduce(Math.max(image.cluster().nextUid(), root.cluster().nextUid()), Math::max);
        image = MetadataDelta.next(
                image,
                version,
                List.of(MetadataRecords.cluster(image.cluster()
                        .withTier(root.cluster().tier())
                        .withNextUid(nextUid)
                        .withFeatureLevel(Math.max(
                                image.cluster().featureLevel(), root.cluster().featureLevel())))));
        reportUnknownStreams(image);
        return new MetadataSnapshot(image, base.coordination(), base.registry(), base.position());
    }

    /** Returns the UIDs of the streams that the catalog knows, including deleted ones. Those of standalone queues are not among them. */
    Set<Long> documented() {
        return catalog.streams().keySet();
    }

    private void reportUnknownStreams(MetadataImage image) {
        Set<Long> documented = documented();
        catalog.streamsWithObjects().stream()
                .filter(uid -> !documented.contains(uid) && image.stream(uid).isEmpty())
                .forEach(uid -> findings.loss(
                        "The catalog has objects of a stream with the UID " + uid + ", but not its name and keys."));
    }

    /** The key that signs tokens is not in the tier, so the new cluster gets another. */
    private MetadataSnapshot empty() {
        findings.doubt(
                "The tier has no users, policies, ACLs, consumer offsets, schemas, queues, deliveries or functions. Create them again, or add a backup with --base.");
        byte[] key = new byte[TOKEN_KEY_BYTES];
        new SecureRandom().nextBytes(key);
        MetadataRecord.Builder cluster = MetadataRecords.cluster(root.cluster()).toBuilder();
        cluster.getClusterBuilder().setTokenKeyHex(HexFormat.of().formatHex(key));
        return new MetadataSnapshot(
                MetadataDelta.next(root, 0, List.of(cluster.build())),
                CoordinationState.EMPTY,
                new LogPosition(LogPosition.RESTORED_TERM, 1));
    }

    /** The catalog has no processes, so a reshard that was running is left undone. */
    private MetadataImage replace(MetadataImage image, long uid, CatalogMetadata document) {
        Optional<String> name = document.getRecordsList().stream()
                .filter(MetadataRecord::hasStream)
                .map(head -> head.getStream().getName())
                .findFirst();
        List<MetadataRecord> changes = new ArrayList<>();
        image.stream(uid).ifPresent(old -> remove(image, old, name.equals(Optional.of(old.name())), changes));
        name.flatMap(image::stream).filter(rival -> rival.uid() != uid).ifPresent(rival -> {
            // Its own document may yet give it another name. Otherwise, its deletion had not reached the catalog.
            endReaders(image, rival, changes);
            changes.add(MetadataRecords.stream(
                    MetadataRecords.state(rival).setName(DeletedStreams.reservedName(rival, rival.createdMillis()))));
        });
        for (MetadataRecord record : document.getRecordsList()) {
            MetadataRecord.Builder change = record.toBuilder();
            switch (record.getRecordCase()) {
                case STREAM -> change.getStreamBuilder().setStage(StreamStage.STREAM_STAGE_ACTIVE);
                case SHARD ->
                    change.getShardBuilder()
                            .getShardBuilder()
                            .setGroup(group(image, record.getShard().getShard().getGroup()));
                case PARTITION ->
                    change.getPartitionBuilder()
                            .setGroup(group(image, record.getPartition().getGroup()));
                case MIRROR_STREAM -> change.getMirrorStreamBuilder().clearPlannedPartitions();
                default -> {}
            }
            changes.add(change.build());
        }
        String creator = image.access().quotas().streamCreators().get(uid);
        if (creator != null && name.isPresent()) {
            changes.add(MetadataRecords.streamCreator(uid, creator));
        }
        return MetadataDelta.next(image, image.version(), changes);
    }

    private static void remove(MetadataImage image, StreamInfo stream, boolean returns, List<MetadataRecord> changes) {
        changes.add(MetadataRecords.streamGone(stream.uid()));
        image.processes().values().stream()
                .filter(process -> process.streamUid() == stream.uid())
                .forEach(process -> changes.add(MetadataRecords.processGone(process.id())));
        if (!returns) {
            endReaders(image, stream, changes);
        }
    }

    /** A stream can be deleted only after the definitions that read it. */
    private static void endReaders(MetadataImage image, StreamInfo stream, List<MetadataRecord> changes) {
        image.definitions()
                .reading(stream.name())
                .forEach(reader -> changes.add(MetadataRecords.definition(reader.toBuilder()
                        .setStage(DefinitionStage.DEFINITION_STAGE_DELETING)
                        .setOwnsStream(false)
                        .build())));
    }

    private static int group(MetadataImage image, int wanted) {
        return Reconciliation.groupFor(image, new GroupId(wanted)).value();
    }
}

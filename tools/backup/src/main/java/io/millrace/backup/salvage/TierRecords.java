package io.millrace.backup.salvage;

import io.millrace.cli.terminal.Human;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.replica.offline.SalvagedGroup;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.tier.Catalog;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.ObjectReader;
import io.millrace.node.tier.Substitutes;
import io.millrace.node.tier.TierOwners;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.CatalogObject;
import io.millrace.proto.storage.v1.CatalogShard;
import io.millrace.proto.storage.v1.ObjectRange;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Gives the shards of a lost cluster the objects that its catalog lists (ADR 0123). It only reads the tier. One thread; blocks. */
final class TierRecords {
    private final ObjectStore store;
    private final String clusterId;
    private final Catalog catalog;
    private final TierOwners owners;
    private final Findings findings;

    TierRecords(ObjectStore store, ClusterInfo cluster, Findings findings) {
        this.store = store;
        this.findings = findings;
        clusterId = cluster.clusterId();
        catalog = new Catalog(store, clusterId);
        owners = TierOwners.read(store, cluster.tier().marker()).withAncestors(List.of(clusterId));
    }

    /** Extends all shards of a stream, and says how far the tier has them. */
    void extend(StreamInfo stream, Function<ShardInfo, SalvagedGroup> groups) {
        LongSummaryStatistics ends = new LongSummaryStatistics();
        stream.allShards()
                .forEach(shard -> extend(stream, shard, groups.apply(shard)).ifPresent(ends::accept));
        findings.doubt("Stream " + stream.name()
                + (ends.getCount() == 0
                        ? " has no records in the tier."
                        : " has records in the tier for " + ends.getCount() + " of "
                                + Human.count(stream.shards().size(), "shard") + ", which end between "
                                + Instant.ofEpochMilli(ends.getMin()) + " and " + Instant.ofEpochMilli(ends.getMax())
                                + "."));
        long newest =
                stream.allShards().stream().mapToLong(ShardInfo::uid).max().orElse(0);
        if (catalog.shardsWithObjects(stream.uid()).stream().anyMatch(uid -> uid > newest)) {
            findings.loss("The catalog lacks the last reshard of stream " + stream.name()
                    + ", so the objects of the new shards are left out.");
        }
    }

    /** Returns the arrival time of the last tiered record. */
    private OptionalLong extend(StreamInfo stream, ShardInfo shard, SalvagedGroup group) {
        String name = Reconciliation.name(stream, shard);
        ShardOffsets offsets = group.shard(shard.uid()).orElseThrow().offsets();
        CatalogShard bounds = bounds(stream, shard);
        List<CatalogObject> candidates = new ArrayList<>(catalog.objects(
                stream.uid(),
                shard.uid(),
                key -> findings.loss(name + " may lack records, because " + key + " is corrupt.")));
        if (stream.topic().isCompacted() && hasAllLocally(offsets, candidates)) {
            // These blocks may be cleaned, and older objects would bring back keys whose tombstones are gone.
            candidates.clear();
        }
        long first = candidates.stream()
                .mapToLong(CatalogObject::getFirstOffset)
                .reduce(Math.max(offsets.first(), bounds.getFirstOffset()), Math::max);
        Map<String, ObjectRow> listed = listing(stream, shard);
        int keys = stream.options().encryption().getKeysCount();
        if (candidates.removeIf(object -> object.getDataKeys() > keys
                && listed.containsKey(ObjectNames.key(object.getRow()))
                && ObjectReader.latestKey(store, object.getRow()) > keys)) {
            findings.loss(name + " lacks the objects whose data key had not reached the catalog.");
        }
        group.objects(shard.uid()).forEach(row -> candidates.add(bare(row)));
        List<CatalogObject> chain =
                ObjectChain.from(first, candidates, row -> listed.containsKey(ObjectNames.key(row)));
        chain = complete(
                name,
                first,
                offsets,
                chain,
                row -> listed.containsKey(ObjectNames.key(row))
                        || new Substitutes(store, owners).of(row).isPresent());
        if (!chain.isEmpty() && stream.topic().isCompacted()) {
            findings.doubt("Stream " + stream.name()
                    + " is compacted, but has records in the tier. The cleaner stalls until those expire.");
        }
        if (!chain.isEmpty() || first > offsets.first()) {
            group.takeIn(shard.uid(), first, chain);
        }
        long end = group.shard(shard.uid()).orElseThrow().offsets().end();
        if (!bounds.getDescribed() && listed.values().stream().anyMatch(row -> row.getToOffset() > end)) {
            findings.loss(
                    name
                            + " has objects that were not in the catalog yet. They are left out, because their aborted records are unknown.");
        }
        if (shard.isOpen()) {
            group.extend(shard, bounds.getReachedOffset());
        }
        return chain.stream()
                .mapToLong(object -> object.getRow().getLastArrivalMillis())
                .max();
    }

    private static boolean hasAllLocally(ShardOffsets offsets, List<CatalogObject> objects) {
        return offsets.local() == offsets.first()
                && objects.stream().allMatch(object -> object.getRow().getToOffset() <= offsets.end());
    }

    private CatalogShard bounds(StreamInfo stream, ShardInfo shard) {
        Optional<Catalog.Document<CatalogShard>> document =
                catalog.get(Catalog.shard(stream.uid(), shard.uid()), CatalogShard.parser());
        if (document.isPresent() && document.get().content().isEmpty()) {
            findings.loss(Reconciliation.name(stream, shard)
                    + " has a corrupt document in the catalog, so deleted records may return.");
        }
        return document.flatMap(Catalog.Document::content).orElse(CatalogShard.getDefaultInstance());
    }

    private Map<String, ObjectRow> listing(StreamInfo stream, ShardInfo shard) {
        return owners.lineage().stream()
                .flatMap(cluster -> store
                        .entries(
                                ObjectNames.folder(cluster, stream.uid()) + shard.uid() + "/",
                                "",
                                ObjectStore.UNLIMITED)
                        .stream())
                .flatMap(entry -> ObjectNames.parse(entry).stream())
                .collect(Collectors.toMap(ObjectNames::key, row -> row));
    }

    /**
     * Fills the holes of a chain with skipped ranges, or ends it where local blocks have all the rest. A missing object keeps its row, so
     * that it can be put back.
     */
    private List<CatalogObject> complete(
            String name, long first, ShardOffsets offsets, List<CatalogObject> chain, Predicate<ObjectRow> readable) {
        List<CatalogObject> complete = new ArrayList<>();
        long at = first;
        for (CatalogObject object : chain) {
            ObjectRow row = object.getRow();
            boolean hole = row.getFromOffset() > at;
            boolean missing = !TieredBlocks.isWhollySkipped(row) && !readable.test(row);
            if ((hole || missing)
                    && at >= offsets.local()
                    && chain.get(chain.size() - 1).getRow().getToOffset() <= offsets.end()) {
                break;
            }
            if (hole) {
                findings.loss(name + " lacks the offsets from " + at + " to " + row.getFromOffset()
                        + ", for which the catalog has no object.");
                complete.add(bare(skippedBefore(row, at)));
            }
            if (missing) {
                findings.loss(name + " needs the object " + ObjectNames.key(row) + ", which is missing.");
            }
            complete.add(object);
            at = row.getToOffset();
        }
        return complete;
    }

    private ObjectRow skippedBefore(ObjectRow next, long from) {
        return ObjectRow.newBuilder()
                .setClusterId(clusterId)
                .setStreamUid(next.getStreamUid())
                .setShardUid(next.getShardUid())
                .setId(next.getId())
                .setState(ObjectState.OBJECT_STATE_STORED)
                .setFromOffset(from)
                .setToOffset(next.getFromOffset())
                .setFirstArrivalMillis(next.getFirstArrivalMillis())
                .setLastArrivalMillis(next.getFirstArrivalMillis())
                .setMaxTimestampMillis(-1)
                .addSkipped(ObjectRange.newBuilder().setFromOffset(from).setToOffset(next.getFromOffset()))
                .build();
    }

    private static CatalogObject bare(ObjectRow row) {
        return CatalogObject.newBuilder()
                .setRow(row)
                .setTimeIndexedFrom(Long.MAX_VALUE)
                .build();
    }
}

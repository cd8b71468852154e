package io.millrace.node.job.tier;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.RunningBackups;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.Catalog;
import io.millrace.proto.storage.v1.CatalogMetadata;
import io.millrace.proto.storage.v1.MetadataRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Keeps the catalog's documents of the cluster and its streams up to date. One instance serves one term of the node that leads the first
 * group. Steps block, and run one at a time; any thread may ask whether one is due.
 */
final class StreamDocuments {
    private static final int STREAMS_PER_STEP = 64;

    private final Bucket bucket;
    private final boolean prune;

    /** What the catalog has of each stream that is not deleted there; empty if that is unknown. */
    private final Map<Long, Optional<StreamInfo>> written = new HashMap<>();

    private boolean listed;
    private CatalogMetadata cluster = CatalogMetadata.getDefaultInstance();
    private volatile long version = -1;

    /** @param prune whether this node may delete objects */
    StreamDocuments(Bucket bucket, boolean prune) {
        this.bucket = bucket;
        this.prune = prune;
    }

    boolean isDue(MetadataImage image) {
        return image.version() != version;
    }

    /** Writes some changes, and returns whether more are left. Older streams come first, so that a name is free before it is used again. */
    boolean step(MetadataImage image) {
        if (!listed) {
            bucket.inCatalog(catalog -> catalog.streams().forEach((uid, exists) -> {
                if (exists) {
                    written.put(uid, Optional.empty());
                }
            }));
            listed = true;
        }
        List<Long> changed = Stream.concat(written.keySet().stream(), image.streamNames().keySet().stream())
                .distinct()
                .filter(uid -> uid < image.cluster().nextUid())
                .filter(uid -> wanted(image, uid)
                        .map(stream -> !Optional.of(stream).equals(written.get(uid)))
                        .orElse(written.containsKey(uid)))
                .sorted()
                .limit(STREAMS_PER_STEP)
                .toList();
        changed.forEach(uid -> bucket.inCatalog(catalog -> write(catalog, image, uid)));
        if (changed.size() == STREAMS_PER_STEP) {
            return true;
        }
        CatalogMetadata now = withoutSecrets(image);
        if (!now.equals(cluster)) {
            cluster = CatalogMetadata.getDefaultInstance();
            bucket.inCatalog(catalog -> catalog.put(Catalog.CLUSTER, image.version(), now, prune));
            cluster = now;
        }
        version = image.version();
        return false;
    }

    /** The records of a standalone queue are never tiered, and its stream is of no use without the queue. */
    private static Optional<StreamInfo> wanted(MetadataImage image, long uid) {
        return image.stream(uid)
                .filter(stream -> stream.status() != StreamStatus.DELETING
                        && stream.status() != StreamStatus.CREATING
                        && !Queues.isOwnStream(image, stream.name()));
    }

    private void write(Catalog catalog, MetadataImage image, long uid) {
        Optional<StreamInfo> stream = wanted(image, uid);
        List<MetadataRecord> records = new ArrayList<>();
        stream.ifPresent(it -> MetadataImage.addRecords(it, records));
        // A write that fails may still take effect.
        written.put(uid, Optional.empty());
        catalog.put(
                Catalog.stream(uid),
                image.version(),
                CatalogMetadata.newBuilder().addAllRecords(records).build(),
                prune);
        if (stream.isPresent()) {
            written.put(uid, stream);
            return;
        }
        // This node's metadata may be behind, and still be creating a stream that exists.
        if (prune
                && image.stream(uid)
                        .filter(it -> it.status() == StreamStatus.CREATING)
                        .isEmpty()) {
            catalog.deleteShards(uid);
        }
        written.remove(uid);
    }

    /** Names each field that may leave the cluster. */
    private static CatalogMetadata withoutSecrets(MetadataImage image) {
        ClusterInfo info = image.cluster();
        CatalogMetadata.Builder document = CatalogMetadata.newBuilder()
                .addRecords(MetadataRecords.cluster(new ClusterInfo(
                        info.clusterId(),
                        "",
                        info.nextUid(),
                        info.featureLevel(),
                        ClusterTime.UNKNOWN,
                        info.madeAtLevel(),
                        info.restore(),
                        info.tier(),
                        RunningBackups.NONE)));
        image.groups()
                .values()
                .forEach(group -> document.addRecords(MetadataRecords.group(group.id(), group.replicas())));
        return document.build();
    }
}

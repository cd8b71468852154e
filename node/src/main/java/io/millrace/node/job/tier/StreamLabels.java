package io.millrace.node.job.tier;

import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.ObjectNames;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Writes the names of tiered streams to the tier. The metadata forgets a deleted stream, whose objects stay for a while, and an
 * erasure must find them if a new stream has taken the name. Thread-safe.
 */
final class StreamLabels {
    private final Bucket bucket;
    private final Map<Long, String> labeled = new ConcurrentHashMap<>();

    StreamLabels(Bucket bucket) {
        this.bucket = bucket;
    }

    boolean isDue(StreamInfo stream) {
        return !stream.name().equals(labeled.get(stream.uid()));
    }

    /** Writes the label of a stream if it is due. Blocks. */
    void write(ClusterInfo cluster, StreamInfo stream) {
        if (isDue(stream)) {
            String key = ObjectNames.labelPrefix(cluster.clusterId(), DeletedStreams.publicName(stream)) + stream.uid();
            if (!bucket.call(Bucket.Operation.READ, store -> store.exists(key))) {
                bucket.run(
                        Bucket.Operation.WRITE,
                        store -> store.write(key, Content.of(new byte[0]), ObjectStore.Traits.NONE));
            }
            labeled.put(stream.uid(), stream.name());
        }
    }

    /** Returns the UIDs of all streams with a name that a cluster has tiered. Blocks. */
    List<Long> uids(String clusterId, String streamName) {
        String prefix = ObjectNames.labelPrefix(clusterId, streamName);
        return bucket.call(Bucket.Operation.READ, store -> store.list(prefix, "", ObjectStore.UNLIMITED)).stream()
                .map(key -> key.substring(prefix.length()))
                .filter(uid -> uid.matches("[0-9]{1,18}"))
                .map(Long::valueOf)
                .toList();
    }

    /** Forgets deleted streams. */
    void retain(MetadataImage image) {
        labeled.keySet().removeIf(uid -> image.stream(uid).isEmpty());
    }
}

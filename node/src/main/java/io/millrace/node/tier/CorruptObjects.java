package io.millrace.node.tier;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.GroupId;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.storage.v1.ObjectRange;
import io.millrace.proto.storage.v1.ObjectRow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stored objects that this node has found to be missing or corrupt. An object stays listed until it is intact again,
 * is retired, or an operator has skipped what it has lost. Thread-safe.
 */
public final class CorruptObjects {
    private static final Logger LOG = LoggerFactory.getLogger(CorruptObjects.class);
    private static final int MAX_LISTED = 1000;
    private static final Duration RECHECK_INTERVAL = Duration.ofSeconds(30);

    private final Bucket bucket;
    private final TimeSource time;
    private final Map<String, Finding> findings = new ConcurrentHashMap<>();

    /** @param nanos when the object was last seen to be corrupt */
    public record Finding(GroupId group, ObjectRow object, String message, long nanos) {}

    public CorruptObjects(Bucket bucket, TimeSource time) {
        this.bucket = bucket;
        this.time = time;
    }

    public void found(GroupId group, ObjectRow object, String message) {
        String key = ObjectNames.key(object);
        if ((findings.size() < MAX_LISTED || findings.containsKey(key))
                && findings.put(key, new Finding(group, object, message, time.monotonicNanos())) == null) {
            LOG.error("{}: {}", group, SafeText.of(message));
        }
    }

    public void forget(ObjectRow object) {
        findings.remove(ObjectNames.key(object));
    }

    public List<Finding> all() {
        return List.copyOf(findings.values());
    }

    /** Forgets the objects whose rows have changed or are gone, and returns one whose last check was long ago. */
    public Optional<Finding> prune(ClusterView view) {
        findings.values()
                .removeIf(finding -> view.replica(finding.group())
                        .flatMap(replica -> replica.tier().current(finding.object()))
                        .filter(finding.object()::equals)
                        .isEmpty());
        return findings.values().stream()
                .filter(finding -> time.monotonicNanos() - finding.nanos() >= RECHECK_INTERVAL.toNanos())
                .min(Comparator.comparingLong(Finding::nanos));
    }

    /** Reads an object, and returns the ranges that it has lost and that are not skipped yet. Blocks. */
    public List<ObjectRange> check(GroupId group, ObjectRow object) {
        List<ObjectRange> lost = new ArrayList<>();
        List<String> messages = new ArrayList<>();
        try {
            bucket.read(object, bucket.index(object), new ObjectReader.Receiver() {
                @Override
                public void intact(Chunk chunk, List<StoredBlock> blocks) {}

                @Override
                public void corrupt(Chunk chunk, MillraceException failure) {
                    lost.add(range(chunk.from(), chunk.to()));
                    messages.add(String.valueOf(failure.getMessage()));
                }
            });
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.CORRUPT) {
                throw e;
            }
            lost.clear();
            lost.add(range(object.getFromOffset(), object.getToOffset()));
            messages.add(String.valueOf(e.getMessage()));
        }
        lost.removeIf(range -> skipped(object, range.getFromOffset())
                .filter(skipped -> skipped.getToOffset() >= range.getToOffset())
                .isPresent());
        if (lost.isEmpty()) {
            forget(object);
        } else {
            found(group, object, messages.get(messages.size() - 1));
        }
        return lost;
    }

    /** Returns the longest skipped range of an object that contains an offset. */
    public static Optional<ObjectRange> skipped(ObjectRow object, long offset) {
        return object.getSkippedList().stream()
                .filter(range -> range.getFromOffset() <= offset && offset < range.getToOffset())
                .max(Comparator.comparingLong(ObjectRange::getToOffset));
    }

    /** Returns blocks that tell readers that the records of a range are lost. */
    public static List<StoredBlock> placeholders(long from, long to, long arrivalMillis) {
        List<StoredBlock> blocks = new ArrayList<>();
        for (long at = from; at < to; at += Integer.MAX_VALUE) {
            blocks.add(StoredBlock.verified(
                    at, BlockHeader.placeholder((int) Math.min(Integer.MAX_VALUE, to - at), arrivalMillis)));
        }
        return blocks;
    }

    private static ObjectRange range(long from, long to) {
        return ObjectRange.newBuilder().setFromOffset(from).setToOffset(to).build();
    }
}

package io.millrace.node.job.tier;

import com.google.protobuf.ByteString;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.TieredBlocks;
import io.millrace.node.tierstate.TierRows;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRow;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Compares the evicted objects with a listing of the bucket from time to time, so that a loss shows while a backup or an old version still
 * has the object, and not only when a reader needs it. That finds missing and truncated objects.
 *
 * <p>Reading an object costs a retrieval fee in the cheaper storage classes, and moves it back to the dearest one under
 * Intelligent-Tiering. A pass therefore reads only the objects that the listing does not confirm, and one more: a listing shows neither that
 * reads are denied nor that a rule archives old objects, so the index of the group's first object stands in for the others.
 *
 * <p>Thread-safe, with one caller for each group.
 */
final class ObjectPatrol {
    /** The pause between two passes over a group. */
    static final Duration PERIOD = Duration.ofHours(6);

    private static final Duration FIRST_PAUSE = Duration.ofMinutes(1);
    private static final int ROWS_PER_STEP = 1000;

    private final Bucket bucket;
    private final CorruptObjects corrupt;
    private final TimeSource time;
    private final Position start;

    /** A position outlives the leadership, so that frequent elections do not keep a pass from ending. */
    private final Map<GroupId, Position> positions = new ConcurrentHashMap<>();

    private record Position(ByteString continuation, boolean sampled, long dueNanos) {}

    ObjectPatrol(Bucket bucket, CorruptObjects corrupt, TimeSource time) {
        this.bucket = bucket;
        this.corrupt = corrupt;
        this.time = time;
        start = new Position(ByteString.EMPTY, false, time.monotonicNanos() + FIRST_PAUSE.toNanos());
    }

    boolean isDue(GroupId group) {
        return time.monotonicNanos() - positions.getOrDefault(group, start).dueNanos() >= 0;
    }

    /** Checks the next objects of a group. Blocks. */
    void step(GroupReplica replica) {
        Position position = positions.getOrDefault(replica.group(), start);
        TierRows.Listing page = replica.tier().page(position.continuation(), ROWS_PER_STEP);
        List<ObjectRow> objects = page.objects().stream()
                .filter(object -> isOnlyCopy(replica, object))
                .toList();
        Map<String, NavigableMap<String, ObjectRow>> byFolder = new TreeMap<>();
        for (ObjectRow object : objects) {
            String key = ObjectNames.key(object);
            byFolder.computeIfAbsent(key.substring(0, key.lastIndexOf('/') + 1), folder -> new TreeMap<>())
                    .put(key, object);
        }
        byFolder.forEach((folder, expected) -> unconfirmed(folder, expected).forEach(object -> read(replica, object)));
        if (!position.sampled() && !objects.isEmpty()) {
            read(replica, objects.get(0));
        }
        boolean ended = page.continuation().isEmpty();
        positions.put(
                replica.group(),
                new Position(
                        page.continuation(),
                        !ended && (position.sampled() || !objects.isEmpty()),
                        time.monotonicNanos() + (ended ? PERIOD.toNanos() : 0)));
    }

    /** Lists the range of a folder that has these keys, and returns the objects that are not there with their size. */
    private Collection<ObjectRow> unconfirmed(String folder, NavigableMap<String, ObjectRow> expected) {
        Map<String, ObjectRow> open = new TreeMap<>(expected);
        // A key without its last character sorts just before it.
        String after = expected.firstKey().substring(0, expected.firstKey().length() - 1);
        while (after.compareTo(expected.lastKey()) < 0) {
            String from = after;
            List<ObjectStore.Entry> entries =
                    bucket.call(Bucket.Operation.READ, store -> store.entries(folder, from, ROWS_PER_STEP));
            for (ObjectStore.Entry entry : entries) {
                open.computeIfPresent(entry.key(), (key, object) -> object.getBytes() == entry.size() ? null : object);
            }
            after = entries.size() < ROWS_PER_STEP
                    ? expected.lastKey()
                    : entries.get(entries.size() - 1).key();
        }
        return open.values();
    }

    /** An object that is not listed may have a substitute, or may have expired since its row was read. */
    private void read(GroupReplica replica, ObjectRow object) {
        try {
            bucket.index(object);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.CORRUPT) {
                throw e;
            }
            if (isOnlyCopy(replica, object)) {
                corrupt.found(replica.group(), object, String.valueOf(e.getMessage()));
            }
        }
    }

    private static boolean isOnlyCopy(GroupReplica replica, ObjectRow object) {
        return !TieredBlocks.isWhollySkipped(object)
                && replica.tier().current(object).filter(object::equals).isPresent()
                && replica.shard(object.getShardUid())
                        .filter(shard -> !shard.move().isLeaving())
                        .filter(shard -> TierRows.isNeeded(shard.offsets(), object))
                        .isPresent();
    }
}

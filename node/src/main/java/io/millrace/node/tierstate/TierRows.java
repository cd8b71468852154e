package io.millrace.node.tierstate;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import io.millrace.node.queuestate.NoRows;
import io.millrace.node.queuestate.Rows;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.PlanObject;
import io.millrace.proto.storage.v1.TierTotalsRow;
import io.millrace.proto.storage.v1.TieredShardRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Reads the object rows of one replica. It is as thread-safe as its rows, and each call sees the latest ones. */
public final class TierRows {
    /** The rows of a replica that cannot have objects. */
    public static final TierRows NONE = new TierRows(NoRows.INSTANCE);

    private static final int PAGE = 256;

    private final Rows rows;

    /**
     * A part of the list of all objects.
     *
     * @param continuation where the list continues, or empty at its end
     */
    public record Listing(List<ObjectRow> objects, ByteString continuation) {}

    public TierRows(Rows rows) {
        this.rows = rows;
    }

    /** Returns the totals and plans of a shard, which are all zero if it has no objects. */
    public TieredShardRow shard(long shardUid) {
        byte[] row = rows.get(TierKeys.shard(shardUid));
        return row == null ? TieredShardRow.getDefaultInstance() : parse(TieredShardRow.parser(), row);
    }

    /** Returns the rows of all shards with planned or stored objects, including shards that were dropped. */
    public List<TieredShardRow> shards() {
        return rows.scan(TierKeys.SHARDS, TierKeys.STORED, Integer.MAX_VALUE).stream()
                .map(row -> parse(TieredShardRow.parser(), row.value()))
                .toList();
    }

    public TierTotalsRow totals() {
        byte[] row = rows.get(TierKeys.TOTALS);
        return row == null ? TierTotalsRow.getDefaultInstance() : parse(TierTotalsRow.parser(), row);
    }

    /** Returns the stored object that covers an offset. */
    public Optional<ObjectRow> objectAt(long shardUid, long offset) {
        return storedAfter(shardUid, offset, 1).stream()
                .filter(object -> object.getFromOffset() <= offset)
                .findFirst();
    }

    /** Returns the current row of an object, if it is stored. */
    public Optional<ObjectRow> current(ObjectRow object) {
        return objectAt(object.getShardUid(), object.getToOffset() - 1).filter(row -> row.getId() == object.getId());
    }

    /** Returns the first stored objects of a shard that end after an offset, in order. */
    public List<ObjectRow> storedAfter(long shardUid, long offset, int max) {
        return objects(rows.scan(TierKeys.stored(shardUid, offset + 1), TierKeys.stored(shardUid, -1), max));
    }

    /**
     * Visits the stored objects of a shard that end after an offset, in order, while the visitor returns true.
     *
     * @return whether the visitor has never returned false
     */
    public boolean visitStored(long shardUid, long offset, Predicate<ObjectRow> visitor) {
        long at = offset;
        // Most visitors stop early, so the pages start small.
        for (int size = 2; ; size = Math.min(PAGE, size * 4)) {
            List<ObjectRow> page = storedAfter(shardUid, at, size);
            for (ObjectRow object : page) {
                if (!visitor.test(object)) {
                    return false;
                }
                at = object.getToOffset();
            }
            if (page.size() < size) {
                return true;
            }
        }
    }

    /**
     * Finds the first stored object after an offset that meets a condition, with a binary search.
     *
     * @param condition must also hold for all later objects if it holds for one
     */
    public Optional<ObjectRow> search(long shardUid, long offset, Predicate<ObjectRow> condition) {
        ObjectRow found = null;
        long low = offset;
        long high = shard(shardUid).getTieredBelow();
        while (low < high) {
            long middle = low + (high - low) / 2;
            List<ObjectRow> next = storedAfter(shardUid, middle, 1);
            if (next.isEmpty()) {
                high = middle;
            } else if (condition.test(next.get(0))) {
                found = next.get(0);
                high = Math.min(middle, found.getFromOffset());
            } else {
                low = next.get(0).getToOffset();
            }
        }
        return Optional.ofNullable(found);
    }

    /** Returns the IDs of the clusters that wrote the retired objects. */
    public List<String> retiredClusters() {
        List<String> clusters = new ArrayList<>();
        for (List<Rows.Row> next = rows.scan(TierKeys.RETIRED, TierKeys.TOTALS, 1); !next.isEmpty(); ) {
            String cluster = objects(next).get(0).getClusterId();
            clusters.add(cluster);
            next = rows.scan(TierKeys.retiredEnd(cluster), TierKeys.TOTALS, 1);
        }
        return clusters;
    }

    /** Visits the retired objects that a cluster wrote, oldest first, while the visitor returns true. */
    public void visitRetired(String clusterId, Predicate<ObjectRow> visitor) {
        byte[] from = TierKeys.retiredFrom(clusterId);
        for (int size = 2; ; size = Math.min(PAGE, size * 4)) {
            List<Rows.Row> page = rows.scan(from, TierKeys.retiredEnd(clusterId), size);
            for (ObjectRow object : objects(page)) {
                if (!visitor.test(object)) {
                    return;
                }
            }
            if (page.size() < size) {
                return;
            }
            from = TierKeys.after(page.get(size - 1).key());
        }
    }

    /**
     * Lists planned, stored and retired objects, in this order. Objects change their state in the same order, so a
     * listing misses none that exists throughout.
     *
     * @param continuation that of the previous part, or empty at first
     */
    public Listing page(ByteString continuation, int max) {
        byte[] from = continuation.toByteArray();
        List<Rows.Row> page = rows.scan(
                Arrays.compareUnsigned(from, TierKeys.SHARDS) < 0 ? TierKeys.SHARDS : from, TierKeys.TOTALS, max);
        List<ObjectRow> objects = new ArrayList<>();
        for (Rows.Row row : page) {
            if (Arrays.compareUnsigned(row.key(), TierKeys.STORED) < 0) {
                objects.addAll(planned(parse(TieredShardRow.parser(), row.value())));
            } else {
                objects.add(parse(ObjectRow.parser(), row.value()));
            }
        }
        return new Listing(
                objects,
                page.size() < max
                        ? ByteString.EMPTY
                        : ByteString.copyFrom(TierKeys.after(page.get(max - 1).key())));
    }

    /** Visits all objects in the order of {@link #page}. */
    public void visitAll(Consumer<ObjectRow> visitor) {
        ByteString continuation = ByteString.EMPTY;
        do {
            Listing listing = page(continuation, PAGE);
            listing.objects().forEach(visitor);
            continuation = listing.continuation();
        } while (!continuation.isEmpty());
    }

    /** Returns whether an object has retained records that the replicas have evicted. */
    public static boolean isNeeded(ShardOffsets offsets, ObjectRow object) {
        return offsets.startOfRead(object.getFromOffset()) < Math.min(offsets.local(), object.getToOffset());
    }

    /** Returns the objects that are planned for a shard. */
    public static List<ObjectRow> planned(TieredShardRow shard) {
        return Stream.of(shard.getPlan(), shard.getReplacement())
                .filter(PlanObject::hasObject)
                .map(PlanObject::getObject)
                .toList();
    }

    Optional<ObjectRow> retired(ObjectRow object) {
        return Optional.ofNullable(rows.get(TierKeys.retired(object))).map(row -> parse(ObjectRow.parser(), row));
    }

    private static List<ObjectRow> objects(List<Rows.Row> page) {
        return page.stream().map(row -> parse(ObjectRow.parser(), row.value())).toList();
    }

    private static <T> T parse(Parser<T> parser, byte[] row) {
        try {
            return parser.parseFrom(row);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("A stored row of tiered storage cannot be read.", e);
        }
    }
}

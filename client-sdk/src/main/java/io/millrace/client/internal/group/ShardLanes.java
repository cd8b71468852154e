package io.millrace.client.internal.group;

import io.millrace.client.ReadRecord;
import io.millrace.client.RecordDetails;
import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import io.millrace.client.internal.lease.PositionTracker;
import io.millrace.common.hash.HashKeyRange;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** The records of a shard between their arrival and their end: taken apart, in lanes by key, tracked. Guarded by its shard. */
final class ShardLanes {

    /** Records that the application may have taken beyond the first unfinished one, per lane: a hand-over finishes them. */
    private static final int WINDOW_PER_LANE = 32;

    private final List<KeyLane> lanes = new ArrayList<>();
    private final PositionTracker tracker;
    private final RecordDecoder decoder;
    private final int batchRecords;

    ShardLanes(Lease lease, ShardParts parts) {
        decoder = new RecordDecoder(lease, parts.aggregates());
        tracker = new PositionTracker(lease.checkpoint());
        batchRecords = parts.shape().batchRecords();
        for (int i = 0; i < parts.shape().lanes(); i++) {
            lanes.add(new KeyLane());
        }
    }

    void forEach(Consumer<KeyLane> action) {
        lanes.forEach(action);
    }

    /** How far the shard is processed without gaps. */
    Optional<Position> processed() {
        return tracker.finished();
    }

    /** Returns the arrival time of the first unfinished record, even if the lanes have dropped it. */
    OptionalLong oldestArrival() {
        return tracker.oldestArrival();
    }

    /** Returns the failure of the earliest record that is being retried beyond its attempts, which holds the shard up. */
    Optional<ShardFailure> failure() {
        return lanes.stream()
                .flatMap(lane -> lane.failure.stream())
                .min(Comparator.comparing(failure -> failure.record().orElseThrow()));
    }

    /** Nothing that was distributed is unfinished. */
    boolean isDone() {
        return tracker.size() == 0;
    }

    /** Nothing waits and nothing is under way. */
    boolean isEmpty() {
        return lanes.stream().allMatch(KeyLane::isEmpty);
    }

    /** There are few enough records under way to take more apart. */
    boolean wantMore() {
        return tracker.size() < Math.max(batchRecords, lanes.size() * WINDOW_PER_LANE);
    }

    /**
     * Takes records apart and puts them into lanes.
     *
     * @return the memory that the records in the lanes take
     */
    long distribute(List<ReadRecord> records, Optional<HashKeyRange> range) {
        LaneRecord.Hold hold = new LaneRecord.Hold();
        for (ReadRecord stored : records) {
            RecordDetails details = stored.details();
            hold.bytes += details == null ? 0 : details.size();
            decoder.decode(stored, range, (record, position) -> {
                hold.open++;
                hold.bytes += LaneRecord.OVERHEAD_BYTES + record.partitionKey().length() + record.data().length;
                KeyLane lane = lanes.get(Math.floorMod(spread(record.partitionKey()), lanes.size()));
                lane.queue.addLast(new LaneRecord(record, tracker.add(position, record.arrivalMillis()), hold));
            });
        }
        return hold.open == 0 ? 0 : hold.bytes;
    }

    private static int spread(String key) {
        int hash = key.hashCode();
        return hash ^ (hash >>> 16);
    }

    /** User records so far whose hash key is not of the shard. */
    long foreign() {
        return decoder.foreign();
    }

    /** The lane has something that may be given now. */
    boolean mayStart(KeyLane lane) {
        return !lane.isEmpty() && (!lane.current.isEmpty() || mayStart(lane.queue.getFirst()));
    }

    /** A lane that runs far ahead of another would make a hand-over long. */
    private boolean mayStart(LaneRecord item) {
        return lanes.size() == 1 || tracker.isWithin(item.entry(), lanes.size() * WINDOW_PER_LANE);
    }

    /** What the application gets next from the lane: again what it failed with, or what comes next. */
    List<LaneRecord> take(KeyLane lane) {
        if (lane.current.isEmpty()) {
            int most = lane.alone > 0 ? 1 : batchRecords;
            List<LaneRecord> items = new ArrayList<>();
            while (items.size() < most && !lane.queue.isEmpty() && mayStart(lane.queue.getFirst())) {
                items.add(lane.queue.removeFirst());
            }
            items.forEach(item -> tracker.start(item.entry()));
            lane.current = items;
        }
        return lane.current;
    }

    /**
     * What the lane had is dealt with.
     *
     * @return bytes that are free
     */
    long finish(KeyLane lane, List<LaneRecord> items) {
        lane.next();
        long free = 0;
        for (LaneRecord item : items) {
            tracker.finish(item.entry());
            if (--item.hold().open == 0) {
                free += item.hold().bytes;
            }
        }
        return free;
    }

    /**
     * Leaves out what no later record has overtaken, and what fails: the next holder of the shard gets it. A lane that gives
     * up a record gives up all that follow it, because they may have its key.
     */
    void dropUnneeded() {
        for (KeyLane lane : lanes) {
            lane.queue.removeIf(item -> !tracker.isBeforeLastStarted(item.entry()));
            if (lane.pausing && !lane.current.isEmpty()) {
                lane.clear();
            }
        }
    }

    void clear() {
        lanes.forEach(KeyLane::clear);
    }
}

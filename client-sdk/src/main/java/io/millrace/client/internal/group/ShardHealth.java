package io.millrace.client.internal.group;

import io.millrace.client.internal.read.ShardFeed;
import io.millrace.proto.api.v1.FailedStep;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Tells how far a shard is behind, and which failure holds it up. Guarded by its shard. */
final class ShardHealth {

    private final ShardParts parts;
    private final ShardIntake intake;
    private final ShardLanes lanes;
    private final ShardCounters counters;

    /** The failure of the whole shard, or of its previous lease. The lanes have those of single keys. */
    private Optional<ShardFailure> ofShard = Optional.empty();

    private boolean hasStopped;

    ShardHealth(ShardParts parts, ShardIntake intake, ShardLanes lanes, ShardCounters counters) {
        this.parts = parts;
        this.intake = intake;
        this.lanes = lanes;
        this.counters = counters;
    }

    /** Returns the failure that the shard has not got past, if any. */
    Optional<ShardFailure> failure() {
        if (hasStopped) {
            return ofShard;
        }
        ofShard = ofShard.filter(failure -> !isOver(failure));
        return lanes.failure().or(() -> ofShard);
    }

    private boolean isOver(ShardFailure failure) {
        boolean unconfirmed =
                parts.stores() == ShardParts.Stores.APPLICATION && !failure.isPassedBy(counters.checkpoint());
        return failure.isOver(
                lanes.processed(),
                backlogMillis() == 0,
                unconfirmed,
                parts.gate().serverMillis());
    }

    /**
     * Returns the age of the oldest unprocessed record in milliseconds. It is at least 1 until a server reports that no
     * records remain. A failing shard may not even know its records, so it is at least as far behind as its failure is old.
     */
    long millisBehind() {
        return Math.max(
                backlogMillis(), failure().map(it -> age(it.sinceMillis())).orElse(0L));
    }

    /** A feed returns its lag without taking a lock. */
    private long backlogMillis() {
        OptionalLong arrival = lanes.isDone() ? intake.oldestArrival() : lanes.oldestArrival();
        return arrival.isPresent()
                ? age(arrival.getAsLong())
                : intake.feed().map(ShardFeed::millisBehind).orElse(1L);
    }

    private long age(long millis) {
        return Math.max(1, parts.gate().serverMillis() - millis);
    }

    void inherit(ShardFailure earlier) {
        ofShard = Optional.of(earlier);
    }

    /** Notes a failure after which the shard delivers nothing more under this lease. */
    ShardFailure stopped(FailedStep step, List<LaneRecord> items, Throwable cause, boolean restarts) {
        ShardFailure failure = occurrence(step, items, cause, restarts);
        ofShard = Optional.of(failure);
        hasStopped = true;
        return failure;
    }

    /** Notes that a lane has used its attempts, and goes on trying. */
    ShardFailure retried(KeyLane lane, List<LaneRecord> items, Throwable cause) {
        ShardFailure failure = occurrence(FailedStep.STEP_PROCESS, items, cause, true);
        lane.failure = Optional.of(failure);
        return failure;
    }

    void unreadable(Throwable cause) {
        if (lanes.failure().isEmpty()) {
            ofShard = Optional.of(occurrence(FailedStep.STEP_READ, List.of(), cause, true));
        }
    }

    /** Notes that the shard has been processed to its end. */
    void completed() {
        ofShard = Optional.empty();
    }

    /** Returns a failure that continues the present one, if there is any. */
    private ShardFailure occurrence(FailedStep step, List<LaneRecord> items, Throwable cause, boolean isRetried) {
        long now = parts.gate().serverMillis();
        ShardFailure occurrence = new ShardFailure(
                step,
                cause,
                items.stream().findFirst().map(item -> item.record().sequenceNumber()),
                items.size(),
                lanes.processed(),
                now,
                now,
                1,
                isRetried);
        return failure().map(earlier -> earlier.followedBy(occurrence)).orElse(occurrence);
    }
}

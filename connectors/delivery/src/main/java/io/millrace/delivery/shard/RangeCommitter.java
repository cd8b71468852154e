package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.RecordStep;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the ranges of one shard from memory to their checkpoint. It prepares a range in the lease, gives its records to the recipient,
 * writes its objects, has a warehouse load them, and moves the checkpoint. A failed attempt can be repeated. One range at a time; calls
 * block.
 */
final class RangeCommitter {

    private static final Logger LOG = LoggerFactory.getLogger(RangeCommitter.class);

    private final String shard;
    private final DeliveryParts parts;
    private final Lease lease;
    private final FileFinisher finisher;
    private final RangeWriter writer;
    private final RangeStager stager;
    private final Optional<RangeLoader> loader;

    /** A prepared range without any records left, until a former holder can no longer send it. */
    private volatile @Nullable RangePlan vanished;

    /** @param shard the stream and shard id, for messages */
    RangeCommitter(String shard, DeliveryParts parts, Lease lease, FileFinisher finisher) {
        this.shard = shard;
        this.parts = parts;
        this.lease = lease;
        this.finisher = finisher;
        writer = new RangeWriter(parts, lease.continuity());
        stager = new RangeStager(parts);
        loader = RangeLoader.of(parts);
    }

    /** Returns true once the checkpoint is past the range, or false if it has been written and must wait for its turn to be loaded. */
    boolean commit(Range range) {
        if (!range.isWritten()) {
            writeObjects(range);
            range.written();
            if (range.awaitsLoad()) {
                return false;
            }
        } else if (range.awaitsLoad()) {
            prepare(range);
            loader.orElseThrow().loadOrGiveUp(range);
        }
        lease.continuity().committed(range.last());
        lease.checkpoint(range.last());
        stager.discard(range);
        return true;
    }

    /** Notes that all records of a prepared range have expired. It does not block, and any thread may call it. */
    void vanished(RangePlan plan) {
        expired(plan, plan.records());
        vanished = plan;
    }

    /** Grows as long as writing makes progress. Any thread may call it. */
    long steps() {
        return writer.steps();
    }

    /** A range that cannot be prepared is left to its own turn, which handles the failure. */
    boolean isStillHeld(Range range) {
        try {
            prepare(range);
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }

    private void writeObjects(Range range) {
        RangePlan plan = range.plan();
        boolean again = plan.records() > 0;
        loader.ifPresent(it -> it.identify(range));
        RangePlan previous = vanished;
        if (previous != null) {
            writer.fence(previous); // The lease must name it until then.
            vanished = null;
        }
        if (plan.isDirect()) {
            resizing(range, () -> range.compress(finisher));
            range.forgetFinishFailures();
        }
        // Every attempt prepares the range again, so a worker that has lost the lease stops writing.
        prepare(range);
        if (again && loader.isPresent() && loader.get().resume(range)) {
            return;
        }
        resizing(range, () -> {
            if (!stager.adopt(range)) {
                Staging staging = range.plan().staging();
                if (staging != null && staging.complete()) {
                    // A successor may have published and deleted the copy, whose errors must not be sent now.
                    prepare(range);
                }
                give(range, again);
                if (parts.target()
                        .output()
                        .recipient()
                        .filter(Recipient::needsAuthorOfErrors)
                        .isPresent()) {
                    range.nameAuthorOfErrors(parts.target().id());
                }
            }
            range.compress(finisher);
        });
        stager.bind(range, () -> prepare(range));
        long expired = again ? plan.records() - range.count() : 0;
        if (expired > 0) {
            expired(plan, expired);
        }
        writer.store(range, expired > 0);
        loader.ifPresent(it -> it.stage(range));
    }

    private void resizing(Range range, Runnable change) {
        long before = range.allocated();
        try {
            change.run();
        } finally {
            parts.memory().resize(before, range.allocated());
        }
    }

    private void prepare(Range range) {
        lease.prepare(range.last(), countedPlan(range).toBytes());
    }

    private static RangePlan countedPlan(Range range) {
        RangePlan plan = range.plan();
        return plan.records() > 0 ? plan : plan.withRecords(range.count());
    }

    /**
     * Sends the records to the recipient, if there is one. If the previous holder gave up on them and wrote them to the bucket,
     * they are not sent again.
     */
    private void give(Range range, boolean again) {
        boolean isForEndpoint = range.plan().requestId() != null && !range.isAnswered();
        Optional<Recipient> recipient = parts.target().output().recipient();
        if (isForEndpoint && again && writer.sink(range).exists(range.plan().key())) {
            range.answeredBefore(
                    recipient.filter(Recipient::isAllOrNothing).isPresent(),
                    writer.sink(range).exists(range.plan().deadLetterKey()));
            return;
        }
        if (isForEndpoint
                && recipient.filter(Recipient::tracksDeadLetters).isEmpty()
                && RecordStep.canVary(range.plan().steps())) {
            if (range.isAsRead()) {
                stager.adoptRequest(range);
            }
            writer.sort(range);
            stager.bindRequest(range, () -> prepare(range));
        }
        writer.give(range, false);
    }

    /** Stores the failure in the lease, so that all later holders agree on whether the records go to the error output. */
    void countFinishFailure(Range range) {
        RangePlan plan = countedPlan(range);
        // Records that a recipient or a file may have must not go to the error output as well.
        if (plan.requestId() == null && !range.plan().mayBeWrittenDirectly()) {
            try {
                lease.prepare(range.last(), plan.withFinishFailure().toBytes());
            } catch (RuntimeException e) {
                LOG.warn("The failure to finish an object of {} is not counted: {}", shard, Reasons.of(e));
            }
        }
    }

    private void expired(RangePlan plan, long count) {
        LOG.warn("{} records of {} expired before the interrupted write of {} was repeated", count, shard, plan.key());
        parts.series().expired(count);
    }
}

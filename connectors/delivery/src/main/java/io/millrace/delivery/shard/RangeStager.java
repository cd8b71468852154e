package io.millrace.delivery.shard;

import io.millrace.common.env.RandomSource;
import io.millrace.delivery.format.BufferedOrigin;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.objectstore.Problem;
import java.util.HexFormat;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes all holders of a shard write the same objects for a range whose outcome depends on more than its records, for example on a
 * function's response. A store cannot reject the write of a former holder, which may have been frozen just before it. The outcome is
 * therefore staged under a name of the holder's own, and no object is written until the lease names that copy as complete. Later
 * holders write the objects from the copy, so a late write changes nothing. One thread at a time; calls block.
 *
 * <p>Checking the lease before each write is not enough, because the freeze can come between the check and the write. Storing only
 * each record's fate in the lease would leave the next holder without the transformed data if the function now fails, and the fates
 * may exceed 4 KiB. Conditional writes protect one name, whereas the holders disagree about which names exist, and not all stores
 * support them.
 *
 * <p>A staged range is uploaded twice, and takes four log entries instead of two. A request of a frozen holder can still
 * reach a remote destination after its successor has given up at the limit on retries.
 */
final class RangeStager {
    private static final Logger LOG = LoggerFactory.getLogger(RangeStager.class);
    private static final int ID_BYTES = 16;

    private final DeliveryParts parts;
    private final RandomSource random;

    RangeStager(DeliveryParts parts) {
        this.parts = parts;
        random = parts.environment().random("delivery-staging");
    }

    /**
     * Gives the range the outcome that an earlier holder has staged, if there is one. A complete copy is deleted only after its
     * checkpoint, so it is missing only for a holder that has lost the lease, or after a restore.
     *
     * @return whether the range has its outcome
     */
    boolean adopt(Range range) {
        Staging staging = range.plan().staging();
        if (staging != null && staging.complete() && !range.matchesStaging()) {
            read(range, staging.key(range.plan())).ifPresent(range::adopt);
        }
        return range.matchesStaging();
    }

    /** Gives a range the request and the dead letters that an earlier holder has staged, if there are any. */
    void adoptRequest(Range range) {
        Staging staging = range.plan().staging();
        String copy = range.plan().stagedRequest();
        if (staging != null && copy != null) {
            read(range, staging.key(range.plan(), copy))
                    .ifPresentOrElse(range::adoptSorted, () -> range.renewRequest(random.nextLong()));
        } else if (range.plan().records() > 0) {
            // An earlier version may have sent a part of the records without a copy, or the lost cluster may have
            // staged them after the backup.
            range.renewRequest(random.nextLong());
        }
    }

    private Optional<RangeOutcome> read(Range range, String key) {
        Optional<RangeOutcome> copy = RangeOutcome.read(store(range), key, parts.safeguards());
        if (copy.isEmpty()) {
            requireReadable(range, key + "-probe");
            LOG.warn("The staged copy {} is missing, so its contents are made again.", key);
        }
        return copy;
    }

    /** An object that may not be read looks like a missing one, so this asks for one that is known to exist. */
    private void requireReadable(Range range, String key) {
        write(range, key, new ObjectBytes());
        boolean isReadable = store(range).exists(key);
        delete(range, key, true);
        if (!isReadable) {
            throw new ObjectStoreException(Problem.DENIED, missingPermission(range, key, "read (s3:GetObject)"), null);
        }
    }

    /**
     * Binds later holders to the request of a sorted range before it is first sent. A recipient keeps what any holder has sent,
     * so all holders must agree on which records the function or decoding has failed for.
     *
     * @param prepare see {@link #bind}
     */
    void bindRequest(Range range, Runnable prepare) {
        if (range.plan().stagedRequest() != null) {
            return;
        }
        discardOutcome(range);
        Staging staging = newStaging(range);
        range.stagedRequest(staging);
        prepare.run();
        write(range, staging.key(range.plan()), requestCopy(range));
        range.stagedRequest(staging.withRequest(staging.id()));
        prepare.run();
    }

    /**
     * Binds later holders to the outcome of a finished range, unless they would reach the same one.
     *
     * @param prepare stores the range's plan in the lease, or fails if the shard has another holder
     */
    void bind(Range range, Runnable prepare) {
        if (!range.mayDifferBetweenHolders()) {
            return;
        }
        if (!range.matchesStaging()) {
            discardOutcome(range);
            range.staged(newStaging(range));
        }
        Staging staging = range.plan().staging();
        if (staging != null && !staging.complete()) {
            // The lease names the copy before it exists, so that the next holder can delete it if this one gets no
            // further.
            prepare.run();
            write(range, staging.key(range.plan()), outcomeCopy(range));
            range.staged(staging.completed());
            prepare.run();
        }
    }

    private Content requestCopy(Range range) {
        RangeOutcome request = range.outcome();
        return parts.safeguards().seals()
                ? sealed(range, StagedCopy.Kind.REQUEST, Compression.NONE)
                : new RangeOutcome(
                                BufferedOrigin.removedFrom(request.records()),
                                request.deadLetters(),
                                request.partitions(),
                                request.deadLetterCount(),
                                request.droppedCount())
                        .toContent();
    }

    private Content outcomeCopy(Range range) {
        RangePlan plan = range.plan();
        return parts.safeguards().seals()
                ? sealed(
                        range,
                        plan.requestId() == null ? StagedCopy.Kind.FILES : StagedCopy.Kind.ERRORS,
                        plan.columns() == null ? plan.compression() : Compression.NONE)
                : range.outcome().toContent();
    }

    private Content sealed(Range range, StagedCopy.Kind kind, Compression compression) {
        StagedCopy.Label label = new StagedCopy.Label(
                range.last().stream(),
                parts.target().id(),
                range.first(),
                range.last().sequenceNumber().offset(),
                kind,
                compression);
        return new StagedCopy(label, range.outcome()).sealed(parts.safeguards().secret(), random);
    }

    private void write(Range range, String key, Content content) {
        try {
            store(range).write(key, content, new ObjectStore.Traits(range.plan().bucketOwner(), ""));
        } catch (ObjectStoreException e) {
            if (e.problem() != Problem.DENIED) {
                throw e;
            }
            throw new ObjectStoreException(
                    Problem.DENIED, missingPermission(range, key, "write (s3:PutObject)") + ": " + Reasons.of(e), e);
        }
    }

    private static String missingPermission(Range range, String key, String action) {
        return "the delivery stages its output below the prefix '" + Target.folder(key) + "' of the bucket '"
                + range.plan().bucket() + "'; allow the servers to " + action + " there";
    }

    private Staging newStaging(Range range) {
        byte[] bytes = new byte[ID_BYTES];
        random.nextBytes(bytes);
        String id = HexFormat.of().formatHex(bytes);
        Staging previous = range.plan().staging();
        if (previous != null && previous.request() != null) {
            return new Staging(previous.folder(), id, false, previous.request());
        }
        String deadLetters = range.plan().deadLetterKey();
        String common = parts.target().errorFolder(range.last().stream());
        return new Staging(
                (!common.isEmpty() && deadLetters.startsWith(common) ? common : Target.folder(deadLetters)).length(),
                id,
                false,
                null);
    }

    /** Deletes the copies that the range's plan names, which no holder may need any more. A leftover only costs space. */
    void discard(Range range) {
        discardOutcome(range);
        Staging staging = range.plan().staging();
        String request = range.plan().stagedRequest();
        if (staging != null && request != null) {
            delete(range, staging.key(range.plan(), request), true);
        }
    }

    private void discardOutcome(Range range) {
        Staging staging = range.plan().staging();
        if (staging != null && !staging.id().equals(staging.request())) {
            delete(range, staging.key(range.plan()), staging.complete());
        }
    }

    private void delete(Range range, String key, boolean isComplete) {
        try {
            if (!isComplete) {
                store(range).discardInterrupted(key);
            }
            store(range).delete(key);
        } catch (ObjectStoreException e) {
            LOG.warn("The staged copy {} is no longer needed, but cannot be deleted: {}", key, Reasons.of(e));
        }
    }

    private ObjectStore store(Range range) {
        return parts.sinks().apply(range.plan().bucket());
    }
}

package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.Receipt;
import io.millrace.delivery.format.RecordContents;
import io.millrace.delivery.format.RecordStep;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Records of a shard that follow each other, as the objects that they will be. Not thread-safe. */
final class Range {

    private static final byte[] NO_DATA = {};

    /** A record as it stands in one of the range's objects. */
    record Entry(ConsumerRecord record, RecordContents contents) {}

    private RangePlan plan;
    private final long firstArrival;
    private final SequenceNumber first;
    private ObjectBytes records = new ObjectBytes();
    private ObjectBytes deadLetters = new ObjectBytes();
    private ObjectBytes refused = new ObjectBytes();
    private ObjectBytes originals = new ObjectBytes();
    private ConsumerRecord last;
    private long count;
    private long deadLetterCount;
    private long droppedCount;
    private long payloads;
    private boolean compressed;
    private boolean damaged;
    private boolean written;
    private boolean answered;
    private boolean awaitsLoad;
    private boolean mayHaveAcceptedDeadLetters;
    private final Attempts attempts = new Attempts();

    /** One for each line of {@link #deadLetters}; kept only for a recipient. */
    private final List<String> deadLetterIds = new ArrayList<>();
    /** Objects by their names, when partition keys say which record is where; {@link #records} is empty then. */
    private Map<String, ObjectBytes> partitions = new LinkedHashMap<>();

    /** At work on the records, or null: they need none, or it is done. */
    private @Nullable RangeSorter sorter;

    private boolean sorted;

    /** Whether the objects are those of the staged copy that the plan names. They are finished then. */
    private boolean matchesStaging;

    /** A range without records, of which the first is known. */
    Range(RangePlan plan, ConsumerRecord first) {
        this.plan = plan;
        this.firstArrival = first.arrivalMillis();
        this.first = first.sequenceNumber();
        this.last = first.withData(NO_DATA);
    }

    /** Memory that one more record would take. */
    long growth(Entry entry) {
        long own = (entry.contents().isDeadLetter() ? deadLetters : records)
                .growth(entry.contents().bytes());
        return plan.backup() == null
                ? own
                : own
                        + originals.growth(plan.format().original(entry.record().data()).stream()
                                .mapToInt(piece -> piece.length)
                                .sum());
    }

    void add(Entry entry) {
        boolean dead = entry.contents().isDeadLetter();
        (dead ? deadLetters : records).write(entry.contents().pieces());
        deadLetterCount += dead ? 1 : 0;
        if (dead) {
            noteDeadLetter(DocumentLines.recordId(DocumentLines.id(entry.record(), 0)));
        }
        payloads += dead ? 0 : entry.contents().pieces().size();
        if (plan.backup() != null) {
            originals.write(plan.format().original(entry.record().data()));
        }
        last = entry.record().withData(NO_DATA);
        count++;
    }

    void noteDeadLetter(String id) {
        if (plan.requestId() != null) {
            deadLetterIds.add(id);
        }
    }

    List<String> deadLetterIds() {
        return deadLetterIds;
    }

    /** Sets whether another holder may have sent some of the dead letters, and the recipient has yet to be asked. */
    void mayHaveAcceptedDeadLetters(boolean may) {
        mayHaveAcceptedDeadLetters = may;
    }

    boolean mayHaveAcceptedDeadLetters() {
        return mayHaveAcceptedDeadLetters;
    }

    /** Removes dead letters that the recipient has from another holder, so that a retry cannot repeat them. */
    void removeDeadLetters(Set<String> ids) {
        if (ids.isEmpty()) {
            return;
        }
        ObjectBytes kept = new ObjectBytes();
        try (BufferedReader in =
                new BufferedReader(new InputStreamReader(deadLetters.open(), StandardCharsets.UTF_8))) {
            for (String id : deadLetterIds) {
                String line = in.readLine();
                if (!ids.contains(id)) {
                    kept.write((line + "\n").getBytes(StandardCharsets.UTF_8));
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
        deadLetters = kept;
        deadLetterIds.removeIf(ids::contains);
        deadLetterCount = Math.min(deadLetterCount, deadLetterIds.size());
    }

    /** Gives up the request's ID and its staged copy, because a request with unknown records may have had that ID. */
    void renewRequest(long salt) {
        Staging staging = plan.staging();
        plan = plan.withRenewedRequest(uuid(plan.requestId() + "/" + salt));
        plan = staging == null ? plan : plan.withStaging(staging.withRequest(null));
    }

    private static String uuid(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /** Returns whether the record must go into the next range. */
    boolean isFullFor(Entry entry, Overlap overlap, long mostBytes, long mostPayloads) {
        return overlap.separates(last, entry.record())
                || length() + entry.contents().bytes() > mostBytes
                || payloads + entry.contents().pieces().size() > mostPayloads;
    }

    /** Whether records still wait for their last steps. */
    boolean isUnsorted() {
        return !sorted && !RecordStep.late(plan.steps()).isEmpty();
    }

    /** Whether the records are still as they were read: nothing is sorted, adopted or sent by the present plan. */
    boolean isAsRead() {
        return !sorted && sorter == null && attempts.made() == 0;
    }

    /** Who does the last steps; the same one until they are done. */
    RangeSorter sorter(Function<Range, RangeSorter> made) {
        if (sorter == null) {
            sorter = made.apply(this);
        }
        return sorter;
    }

    /** The last steps are done. */
    void sorted(RangeSorter by) {
        sorted = true;
        sorter = null;
        deadLetters.take(by.deadLetters());
        deadLetterCount = Math.min(count, deadLetterCount + by.deadLetterCount());
        droppedCount = by.droppedCount();
        ObjectBytes whole = by.objects().remove(plan.key());
        records = whole == null ? new ObjectBytes() : whole;
        partitions = by.objects();
    }

    Map<String, ObjectBytes> partitions() {
        return partitions;
    }

    /** Tries of the request that has the records. */
    Attempts attempts() {
        return attempts;
    }

    /** The endpoint has answered: what is left is given to it again, what it refuses is for the bucket. */
    void taken(Receipt receipt) {
        records = receipt.left();
        refused.take(ErrorSource.named(receipt.refused(), last.stream()));
        deadLetterCount = Math.min(count, deadLetterCount + receipt.refusedCount());
    }

    /** The endpoint has all that it takes. The others are written to the bucket. */
    void answered() {
        answered = true;
        records = refused;
        refused = new ObjectBytes();
    }

    /**
     * The endpoint was asked by an earlier holder, and an object has what it refused.
     *
     * @param hasDeadLetters whether that holder has written dead letters, which include those of the last steps
     */
    void answeredBefore(boolean allOrNothing, boolean hasDeadLetters) {
        sorted = true;
        deadLetters = hasDeadLetters ? new ObjectBytes() : deadLetters;
        records = new ObjectBytes();
        // If the recipient rejects single records, their number is unknown here.
        deadLetterCount = allOrNothing ? count : deadLetterCount;
        answered();
    }

    /** Whether the endpoint must not be asked again. */
    boolean isAnswered() {
        return answered;
    }

    /** Adds the delivery's ID to the error lines of an answered request. It must come directly before {@link #compress}. */
    void nameAuthorOfErrors(String deliveryId) {
        if (answered && !compressed) {
            ObjectBytes named = ErrorSource.withDeliveryId(records, deliveryId);
            deadLetters = ErrorSource.withDeliveryId(deadLetters, deliveryId);
            records = named;
        }
    }

    /** Nothing more comes: what is there gets the form in which it is written. The second time does nothing. */
    void compress(FileFinisher finisher) {
        if (!compressed) {
            compressed = true;
            damaged = true;
            if (!matchesStaging) {
                records = records.length() == 0 ? records : finisher.finish(plan, records, plan.key());
                partitions.replaceAll((key, contents) -> finisher.finish(plan, contents, key));
                deadLetters = deadLetters.length() == 0 ? deadLetters : plan.finishedDeadLetters(deadLetters);
            }
            ObjectPlan backup = plan.backup();
            originals = backup == null || originals.length() == 0
                    ? originals
                    : backup.compression().compress(originals, backup.key());
            damaged = false;
        }
    }

    /** See {@link RangePlan#mayBeWrittenDirectly}. */
    void forgetFinishFailures() {
        plan = plan.withoutFinishFailures();
    }

    /** Whether {@link #compress} has failed. It has used up records, so the range must be read again, and never written as it is. */
    boolean isDamaged() {
        return damaged;
    }

    /** Returns whether another holder could put a record elsewhere than into the object in which this one has it. */
    boolean mayDifferBetweenHolders() {
        return plan.canSortAnew() || (plan.requestId() != null && length() > 0);
    }

    /** Returns what has become of the records so far. */
    RangeOutcome outcome() {
        return new RangeOutcome(records, deadLetters, partitions, deadLetterCount, droppedCount);
    }

    /** Notes the copy that has, or is to get, the range's outcome. */
    void staged(Staging copy) {
        plan = plan.withStaging(copy);
        matchesStaging = true;
    }

    /** Notes the copy that has, or is to get, the range's request. */
    void stagedRequest(Staging copy) {
        plan = plan.withStaging(copy);
    }

    /** Replaces the records with the objects that an earlier holder has made of them. */
    void adopt(RangeOutcome outcome) {
        adoptSorted(outcome);
        matchesStaging = true;
    }

    /** Replaces the records with what the last steps of an earlier holder have made of them. */
    void adoptSorted(RangeOutcome outcome) {
        sorted = true;
        records = outcome.records();
        deadLetters = outcome.deadLetters();
        partitions = outcome.partitions();
        deadLetterCount = Math.min(count, outcome.deadLetterCount());
        droppedCount = outcome.droppedCount();
    }

    boolean matchesStaging() {
        return matchesStaging;
    }

    /** The store has all objects. */
    void written() {
        written = true;
    }

    boolean isWritten() {
        return written;
    }

    void identified(LoadPlan load) {
        plan = plan.withLoad(load);
    }

    /** Returns the name of the object with the records. */
    String key() {
        LoadPlan load = plan.load();
        return load == null ? plan.key() : load.key(plan.key());
    }

    /** Sets whether the range has a manifest that a warehouse is still to load. */
    void awaitLoad(boolean awaits) {
        awaitsLoad = awaits;
    }

    boolean awaitsLoad() {
        return awaitsLoad;
    }

    void loadFailed() {
        awaitsLoad = false;
        deadLetterCount = count - droppedCount();
    }

    RangePlan plan() {
        return plan;
    }

    ObjectBytes records() {
        return records;
    }

    ObjectBytes deadLetters() {
        return deadLetters;
    }

    /** All records as they came in; empty unless the plan has a backup. */
    ObjectBytes originals() {
        return originals;
    }

    SequenceNumber first() {
        return first;
    }

    /** The last record, without its data. */
    ConsumerRecord last() {
        return last;
    }

    long count() {
        return count;
    }

    long deadLetterCount() {
        return deadLetterCount;
    }

    /** Records that a function has dropped. */
    long droppedCount() {
        return Math.min(droppedCount, count - deadLetterCount);
    }

    long firstArrival() {
        return firstArrival;
    }

    long length() {
        return records.length() + deadLetters.length();
    }

    long allocated() {
        return records.allocated()
                + deadLetters.allocated()
                + refused.allocated()
                + originals.allocated()
                + (sorter == null ? 0 : sorter.allocated())
                + partitions.values().stream().mapToLong(ObjectBytes::allocated).sum();
    }
}

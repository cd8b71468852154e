package io.millrace.functions.plan;

import io.millrace.common.error.QuotedText;
import io.millrace.common.function.Functions;
import io.millrace.proto.storage.v1.FailedBatch;
import io.millrace.proto.storage.v1.LaneProgress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Predicate;

/** The unfinished records of some partition keys, in order, and the failures of the first of them. Not thread-safe. */
final class BatchLane {

    /** A record that waits for the handler. */
    static final class Entry {
        final Position position;
        final EventRecord record;
        final long takenMillis;

        /** Filtered records up to the next entry. They finish with this one, so the finished records are always a prefix. */
        long filteredAfter;

        Entry(Position position, EventRecord record, long takenMillis) {
            this.position = position;
            this.record = record;
            this.takenMillis = takenMillis;
        }
    }

    /** The records before {@code end} form a batch that has failed, or a half of one. */
    record Retry(Position end, int attempts) {}

    final Deque<Entry> entries = new ArrayDeque<>();

    /** The first one is called next, and each ends before the following one. */
    final Deque<Retry> retries = new ArrayDeque<>();

    long bytes;

    /** When the step in progress began, or -1 if there is none. */
    long busySinceMillis = -1;

    private long pausedAtMillis;
    private long pauseMillis;

    /** The lane waits until the plan's revision with this number is stored. */
    long awaitedRevision;

    int consecutiveFailures;
    long failingSinceMillis;
    String failure = "";
    int failureStatus;

    /** Why the failure destination does not accept the records, or an empty string. */
    String obstacle = "";

    void restore(LaneProgress stored) {
        stored.getBatchesList()
                .forEach(batch -> retries.add(new Retry(Position.of(batch.getEnd()), batch.getAttempts())));
        failingSinceMillis = stored.getFailingSinceMillis();
        failure = stored.getFailure();
        failureStatus = stored.getFailureStatus();
    }

    LaneProgress stored(Position finished) {
        LaneProgress.Builder stored = LaneProgress.newBuilder()
                .setFinished(finished.stored())
                .setFailingSinceMillis(failingSinceMillis)
                .setFailure(withoutResponse())
                .setFailureStatus(failureStatus);
        retries.forEach(retry -> stored.addBatches(
                FailedBatch.newBuilder().setEnd(retry.end().stored()).setAttempts(retry.attempts())));
        return stored.build();
    }

    /** A handler's response may quote a record, and no erasure reaches the metadata. It follows the first colon. */
    private String withoutResponse() {
        return failureStatus == 0 ? failure : failure.replaceFirst("(?s): .*", "");
    }

    int attempts() {
        return retries.isEmpty() ? 0 : retries.element().attempts();
    }

    /** Lets the batch that is called next start with all its retries. */
    void forgetAttempts() {
        retries.addFirst(new Retry(retries.remove().end(), 0));
    }

    /** Returns whether more than a number of records lie before a bound. */
    boolean hasMoreThan(int records, Position bound) {
        return entries.stream()
                .skip(records)
                .findFirst()
                .filter(entry -> entry.position.isBefore(bound))
                .isPresent();
    }

    /** Returns the first records that pass a test, within the limits of one call. */
    List<EventRecord> head(int maxRecords, Predicate<Entry> belongs) {
        List<EventRecord> records = new ArrayList<>();
        long size = 0;
        for (Entry entry : entries) {
            size += entry.record.json().length + 1;
            if (records.size() == maxRecords
                    || !belongs.test(entry)
                    || (size > EventRecord.MAX_BATCH_BYTES && !records.isEmpty())) {
                break;
            }
            records.add(entry.record);
        }
        return records;
    }

    /** Names the batch that is called next. Any of its records may be the one that the handler rejects. The lane must not be empty. */
    String describeBatch(int maxRecords) {
        Retry retry = retries.peek();
        List<EventRecord> batch = head(maxRecords, entry -> retry == null || entry.position.isBefore(retry.end()));
        String first = entries.element().record.id();
        return batch.size() <= 1
                ? "record " + first
                : "the batch of " + batch.size() + " records from " + first + " to "
                        + batch.getLast().id();
    }

    /** Makes the first records the batch that is called next. */
    void retry(int records, int attempts) {
        Position end = entries.stream()
                .skip(records - 1L)
                .findFirst()
                .orElseThrow()
                .position
                .next();
        forgetRetries(end);
        retries.addFirst(new Retry(end, attempts));
    }

    /** Forgets the batches that end at or before a bound. */
    void forgetRetries(Position bound) {
        while (!retries.isEmpty() && !bound.isBefore(retries.element().end())) {
            retries.remove();
        }
    }

    void progressed() {
        consecutiveFailures = 0;
        obstacle = "";
        failingSinceMillis = 0;
    }

    void failed(StepResult result, long nowMillis) {
        failingSinceMillis = failingSinceMillis == 0 ? nowMillis : failingSinceMillis;
        failure = QuotedText.shortened(result.reason(), Functions.MAX_REASON - 200);
        failureStatus = result.status();
    }

    void backOff(long nowMillis) {
        pausedAtMillis = nowMillis;
        pauseMillis = BatchRules.pauseMillis(++consecutiveFailures);
    }

    /** A pause also ends when the cluster's time goes back. */
    boolean isPaused(long nowMillis) {
        return Math.abs(nowMillis - pausedAtMillis) < pauseMillis;
    }
}

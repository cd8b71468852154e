package io.millrace.delivery.shard;

import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.LastSteps;
import io.millrace.delivery.format.LastSteps.Placed;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.WaitingRecords;
import io.millrace.delivery.format.WaitingRecords.Waiting;
import io.millrace.delivery.function.FunctionCalls;
import io.millrace.delivery.function.FunctionCalls.Result;
import io.millrace.delivery.function.FunctionCalls.Transformed;
import io.millrace.delivery.function.WrongResponseException;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.delivery.shard.Tally.Fate;
import io.millrace.workers.http.EndpointException;
import io.millrace.workers.http.EndpointException.Kind;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Has the records of one range transformed by a function, if there is one, and sorts them into objects by their partition keys. What is done stays done when a
 * call has to be made again. One thread at a time.
 */
final class RangeSorter {

    private static final String FAILED_STATUS = "Lambda.ProcessingFailedStatus";
    private static final String FAILED_CALL = "Lambda.FunctionError";
    private static final String TIMED_OUT = "Lambda.FunctionTimedOut";
    private static final String NO_FUNCTION = "Lambda.ResourceNotFound";
    private static final int HANDLER_THREW = 500;
    private static final String TOO_LARGE =
            "the records of its file have grown by more than delivery.memory while they were"
                    + " processed; make the files smaller, or raise that setting";

    private final Range range;
    private final String arn;
    private final FunctionCalls functions;
    private final Environment environment;
    private final RandomSource random;
    private final Optional<RecordStep> function;
    private final boolean waits;
    private final LastSteps last;
    private final WaitingRecords waiting;
    private final long batchBytes;
    private final Map<String, ObjectBytes> objects = new LinkedHashMap<>();
    private final ObjectBytes deadLetters = new ObjectBytes();
    private final Tally tally = new Tally();
    private final PartitionNames names;
    private final AtomicLong handled;

    /** Bytes that the objects may still take. */
    private long room;

    /** Records of the present batch that must not be added again after a failure. */
    private int doneOfBatch;

    private int failures;

    /** Those of the failures that count toward the limit. */
    private int countedFailures;

    /**
     * For a range that gets no more records.
     *
     * @param handled counts payloads, so that others see progress
     */
    RangeSorter(Range range, DeliveryParts parts, AtomicLong handled) {
        this.range = range;
        this.arn = parts.target().arn();
        this.functions = parts.functions();
        this.environment = parts.environment();
        this.handled = handled;
        names = new PartitionNames(
                range.plan(), parts.sinks().apply(range.plan().bucket()));
        room = range.records().length() + parts.memory().limit();
        random = environment.random("delivery-functions");
        List<RecordStep> steps = RecordStep.late(range.plan().steps());
        function = steps.stream()
                .filter(step -> step.kind() == RecordStep.Kind.CALL_FUNCTION)
                .findFirst();
        waits = parts.target().steps().stream().anyMatch(RecordStep::waits);
        last = new LastSteps(
                function.isPresent() ? steps.subList(1, steps.size()) : steps,
                parts.target().payloads(range.plan()),
                range.plan().key(),
                parts.target().deadLetters());
        waiting = new WaitingRecords(range.records(), range.last());
        batchBytes = function.map(step -> (long) step.batch()).orElse(RecordStep.DEFAULT_BATCH);
    }

    /**
     * Goes on where it was.
     *
     * @throws TryAgainException when the function has to be asked again
     * @throws io.millrace.objectstore.ObjectStoreException when the store cannot tell whether it takes a name
     */
    void run() {
        for (WaitingRecords.Batch batch = waiting.next(batchBytes);
                !batch.records().isEmpty();
                batch = waiting.next(batchBytes)) {
            List<Waiting> left =
                    batch.records().subList(doneOfBatch, batch.records().size());
            if (function.isPresent()) {
                transform(function.get(), left);
            } else {
                left.forEach(record -> add(last.place(record, record.record().data(), Map.of()), record));
            }
            waiting.done(batch);
            doneOfBatch = 0;
            failures = 0;
            countedFailures = 0;
        }
    }

    private void failed(RecordStep step, List<Waiting> records, String code, EndpointException failure) {
        failures++;
        if ((waits && isUnavailable(failure)) || ++countedFailures <= step.retries()) {
            throw new TryAgainException(failure, Backoff.beforeRequest(failures, random));
        }
        untransformed(step, records, code, String.valueOf(failure.getMessage()));
    }

    /** Web frameworks respond with status 500 if the handler throws, as it does every time for a record that it does not expect. */
    private static boolean isUnavailable(EndpointException failure) {
        return !failure.isRejection() && failure.kind() != Kind.WRONG_ANSWER && failure.status() != HANDLER_THREW;
    }

    private void transform(RecordStep step, List<Waiting> records) {
        Map<String, Transformed> results;
        try {
            results = functions.transform(step.text(), arn, records.get(0).id() + "-" + (failures + 1), records);
        } catch (EndpointException e) {
            failed(step, records, e.kind() == Kind.TIMEOUT ? TIMED_OUT : FAILED_CALL, e);
            return;
        } catch (WrongResponseException e) {
            failed(step, records, e.code(), new EndpointException(Kind.WRONG_ANSWER, String.valueOf(e.getMessage())));
            return;
        } catch (IllegalArgumentException e) {
            if (waits) {
                throw e; // The settings of this server lack the function, which says nothing about the records.
            }
            untransformed(step, records, NO_FUNCTION, String.valueOf(e.getMessage()));
            return;
        }
        for (Waiting record : records) {
            Transformed transformed = results.get(record.id());
            if (transformed == null || transformed.result() == Result.FAILED) {
                untransformed(step, List.of(record), FAILED_STATUS, "the function returned ProcessingFailed");
            } else if (transformed.result() == Result.OK) {
                add(last.place(record, transformed.data(), transformed.keys()), record);
            } else {
                done(record, Fate.DROPPED);
            }
        }
    }

    private void untransformed(RecordStep step, List<Waiting> records, String code, String message) {
        Failure failure = new Failure(
                failures == 0 ? 1 : failures, code, message, environment.time().wallMillis());
        for (Waiting record : records) {
            deadLetters.write(
                    LastSteps.untransformed(record, failure, step.text()).pieces());
            done(record, Fate.FAILED);
        }
    }

    private void add(Placed placed, Waiting record) {
        if (placed.contents().isDeadLetter()) {
            deadLetters.write(placed.contents().pieces());
            done(record, Fate.FAILED);
            return;
        }
        if (placed.contents().bytes() > room) {
            add(last.dead(record, TOO_LARGE), record);
            return;
        }
        PartitionNames.Verdict name = names.of(placed.key(), placed.isPlain());
        if (name.isRefused()) {
            add(last.dead(record, name.problem()), record);
            return;
        }
        objects.computeIfAbsent(name.key(), key -> new ObjectBytes())
                .write(placed.contents().pieces());
        room -= placed.contents().bytes();
        done(record, Fate.DELIVERED);
    }

    private void done(Waiting record, Fate fate) {
        tally.add(record.record(), fate);
        if (fate == Fate.FAILED) {
            range.noteDeadLetter(DocumentLines.id(record.record(), record.number()));
        }
        doneOfBatch++;
        handled.incrementAndGet();
    }

    /** By their names, once everything is done. */
    Map<String, ObjectBytes> objects() {
        return objects;
    }

    ObjectBytes deadLetters() {
        return deadLetters;
    }

    long deadLetterCount() {
        return tally.count(Fate.FAILED);
    }

    long droppedCount() {
        return tally.count(Fate.DROPPED);
    }

    long allocated() {
        return deadLetters.allocated()
                + objects.values().stream().mapToLong(ObjectBytes::allocated).sum();
    }
}

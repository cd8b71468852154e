package io.millrace.delivery.shard;

import io.millrace.delivery.destination.Mark;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.TableException;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.objectstore.ObjectStore;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/** Gives the records of a range to whoever is to have them. Thread-safe; calls wait for functions, endpoints and stores. */
final class RangeWriter {

    private final DeliveryParts parts;
    private final Optional<RequestWriter> requests;
    private final Optional<String> authorId;
    private final String stream;
    private final String errorFile;
    private final Continuity continuity;
    private final AtomicLong steps = new AtomicLong();

    RangeWriter(DeliveryParts parts, Continuity continuity) {
        this(parts, Optional.empty(), "", "", continuity);
    }

    /**
     * Creates the writer for the records of an error file.
     *
     * @param authorId see {@link Recipient.Source#authorId}
     */
    RangeWriter(DeliveryParts parts, Optional<String> authorId, String stream, String errorFile) {
        this(parts, authorId, stream, errorFile, Continuity.UNCHECKED);
    }

    private RangeWriter(
            DeliveryParts parts, Optional<String> authorId, String stream, String errorFile, Continuity continuity) {
        this.continuity = continuity;
        this.parts = parts;
        this.authorId = authorId;
        this.stream = stream;
        this.errorFile = errorFile;
        requests = parts.target()
                .output()
                .recipient()
                .map(recipient -> new RequestWriter(
                        parts.target().name(),
                        recipient,
                        parts.target().output().retryDuration(),
                        parts.endpoints(),
                        parts.memory(),
                        parts.environment(),
                        parts.series(),
                        parts.target().rows().losses()));
    }

    /** Where the range's objects go. */
    ObjectStore sink(Range range) {
        return parts.sinks().apply(range.plan().bucket());
    }

    /**
     * Does the last steps with the records, and gives them to the endpoint, if there is one. Afterwards the range has what belongs into objects. What is done is
     * not done again.
     *
     * @param isRetry whether the records come from the error output
     * @throws TryAgainException when a function or the endpoint has to be asked again
     */
    void give(Range range, boolean isRetry) {
        sort(range);
        String requestId = range.plan().requestId();
        if (requests.isEmpty() || requestId == null) {
            return;
        }
        Recipient recipient = parts.target().output().recipient().orElseThrow();
        if (!range.isAnswered()) {
            try {
                send(recipient, range, requestId, isRetry);
            } catch (TableException.Behind e) {
                continuity.rejected();
                throw e;
            }
        }
        if (range.mayHaveAcceptedDeadLetters()) {
            // Only now is that final, because a former holder's request can arrive at any time before ours.
            removeAccepted(recipient, range, isRetry);
        }
    }

    private void send(Recipient recipient, Range range, String requestId, boolean isRetry) {
        OptionalLong sentSince = parts.overlap().sentSince(range);
        if (sentSince.isPresent()) {
            removeAccepted(recipient, range, isRetry);
        }
        boolean again = range.plan().records() > 0;
        range.mayHaveAcceptedDeadLetters(again);
        Recipient.Source source = source(
                isRetry,
                range.deadLetterIds(),
                continuity.required().map(marks -> new Recipient.Advance(marks, Mark.of(range.last()))));
        if (range.records().length() > 0) {
            requests.orElseThrow()
                    .write(
                            range,
                            requestId,
                            sentSince,
                            source,
                            commit -> new RetryCommits(parts.store(), parts.target(), stream).note(commit));
        } else {
            recipient.pass(parts.endpoints(), source);
            if (again) {
                recipient.fence(parts.endpoints(), requestId, source);
            }
            range.answered();
        }
    }

    private void removeAccepted(Recipient recipient, Range range, boolean isRetry) {
        if (!range.deadLetterIds().isEmpty()) {
            range.removeDeadLetters(recipient.findAccepted(parts.endpoints(), source(isRetry, range.deadLetterIds())));
        }
        range.mayHaveAcceptedDeadLetters(false);
    }

    /** Does only the last steps, unless they are done. */
    void sort(Range range) {
        if (range.isUnsorted()) {
            RangeSorter sorter = range.sorter(it -> new RangeSorter(it, parts, steps));
            sorter.run();
            range.sorted(sorter);
        }
    }

    /** Keeps a former holder from sending a prepared range whose records have all expired or been compacted. */
    void fence(RangePlan plan) {
        String requestId = plan.requestId();
        if (requestId != null) {
            parts.target()
                    .output()
                    .recipient()
                    .ifPresent(it -> it.fence(parts.endpoints(), requestId, source(false, List.of())));
        }
    }

    private Recipient.Source source(boolean isRetry, List<String> deadLetters) {
        return source(isRetry, deadLetters, Optional.empty());
    }

    private Recipient.Source source(boolean isRetry, List<String> deadLetters, Optional<Recipient.Advance> advance) {
        return new Recipient.Source(
                parts.target().id(),
                isRetry,
                deadLetters,
                parts.overlap().isClusterRestored(),
                authorId,
                errorFile,
                advance);
    }

    /**
     * Writes the range's objects.
     *
     * @param mayBeWhole some of its records have expired, so an object that is there already has more than what is left: it must not be replaced
     */
    void store(Range range, boolean mayBeWhole) {
        RangePlan plan = range.plan();
        ObjectStore sink = sink(range);
        Compression compression = plan.compression();
        // The next holder takes the object with rejected records as proof that the dead letters are written too.
        write(sink, range, plan.deadLetterKey(), range.deadLetters(), compression, mayBeWhole);
        write(sink, range, range.key(), range.records(), compression, mayBeWhole);
        range.partitions().forEach((key, contents) -> write(sink, range, key, contents, compression, mayBeWhole));
        ObjectPlan backup = plan.backup();
        if (backup != null) {
            write(
                    parts.sinks().apply(backup.bucket()),
                    range,
                    backup.key(),
                    range.originals(),
                    backup.compression(),
                    mayBeWhole);
        }
    }

    private void write(
            ObjectStore sink,
            Range range,
            String key,
            ObjectBytes contents,
            Compression compression,
            boolean mayBeWhole) {
        RangePlan plan = range.plan();
        if (plan.records() > 0) {
            sink.discardInterrupted(key);
            if (contents.length() == 0 && !mayBeWhole && plan.canSortAnew()) {
                sink.delete(key); // a function may have put records there the last time, and elsewhere now
            }
        }
        if (contents.length() > 0 && !(mayBeWhole && sink.exists(key))) {
            sink.write(
                    key,
                    contents,
                    new ObjectStore.Traits(plan.bucketOwner(), plan.storageClass(), compression.contentEncoding()));
            parts.series().object(contents.length());
        }
        steps.incrementAndGet();
    }

    /** Grows as long as writing makes progress. */
    long steps() {
        return steps.get();
    }
}

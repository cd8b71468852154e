package io.millrace.delivery.retry;

import io.millrace.common.env.RandomSource;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Positions;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.name.ReceiptNames;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.delivery.shard.FailedLoads;
import io.millrace.delivery.shard.RetryCommits;
import io.millrace.delivery.shard.StagedRange;
import io.millrace.delivery.shard.Target;
import io.millrace.workers.http.EndpointException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Delivers again what stands among the errors of a delivery, one object at a time, as the delivery is defined now. It never changes an
 * object: its {@link RetryReceipt} says which records are done, and it is deleted once all are. An interrupted run does no harm, because
 * the next one completes it. One thread; calls block.
 *
 * <p>A server does this, because the user who runs the command has neither the bucket's address nor its credentials. It reads each object
 * into memory whole. The records are not written back to the stream, because all of its readers would receive them again, after newer
 * records. A separate stream for errors would let them expire, whereas an object stays in the bucket until none of its records remain.
 * Rejected changes of a table with a key are not retried (ADR 0080).
 */
public final class ErrorRetry {

    private static final int PAGE = 1000;

    private final DeliveryParts parts;
    private final Optional<TableSink> table;
    private final long createdMillis;
    private final RandomSource random;

    /**
     * Creates the retry of a delivery.
     *
     * @param table present if the destination is a table
     * @param createdMillis when the delivery was created
     */
    public ErrorRetry(DeliveryParts parts, Optional<TableSink> table, long createdMillis) {
        this.createdMillis = createdMillis;
        this.parts = parts;
        this.table = table;
        random = parts.environment().random("delivery-retries");
    }

    /**
     * What became of an object.
     *
     * @param object its name
     * @param delivered records that are where they belong
     * @param left records that are still errors
     * @param reason why the first of them is; empty: none is
     */
    public record Outcome(String object, long delivered, long left, String reason) {}

    /**
     * Delivers the next object.
     *
     * @param stream that the delivery reads
     * @param after name of the one before; empty: from the first
     * @return empty: there is none
     * @throws io.millrace.objectstore.ObjectStoreException when the store does not do its part; everything is as it was, or can be tried again
     */
    public Optional<Outcome> next(String stream, String after) {
        ErrorSource source = new ErrorSource(stream, createdMillis);
        Optional<String> object = firstAfter(stream, after);
        while (object.isPresent()) {
            Optional<Outcome> outcome = retry(source, object.get());
            if (outcome.isPresent()) {
                return outcome;
            }
            object = firstAfter(stream, object.get());
        }
        return Optional.empty();
    }

    private Optional<String> firstAfter(String stream, String after) {
        return parts.target().errorBeginnings(stream).stream()
                .flatMap(beginning -> first(beginning, after).stream())
                .min(Comparator.naturalOrder());
    }

    private Optional<String> first(String beginning, String after) {
        String last = after;
        while (true) {
            List<String> page = parts.store().list(beginning, last, PAGE);
            Optional<String> own = page.stream().filter(parts.target()::isError).findFirst();
            if (own.isPresent() || page.size() < PAGE) {
                return own;
            }
            last = page.get(page.size() - 1);
        }
    }

    /** Returns empty if the object is gone, or all its records were done before. */
    private Optional<Outcome> retry(ErrorSource source, String object) {
        if (parts.target().output() instanceof Output.Staged staged && FailedLoads.isReport(staged, object)) {
            return Optional.of(retryLoad(staged, object));
        }
        try {
            return ErrorFile.read(parts, source, object).flatMap(this::retry);
        } catch (ErrorLine.UnreadableException e) {
            return Optional.of(new Outcome(object, 0, e.lines, String.valueOf(e.getMessage())));
        }
    }

    private Optional<Outcome> retry(ErrorFile file) {
        RetryLease lease = lease(file.name());
        RetryReceipt receipt = lease.read().orElseGet(RetryReceipt::none);
        long open = file.countOpen(receipt);
        if (!receipt.staged().stream().allMatch(this::canPublish)) {
            return Optional.of(new Outcome(
                    file.name(),
                    0,
                    open,
                    "an earlier delivery of this name has begun to retry it to another kind of destination; delete the"
                            + " objects in " + ReceiptNames.folder(file.name()) + " to retry all its records"));
        }
        Optional<Outcome> outcome = Optional.empty();
        if (open > 0) {
            outcome = Optional.of(
                    table.isPresent() ? append(table.get(), file, lease, open) : publish(file, lease, open));
        }
        lease.tidy();
        if (outcome.filter(it -> it.left() > 0).isEmpty()) {
            // The receipt stays, because a holder of the shard may write the file again.
            var unused = parts.store().deleteUnlessLocked(file.name());
        }
        return outcome;
    }

    /** A request needs a recipient, a load a warehouse, and plain files a delivery to a bucket. */
    private boolean canPublish(StagedRange range) {
        Output output = parts.target().output();
        if (range.lines().length() > 0) {
            return output.recipient().isPresent();
        }
        boolean isLoad = !range.id().isEmpty();
        return table.isEmpty() && output.recipient().isEmpty() && isLoad == (output instanceof Output.Staged);
    }

    private RetryLease lease(String file) {
        return new RetryLease(
                parts.store(),
                parts.target().route().traits().bucketOwner(),
                file,
                lines -> ErrorEraser.withoutErased(lines, Compression.NONE, parts.safeguards()));
    }

    private Outcome publish(ErrorFile file, RetryLease lease, long open) {
        Optional<String> refusal = parts.target().output().recipient().flatMap(it -> refusal(it, file));
        if (refusal.isPresent()) {
            return new Outcome(file.name(), 0, open, refusal.get());
        }
        RangeRetry retry = new RangeRetry(parts, file, lease, random);
        return retry.run()
                .map(receipt -> outcome(
                        file, open, file.countOpen(receipt), retry.loadFailure().orElseGet(receipt::reason)))
                .orElseGet(() -> new Outcome(file.name(), 0, open, "another run of retry-errors has taken it over"));
    }

    private Optional<String> refusal(Recipient recipient, ErrorFile file) {
        Optional<String> reason = recipient.reasonAgainstRetries();
        if (reason.isEmpty() && recipient.keepsPositions()) {
            try {
                requireEarlierRetries(
                        file,
                        () -> recipient.positions(
                                parts.endpoints(), parts.target().id(), Set.of()));
            } catch (EndpointException e) {
                return Optional.of(String.valueOf(e.getMessage()));
            }
        }
        return reason;
    }

    /** A further commit would take the number of a lost one. */
    private void requireEarlierRetries(ErrorFile file, Supplier<Positions> positions) {
        new RetryCommits(parts.store(), parts.target(), file.source().stream()).require(positions.get(), positions);
    }

    /** A table stages and publishes in one commit, which also stores the receipt. */
    private Outcome append(TableSink into, ErrorFile listed, RetryLease lease, long count) {
        if (into.isKeyed()) {
            return new Outcome(listed.name(), 0, count, PrimaryKey.NO_RETRIES);
        }
        Target target = parts.target();
        PayloadFormat format = into.open().with(target.rows());
        requireEarlierRetries(listed, () -> into.positions(Set.of()));
        AtomicInteger open = new AtomicInteger();
        ObjectBytes left = into.redeliver(listed.name(), () -> {
            // The table may have completed a retry of an earlier version, which rewrites the file.
            Optional<ErrorFile> file = ErrorFile.read(parts, listed.source(), listed.name());
            RetryReceipt previous = lease.read().orElseGet(RetryReceipt::none);
            List<ErrorLine> lines = file.map(it -> it.unstaged(previous)).orElse(List.of());
            open.set(lines.size());
            List<TableSink.Entry> entries = ErrorLine.records(lines).stream()
                    .map(it -> TableSink.Entry.of(
                            it.record(), it.contents(target.steps(), format, target.deadLetters(), target.decoder())))
                    .flatMap(List::stream)
                    .toList();
            return new TableSink.Retry(entries, rejected -> {
                RetryReceipt receipt = previous.next(file.orElseThrow().lines(), rejected, List.of());
                return new TableSink.StoredReceipt(lease.nextKey(receipt, random), receipt.toBytes());
            });
        });
        return outcome(listed, open.get(), left.lines(), RetryReceipt.reason(left));
    }

    private static Outcome outcome(ErrorFile file, long before, long left, String reason) {
        return new Outcome(file.name(), before - Math.min(left, before), left, reason);
    }

    /**
     * Loads the manifest of a report under its first ID, because the failure may have been a lost response. That range was staged by
     * the holder of its shard, so all runs agree without a claim.
     */
    private Outcome retryLoad(Output.Staged output, String key) {
        FailedLoads loads = new FailedLoads(parts, output);
        FailedLoads.Report report;
        try {
            report = loads.read(key);
        } catch (IOException | IllegalArgumentException e) {
            return new Outcome(key, 0, 0, key + " is not the report of a failed load: " + e.getMessage());
        }
        try {
            output.warehouse()
                    .load(
                            parts.endpoints(),
                            report.id(),
                            parts.target().route().bucket(),
                            report.manifest(),
                            report.compression());
        } catch (EndpointException e) {
            return new Outcome(key, 0, report.records(), String.valueOf(e.getMessage()));
        }
        lease(key)
                .finish(
                        new RetryReceipt(Set.of(report.id().getLeastSignificantBits()), new ObjectBytes(), List.of()),
                        random);
        loads.remove(key);
        return new Outcome(key, report.records(), 0, "");
    }
}

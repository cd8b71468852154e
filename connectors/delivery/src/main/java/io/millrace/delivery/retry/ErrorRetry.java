package io.millrace.delivery.retry;

import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.shard.DeliveryParts;
import io.millrace.delivery.shard.FailedLoads;
import io.millrace.workers.http.EndpointException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Delivers again what stands among the errors of a delivery, one object at a time, as the delivery is defined now. What still cannot be
 * delivered stays in its object. An interrupted try does no harm: the next one repeats its files or its request. Thread-safe;
 * calls wait.
 *
 * <p>A server does this, because the user who runs the command has neither the bucket's address nor its credentials. It reads each object
 * into memory whole. The records are not written back to the stream, because all of its readers would receive them again, after newer
 * records. A separate stream for errors would let them expire, whereas an object stays in the bucket until none of its records remain.
 * Rejected changes of a PostgreSQL table with a key are not retried (ADR 0080).
 */
public final class ErrorRetry {

    private static final int PAGE = 1000;

    private final DeliveryParts parts;
    private final Optional<TableSink> table;
    private final long createdMillis;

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
    }

    /**
     * What became of an object.
     *
     * @param object its name
     * @param delivered records that are where they belong
     * @param left records that stay in the object
     * @param reason why the first of them does; empty: none does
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
        return parts.target().errorBeginnings(stream).stream()
                .flatMap(beginning -> first(beginning, after).stream())
                .min(Comparator.naturalOrder())
                .map(object -> {
                    if (parts.target().output() instanceof Output.Staged staged
                            && FailedLoads.isReport(staged, object)) {
                        return retryLoad(staged, object);
                    }
                    try {
                        return table.isPresent() ? retry(table.get(), source, object) : retry(source, object);
                    } catch (ErrorObject.UnreadableException e) {
                        return new Outcome(object, 0, e.lines, String.valueOf(e.getMessage()));
                    }
                });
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

    /** The table replaces the object as a part of its commit. */
    private Outcome retry(TableSink into, ErrorSource source, String object) {
        PayloadFormat format = into.open().with(parts.target().rows());
        AtomicInteger count = new AtomicInteger();
        List<TableSink.Entry> entries = into.redeliver(object, () -> {
            List<FailedRecord> records = new ErrorObject(parts, source, object).records();
            count.set(records.size());
            return records.stream()
                    .map(it -> TableSink.Entry.of(
                            it.record(),
                            it.contents(
                                    parts.target().steps(),
                                    format,
                                    parts.target().deadLetters(),
                                    parts.target().decoder())))
                    .flatMap(List::stream)
                    .toList();
        });
        ObjectBytes left = new ObjectBytes();
        entries.stream().filter(TableSink.Entry::isRejected).forEach(entry -> left.write(entry.bytes()));
        return new Outcome(object, count.get() - left.lines(), left.lines(), left.length() == 0 ? "" : reason(left));
    }

    private Outcome retry(ErrorSource source, String name) {
        ErrorObject object = new ErrorObject(parts, source, name);
        int count = object.records().size();
        Optional<String> refusal = parts.target().output().recipient().flatMap(Recipient::reasonAgainstRetries);
        if (refusal.isPresent()) {
            return new Outcome(name, 0, count, refusal.get());
        }
        Redelivery attempt = Redelivery.of(parts, object);
        Optional<ObjectBytes> remaining;
        try {
            remaining = attempt.deliver();
        } catch (EndpointException notLoaded) {
            return new Outcome(name, 0, count, String.valueOf(notLoaded.getMessage()));
        }
        if (remaining.isEmpty()) {
            return new Outcome(name, 0, count, "another run of retry-errors has taken it over");
        }
        long left = remaining.get().lines();
        String reason = left == 0 ? "" : reason(remaining.get());
        object.replace(remaining.get());
        attempt.finish();
        return new Outcome(name, count - Math.min(left, count), left, reason);
    }

    /** Loads the manifest of a report under its first ID, because the failure may have been a lost response. */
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
        loads.remove(key);
        return new Outcome(key, report.records(), 0, "");
    }

    private static String reason(ObjectBytes lines) {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(lines.open(), StandardCharsets.UTF_8))) {
            return FailedRecord.reason(in.readLine());
        } catch (IOException e) {
            throw new IllegalStateException("memory cannot be read", e);
        }
    }
}

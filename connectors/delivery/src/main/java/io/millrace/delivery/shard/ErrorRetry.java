package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.destination.TableSink;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.FailedRecord.Stage;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.shard.Range.Entry;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import io.millrace.objectstore.ObjectStore;
import io.millrace.workers.http.EndpointException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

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
    private static final int ID_BYTES = 16;

    private final ShardDelivery.Parts parts;
    private final Optional<TableSink> table;
    private final long createdMillis;

    /**
     * For a delivery.
     *
     * @param target what it does now
     */
    public ErrorRetry(DeliveryWorker.Parts shared, Target target, ErrorSource source) {
        this(
                new ShardDelivery.Parts(
                        target.once(),
                        shared.places()::sink,
                        shared.endpoints(),
                        shared.functions(),
                        shared.memory(),
                        shared.environment(),
                        shared.callers(),
                        shared.metrics().of(target.name(), source.stream()),
                        Overlap.NONE),
                shared.table(target, source.stream()),
                source.createdMillis());
    }

    ErrorRetry(ShardDelivery.Parts parts) {
        this(parts, Optional.empty(), 0);
    }

    ErrorRetry(ShardDelivery.Parts parts, Optional<TableSink> table, long createdMillis) {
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
        ObjectStore sink = parts.sinks().apply(parts.target().route().bucket());
        return parts.target().errorBeginnings(stream).stream()
                .flatMap(beginning -> first(sink, beginning, after).stream())
                .min(Comparator.naturalOrder())
                .map(object -> {
                    if (parts.target().output() instanceof Output.Staged staged
                            && FailedLoads.isReport(staged, object)) {
                        return new FailedLoads(parts, staged).retry(object);
                    }
                    try {
                        return table.isPresent()
                                ? retry(table.get(), sink, stream, object)
                                : retry(sink, stream, object);
                    } catch (UnreadableException e) {
                        return new Outcome(object, 0, e.lines, String.valueOf(e.getMessage()));
                    }
                });
    }

    private Optional<String> first(ObjectStore sink, String beginning, String after) {
        String last = after;
        while (true) {
            List<String> page = sink.list(beginning, last, PAGE);
            Optional<String> own = page.stream().filter(parts.target()::isError).findFirst();
            if (own.isPresent() || page.size() < PAGE) {
                return own;
            }
            last = page.get(page.size() - 1);
        }
    }

    private record Contents(List<FailedRecord> records, Compression compression, String version, String linesHash) {
        boolean hasLines(ObjectBytes lines) {
            return lines.hash().equals(linesHash);
        }
    }

    private static final class UnreadableException extends RuntimeException {

        private static final long serialVersionUID = 1;

        private final int lines;

        UnreadableException(int lines, Exception cause) {
            super("its line " + lines + " cannot be retried: " + cause.getMessage(), cause);
            this.lines = lines;
        }
    }

    private Contents read(ObjectStore sink, String stream, String object) {
        ObjectBytes stored = new ObjectBytes();
        sink.readTo(object, stored);
        Compression compression = Compression.of(stored, parts.target().errorCompression());
        List<FailedRecord> records = new ArrayList<>();
        MessageDigest lines = MessageDigests.sha256();
        try (BufferedReader in = new BufferedReader(new InputStreamReader(
                new DigestInputStream(compression.plain(stored.open()), lines), StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                records.add(FailedRecord.parse(line, new ErrorSource(stream, createdMillis), records.size() + 1));
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new UnreadableException(records.size() + 1, e);
        }
        return new Contents(
                records, compression, version(object, stored), HexFormat.of().formatHex(lines.digest()));
    }

    private static String version(String object, ObjectBytes stored) {
        byte[] hash = MessageDigests.sha256().digest((object + stored.hash()).getBytes(StandardCharsets.UTF_8));
        return HexFormat.of().formatHex(hash, 0, ID_BYTES);
    }

    private static boolean hasVersion(ObjectStore sink, String object, String version) {
        if (!sink.exists(object)) {
            return false;
        }
        ObjectBytes stored = new ObjectBytes();
        sink.readTo(object, stored);
        return version(object, stored).equals(version);
    }

    /** The table replaces the object as a part of its commit. */
    private Outcome retry(TableSink into, ObjectStore sink, String stream, String object) {
        PayloadFormat format = into.open().with(parts.target().rows());
        AtomicInteger count = new AtomicInteger();
        List<TableSink.Entry> entries = into.redeliver(object, () -> {
            List<FailedRecord> records = read(sink, stream, object).records();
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

    private Outcome retry(ObjectStore sink, String stream, String object) {
        Contents contents = read(sink, stream, object);
        List<FailedRecord> records = contents.records();
        Optional<String> refusal = parts.target().output().recipient().flatMap(Recipient::reasonAgainstRetries);
        if (refusal.isPresent()) {
            return new Outcome(object, 0, records.size(), refusal.get());
        }
        Optional<RetriedFiles> files = RetriedFiles.of(parts, stream, contents.version());
        Supplier<ObjectBytes> process = () -> deliver(stream, object, records, files);
        Optional<ObjectBytes> remaining;
        try {
            remaining = files.isPresent()
                    ? files.get().write(process, () -> hasVersion(sink, object, contents.version()), contents::hasLines)
                    : Optional.of(process.get());
        } catch (EndpointException notLoaded) {
            return new Outcome(object, 0, records.size(), String.valueOf(notLoaded.getMessage()));
        }
        if (remaining.isEmpty()) {
            return new Outcome(object, 0, records.size(), "another run of retry-errors has taken it over");
        }
        ObjectBytes left = remaining.get();
        long leftCount = left.lines();
        String reason = leftCount == 0 ? "" : reason(left);
        if (leftCount == 0) {
            sink.delete(object);
        } else if (!contents.hasLines(left)) {
            sink.write(
                    object,
                    contents.compression().compress(left, object),
                    parts.target()
                            .route()
                            .traits()
                            .withEncoding(contents.compression().contentEncoding()));
        }
        files.ifPresent(RetriedFiles::finish);
        return new Outcome(object, records.size() - Math.min(leftCount, records.size()), leftCount, reason);
    }

    private static String reason(ObjectBytes lines) {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(lines.open(), StandardCharsets.UTF_8))) {
            return FailedRecord.reason(in.readLine());
        } catch (IOException e) {
            throw new IllegalStateException("memory cannot be read", e);
        }
    }

    /** Writes or proposes what can be delivered, and gives back the lines of the rest. */
    private ObjectBytes deliver(
            String stream, String object, List<FailedRecord> records, Optional<RetriedFiles> files) {
        ObjectBytes left = new ObjectBytes();
        for (boolean finished : new boolean[] {false, true}) {
            List<FailedRecord> some = records.stream()
                    .filter(record -> (record.stage() == Stage.FINISHED) == finished)
                    .toList();
            if (!some.isEmpty()) {
                left.take(deliverStage(stream, object, some, files));
            }
        }
        return left;
    }

    private ObjectBytes deliverStage(
            String stream, String object, List<FailedRecord> records, Optional<RetriedFiles> files) {
        String origin = identity(object, records);
        Optional<RetriedLoad> load = RetriedLoad.of(parts, origin);
        Optional<ObjectBytes> resumed = load.flatMap(RetriedLoad::resume);
        if (resumed.isPresent()) {
            return resumed.get();
        }
        ConsumerRecord first = records.get(0).record();
        boolean isFinished = records.get(0).stage() == Stage.FINISHED;
        RangePlan whole = parts.target()
                .planAgain(
                        stream,
                        first.arrivalMillis(),
                        origin,
                        isFinished ? parts.target().requestOf(stream, object) : Optional.empty());
        RangePlan plan = isFinished ? whole.withoutSteps() : whole;
        Range range = new Range(plan, first);
        PayloadFormat payloads = parts.target().payloads(plan);
        for (FailedRecord record : records) {
            range.add(new Entry(
                    record.record(),
                    record.contents(
                            whole.steps(),
                            payloads,
                            parts.target().deadLetters(),
                            parts.target().decoder())));
        }
        long allocated = range.allocated();
        parts.memory().resize(0, allocated);
        try {
            RangeWriter writer = new RangeWriter(parts);
            writer.give(range, true);
            ObjectBytes left = range.leave();
            Optional<RangeLoader> loader = RangeLoader.of(parts);
            loader.ifPresent(it -> it.identify(range, origin));
            range.compress();
            files.ifPresentOrElse(it -> it.propose(range), () -> writer.store(range, false));
            loader.ifPresent(it -> it.stage(range));
            load.ifPresent(it -> it.begin(range, left));
            return left;
        } catch (TryAgainException e) {
            throw new IllegalStateException("a redelivery makes no second attempt", e);
        } finally {
            parts.memory().resize(allocated, 0);
        }
    }

    /** Of these records alone: when some of an object are delivered and others are not, those must not get the names that these have. */
    private static String identity(String object, List<FailedRecord> records) {
        MessageDigest hash = MessageDigests.sha256();
        hash.update(object.getBytes(StandardCharsets.UTF_8));
        for (FailedRecord record : records) {
            hash.update((record.record().arrivalMillis() + "/" + record.record().data().length + "/")
                    .getBytes(StandardCharsets.UTF_8));
            hash.update(record.record().data());
        }
        return HexFormat.of().formatHex(hash.digest(), 0, ID_BYTES);
    }
}

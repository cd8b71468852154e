package io.millrace.delivery.shard;

import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.destination.Recipient;
import io.millrace.delivery.format.ErrorSource;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.FailedRecord.Stage;
import io.millrace.delivery.format.Failure;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.shard.Range.Entry;
import io.millrace.delivery.shard.RequestWriter.TryAgainException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Records of one error file that go through the delivery again as one range. Either all of them are through with the delivery's
 * steps, or none is. One thread; calls block.
 */
public final class RetriedRange {

    private static final int ID_BYTES = 16;

    /** The reason of records that are staged, and have no other one. */
    public static final String INTERRUPTED =
            "a retry of errors has not finished; run `millrace delivery retry-errors` again";

    /**
     * What has become of the records.
     *
     * @param staged those that are yet to be published
     * @param deadLetters the error lines of those that could not be processed
     */
    public record Result(Optional<StagedRange> staged, ObjectBytes deadLetters) {}

    private final DeliveryParts parts;
    private final String stream;
    private final String file;
    private final List<FailedRecord> records;

    /**
     * Creates the range.
     *
     * @param file the name of the error file
     * @param records at least one
     */
    public RetriedRange(DeliveryParts parts, String stream, String file, List<FailedRecord> records) {
        this.parts = parts;
        this.stream = stream;
        this.file = file;
        this.records = records;
    }

    /** Identifies some records, so that others of their file get other names. */
    public static String origin(String file, List<FailedRecord> records) {
        MessageDigest hash = MessageDigests.sha256();
        hash.update(file.getBytes(StandardCharsets.UTF_8));
        for (FailedRecord record : records) {
            hash.update((record.record().arrivalMillis() + "/" + record.record().data().length + "/")
                    .getBytes(StandardCharsets.UTF_8));
            hash.update(record.record().data());
        }
        return HexFormat.of().formatHex(hash.digest(), 0, ID_BYTES);
    }

    /** Returns the ID for finished records. If their file was made of a request, the recipient may know them by its ID. */
    public String requestId() {
        return Objects.requireNonNull(
                plan(parts.target().requestOf(stream, file)).requestId());
    }

    /** Does the delivery's steps, and neither writes nor sends the result. */
    public Result stage() {
        return with(plan(Optional.empty()), range -> {
            new RangeWriter(parts, Continuity.UNCHECKED).sort(range);
            Optional<Recipient> recipient = parts.target().output().recipient();
            ObjectBytes deadLetters = new ObjectBytes();
            deadLetters.take(range.deadLetters());
            if (range.records().length() == 0 && range.partitions().isEmpty()) {
                return new Result(Optional.empty(), deadLetters);
            }
            StagedRange staged = recipient.isPresent()
                    ? request(range, recipient.get())
                    : files(range, Math.max(1, records.size() - deadLetters.lines()));
            return new Result(Optional.of(staged), deadLetters);
        });
    }

    /** The request is staged as error lines, which remain valid if the delivery's columns change. */
    private StagedRange request(Range range, Recipient recipient) {
        String id = Objects.requireNonNull(range.plan().requestId());
        Recipient.Batch batch = new Recipient.Batch(
                id,
                Objects.requireNonNullElse(range.plan().options(), MissingNode.getInstance()),
                range.records(),
                1,
                OptionalLong.empty(),
                new Recipient.Source(parts.target().id(), true, List.of()));
        Failure failure = new Failure(
                0, "Retry.Interrupted", INTERRUPTED, parts.environment().time().wallMillis());
        return StagedRange.request(id, ErrorSource.named(recipient.undelivered(batch, failure), stream));
    }

    /** Each name depends on the file's contents, as the ID of a load does. */
    private StagedRange files(Range range, long count) {
        RangeLoader.of(parts).ifPresent(it -> it.identify(range, origin(file, records)));
        range.compress(RangePlan::finished);
        LoadPlan load = range.plan().load();
        Map<String, ObjectBytes> files = new LinkedHashMap<>();
        BiConsumer<String, ObjectBytes> add = (planned, contents) ->
                files.put(load == null ? PartitionNames.varied(planned, planned + contents.hash()) : planned, contents);
        if (range.records().length() > 0) {
            add.accept(range.key(), range.records());
        }
        range.partitions().forEach(add);
        return new StagedRange(
                load == null ? "" : load.id().toString(), range.plan().compression(), count, new ObjectBytes(), files);
    }

    /**
     * Sends finished records to the recipient once. Those that it does not accept stay staged under their ID.
     *
     * @param authorId see {@link Recipient.Source#authorId}
     */
    public Result send(String id, Optional<String> authorId) {
        return with(plan(Optional.of(id)), range -> {
            new RangeWriter(parts, authorId, stream, file).give(range, true);
            return new Result(
                    Optional.of(StagedRange.request(id, range.records())).filter(it -> it.records() > 0),
                    range.deadLetters());
        });
    }

    private RangePlan plan(Optional<String> requestId) {
        return parts.target()
                .planAgain(stream, records.get(0).record().arrivalMillis(), origin(file, records), requestId);
    }

    private Result with(RangePlan whole, Function<Range, Result> work) {
        Target target = parts.target();
        RangePlan plan = records.get(0).stage() == Stage.FINISHED ? whole.withoutSteps() : whole;
        Range range = new Range(plan, records.get(0).record());
        PayloadFormat payloads = target.payloads(plan);
        for (FailedRecord record : records) {
            range.add(new Entry(
                    record.record(), record.contents(whole.steps(), payloads, target.deadLetters(), target.decoder())));
        }
        long allocated = range.allocated();
        parts.memory().resize(0, allocated);
        try {
            return work.apply(range);
        } catch (TryAgainException e) {
            throw new IllegalStateException("a redelivery makes no second attempt", e);
        } finally {
            parts.memory().resize(allocated, 0);
        }
    }
}

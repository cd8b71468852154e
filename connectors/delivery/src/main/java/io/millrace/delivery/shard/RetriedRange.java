package io.millrace.delivery.shard;

import io.millrace.client.ConsumerRecord;
import io.millrace.common.hash.MessageDigests;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.FailedRecord;
import io.millrace.delivery.format.FailedRecord.Stage;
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
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Records of one object of the error output that go through the delivery again as one range. One thread; calls block. */
public final class RetriedRange {

    private static final int ID_BYTES = 16;

    private final DeliveryParts parts;
    private final String stream;
    private final String object;
    private final List<FailedRecord> records;
    private final String origin;

    private RetriedRange(DeliveryParts parts, String stream, String object, List<FailedRecord> records) {
        this.parts = parts;
        this.stream = stream;
        this.object = object;
        this.records = records;
        origin = identity(object, records);
    }

    /** Divides the records of an object into those that still need the delivery's steps, and those that are through with them. */
    public static List<RetriedRange> of(DeliveryParts parts, String stream, String object, List<FailedRecord> records) {
        return Stream.of(false, true)
                .map(finished -> records.stream()
                        .filter(record -> (record.stage() == Stage.FINISHED) == finished)
                        .toList())
                .filter(some -> !some.isEmpty())
                .map(some -> new RetriedRange(parts, stream, object, some))
                .toList();
    }

    /** Returns what identifies these records. */
    public String origin() {
        return origin;
    }

    /**
     * Processes the records and sends them to the recipient, if there is one. Returns the error lines of those that have failed.
     *
     * @param output gets the finished objects, of which none is written yet
     */
    public ObjectBytes process(Consumer<Result> output) {
        Range range = gather();
        long allocated = range.allocated();
        parts.memory().resize(0, allocated);
        try {
            RangeWriter writer = new RangeWriter(parts);
            writer.give(range, true);
            ObjectBytes left = range.leave();
            Optional<RangeLoader> loader = RangeLoader.of(parts);
            loader.ifPresent(it -> it.identify(range, origin));
            range.compress();
            output.accept(new Result(range, left, writer, loader));
            return left;
        } catch (TryAgainException e) {
            throw new IllegalStateException("a redelivery makes no second attempt", e);
        } finally {
            parts.memory().resize(allocated, 0);
        }
    }

    private Range gather() {
        Target target = parts.target();
        ConsumerRecord first = records.get(0).record();
        boolean isFinished = records.get(0).stage() == Stage.FINISHED;
        RangePlan whole = target.planAgain(
                stream,
                first.arrivalMillis(),
                origin,
                isFinished ? target.requestOf(stream, object) : Optional.empty());
        RangePlan plan = isFinished ? whole.withoutSteps() : whole;
        Range range = new Range(plan, first);
        PayloadFormat payloads = target.payloads(plan);
        for (FailedRecord record : records) {
            range.add(new Entry(
                    record.record(), record.contents(whole.steps(), payloads, target.deadLetters(), target.decoder())));
        }
        return range;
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

    /** The objects that processing has made. */
    public static final class Result {

        private final Range range;
        private final ObjectBytes left;
        private final RangeWriter writer;
        private final Optional<RangeLoader> loader;

        private Result(Range range, ObjectBytes left, RangeWriter writer, Optional<RangeLoader> loader) {
            this.range = range;
            this.left = left;
            this.writer = writer;
            this.loader = loader;
        }

        /** Returns the error lines of the records that have failed. */
        public ObjectBytes left() {
            return left;
        }

        public Compression compression() {
            return range.plan().compression();
        }

        /** Returns the files under names that depend on their contents, so that no attempt replaces the file of another. */
        public Map<String, ObjectBytes> files() {
            Map<String, ObjectBytes> files = new LinkedHashMap<>();
            BiConsumer<String, ObjectBytes> add = (planned, contents) ->
                    files.put(PartitionNames.varied(planned, planned + contents.hash()), contents);
            if (range.records().length() > 0) {
                add.accept(range.key(), range.records());
            }
            range.partitions().forEach(add);
            return files;
        }

        /** Writes the objects under their planned names. Returns the load that a warehouse must still make of them, if any. */
        public Optional<LoadPlan> store() {
            writer.store(range, false);
            loader.ifPresent(it -> it.stage(range));
            return Optional.ofNullable(range.plan().load()).filter(load -> range.awaitsLoad());
        }
    }
}

package io.millrace.mirror.kinesis;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.AggregateBlocks;
import io.millrace.common.record.KplAggregate;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Reads one shard of the source, at most once per second and at a limited rate. One thread. */
final class SourceCursor {

    private static final int MAX_RECORDS = 10_000;
    private static final int FIRST_LIMIT = 100;
    private static final long SECOND_NANOS = 1_000_000_000L;

    /** The first three of an aggregate's magic bytes, in Base64. */
    private static final String AGGREGATE_PREFIX = "84ma";

    private final Source source;
    private final String shardId;
    private String last;
    private boolean mustFindLast;
    private String iterator = "";
    private int limit = FIRST_LIMIT;
    private long dueNanos;
    private boolean jumped;
    private boolean ended;
    private boolean caughtUp;

    /**
     * The stream that is read.
     *
     * @param bytesPerSecond the read rate for each shard, which all its cursors share
     * @param paidNanos by shard, the time at which that rate has paid for all reads so far
     */
    record Source(
            AwsCalls kinesis,
            String stream,
            double bytesPerSecond,
            TimeSource time,
            Consumer<Duration> pause,
            Map<String, Long> paidNanos) {
        long debtNanos(String shardId) {
            long now = time.monotonicNanos();
            return paidNanos.getOrDefault(shardId, now) - now;
        }
    }

    /** A record as Kinesis stores it, so a KPL aggregate is one. */
    record SourceRecord(String sequenceNumber, String partitionKey, String base64, long arrivalMillis) {
        byte[] data() {
            return Base64.getDecoder().decode(base64);
        }

        /** Returns whether it is an aggregate or begins with the byte 3, without decoding it. */
        boolean mayNameGlueSchema() {
            return base64.startsWith("Aw") || base64.startsWith(AGGREGATE_PREFIX);
        }

        /** Returns the number of its inner records, or 0 if it is no aggregate or too large to be unpacked. */
        int innerRecords() {
            return !base64.startsWith(AGGREGATE_PREFIX)
                    ? 0
                    : KplAggregate.of(ByteBuffer.wrap(data()))
                            .filter(it -> AggregateBlocks.unpackedBytes(it) <= AggregateBlocks.MAX_UNPACKED_BYTES)
                            .map(KplAggregate::count)
                            .orElse(0);
        }
    }

    /** @param last the record after which to read; empty for the oldest record */
    SourceCursor(Source source, String shardId, String last) {
        this.source = source;
        this.shardId = shardId;
        this.last = last;
        dueNanos = source.time().monotonicNanos();
    }

    /** Returns whether a sequence number follows another, which is empty for the beginning of the shard. */
    static boolean isAfter(String number, String other) {
        return !number.isEmpty() && (other.isEmpty() || new BigInteger(number).compareTo(new BigInteger(other)) > 0);
    }

    static Optional<SourceRecord> oldest(Source source, String shardId) {
        return firstAfter(source, shardId, "");
    }

    static Optional<SourceRecord> firstAfter(Source source, String shardId, String last) {
        SourceCursor cursor = new SourceCursor(source, shardId, last);
        List<SourceRecord> page = List.of();
        while (page.isEmpty() && !cursor.isCaughtUp()) {
            page = cursor.next();
        }
        return page.stream().findFirst();
    }

    boolean isDue() {
        return !ended && waitNanos() <= 0;
    }

    /** Returns, once, that the source no longer has the record after which the cursor should have continued. */
    boolean takeJump() {
        boolean result = jumped;
        jumped = false;
        return result;
    }

    /** Makes the next read check that the source still has the last record, because a valid iterator skips expired ones too. */
    void recheck() {
        iterator = "";
    }

    private long waitNanos() {
        return Math.max(dueNanos - source.time().monotonicNanos(), source.debtNanos(shardId));
    }

    /** Returns whether the shard is closed and all its records have been read. */
    boolean hasEnded() {
        return ended;
    }

    boolean isCaughtUp() {
        return caughtUp;
    }

    /** Waits until the next read is due, and returns its records. */
    List<SourceRecord> next() {
        long wait = waitNanos();
        if (wait > 0) {
            source.pause().accept(Duration.ofNanos(wait));
        }
        JsonNode page = page();
        List<SourceRecord> records = new ArrayList<>();
        long bytes = 0;
        for (JsonNode stored : page.path("Records")) {
            SourceRecord next = new SourceRecord(
                    stored.path("SequenceNumber").asText(),
                    stored.path("PartitionKey").asText(),
                    stored.path("Data").asText(),
                    Math.round(stored.path("ApproximateArrivalTimestamp").asDouble() * 1000));
            bytes += next.partitionKey().length() + next.base64().length() * 3L / 4;
            if (!mustFindLast || !next.sequenceNumber().equals(last)) {
                jumped |= mustFindLast;
                records.add(next);
                last = next.sequenceNumber();
            }
            mustFindLast = false;
        }
        int count = page.path("Records").size();
        iterator = page.hasNonNull("NextShardIterator")
                ? page.get("NextShardIterator").asText()
                : "";
        ended = iterator.isEmpty();
        caughtUp = ended || (count < limit && page.path("MillisBehindLatest").asLong() == 0);
        jumped |= caughtUp && mustFindLast;
        if (count > 0) {
            // One large response would use up the shard's read limit for several seconds, and stall the applications.
            limit = (int) Math.max(2, Math.min(MAX_RECORDS, source.bytesPerSecond() * count / Math.max(1, bytes)));
        }
        long now = source.time().monotonicNanos();
        dueNanos = now + SECOND_NANOS;
        source.paidNanos().put(shardId, now + (long) (bytes / source.bytesPerSecond() * SECOND_NANOS));
        return records;
    }

    private JsonNode page() {
        if (!iterator.isEmpty()) {
            try {
                return records();
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.EXPIRED_ITERATOR) {
                    throw e;
                }
            }
        }
        // Kinesis skips expired records silently, so reading begins at the last known record and checks that it is
        // there.
        mustFindLast = !last.isEmpty();
        Map<String, String> request = last.isEmpty()
                ? Map.of("StreamName", source.stream(), "ShardId", shardId, "ShardIteratorType", "TRIM_HORIZON")
                : Map.of(
                        "StreamName",
                        source.stream(),
                        "ShardId",
                        shardId,
                        "ShardIteratorType",
                        "AT_SEQUENCE_NUMBER",
                        "StartingSequenceNumber",
                        last);
        iterator = source.kinesis()
                .call("GetShardIterator", request)
                .path("ShardIterator")
                .asText();
        return records();
    }

    private JsonNode records() {
        return source.kinesis().call("GetRecords", Map.of("ShardIterator", iterator, "Limit", limit));
    }
}

package io.millrace.delivery.format;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.id.ShardId;
import io.millrace.common.record.SequenceNumber;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The first field of a line that waits for a remote destination. It says which record the line is of, so that an erasure finds the
 * line, and its successor in the error output.
 *
 * @param text separated by commas: the arrival time, the three parts of the sequence number, the number in the aggregate, that of the
 *     payload, the partition key in Base64, and the Kafka key in Base64 if it differs. Only the first is there if the record is unknown.
 */
public record BufferedOrigin(String text) {

    private static final int PARTITION_KEY = 6;
    private static final int KEY = 7;

    static BufferedOrigin of(ConsumerRecord record, int number) {
        if (record.shardId().isEmpty()) {
            return new BufferedOrigin(Long.toString(record.arrivalMillis()));
        }
        SequenceNumber sequence = record.sequenceNumber();
        byte[] partitionKey = record.partitionKey().getBytes(StandardCharsets.UTF_8);
        byte[] key = record.details() == null ? null : record.key();
        Base64.Encoder base64 = Base64.getEncoder();
        return new BufferedOrigin(record.arrivalMillis() + "," + sequence.epochSeconds() + "," + sequence.shardNumber()
                + "," + sequence.offset() + "," + record.subSequenceNumber() + "," + number + ","
                + base64.encodeToString(partitionKey)
                + (key == null || Arrays.equals(key, partitionKey) ? "" : "," + base64.encodeToString(key)));
    }

    public long arrivalMillis() {
        int end = text.indexOf(',');
        return Long.parseLong(text, 0, end < 0 ? text.length() : end, 10);
    }

    /** Returns the members by which a line of the error output names the record. */
    public Map<String, String> members() {
        FailedRecord failed = record(new byte[0]);
        if (failed.record().shardId().isEmpty()) {
            return Map.of();
        }
        Map<String, String> members = new TreeMap<>(RecordOrigin.members(failed.record()));
        members.put("recordId", new WaitingRecords.Waiting(failed.record(), failed.number()).id());
        return members;
    }

    /** Returns the record as its line in the error output would give it. */
    FailedRecord record(byte[] payload) {
        String[] fields = text.split(",", -1);
        boolean isKnown = fields.length > PARTITION_KEY;
        SequenceNumber sequence = isKnown
                ? new SequenceNumber(Long.parseLong(fields[1]), Integer.parseInt(fields[2]), Long.parseLong(fields[3]))
                : FailedRecord.madeUp(0);
        Base64.Decoder base64 = Base64.getDecoder();
        ConsumerRecord record = new ConsumerRecord(
                "",
                isKnown ? new ShardId(sequence.shardNumber()).toString() : "",
                sequence,
                isKnown ? Integer.parseInt(fields[4]) : 0,
                isKnown ? new String(base64.decode(fields[PARTITION_KEY]), StandardCharsets.UTF_8) : "",
                Optional.empty(),
                payload,
                arrivalMillis(),
                fields.length > KEY
                        ? new RecordDetails(new BatchRecord(
                                ByteBuffer.wrap(base64.decode(fields[KEY])),
                                ByteBuffer.allocate(0),
                                RecordHeaders.NONE,
                                -1))
                        : null);
        return new FailedRecord(
                record, isKnown ? Integer.parseInt(fields[5]) : 0, FailedRecord.Stage.FINISHED, Optional.empty());
    }

    /** Returns buffered lines that have only the arrival times, as servers below feature level 11 expect. */
    public static ObjectBytes removedFrom(ObjectBytes lines) {
        ObjectBytes plain = new ObjectBytes();
        each(lines, line -> {
            int end = line.indexOf(' ');
            long arrival = new BufferedOrigin(line.substring(0, end)).arrivalMillis();
            plain.write((arrival + line.substring(end) + "\n").getBytes(DocumentLines.BYTES));
        });
        return plain;
    }

    /** Reads buffered lines of either form. */
    static void each(ObjectBytes lines, Consumer<String> visitor) {
        new BufferedReader(new InputStreamReader(lines.open(), DocumentLines.BYTES))
                .lines()
                .forEach(visitor);
    }
}

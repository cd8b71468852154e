package io.millrace.delivery.destination.postgres;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.record.SequenceNumber;
import io.millrace.delivery.format.DocumentLines;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.RecordOrigin;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A converted record in the buffer of a batch. Its bytes are read only when they are needed.
 *
 * <p>The buffer has the kind (1 byte), the lengths of the three parts (4 bytes each), and then the parts: a byte for the
 * state of each column (none if all have a plain value), the text, and the record itself for the error output.
 */
final class Row {

    /** What the row does, and what its text is. */
    enum Kind {
        /** A line of {@code COPY} with the columns. */
        WRITE,
        /** An update of the key: the columns, followed by the old key. */
        MOVE,
        /** The columns of the key. */
        DELETE,
        /** The reason why the record cannot become a row. */
        REJECTED
    }

    /** The state of a column whose member the record does not have. */
    static final byte MISSING = 1;

    /** The state of a column that keeps its value. */
    static final byte UNCHANGED = 2;

    /** The state of a column whose text is the name of an enum's value. */
    static final byte SYMBOL = 3;

    /** The state of a column whose bytes are a database's string of bits. */
    static final byte BITS = 4;

    static final byte[] ALL_PRESENT = {};

    private static final Kind[] KINDS = Kind.values();
    private static final int HEADER_BYTES = 1 + 3 * Integer.BYTES;
    private static final int ORIGIN_BYTES = 3 * Long.BYTES + 8 * Integer.BYTES;
    private static final int READ_BUFFER_BYTES = 64 << 10;

    /** A payload, with its position among the payloads of its record. */
    record Origin(ConsumerRecord record, int number) {

        String id() {
            return DocumentLines.id(record, number);
        }
    }

    /** A part of a buffer. */
    private record Span(ObjectBytes buffer, long offset, int length) {

        byte[] read() {
            return buffer.read(offset, length);
        }
    }

    private final Kind kind;
    private final byte[] states;
    private final Span text;
    private final Span origin;

    private Row(Kind kind, byte[] states, Span text, Span origin) {
        this.kind = kind;
        this.states = states;
        this.text = text;
        this.origin = origin;
    }

    /** Returns the bytes of a row for the buffer. */
    static byte[] encode(Kind kind, byte[] states, String text, byte[] payload, ConsumerRecord record, int number) {
        byte[] line = utf8(text);
        byte[][] fields = {
            utf8(record.stream()),
            utf8(record.shardId()),
            utf8(record.partitionKey()),
            payload,
            RecordOrigin.encode(record.details())
        };
        int originLength = ORIGIN_BYTES;
        for (byte[] field : fields) {
            originLength += field.length;
        }
        SequenceNumber sequence = record.sequenceNumber();
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + states.length + line.length + originLength)
                .put((byte) kind.ordinal())
                .putInt(states.length)
                .putInt(line.length)
                .putInt(originLength)
                .put(states)
                .put(line)
                .putLong(sequence.epochSeconds())
                .putInt(sequence.shardNumber())
                .putLong(sequence.offset())
                .putInt(record.subSequenceNumber())
                .putInt(number)
                .putLong(record.arrivalMillis());
        for (byte[] field : fields) {
            out.putInt(field.length).put(field);
        }
        return out.array();
    }

    /** Lists the rows of a buffer, which must not change while they are in use. */
    static List<Row> list(ObjectBytes buffer) {
        List<Row> rows = new ArrayList<>();
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES);
        try (InputStream in = new BufferedInputStream(buffer.open(), READ_BUFFER_BYTES)) {
            for (long offset = 0; in.readNBytes(header.array(), 0, HEADER_BYTES) > 0; ) {
                Kind kind = KINDS[header.clear().get()];
                int columns = header.getInt();
                int textLength = header.getInt();
                int originLength = header.getInt();
                byte[] states = columns == 0 ? ALL_PRESENT : in.readNBytes(columns);
                in.skipNBytes((long) textLength + originLength);
                offset += HEADER_BYTES + columns;
                rows.add(new Row(
                        kind,
                        states,
                        new Span(buffer, offset, textLength),
                        new Span(buffer, offset + textLength, originLength)));
                offset += textLength + (long) originLength;
            }
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
        return rows;
    }

    Kind kind() {
        return kind;
    }

    boolean has(int column, byte state) {
        return states.length > 0 && states[column] == state;
    }

    boolean hasAny(byte state) {
        for (byte each : states) {
            if (each == state) {
                return true;
            }
        }
        return false;
    }

    byte[] textBytes() {
        return text.read();
    }

    String text() {
        return new String(textBytes(), StandardCharsets.UTF_8);
    }

    Origin origin() {
        ByteBuffer in = ByteBuffer.wrap(origin.read());
        SequenceNumber sequence = new SequenceNumber(in.getLong(), in.getInt(), in.getLong());
        int subSequence = in.getInt();
        int number = in.getInt();
        long arrival = in.getLong();
        String stream = string(in);
        String shard = string(in);
        String key = string(in);
        byte[] payload = bytes(in);
        RecordDetails details = RecordOrigin.decode(bytes(in));
        return new Origin(
                new ConsumerRecord(
                        stream, shard, sequence, subSequence, key, Optional.empty(), payload, arrival, details),
                number);
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String string(ByteBuffer in) {
        return new String(bytes(in), StandardCharsets.UTF_8);
    }

    private static byte[] bytes(ByteBuffer in) {
        byte[] bytes = new byte[in.getInt()];
        in.get(bytes);
        return bytes;
    }
}

package io.millrace.formats.record;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.millrace.client.Header;
import io.millrace.formats.schema.SchemaParser;
import java.io.ByteArrayOutputStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A key or value that names its schema, in a header or before the data. For Protobuf, the position of the message in its file follows.
 *
 * @param position continues after the ID
 * @param data the same input as {@code position}, unless the ID is in a header
 */
record Frame(Framing framing, Input position, Input data) {

    /** Returns null if the record names no schema. */
    static @Nullable Frame of(byte[] data, List<Header> headers, String headerName) throws BadRecordException {
        byte[] header = null;
        for (Header candidate : headers) {
            header = candidate.name().equals(headerName) ? candidate.value() : header;
        }
        byte[] named = header == null ? data : header;
        Framing framing = Framing.of(named).orElse(null);
        if (header != null && (framing == null || framing.isGlue())) {
            throw new BadRecordException("its header " + headerName + " holds no schema ID");
        }
        if (framing == null) {
            return null;
        }
        Input in = new Input(named);
        in.skip(framing.length());
        return new Frame(framing, in, header == null ? in : new Input(data));
    }

    /** Returns an {@link Integer} or a {@link UUID}. */
    Object schema() {
        return framing.schema();
    }

    /** Returns the frame whose data can be read. */
    Frame decompressed() throws BadRecordException {
        if (!framing.isCompressed()) {
            return this;
        }
        Input plain = GlueBody.inflate(data);
        return new Frame(framing, plain, plain);
    }

    /**
     * Reads the position of the message in Confluent's framing. Serializers disagree about it: some count the entry types of maps among the nested messages,
     * others do not, and the KafkaJS client writes no position. Where that leaves a choice, the data decides, and then the reader.
     *
     * @param expected the message that the reader wants, if it wants only one
     */
    Descriptor message(FileDescriptor file, @Nullable Descriptor expected) throws BadRecordException {
        Input after = position.copy();
        List<Long> indexes = indexes(after);
        Descriptor withMaps = at(file, indexes, type -> true);
        if (withMaps != null && indexes.size() == 1) {
            position.skip(position.remaining() - after.remaining());
            return withMaps;
        }
        Descriptor withoutMaps = at(file, indexes, type -> !type.getOptions().getMapEntry());
        List<Descriptor> candidates = Stream.of(withMaps, withoutMaps)
                .filter(Objects::nonNull)
                .distinct()
                .sorted(Comparator.comparing(type -> !type.equals(expected)))
                .toList();
        if (candidates.isEmpty()) {
            return withoutPosition(file, expected);
        }
        position.skip(position.remaining() - after.remaining());
        return candidates.stream()
                .filter(type -> candidates.size() == 1 || ProtoReader.matches(data.copy(), type))
                .findFirst()
                .orElse(candidates.get(0));
    }

    private Descriptor withoutPosition(FileDescriptor file, @Nullable Descriptor expected) throws BadRecordException {
        return Stream.concat(
                        Stream.ofNullable(expected),
                        file.getMessageTypes().stream().limit(1))
                .filter(type ->
                        position.remaining() == 0 || (position.equals(data) && ProtoReader.matches(data.copy(), type)))
                .findFirst()
                .orElseThrow(Frame::noSuchMessage);
    }

    /** Returns none if the bytes are not a list of indexes. */
    private static List<Long> indexes(Input in) {
        try {
            long count = in.zigzag();
            if (count == 0) {
                return List.of(0L);
            }
            List<Long> indexes = new ArrayList<>();
            while (indexes.size() < count && count <= SchemaParser.MAX_DEPTH) {
                indexes.add(in.zigzag());
            }
            return indexes;
        } catch (BadRecordException tooShort) {
            return List.of();
        }
    }

    private static @Nullable Descriptor at(FileDescriptor file, List<Long> indexes, Predicate<Descriptor> counts) {
        Descriptor type = null;
        for (long index : indexes) {
            List<Descriptor> types = type == null
                    ? file.getMessageTypes()
                    : type.getNestedTypes().stream().filter(counts).toList();
            if (index < 0 || index >= types.size()) {
                return null;
            }
            type = types.get((int) index);
        }
        return type == null || type.getOptions().getMapEntry() ? null : type;
    }

    private static BadRecordException noSuchMessage() {
        return new BadRecordException("its message indexes name no message of the schema");
    }

    /** The bytes before the data of a record. */
    static byte[] prefix(int id, @Nullable Descriptor message) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.writeBytes(new Framing(Framing.Kind.ID, id).bytes());
        Deque<Integer> indexes = new ArrayDeque<>();
        for (Descriptor type = message; type != null; type = type.getContainingType()) {
            indexes.push(type.getIndex());
        }
        if (List.copyOf(indexes).equals(List.of(0))) {
            out.write(0);
        } else if (!indexes.isEmpty()) {
            AvroWriter.zigzag(indexes.size(), out);
            indexes.forEach(index -> AvroWriter.zigzag(index, out));
        }
        return out.toByteArray();
    }
}

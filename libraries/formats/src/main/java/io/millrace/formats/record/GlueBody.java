package io.millrace.formats.record;

import com.google.common.primitives.Bytes;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.DeflaterInputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/** What follows the ID in Glue's framing: for Protobuf the index of the message, and then the data. Both may be compressed together. */
final class GlueBody {

    /** As large as the largest record that is not compressed. */
    static final int MAX_BYTES = 10 << 20;

    private GlueBody() {}

    /** Returns the messages that an index counts. They include nested ones and the entry types of maps, but no imported ones. */
    static List<Descriptor> messages(FileDescriptor file) {
        return file.getMessageTypes().stream()
                .flatMap(GlueBody::withNested)
                .sorted(Comparator.comparing(Descriptor::getFullName))
                .toList();
    }

    private static Stream<Descriptor> withNested(Descriptor type) {
        return Stream.concat(Stream.of(type), type.getNestedTypes().stream().flatMap(GlueBody::withNested));
    }

    /** @param messages from {@link #messages} */
    static Descriptor readMessage(Input in, List<Descriptor> messages) throws BadRecordException {
        long index = in.varint();
        if (index < 0
                || index >= messages.size()
                || messages.get((int) index).getOptions().getMapEntry()) {
            throw new BadRecordException("its message index " + index + " names no message of the schema");
        }
        return messages.get((int) index);
    }

    static Input inflate(Input compressed) throws BadRecordException {
        try (InputStream in = new InflaterInputStream(compressed.stream())) {
            byte[] plain = in.readNBytes(MAX_BYTES);
            if (in.read() >= 0) {
                throw new BadRecordException("it has more than " + (MAX_BYTES >> 20) + " MiB once it is decompressed");
            }
            return new Input(plain);
        } catch (IOException e) {
            throw new BadRecordException("its zlib data is corrupt (" + e.getMessage() + ")");
        }
    }

    /** Returns a whole record, as Glue's serializers for Java write it. */
    static byte[] write(Framing framing, @Nullable Descriptor message, byte[] data) {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        if (message != null) {
            AvroWriter.varint(messages(message.getFile()).indexOf(message), body);
        }
        body.writeBytes(data);
        InputStream plain = new ByteArrayInputStream(body.toByteArray());
        try (InputStream in = framing.isCompressed() ? new DeflaterInputStream(plain) : plain) {
            return Bytes.concat(framing.bytes(), in.readAllBytes());
        } catch (IOException e) {
            throw new UncheckedIOException("memory cannot be read", e);
        }
    }
}

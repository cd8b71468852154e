package io.millrace.raft.ratis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.zip.CRC32C;

/** A file of two numbers and their CRC-32C, which is overwritten in place. */
public final class CheckedPair {
    private static final int FIELDS = 2 * Long.BYTES;

    private CheckedPair() {}

    public static void write(FileChannel file, long first, long second) throws IOException {
        ByteBuffer bytes =
                ByteBuffer.allocate(FIELDS + Integer.BYTES).putLong(first).putLong(second);
        bytes.putInt(checksum(bytes)).flip();
        while (bytes.hasRemaining()) {
            file.write(bytes, bytes.position());
        }
    }

    /** Returns empty if the file is missing or fails its checksum. */
    public static <T> Optional<T> read(Path path, BiFunction<Long, Long, T> meaning) throws IOException {
        if (!Files.exists(path)) {
            return Optional.empty();
        }
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path));
        return bytes.limit() >= FIELDS + Integer.BYTES && bytes.getInt(FIELDS) == checksum(bytes)
                ? Optional.of(meaning.apply(bytes.getLong(), bytes.getLong()))
                : Optional.empty();
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(0, FIELDS));
        return (int) crc.getValue();
    }
}

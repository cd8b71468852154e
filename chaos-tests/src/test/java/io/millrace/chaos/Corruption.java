package io.millrace.chaos;

import com.google.protobuf.CodedInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/** Ways in which a file goes bad. */
public enum Corruption {
    HEADER,
    /** The top bit of the last byte of an entry's length; in other files, of any byte. */
    LENGTH,
    /** Another bit of that byte, with which an entry seems to reach beyond the end of its file. */
    OVERLONG_LENGTH,
    CHECKSUM,
    PAYLOAD,
    ZEROED_TAIL,
    MISSING_TAIL,
    MISSING_FILE;

    private static final int LOG_HEADER = 8;
    private static final int TAIL = 100;

    /** Changes the file in place, so that its hard links see the change. */
    public void apply(Path file, Random random) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        int tail = Math.max(bytes.length / 2, bytes.length - TAIL);
        Span entry = anyEntry(bytes, random);
        switch (this) {
            case HEADER -> bytes[random.nextInt(Math.min(LOG_HEADER, bytes.length))] ^= (byte) (1 << random.nextInt(8));
            case LENGTH -> bytes[entry.body - 1] ^= (byte) 0x80;
            case OVERLONG_LENGTH -> bytes[entry.body - 1] ^= 0x40;
            case CHECKSUM -> bytes[entry.end - 1] ^= 1;
            case PAYLOAD -> bytes[random.nextInt(entry.body - 1, entry.end)] ^= (byte) (1 << random.nextInt(8));
            case ZEROED_TAIL -> Arrays.fill(bytes, tail, bytes.length, (byte) 0);
            case MISSING_TAIL -> bytes = Arrays.copyOf(bytes, tail);
            case MISSING_FILE -> {
                Files.delete(file);
                return;
            }
        }
        Files.write(file, bytes);
    }

    private record Span(int body, int end) {}

    private static Span anyEntry(byte[] bytes, Random random) throws IOException {
        if (!new String(bytes, 0, Math.min(LOG_HEADER, bytes.length), StandardCharsets.US_ASCII).equals("RaftLog1")) {
            return new Span(1 + random.nextInt(bytes.length), bytes.length);
        }
        List<Span> entries = new ArrayList<>();
        CodedInputStream in = CodedInputStream.newInstance(bytes);
        in.skipRawBytes(LOG_HEADER);
        while (!in.isAtEnd()) {
            int length = in.readRawVarint32();
            int body = in.getTotalBytesRead();
            in.skipRawBytes(length + Integer.BYTES);
            entries.add(new Span(body, in.getTotalBytesRead()));
        }
        return entries.get(random.nextInt(entries.size()));
    }
}

package io.millrace.cli.input;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/** A short text that a command is given, as a file or on standard input. */
public final class DocumentFile {

    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_OF_LARGE = 32 << 20;
    private static final int MAX_OF_SAMPLE = 8 << 20;

    private DocumentFile() {}

    /**
     * Reads it.
     *
     * @param file {@code -} for standard input
     * @param in standard input
     */
    public static String read(String file, InputStream in) throws IOException {
        return read(file, in, MAX_BYTES);
    }

    /** The same for a file of up to 32 MiB, such as one with an entry for every partition. */
    public static String large(String file, InputStream in) throws IOException {
        return read(file, in, MAX_OF_LARGE);
    }

    private static String read(String file, InputStream in, int most) throws IOException {
        byte[] bytes = bytes(file, in, most + 1);
        if (bytes.length > most) {
            throw CommandFailure.usage(
                    file + " is larger than " + (most >> 20) + " MiB; check that it is the right file");
        }
        return decode(file, bytes);
    }

    /** The same for a file that may be large: whole lines of its first 8 MiB, or all that has no line ends. */
    public static String beginning(String file, InputStream in) throws IOException {
        byte[] bytes = bytes(file, in, MAX_OF_SAMPLE);
        int end = bytes.length;
        while (bytes.length == MAX_OF_SAMPLE && end > 0 && bytes[end - 1] != '\n') {
            end--;
        }
        return decode(file, end == 0 ? bytes : Arrays.copyOf(bytes, end));
    }

    private static byte[] bytes(String file, InputStream in, int most) throws IOException {
        if (file.equals("-")) {
            return in.readNBytes(most);
        }
        if (!Files.isRegularFile(Path.of(file))) {
            throw CommandFailure.usage("there is no file " + file);
        }
        try (InputStream opened = Files.newInputStream(Path.of(file))) {
            return opened.readNBytes(most);
        }
    }

    private static String decode(String file, byte[] bytes) {
        try {
            return TextFile.decode(bytes);
        } catch (UnreadableTextException e) {
            throw CommandFailure.usage((file.equals("-") ? "standard input" : file) + ": " + e.getMessage());
        }
    }
}

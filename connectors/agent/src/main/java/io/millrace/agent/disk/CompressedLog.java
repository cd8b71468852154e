package io.millrace.agent.disk;

import io.millrace.agent.follow.OpenLog;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipInputStream;
import org.jspecify.annotations.Nullable;

/**
 * What was a file before it was compressed. Read from front to back: each read may begin in what the last one gave. The programs that
 * make {@code .xz}, {@code .bz2} and {@code .zst} files read them, too.
 */
final class CompressedLog implements OpenLog {

    private static final byte[] NOTHING = {};

    private final PlainLog file;
    private final Path path;
    private @Nullable InputStream in;
    private long next;
    private byte[] last = NOTHING;
    private long size = -1;

    /**
     * @param file held open, for its name may soon be that of another one
     * @param path by which it was found
     */
    CompressedLog(PlainLog file, Path path) {
        this.file = file;
        this.path = path;
    }

    @Override
    public long size() throws IOException {
        if (size < 0) {
            try (InputStream all = open()) {
                byte[] buffer = new byte[64 * 1024];
                long bytes = 0;
                for (int read = all.read(buffer); read >= 0; read = all.read(buffer)) {
                    bytes += read;
                }
                size = bytes;
            }
        }
        return size;
    }

    @Override
    public int read(long position, byte[] into, int length) throws IOException {
        if (position < next - last.length || in == null) {
            closeStream();
            in = open();
            next = 0;
            last = NOTHING;
        }
        int known = (int) Math.max(0, Math.min(length, next - position));
        if (known > 0) {
            System.arraycopy(last, (int) (last.length - (next - position)), into, 0, known);
        } else {
            in.skipNBytes(position - next);
            next = position;
        }
        if (known == length) {
            return known;
        }
        int read = in.readNBytes(into, known, length - known);
        next += read;
        last = Arrays.copyOf(into, known + read);
        return known + read;
    }

    @Override
    public void sync() {
        file.sync();
    }

    private InputStream open() throws IOException {
        String name = path.toString().toLowerCase(Locale.ROOT);
        return switch (name.substring(name.lastIndexOf('.') + 1)) {
            case "gz" -> new GZIPInputStream(new BufferedInputStream(file.stream()), 64 * 1024);
            case "zip" -> zip();
            case "xz" -> new ProgramOutput(file.stream(), "xz", "-dc");
            case "bz2" -> new ProgramOutput(file.stream(), "bzip2", "-dc");
            default -> new ProgramOutput(file.stream(), "zstd", "-dcq");
        };
    }

    /** The first file in the archive. */
    private InputStream zip() throws IOException {
        ZipInputStream zip = new ZipInputStream(new BufferedInputStream(file.stream()));
        if (zip.getNextEntry() == null) {
            zip.close();
            throw new IOException(path + " is no archive");
        }
        return zip;
    }

    @Override
    public void close() {
        closeStream();
        file.close();
    }

    private void closeStream() {
        InputStream open = in;
        in = null;
        if (open != null) {
            try {
                open.close();
            } catch (IOException e) {
                // it was only read
            }
        }
    }
}

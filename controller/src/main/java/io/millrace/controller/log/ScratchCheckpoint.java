package io.millrace.controller.log;

import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.controller.codec.MetadataSnapshot;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The metadata in a file that has no name, so that neither a crash nor a later snapshot affects it. Thread-safe. */
final class ScratchCheckpoint implements Checkpoint {

    private final LogPosition position;
    private final long size;

    /** Not a channel, which the interrupt of one reader would close for all. */
    private final RandomAccessFile file;

    private ScratchCheckpoint(LogPosition position, RandomAccessFile file) throws IOException {
        this.position = position;
        this.file = file;
        size = file.length();
    }

    static Checkpoint write(MetadataSnapshot snapshot, Path directory) throws IOException {
        Path path = Files.createTempFile(directory, "checkpoint", ".new");
        RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
        try {
            Files.delete(path);
            snapshot.writeTo(Channels.newOutputStream(file.getChannel()));
            return new ScratchCheckpoint(snapshot.position(), file);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    @Override
    public LogPosition position() {
        return position;
    }

    @Override
    public List<Checkpoint.File> files() {
        return List.of(new Checkpoint.File(MetadataStateMachine.FILE, size));
    }

    @Override
    public InputStream read(String name, long offset) throws IOException {
        if (!name.equals(MetadataStateMachine.FILE) || offset < 0 || offset > size) {
            throw new FileNotFoundException(name + " from " + offset);
        }
        return new InputStream() {
            private long next = offset;

            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] target, int from, int length) throws IOException {
                synchronized (file) {
                    file.seek(next);
                    int count = file.read(target, from, length);
                    next += Math.max(0, count);
                    return count;
                }
            }
        };
    }

    @Override
    public void close() {
        synchronized (file) {
            try {
                file.close();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot close a copy of the metadata", e);
            }
        }
    }
}

package io.millrace.raft.checkpoint;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.FileTree;
import io.millrace.proto.internal.v1.CheckpointChunk;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Iterator;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/** The incoming files of one checkpoint. Each is checked chunk by chunk, and gets its name when it is complete and synced. One thread. */
final class StagedFiles {

    private static final String PARTIAL = ".partial";

    private final Path staging;
    private final Path dir;
    private final LongConsumer onReceived;

    StagedFiles(Path staging, String name, LongConsumer onReceived) {
        this.staging = staging;
        this.dir = staging.resolve(name).toAbsolutePath().normalize();
        this.onReceived = onReceived;
    }

    Path dir() {
        return dir;
    }

    /** Begins with an empty directory. */
    void begin() throws IOException {
        delete();
        Files.createDirectories(dir);
    }

    /** Returns the file with this name and size, if an earlier attempt has left one. */
    Optional<Path> existing(String name, long size) throws IOException {
        Path file = inside(name);
        return Files.isRegularFile(file) && Files.size(file) == size ? Optional.of(file) : Optional.empty();
    }

    /** Deletes all other files. */
    void retain(Set<String> names) throws IOException {
        Set<Path> retained = names.stream().map(dir::resolve).collect(Collectors.toSet());
        for (Path path : FileTree.childrenFirst(dir)) {
            if (!retained.contains(path) && Files.isRegularFile(path)) {
                Files.delete(path);
            }
        }
    }

    Incoming create(String name, long size) throws IOException {
        return new Incoming(inside(name), Files.createFile(inside(name + PARTIAL)), size);
    }

    private Path inside(String name) throws IOException {
        Path file = dir.resolve(name).normalize();
        if (name.isEmpty() || !file.startsWith(dir) || file.equals(dir)) {
            throw new IOException("the checkpoint names a file outside of itself: '" + name + "'");
        }
        Files.createDirectories(file.getParent());
        return file;
    }

    /** Takes a file that is on this disk already: as a second name of it where possible, else as a copy. */
    void adopt(String name, Path existing) throws IOException {
        DurableFiles.linkOrCopy(existing, inside(name));
    }

    /** Files are synced one by one as they end; this syncs the names. */
    void sync() throws IOException {
        DurableFiles.syncNames(dir);
        DurableFiles.sync(staging);
    }

    void delete() {
        try {
            FileTree.delete(dir);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + dir, e);
        }
    }

    /** One file on its way. */
    final class Incoming {

        private final Path file;
        private final Path partial;
        private final long size;
        private long received;
        private boolean complete;

        Incoming(Path file, Path partial, long size) {
            this.partial = partial;
            this.file = file;
            this.size = size;
        }

        long received() {
            return received;
        }

        boolean complete() {
            return complete;
        }

        /** Takes what comes; keeps what was good when the stream breaks or a chunk is bad. */
        void append(Iterator<CheckpointChunk> chunks) throws IOException {
            try (FileChannel channel = FileChannel.open(partial, StandardOpenOption.WRITE)) {
                channel.position(received);
                while (!complete && chunks.hasNext()) {
                    write(channel, chunks.next());
                }
                channel.force(true);
            }
            if (complete) {
                Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
            }
        }

        private void write(FileChannel channel, CheckpointChunk chunk) throws IOException {
            ByteBuffer data = chunk.getData().asReadOnlyByteBuffer();
            check(chunk, data.duplicate());
            while (data.hasRemaining()) {
                channel.write(data);
            }
            received += chunk.getData().size();
            complete = chunk.getLast();
            onReceived.accept(chunk.getData().size());
        }

        private void check(CheckpointChunk chunk, ByteBuffer data) {
            CRC32C crc = new CRC32C();
            crc.update(data);
            if ((int) crc.getValue() != chunk.getCrc32C()) {
                throw damaged("chunk at " + chunk.getOffset() + " fails its checksum");
            }
            if (chunk.getOffset() != received || received + chunk.getData().size() > size) {
                throw damaged("chunk at " + chunk.getOffset() + " instead of " + received + " of " + size);
            }
            if (chunk.getLast() && received + chunk.getData().size() != size) {
                throw damaged("ended at " + received + " of " + size);
            }
        }

        private MillraceException damaged(String what) {
            return new MillraceException(ErrorCode.CORRUPT, file.getFileName() + ": " + what);
        }
    }
}

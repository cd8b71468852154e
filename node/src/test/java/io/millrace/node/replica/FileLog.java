package io.millrace.node.replica;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.LogFile;
import io.millrace.raft.log.EntryFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A log for tests without power failures: each entry is a small file until a whole file of them is closed, and nothing is replayed. */
final class FileLog extends RigLog {

    private final Path directory;
    /** After a crash, the directory has entries that were not applied again yet. */
    private long applied = Long.MAX_VALUE;

    FileLog(Path directory) {
        this.directory = directory;
    }

    @Override
    void add(long index, ByteBuffer command) {
        applied = index;
        byte[] bytes = new byte[command.remaining()];
        command.duplicate().get(bytes);
        run(() -> Files.write(Files.createDirectories(directory).resolve(Long.toString(index)), bytes));
    }

    /** Makes one file of all applied entries, gives it to the replica and deletes it. */
    @Override
    void close(RocksGroupReplica replica) {
        NavigableSet<Long> indexes = indexes().headSet(applied, true);
        if (indexes.isEmpty()) {
            return;
        }
        long last = indexes.last();
        long before = last;
        while (indexes.contains(before)) {
            before--; // Behind an installed checkpoint the log began anew.
        }
        long first = before + 1;
        Path file = directory.resolveSibling("closed");
        run(() -> {
            DurableFiles.replace(file, EntryFile.contents(first, last, this::command));
            return file;
        });
        replica.logFileClosed(new LogFile(file, first, last));
        run(() -> Files.deleteIfExists(file));
        indexes.forEach(index -> run(() -> Files.deleteIfExists(directory.resolve(Long.toString(index)))));
    }

    @Override
    int size() {
        return indexes().size();
    }

    private TreeSet<Long> indexes() {
        TreeSet<Long> found = new TreeSet<>();
        if (Files.isDirectory(directory)) {
            run(() -> {
                try (Stream<Path> files = Files.list(directory)) {
                    files.forEach(
                            file -> found.add(Long.parseLong(file.getFileName().toString())));
                }
                return found;
            });
        }
        return found;
    }

    @Override
    public @Nullable ByteBuffer command(long index) {
        Path file = directory.resolve(Long.toString(index));
        return Files.exists(file)
                ? ByteBuffer.wrap(run(() -> Files.readAllBytes(file))).asReadOnlyBuffer()
                : null;
    }

    @Override
    public long firstIndex() {
        return indexes().isEmpty() ? Long.MAX_VALUE : indexes().first();
    }

    @Override
    public long flushedIndex() {
        return Long.MAX_VALUE;
    }
}

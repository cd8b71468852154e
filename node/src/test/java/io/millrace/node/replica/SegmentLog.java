package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.millrace.common.file.FileTree;
import io.millrace.common.log.LogFile;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.raft.log.EntryFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A log that treats its files as Raft does. An entry is appended to the open file and synced before it is applied. A closed file is
 * given to the replica when it is applied, and deleted only after that and a flush. A start offers every file again, as far as the
 * replica has applied it. Nothing but the files outlives a crash, so a purged entry is gone.
 */
final class SegmentLog extends RigLog {

    private static final String OPEN = "open";
    private static final int HEADER_BYTES = encode(0, -1, null).length;

    private final Path directory;
    private final StoreDisk disk;
    private final ConcurrentNavigableMap<Long, ByteBuffer> commands = new ConcurrentSkipListMap<>();
    private final Deque<LogFile> closed = new ArrayDeque<>();
    private @Nullable LogFile open;
    private long given = -1;
    private volatile long acknowledged = -1;

    /** Whether an entry is applied before it is synced here, as if the other replicas were faster. Its sync ends when it is awaited. */
    boolean lags;

    SegmentLog(Path directory, StoreDisk disk) {
        this.directory = directory;
        this.disk = disk;
        io(() -> disk.createDirectories(directory));
    }

    /** Reads what a crash has left, and offers it. Returns whether only a part of some file was applied. */
    synchronized boolean open(RocksGroupReplica replica, long applied) {
        io(() -> {
            for (Path file : Lists.reverse(FileTree.childrenFirst(directory))) {
                if (!file.equals(directory)) {
                    load(file);
                }
            }
        });
        if (lastIndex() < applied) {
            // An installation has not got as far as deleting the old log.
            beginAfter(applied);
        }
        acknowledged = Math.max(applied, lastIndex());
        boolean partly = false;
        for (LogFile file : files()) {
            if (file.first() <= applied) {
                replica.logFileClosed(new LogFile(file.path(), file.first(), Math.min(file.last(), applied)));
                partly |= applied < file.last();
                given = file.last() <= applied && !file.equals(open) ? file.last() : given;
            }
        }
        return partly;
    }

    private void load(Path path) throws IOException {
        EntryFile entries = EntryFile.scan(path);
        if (entries.last() < entries.first()) {
            disk.discard(path);
            disk.sync(directory);
            return;
        }
        byte[] bytes = Files.readAllBytes(path);
        long end = HEADER_BYTES;
        for (long index = entries.first(); index <= entries.last(); index++) {
            ByteBuffer command = ByteBuffer.wrap(bytes, (int) entries.position(index), entries.length(index))
                    .slice();
            commands.put(index, command);
            end += encode(index, index, command).length - HEADER_BYTES;
        }
        LogFile file = new LogFile(path, entries.first(), entries.last());
        if (!path.toString().endsWith(OPEN)) {
            closed.add(file);
            return;
        }
        open = file;
        // The last write may be torn.
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
            disk.sync(path, channel.truncate(end));
        }
    }

    @Override
    synchronized void add(long index, ByteBuffer command) {
        assertThat(index).as("the index of the next entry").isEqualTo(Math.max(acknowledged, lastIndex()) + 1);
        byte[] file = encode(index, index, command);
        io(() -> {
            if (open == null) {
                open = new LogFile(pathOf(index, OPEN), index, index);
                Files.write(open.path(), Arrays.copyOf(file, HEADER_BYTES));
                disk.sync(directory);
            }
            Files.write(open.path(), Arrays.copyOfRange(file, HEADER_BYTES, file.length), StandardOpenOption.APPEND);
        });
        open = new LogFile(open.path(), open.first(), index);
        commands.put(index, command.duplicate());
        if (!lags) {
            sync();
        }
    }

    private synchronized void sync() {
        if (open != null && acknowledged < open.last()) {
            io(() -> disk.sync(open.path()));
            acknowledged = open.last();
        }
    }

    /** Closes the open file, and gives it to the replica, which has applied all entries. */
    synchronized void roll(RocksGroupReplica replica) {
        if (open != null) {
            sync();
            Path path = pathOf(open.first(), Long.toString(open.last()));
            io(() -> {
                disk.rename(open.path(), path);
                disk.sync(directory);
            });
            closed.add(new LogFile(path, open.first(), open.last()));
            open = null;
        }
        give(replica);
    }

    /** Gives the closed files to the replica, which has applied all entries. */
    synchronized void give(RocksGroupReplica replica) {
        for (LogFile file : closed) {
            if (file.last() > given) {
                replica.logFileClosed(file);
                given = file.last();
            }
        }
    }

    /** Flushes the replica, and deletes the closed files that it no longer needs. */
    synchronized void purge(RocksGroupReplica replica) {
        if (!closed.isEmpty()) {
            long durable = Math.min(given, replica.flush().index());
            while (!closed.isEmpty() && closed.element().last() <= durable) {
                delete(closed.remove());
            }
        }
    }

    @Override
    synchronized void close(RocksGroupReplica replica) {
        roll(replica);
        purge(replica);
    }

    /** Deletes all entries, including those of the open file, after the replica has copied and flushed them. */
    synchronized void cut(RocksGroupReplica replica) {
        replica.logIsCut(lastIndex());
        beginAfter(replica.flush().index());
    }

    /** Deletes all files, because the replica durably has everything up to an index. */
    synchronized void beginAfter(long index) {
        acknowledged = index;
        files().forEach(this::delete);
        closed.clear();
        open = null;
    }

    /** Syncing each deletion stands in for Raft's note of where the log starts: a crash leaves no gap. */
    private void delete(LogFile file) {
        commands.headMap(file.last(), true).clear();
        io(() -> {
            disk.discard(file.path());
            disk.sync(directory);
        });
    }

    private List<LogFile> files() {
        return Stream.concat(closed.stream(), Stream.ofNullable(open)).toList();
    }

    private Path pathOf(long first, String end) {
        return directory.resolve(String.format(Locale.ROOT, "%019d-%s", first, end));
    }

    /** Returns the last entry that the replica has promised to keep. */
    long acknowledged() {
        return acknowledged;
    }

    long lastIndex() {
        return commands.isEmpty() ? -1 : commands.lastKey();
    }

    @Override
    int size() {
        return commands.size();
    }

    @Override
    public @Nullable ByteBuffer command(long index) {
        ByteBuffer command = commands.get(index);
        return command == null ? null : command.asReadOnlyBuffer();
    }

    @Override
    public long firstIndex() {
        return Objects.requireNonNullElse(commands.ceilingKey(0L), Long.MAX_VALUE);
    }

    @Override
    public long flushedIndex() {
        long flushed = acknowledged;
        if (lags) {
            sync();
        }
        return flushed;
    }

    /** Returns the contents of a file with one entry or none. */
    private static byte[] encode(long first, long last, @Nullable ByteBuffer command) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        io(() -> EntryFile.contents(first, last, index -> command.duplicate()).writeTo(bytes));
        return bytes.toByteArray();
    }
}

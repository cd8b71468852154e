package io.millrace.node.store;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.LogFile;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The log files that hold a store's blocks: hard links to the files that Raft wrote, so a block is on disk once. They
 * are in the store's directory and move with it. Thread-safe; readers hold {@link #use}, so that no file is deleted
 * meanwhile.
 *
 * <p>What the next start or reader finds:
 * <ul>
 * <li>After a crash between the link and its sync, Raft still has the file and gives it again.
 * <li>Raft deletes a file only after the link was synced.
 * <li>When an entry is applied but not yet in this replica's own log, the state waits for the log before it goes to
 * disk.
 * <li>When the log begins anew, its files were given to the store first. Blocks that are in no file count as corrupt.
 * <li>When a file is torn or has a flipped bit, the block's checksum fails. Another replica answers, and its copy goes
 * into RocksDB.
 * <li>After a crash while blocks move into RocksDB, they are in both places. The database is flushed before a file is
 * deleted.
 * </ul>
 */
final class EntryFiles {

    /** Directory inside the database's. */
    static final String DIRECTORY = "entries";

    private static final Pattern NAME = Pattern.compile("(\\d+)-(\\d+)\\.log");

    private static final Pattern LOCALIZED_NAME = Pattern.compile(NAME.pattern(), Pattern.UNICODE_CHARACTER_CLASS);

    /** Memory for where entries lie in files: 12 bytes for each, so this is some files of small entries. */
    private static final long INDEX_BYTES = 8 << 20;

    private final Path directory;
    private final PositionFiles positions;
    private final ConcurrentSkipListMap<Long, Kept> files = new ConcurrentSkipListMap<>();

    /** No file has ever had a higher index. */
    private final AtomicLong highest = new AtomicLong(-1);

    private final ReentrantReadWriteLock inUse = new ReentrantReadWriteLock();
    private final ReentrantReadWriteLock pinned = new ReentrantReadWriteLock();
    private final Cache<Path, EntryFile> indexes = Caffeine.newBuilder()
            .maximumWeight(INDEX_BYTES)
            .weigher((Path path, EntryFile file) ->
                    (int) Math.min(Integer.MAX_VALUE, 200 + 12 * (file.last() - file.first() + 1)))
            .executor(Runnable::run)
            .build();

    /**
     * A file.
     *
     * @param first index of its first entry
     * @param last index of the last entry that is meant; others may follow
     */
    record Kept(Path path, long first, long last, long bytes) {

        /** Returns empty if the path does not have the name of a log file. */
        static Optional<Kept> named(Path path, long bytes) {
            Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
            return name.matches()
                    ? Optional.of(new Kept(path, Long.parseLong(name.group(1)), Long.parseLong(name.group(2)), bytes))
                    : Optional.empty();
        }
    }

    private EntryFiles(Path database) {
        directory = database.resolve(DIRECTORY);
        positions = new PositionFiles(database);
    }

    /** Finds the files of a database; there may be none. */
    static EntryFiles in(Path database) throws IOException {
        EntryFiles found = new EntryFiles(database);
        if (Files.isDirectory(found.directory)) {
            try (Stream<Path> paths = Files.list(found.directory)) {
                for (Path path : paths.sorted().toList()) {
                    if (DurableFiles.isTemporary(path)) {
                        Files.delete(path);
                    } else {
                        found.add(withAsciiDigits(path));
                    }
                }
            }
        }
        found.positions.retain(found.files.values());
        return found;
    }

    /** Renames a file that a release up to 28823f99 named with the digits of its locale. If a crash undoes this, the next start repeats it. */
    private static Path withAsciiDigits(Path path) throws IOException {
        Matcher name = LOCALIZED_NAME.matcher(String.valueOf(path.getFileName()));
        if (!name.matches() || Kept.named(path, 0).isPresent()) {
            return path;
        }
        Path renamed = path.resolveSibling(name(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
        return Files.exists(renamed) ? path : Files.move(path, renamed, StandardCopyOption.ATOMIC_MOVE);
    }

    static String name(long first, long last) {
        return String.format(Locale.ROOT, "%019d-%019d.log", first, last);
    }

    private void add(Path path) throws IOException {
        Kept.named(path, Files.size(path)).ifPresent(file -> {
            highest.accumulateAndGet(file.last(), Math::max);
            files.merge(file.first(), file, (a, b) -> a.last() > b.last() ? a : b);
        });
    }

    /** Held while places are looked up and read. */
    Lock use() {
        return inUse.readLock();
    }

    /** Like {@link #use}, for long work. A deletion that waits for this lock does not hold up readers. */
    Lock pin() {
        return pinned.readLock();
    }

    /** Waits for all who may have read the rows that referred to a file or pack, and runs a change before anybody else begins. */
    void awaitReaders(Runnable change) {
        pinned.writeLock().lock();
        try {
            inUse.writeLock().lock();
            try {
                change.run();
            } finally {
                inUse.writeLock().unlock();
            }
        } finally {
            pinned.writeLock().unlock();
        }
    }

    /** Returns the files in the order of the log, without copying them. */
    Iterable<Kept> view() {
        return files.values();
    }

    PositionFiles positions() {
        return positions;
    }

    List<Kept> all() {
        return List.copyOf(files.values());
    }

    /** The file that begins with an index. */
    Optional<Kept> from(long first) {
        return Optional.ofNullable(files.get(first));
    }

    long bytes() {
        return files.values().stream().mapToLong(Kept::bytes).sum();
    }

    /** Returns the highest index of any file, even of one that was emptied and deleted since the store was opened, or -1. */
    long last() {
        return highest.get();
    }

    /** Makes a file of the log one of the store's; durable when it returns. */
    void keep(LogFile file) throws IOException {
        Kept known = files.get(file.first());
        if (known != null && known.last() > file.last()) {
            return;
        }
        Path target = directory.resolve(name(file.first(), file.last()));
        if (known != null && known.last() == file.last()) {
            if (known.bytes() < Files.size(file.path()) && !EntryFile.isIntact(target, file.first(), file.last())) {
                // Earlier versions could leave half of a copy under the final name.
                DurableFiles.replace(target, out -> Files.copy(file.path(), out));
                indexes.invalidate(target);
                add(target);
            }
            return;
        }
        makeDirectory();
        Files.deleteIfExists(target);
        DurableFiles.linkOrCopy(file.path(), target);
        DurableFiles.sync(directory);
        add(target);
        if (known != null) {
            delete(known);
        }
        // The file is still in the page cache, so this is the cheapest time to scan it.
        var unused = positions.of(new Kept(file.path(), file.first(), file.last(), 0));
    }

    /** A new file of the store's own, written by the caller. */
    void write(long first, long last, Writer writer) throws IOException {
        makeDirectory();
        Path target = directory.resolve(name(first, last));
        writer.write(target);
        DurableFiles.sync(directory);
        add(target);
    }

    /** Removes the entries after an index, and returns the files that had any. Nobody else may use the files meanwhile. */
    List<Kept> cutAfter(long index) throws IOException {
        if (highest.get() <= index) {
            return List.of();
        }
        List<Kept> longer;
        // Of two files that begin with the same entry, only the longer one is in the map.
        try (Stream<Path> paths = Files.list(directory)) {
            longer = paths.flatMap(path -> Kept.named(path, 0).stream())
                    .filter(file -> file.last() > index)
                    .toList();
        }
        for (Kept file : all()) {
            if (file.last() > index) {
                if (file.first() > index) {
                    delete(file);
                } else {
                    Path shorter = directory.resolve(name(file.first(), index));
                    EntryFile.copyUpTo(file.path(), index, shorter);
                    delete(file);
                    add(shorter);
                }
            }
        }
        for (Kept file : longer) {
            Files.deleteIfExists(file.path());
        }
        DurableFiles.sync(directory);
        highest.set(index);
        return longer;
    }

    /** Writes a file. */
    @FunctionalInterface
    interface Writer {
        void write(Path path) throws IOException;
    }

    private void makeDirectory() throws IOException {
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory);
            DurableFiles.sync(directory.resolveSibling("."));
        }
    }

    /** The file that has an entry. Files may overlap: they hold the same. */
    Optional<EntryFile> holding(long index) {
        if (index > highest.get()) {
            // The entry is in the log's open file. The search below would visit every kept file.
            return Optional.empty();
        }
        for (Kept file : files.headMap(index, true).descendingMap().values()) {
            if (file.last() >= index) {
                EntryFile entries = indexes.get(file.path(), path -> entriesOf(file));
                if (entries.has(index)) {
                    return Optional.of(entries);
                }
            }
        }
        return Optional.empty();
    }

    /** A whole command; empty when its entry is in no file. */
    Optional<ByteBuffer> command(long index) {
        return holding(index).map(file -> {
            ByteBuffer command = ByteBuffer.allocate(file.length(index));
            try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.READ)) {
                long at = file.position(index);
                while (command.hasRemaining() && channel.read(command, at + command.position()) >= 0) {}
                return command.flip();
            } catch (IOException e) {
                throw new UncheckedIOException("cannot read " + file.path(), e);
            }
        });
    }

    private EntryFile entriesOf(Kept file) {
        try {
            return positions.of(file);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read " + file.path(), e);
        }
    }

    /** Deletes a file when nobody uses it any more. */
    void delete(Kept file) throws IOException {
        awaitReaders(() -> {
            files.remove(file.first(), file);
            indexes.invalidate(file.path());
        });
        positions.delete(file);
        Files.deleteIfExists(file.path());
    }

    /** Gives all files a second name in another database's directory, which has none. */
    void linkTo(Path database) throws IOException {
        if (files.isEmpty()) {
            return;
        }
        Path target = Files.createDirectories(database.resolve(DIRECTORY));
        inUse.readLock().lock();
        try {
            for (Kept file : files.values()) {
                Path name = target.resolve(file.path().getFileName());
                if (!Files.exists(name)) {
                    DurableFiles.linkOrCopy(file.path(), name);
                }
            }
        } finally {
            inUse.readLock().unlock();
        }
    }
}

package io.millrace.node.store.log;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.LogFile;
import io.millrace.node.store.files.RecordReader;
import io.millrace.node.store.files.StoreDisk;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The log files that hold a store's blocks: hard links to the files that Raft wrote, so a block is on disk once. They
 * are in the store's directory and move with it. Thread-safe; readers hold {@code FileGuard.use}, so that no file is deleted meanwhile.
 *
 * <p>Files may overlap, because an entry is the same wherever it lies. Of the files that begin with the same entry, one is
 * <em>listed</em> and read. The others are <em>superseded</em>, and wait to be retired.
 */
public final class EntryFiles {

    /** Directory inside the database's. */
    public static final String DIRECTORY = "entries";

    private static final Pattern NAME = Pattern.compile("(\\d+)-(\\d+)\\.log");

    private static final Pattern LOCALIZED_NAME = Pattern.compile(NAME.pattern(), Pattern.UNICODE_CHARACTER_CLASS);

    /** Memory for where entries lie in files: 12 bytes for each, so this is some files of small entries. */
    private static final long INDEX_BYTES = 8 << 20;

    private final Path directory;
    private final StoreDisk disk;
    private final PositionFiles positions;
    private final ConcurrentSkipListMap<Long, Kept> files = new ConcurrentSkipListMap<>();

    /** Those of the files that are not known to be final. */
    private final ConcurrentSkipListMap<Long, Kept> unsettled = new ConcurrentSkipListMap<>();

    /** The size of the listed files. */
    private final AtomicLong bytes = new AtomicLong();

    /** No file has ever had a higher index. */
    private final AtomicLong highest = new AtomicLong(-1);

    private final Set<Kept> superseded = ConcurrentHashMap.newKeySet();
    private final Cache<Path, @Nullable EntryFile> indexes = Caffeine.newBuilder()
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
    public record Kept(Path path, long first, long last, long bytes) {

        /** Returns empty if the path does not have the name of a log file. */
        public static Optional<Kept> named(Path path, long bytes) {
            Matcher name = NAME.matcher(String.valueOf(path.getFileName()));
            return name.matches()
                    ? Optional.of(new Kept(path, Long.parseLong(name.group(1)), Long.parseLong(name.group(2)), bytes))
                    : Optional.empty();
        }
    }

    private EntryFiles(Path database, StoreDisk disk) {
        this.disk = disk;
        directory = database.resolve(DIRECTORY);
        positions = new PositionFiles(database, disk);
    }

    /** Returns an empty list, without looking at the directory. */
    public static EntryFiles unlisted(Path database, StoreDisk disk) {
        return new EntryFiles(database, disk);
    }

    /** Finds the files of a database; there may be none. */
    public static EntryFiles in(Path database, StoreDisk disk) throws IOException {
        EntryFiles found = new EntryFiles(database, disk);
        if (Files.isDirectory(found.directory)) {
            try (Stream<Path> paths = Files.list(found.directory)) {
                for (Path path : paths.sorted().toList()) {
                    if (DurableFiles.isTemporary(path)) {
                        disk.discard(path);
                    } else {
                        found.add(found.withAsciiDigits(path));
                    }
                }
            }
        }
        found.positions.retain(found.files.values());
        return found;
    }

    /** Renames a file that a release up to 28823f99 named with the digits of its locale. If a crash undoes this, the next start repeats it. */
    private Path withAsciiDigits(Path path) throws IOException {
        Matcher name = LOCALIZED_NAME.matcher(String.valueOf(path.getFileName()));
        if (!name.matches() || Kept.named(path, 0).isPresent()) {
            return path;
        }
        Path renamed = path.resolveSibling(name(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
        if (Files.exists(renamed)) {
            return path;
        }
        disk.rename(path, renamed);
        return renamed;
    }

    public static String name(long first, long last) {
        return String.format(Locale.ROOT, "%019d-%019d.log", first, last);
    }

    private void add(Path path) throws IOException {
        Kept.named(path, Files.size(path)).ifPresent(file -> {
            highest.accumulateAndGet(file.last(), Math::max);
            Kept known = files.get(file.first());
            if (known != null && known.last() > file.last()) {
                superseded.add(file);
            } else {
                list(file);
            }
        });
    }

    private void list(Kept file) {
        Kept before = files.put(file.first(), file);
        bytes.addAndGet(file.bytes() - (before == null ? 0 : before.bytes()));
        unsettled.put(file.first(), file);
        if (before != null && !before.path().equals(file.path())) {
            superseded.add(before);
        }
    }

    /** Returns the files whose place another one with the same first entry has taken. */
    public List<Kept> superseded() {
        return superseded.stream().sorted(Comparator.comparing(Kept::path)).toList();
    }

    /** Returns the files in the order of the log, without copying them. */
    public Iterable<Kept> view() {
        return files.values();
    }

    /** Like {@link #view}, without the final files. All files count until they have been examined after a start. */
    public Iterable<Kept> unsettled() {
        return unsettled.values();
    }

    public long unsettledBytes() {
        return unsettled.values().stream().mapToLong(Kept::bytes).sum();
    }

    /** Notes that a file is final. */
    public void settle(Kept file) {
        unsettled.remove(file.first(), file);
    }

    /** Returns the first file that begins at an index or after it. */
    public Optional<Kept> next(long index) {
        return Optional.ofNullable(files.ceilingEntry(index)).map(Map.Entry::getValue);
    }

    public PositionFiles positions() {
        return positions;
    }

    public List<Kept> all() {
        return List.copyOf(files.values());
    }

    /** The file that begins with an index. */
    public Optional<Kept> from(long first) {
        return Optional.ofNullable(files.get(first));
    }

    public long bytes() {
        return bytes.get();
    }

    /** Returns the highest index of any file, even of one that was emptied and deleted since the store was opened, or -1. */
    public long last() {
        return highest.get();
    }

    /**
     * Makes the names that {@link #in} has found durable. A process that was killed may have linked or deleted a file without a sync,
     * and nobody repeats what is already done.
     */
    public void syncNames() throws IOException {
        if (Files.isDirectory(directory)) {
            disk.sync(directory);
        }
    }

    /** Makes a file of the log one of the store's; durable when it returns. */
    public void keep(LogFile file) throws IOException {
        Kept known = files.get(file.first());
        if (known != null && known.last() > file.last()) {
            return;
        }
        Path target = directory.resolve(name(file.first(), file.last()));
        if (known != null && known.last() == file.last()) {
            if (known.bytes() < Files.size(file.path()) && intactCommands(known).isEmpty()) {
                // Earlier versions could leave half of a copy under the final name.
                disk.replace(target, out -> Files.copy(file.path(), out));
                indexes.invalidate(target);
                add(target);
            }
            return;
        }
        disk.createDirectories(directory);
        disk.link(file.path(), target);
        disk.sync(directory);
        add(target);
        // The file is still in the page cache, so this is the cheapest time to scan it.
        var unused = positions.of(new Kept(file.path(), file.first(), file.last(), 0));
    }

    /** Writes a file of entries that lie in no file of their own. It is durable when this returns. */
    public void write(long first, long last, DurableFiles.Writer contents) throws IOException {
        disk.createDirectories(directory);
        Path target = directory.resolve(name(first, last));
        disk.replace(target, contents);
        add(target);
    }

    /**
     * Lists a shortened copy in the place of each file that reaches beyond an index. Nobody else may use the files meanwhile.
     *
     * @return the files that the caller must retire
     */
    public List<Kept> cutAfter(long index) throws IOException {
        List<Kept> unwanted = new ArrayList<>();
        for (Kept file : all()) {
            if (file.first() > index) {
                unwanted.add(file);
            } else if (file.last() > index) {
                Path shorter = directory.resolve(name(file.first(), index));
                disk.replace(shorter, EntryFile.contentsUpTo(file.path(), index));
                superseded.removeIf(other -> other.path().equals(shorter));
                list(new Kept(shorter, file.first(), index, Files.size(shorter)));
            }
        }
        highest.accumulateAndGet(index, Math::min);
        unwanted.addAll(superseded());
        return unwanted;
    }

    /** Reads a whole file, and returns its commands unless it is corrupt. */
    public Optional<List<ByteBuffer>> intactCommands(Kept file) throws IOException {
        return EntryFile.intactCommands(file.path(), file.first(), file.last(), disk.sectors());
    }

    /** Forgets where a file's entries lie if a read error has hidden some, because the error may have passed. */
    public void scanAgain(Kept file) {
        EntryFile known = indexes.getIfPresent(file.path());
        if (known != null && !known.wasReadable()) {
            indexes.invalidate(file.path());
        }
    }

    /**
     * Returns the indexes of the entries that a scan no longer finds where they are known to lie. This replica still reads them, but a
     * checkpoint, which lacks the positions, would not. A file that is lost or cannot be opened has none.
     */
    public List<Long> misframedEntries(Kept file) {
        try {
            EntryFile known = indexes.get(file.path(), path -> entriesOf(file));
            if (known == null) {
                return List.of();
            }
            EntryFile scanned = EntryFile.scan(file.path(), disk.sectors());
            return LongStream.rangeClosed(file.first(), file.last())
                    .filter(known::has)
                    .filter(index -> !scanned.has(index)
                            || scanned.position(index) != known.position(index)
                            || scanned.length(index) != known.length(index))
                    .boxed()
                    .toList();
        } catch (IOException | UncheckedIOException reportedByTheReadsOfItsBlocks) {
            return List.of();
        }
    }

    /** Returns a reader for the files. */
    public RecordReader reader() {
        return new RecordReader(disk);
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

                if (entries != null && entries.has(index)) {
                    return Optional.of(entries);
                }
            }
        }
        return Optional.empty();
    }

    /** A whole command; empty when its entry is in no file. */
    public Optional<ByteBuffer> command(long index) {
        return holding(index).map(file -> {
            ByteBuffer command = ByteBuffer.allocate(file.length(index));
            try (RecordReader reader = reader()) {
                if (!reader.fill(file.path(), file.position(index), command)) {
                    throw new UncheckedIOException(
                            new IOException("cannot read entry " + index + " of " + file.path()));
                }
                return command.flip();
            }
        });
    }

    /** Returns null for a file that is lost. */
    private @Nullable EntryFile entriesOf(Kept file) {
        try {
            return positions.of(file);
        } catch (NoSuchFileException lost) {
            return null;
        } catch (IOException e) {
            var unused = disk.faults().openFailed(file.path(), e);
            throw new UncheckedIOException("cannot read " + file.path(), e);
        }
    }

    /** Forgets a file that {@code FileGuard.retire} has deleted. */
    public void deleted(Kept file) throws IOException {
        if (files.remove(file.first(), file)) {
            bytes.addAndGet(-file.bytes());
        }
        unsettled.remove(file.first(), file);
        superseded.remove(file);
        indexes.invalidate(file.path());
        positions.delete(file);
    }

    /** Gives all files a second name in another database's directory, which has none. The caller holds {@code FileGuard.pin}. */
    public void linkTo(Path database) throws IOException {
        if (files.isEmpty()) {
            return;
        }
        Path target = Files.createDirectories(database.resolve(DIRECTORY));
        for (Kept file : files.values()) {
            Path name = target.resolve(file.path().getFileName());
            if (!Files.exists(name)) {
                disk.link(file.path(), name);
            }
        }
    }
}

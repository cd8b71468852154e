package io.millrace.node.store.pack;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.common.env.RandomSource;
import io.millrace.node.store.files.StoreDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The pack files of a database. A start does not list them. Instead, a pack has an empty marker file from before it exists until its
 * row is durable, and it keeps that row until it is gone. Thread-safe.
 */
public final class PackFiles {

    public static final String DIRECTORY = "packs";

    private static final String SUFFIX = ".pack";

    /** Each takes about 100 bytes. */
    private static final int MAX_CACHED_HEADERS = 32_768;

    private final Path database;
    private final StoreDisk disk;
    private final Path markers;
    private final Cache<Run, RunTable> tables = Caffeine.newBuilder()
            .maximumWeight(MAX_CACHED_HEADERS)
            .weigher((Run run, RunTable table) -> 4 + table.entries().size())
            .executor(Runnable::run)
            .build();

    public PackFiles(Path database, StoreDisk disk) {
        this.disk = disk;
        this.database = database;
        markers = database.resolve("packing");
    }

    public static String name(long id) {
        return DIRECTORY + "/" + HexFormat.of().toHexDigits(id) + SUFFIX;
    }

    public static boolean isPack(String name) {
        return name.startsWith(DIRECTORY + "/") && name.endsWith(SUFFIX);
    }

    /** Returns the ID of a pack or of its marker, or empty for any other file. */
    public static OptionalLong idOf(Path file) {
        String digits = String.valueOf(file.getFileName()).replace(SUFFIX, "");
        return digits.length() == 16 && digits.chars().allMatch(HexFormat::isHexDigit)
                ? OptionalLong.of(HexFormat.fromHexDigitsToLong(digits))
                : OptionalLong.empty();
    }

    StoreDisk disk() {
        return disk;
    }

    public Path directory() {
        return database.resolve(DIRECTORY);
    }

    public Path path(long id) {
        return database.resolve(name(id));
    }

    Cache<Run, RunTable> tables() {
        return tables;
    }

    public List<Path> list() throws IOException {
        return list(directory());
    }

    /** Returns the ID of a pack that may be written now. */
    public long begin(RandomSource random) throws IOException {
        long id;
        do {
            id = Pack.idOf(random.nextLong());
        } while (Files.exists(path(id)));
        disk.createDirectories(markers);
        disk.createDirectories(directory());
        disk.mark(marker(id));
        return id;
    }

    /** Returns the IDs of the packs that have a marker. */
    public List<Long> begun() throws IOException {
        return list(markers).stream()
                .flatMap(marker -> idOf(marker).stream().boxed())
                .sorted()
                .toList();
    }

    /** Deletes the marker of a pack whose row is durable, or which is durably gone. */
    public void end(long id) throws IOException {
        disk.discard(marker(id));
    }

    private Path marker(long id) {
        return markers.resolve(HexFormat.of().toHexDigits(id));
    }

    /** Gives a pack to another database. Returns false if its file is lost. */
    public boolean linkTo(PackFiles other, long id) throws IOException {
        try {
            if (!Files.exists(other.path(id))) {
                Files.createDirectories(other.directory());
                disk.link(path(id), other.path(id));
            }
            return true;
        } catch (NoSuchFileException lost) {
            return false;
        }
    }

    /** Returns the IDs of the packs that are the very same files in another database. */
    public Set<Long> sharedWith(PackFiles other) throws IOException {
        Set<Long> shared = new HashSet<>();
        for (Path file : other.list()) {
            OptionalLong id = idOf(file);
            if (id.isPresent() && Files.exists(path(id.getAsLong())) && Files.isSameFile(file, path(id.getAsLong()))) {
                shared.add(id.getAsLong());
            }
        }
        return shared;
    }

    private static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.toList();
        }
    }
}

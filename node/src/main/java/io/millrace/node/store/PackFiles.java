package io.millrace.node.store;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.millrace.common.env.RandomSource;
import io.millrace.common.file.DurableFiles;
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
import org.rocksdb.RocksDBException;

/**
 * The pack files of a database. A start does not list them. Instead, a pack has an empty marker file from before it exists until its
 * row is durable, and it keeps that row until it is gone. Thread-safe.
 */
final class PackFiles {

    static final String DIRECTORY = "packs";

    private static final String SUFFIX = ".pack";

    /** Each takes about 100 bytes. */
    private static final int MAX_CACHED_HEADERS = 32_768;

    private final Path database;
    private final Path markers;
    private final Cache<Run, RunTable> tables = Caffeine.newBuilder()
            .maximumWeight(MAX_CACHED_HEADERS)
            .weigher((Run run, RunTable table) -> 4 + table.entries().size())
            .executor(Runnable::run)
            .build();

    PackFiles(Path database) {
        this.database = database;
        markers = database.resolve("packing");
    }

    static String name(long id) {
        return DIRECTORY + "/" + HexFormat.of().toHexDigits(id) + SUFFIX;
    }

    static boolean isPack(String name) {
        return name.startsWith(DIRECTORY + "/") && name.endsWith(SUFFIX);
    }

    /** Returns the ID of a pack or of its marker, or empty for any other file. */
    static OptionalLong idOf(Path file) {
        String digits = String.valueOf(file.getFileName()).replace(SUFFIX, "");
        return digits.length() == 16 && digits.chars().allMatch(HexFormat::isHexDigit)
                ? OptionalLong.of(HexFormat.fromHexDigitsToLong(digits))
                : OptionalLong.empty();
    }

    Path directory() {
        return database.resolve(DIRECTORY);
    }

    Path path(long id) {
        return database.resolve(name(id));
    }

    Cache<Run, RunTable> tables() {
        return tables;
    }

    List<Path> list() throws IOException {
        return list(directory());
    }

    /** Returns the ID of a pack that may be written now. */
    long begin(RandomSource random) throws IOException {
        long id;
        do {
            id = Pack.idOf(random.nextLong());
        } while (Files.exists(path(id)));
        if (!Files.isDirectory(markers) || !Files.isDirectory(directory())) {
            Files.createDirectories(markers);
            Files.createDirectories(directory());
            DurableFiles.sync(database);
        }
        Files.write(markers.resolve(HexFormat.of().toHexDigits(id)), new byte[0]);
        DurableFiles.sync(markers);
        return id;
    }

    /** Deletes the packs that were begun and have no row. All rows must be durable, and no pack may be in the making. */
    void settle(PackRows rows) throws IOException, RocksDBException {
        for (Path marker : list(markers)) {
            OptionalLong id = idOf(marker);
            if (id.isPresent() && rows.find(id.getAsLong()).isEmpty() && Files.deleteIfExists(path(id.getAsLong()))) {
                DurableFiles.sync(directory());
            }
            Files.delete(marker);
        }
    }

    /** Gives a pack to another database. Returns false if its file is lost. */
    boolean linkTo(PackFiles other, long id) throws IOException {
        try {
            if (!Files.exists(other.path(id))) {
                Files.createDirectories(other.directory());
                DurableFiles.linkOrCopy(path(id), other.path(id));
            }
            return true;
        } catch (NoSuchFileException lost) {
            return false;
        }
    }

    /** Returns the IDs of the packs that are the very same files in another database. */
    Set<Long> sharedWith(PackFiles other) throws IOException {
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

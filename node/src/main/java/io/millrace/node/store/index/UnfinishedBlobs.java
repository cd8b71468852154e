package io.millrace.node.store.index;

import io.millrace.node.store.files.StoreDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Deletes the blob files that a crash interrupted. RocksDB 11.8 keeps those forever, although its manifest does not name them. They may
 * hold records, so an erasure would wait for them without end.
 *
 * <p>The files are listed before the database opens, because a file that is being written is not in the manifest either. RocksDB gives new
 * files higher numbers than all that it finds.
 */
final class UnfinishedBlobs {

    private final Path directory;
    private final Set<Path> found;

    private UnfinishedBlobs(Path directory, Set<Path> found) {
        this.directory = directory;
        this.found = found;
    }

    /** Lists the blob files of a database that is closed. */
    static UnfinishedBlobs before(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return new UnfinishedBlobs(directory, Set.of());
        }
        try (Stream<Path> files = Files.list(directory)) {
            return new UnfinishedBlobs(
                    directory,
                    files.filter(file -> file.toString().endsWith(".blob")).collect(Collectors.toSet()));
        }
    }

    /** This syncs nothing: a file that returns is deleted again, and an erasure syncs the directory before it ends. */
    void delete(RocksDB opened, StoreDisk disk) throws RocksDBException, IOException {
        Set<Path> unnamed = new HashSet<>(found);
        opened.getLiveFiles(false).files.forEach(name -> unnamed.remove(Path.of(directory.toString(), name)));
        for (Path file : unnamed) {
            disk.discard(file);
        }
    }
}

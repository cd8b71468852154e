package io.millrace.node.store.log;

import io.millrace.node.store.files.StoreDisk;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores where the entries lie in each log file, so that reading one block does not cost a scan of its file. This is a cache: it is
 * not synced, checkpoints omit it, earlier versions ignore it, and a file that is missing or wrong is made again.
 *
 * <p>A file holds a CRC-32C of the rest (4 bytes), the size of the log file (8), and the encoded positions. Thread-safe.
 */
public final class PositionFiles {

    public static final String DIRECTORY = "positions";

    private static final Logger LOG = LoggerFactory.getLogger(PositionFiles.class);
    private static final int HEADER_BYTES = Integer.BYTES + Long.BYTES;

    private final Path directory;
    private final StoreDisk disk;

    PositionFiles(Path database, StoreDisk disk) {
        this.disk = disk;
        directory = database.resolve(DIRECTORY);
    }

    /** Returns the entries of a log file, and scans it only if it must. */
    public EntryFile of(EntryFiles.Kept file) throws IOException {
        long size = Files.size(file.path());
        Optional<EntryFile> stored = read(file, size);
        if (stored.isPresent()) {
            return stored.get();
        }
        EntryFile scanned = EntryFile.scan(file.path(), disk.sectors());
        if (scanned.wasReadable() && scanned.has(file.first()) && scanned.has(file.last())) {
            scanned.encodePositions().ifPresent(positions -> write(file, size, positions));
        }
        return scanned;
    }

    private Optional<EntryFile> read(EntryFiles.Kept file, long size) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(path(file)));
            return bytes.remaining() > HEADER_BYTES
                            && bytes.getInt() == checksum(file, bytes.array())
                            && bytes.getLong() == size
                    ? Optional.of(EntryFile.withPositions(file.path(), bytes))
                    : Optional.empty();
        } catch (IOException missing) {
            return Optional.empty();
        }
    }

    private void write(EntryFiles.Kept file, long size, byte[] positions) {
        ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + positions.length)
                .putInt(0)
                .putLong(size)
                .put(positions);
        try {
            Files.createDirectories(directory);
            Files.write(
                    path(file), bytes.putInt(0, checksum(file, bytes.array())).array());
        } catch (IOException e) {
            LOG.debug("The positions of {} cannot be stored", file.path(), e);
        }
    }

    /** Includes the first index, so that the positions of another file do not pass. */
    private static int checksum(EntryFiles.Kept file, byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Long.BYTES).putLong(0, file.first()));
        crc.update(bytes, Integer.BYTES, bytes.length - Integer.BYTES);
        return (int) crc.getValue();
    }

    /** Gives a file's positions, if they are stored, to another database that has a link to the same file. */
    public void linkTo(PositionFiles other, EntryFiles.Kept file) throws IOException {
        if (Files.exists(path(file)) && !Files.exists(other.path(file))) {
            Files.createDirectories(other.directory);
            disk.link(path(file), other.path(file));
        }
    }

    void delete(EntryFiles.Kept file) throws IOException {
        disk.discard(path(file));
    }

    /** Deletes the positions of all other files, which a crash or an earlier version may have left behind. */
    void retain(Collection<EntryFiles.Kept> files) throws IOException {
        if (!Files.isDirectory(directory)) {
            return;
        }
        Set<Path> retained = files.stream().map(this::path).collect(Collectors.toSet());
        // A walk would also read the attributes of each file.
        try (Stream<Path> paths = Files.list(directory)) {
            for (Path path :
                    paths.filter(found -> !retained.contains(found)).sorted().toList()) {
                disk.discardTree(path);
            }
        }
    }

    private Path path(EntryFiles.Kept file) {
        return directory.resolve(file.first() + "-" + file.last() + ".pos");
    }
}

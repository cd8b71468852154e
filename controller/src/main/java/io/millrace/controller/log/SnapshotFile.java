package io.millrace.controller.log;

import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.Checkpoint;
import io.millrace.controller.codec.MetadataSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** {@link SnapshotStore} in one file. */
final class SnapshotFile implements SnapshotStore {

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotFile.class);

    private final Path directory;

    /** A store in a directory that is made when missing. */
    SnapshotFile(Path directory) {
        this.directory = directory;
    }

    @Override
    public Optional<MetadataSnapshot> read() {
        try {
            DurableFiles.createDirectories(directory);
            Path file = directory.resolve(MetadataStateMachine.FILE);
            return Files.exists(file)
                    ? Optional.of(MetadataSnapshot.readFrom(() -> Files.newInputStream(file), Files.size(file)))
                    : Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the metadata snapshot in " + directory, e);
        }
    }

    @Override
    public void write(MetadataSnapshot snapshot) {
        try {
            DurableFiles.replace(directory.resolve(MetadataStateMachine.FILE), snapshot::writeTo);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write the metadata snapshot in " + directory, e);
        }
    }

    /** A full disk must not prevent a backup or the repair of another replica, so memory is the fallback. */
    @Override
    public Checkpoint checkpoint(MetadataSnapshot snapshot) {
        try {
            return ScratchCheckpoint.write(snapshot, directory);
        } catch (IOException e) {
            LOG.warn(
                    "A copy of the metadata cannot be written in {}, so it is kept in memory: {}",
                    directory,
                    e.toString());
            return SnapshotStore.super.checkpoint(snapshot);
        }
    }
}

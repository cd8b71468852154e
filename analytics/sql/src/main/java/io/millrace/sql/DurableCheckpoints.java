package io.millrace.sql;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import org.apache.flink.api.common.JobID;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.core.fs.Path;
import org.apache.flink.runtime.state.CheckpointMetadataOutputStream;
import org.apache.flink.runtime.state.CheckpointStorage;
import org.apache.flink.runtime.state.CheckpointStorageAccess;
import org.apache.flink.runtime.state.CheckpointStorageFactory;
import org.apache.flink.runtime.state.CheckpointStorageLocation;
import org.apache.flink.runtime.state.CompletedCheckpointStorageLocation;
import org.apache.flink.runtime.state.filesystem.FsCheckpointStorageAccess;
import org.apache.flink.runtime.state.filesystem.FsCheckpointStorageLocation;
import org.apache.flink.runtime.state.storage.FileSystemCheckpointStorage;

/**
 * Stores checkpoints in a local directory, and syncs the names of their files before they count as complete. Flink syncs
 * only the contents. After a power loss, a query would then resume from before output that it has already stored.
 */
public final class DurableCheckpoints implements CheckpointStorageFactory<CheckpointStorage> {
    @Override
    public CheckpointStorage createFromConfig(ReadableConfig settings, ClassLoader loader) {
        return new Storage(FileSystemCheckpointStorage.createFromConfig(settings, loader));
    }

    private static void sync(Path directory) throws IOException {
        DurableFiles.sync(java.nio.file.Path.of(directory.getPath()));
    }

    private record Storage(FileSystemCheckpointStorage files) implements CheckpointStorage {
        @Override
        public CompletedCheckpointStorageLocation resolveCheckpoint(String pointer) throws IOException {
            return files.resolveCheckpoint(pointer);
        }

        @Override
        public CheckpointStorageAccess createCheckpointStorage(JobID job) throws IOException {
            return new Access(files, job);
        }
    }

    private static final class Access extends FsCheckpointStorageAccess {
        Access(FileSystemCheckpointStorage files, JobID job) throws IOException {
            super(
                    files.getCheckpointPath(),
                    files.getSavepointPath(),
                    job,
                    files.getMinFileSizeThreshold(),
                    files.getWriteBufferSize());
        }

        @Override
        public CheckpointStorageLocation initializeLocationForCheckpoint(long id) throws IOException {
            var plain = (FsCheckpointStorageLocation) super.initializeLocationForCheckpoint(id);
            return new FsCheckpointStorageLocation(
                    fileSystem,
                    plain.getCheckpointDirectory(),
                    sharedStateDirectory,
                    taskOwnedStateDirectory,
                    plain.getLocationReference(),
                    fileSizeThreshold,
                    writeBufferSize) {
                @Override
                public CheckpointMetadataOutputStream createMetadataOutputStream() throws IOException {
                    return new Metadata(plain);
                }
            };
        }
    }

    /** The metadata is written last, and its name marks the checkpoint as complete. */
    private static final class Metadata extends CheckpointMetadataOutputStream {
        private final FsCheckpointStorageLocation location;
        private final CheckpointMetadataOutputStream out;

        Metadata(FsCheckpointStorageLocation location) throws IOException {
            this.location = location;
            out = location.createMetadataOutputStream();
        }

        @Override
        public CompletedCheckpointStorageLocation closeAndFinalizeCheckpoint() throws IOException {
            Path checkpoint = location.getCheckpointDirectory();
            DurableCheckpoints.sync(location.getSharedStateDirectory());
            CompletedCheckpointStorageLocation completed = out.closeAndFinalizeCheckpoint();
            DurableCheckpoints.sync(checkpoint);
            DurableCheckpoints.sync(checkpoint.getParent());
            DurableCheckpoints.sync(checkpoint.getParent().getParent());
            return completed;
        }

        @Override
        public void write(int b) throws IOException {
            out.write(b);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            out.write(bytes, offset, length);
        }

        @Override
        public long getPos() throws IOException {
            return out.getPos();
        }

        @Override
        public void flush() throws IOException {
            out.flush();
        }

        @Override
        public void sync() throws IOException {
            out.sync();
        }

        @Override
        public void close() throws IOException {
            out.close();
        }
    }
}

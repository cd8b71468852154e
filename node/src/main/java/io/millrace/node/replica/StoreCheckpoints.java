package io.millrace.node.replica;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import io.millrace.node.replica.state.RowCodec;
import io.millrace.node.store.GroupStore;
import io.millrace.node.store.files.StorageFailedException;
import io.millrace.node.store.transfer.CheckpointFiles;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates checkpoints of a replica's store, and prepares those of other replicas for their installation. Thread-safe. */
public final class StoreCheckpoints {

    private static final Logger LOG = LoggerFactory.getLogger(StoreCheckpoints.class);

    private final GroupId group;
    private final GroupStore store;

    public StoreCheckpoints(GroupId group, GroupStore store) {
        this.group = group;
        this.store = store;
    }

    public Checkpoint create() {
        CheckpointFiles files = store.checkpoints();
        Path directory = files.create();
        return new DirectoryCheckpoint(
                directory, positionOf(directory), () -> discard(directory), files.opener(directory));
    }

    /** Puts a checkpoint's files where {@link GroupStore#replace} finds them, verifies its position, and returns that directory. */
    Path prepare(Checkpoint checkpoint) {
        Path staged = stage(checkpoint);
        LogPosition position = positionOf(staged);
        if (!position.equals(checkpoint.position())) {
            throw new MillraceException(
                    ErrorCode.CORRUPT,
                    group + ": the checkpoint declares position " + checkpoint.position()
                            + ", but its actual position is " + position);
        }
        return staged;
    }

    private LogPosition positionOf(Path directory) {
        return store.checkpoints().appliedRow(directory).map(RowCodec::applied).orElse(LogPosition.NONE);
    }

    private Path stage(Checkpoint checkpoint) {
        try {
            return store.checkpoints().stage(checkpoint);
        } catch (IOException e) {
            throw StorageFailedException.of(store.directory(), "receiving a checkpoint", e);
        }
    }

    private void discard(Path checkpoint) {
        try {
            store.checkpoints().delete(checkpoint);
        } catch (IOException e) {
            LOG.warn("{}: checkpoint {} could not be deleted", group, checkpoint, e);
        }
    }
}

package io.millrace.backup;

import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.CheckpointCopy.Copied;
import io.millrace.raft.checkpoint.CheckpointSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;

/** The cluster of which a backup is taken. Calls block, and throw {@link CommandFailure} if no leader serves them. Thread-safe. */
public interface BackupSource {

    /** Returns, for a cluster that no longer runs, the time from which it may have given out numbers that the backup lacks. */
    default Optional<Instant> stoppedAt() {
        return Optional.empty();
    }

    /** Returns the ledger of erasures of a cluster that runs. */
    default Optional<LedgerCalls> ledger() {
        return Optional.empty();
    }

    /** Returns, for a cluster that no longer runs, the erasures that were saved with its earlier backups. */
    default Optional<SavedLedger> savedLedger() {
        return Optional.empty();
    }

    /** Returns the metadata, which may be out of date. */
    MetadataImage recentImage() throws IOException;

    /** Tells the controllers how far a backup is, and returns whether they list it. Those of a stopped cluster never do. */
    boolean announce(BackupAnnouncement announcement) throws IOException;

    /** Commits a command in a data group. */
    ProposeResponse propose(MetadataImage image, GroupId group, GroupCommand command) throws IOException;

    /** Copies a checkpoint of the metadata, which has everything that was acknowledged before the call. */
    Copied copyMetadata(Path directory) throws IOException;

    /**
     * Opens such a checkpoint of a data group and has it copied. If its server fails meanwhile, the copier is called again.
     *
     * @param preferred the replica to ask before the leader
     */
    <T> T copyGroup(MetadataImage image, GroupId group, Optional<Replica> preferred, Copier<T> copier)
            throws IOException;

    /** A node's replica, which must have applied a log index. */
    record Replica(NodeId node, long minIndex) {}

    /** Copies what it needs of a checkpoint. */
    @FunctionalInterface
    interface Copier<T> {
        /** @param node the ID of the node that has the checkpoint, or empty if that is not known */
        T copy(String node, CheckpointSource checkpoint) throws IOException;
    }

    /** Has the replicas of a group repair their corrupt blocks from each other. */
    void repair(MetadataImage image, GroupId group);
}

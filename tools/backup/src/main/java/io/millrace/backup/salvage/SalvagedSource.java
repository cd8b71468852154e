package io.millrace.backup.salvage;

import io.millrace.backup.BackupSource;
import io.millrace.backup.SavedLedger;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.node.replica.offline.SalvagedGroup;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.checkpoint.CheckpointCopy.Copied;
import io.millrace.raft.checkpoint.CheckpointCopy.CopiedFile;
import io.millrace.raft.checkpoint.FileHash;
import io.millrace.raft.checkpoint.LocalCheckpoint;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** Offers reconciled remains to a backup as if they were a cluster that stands still. One thread. */
record SalvagedSource(
        MetadataSnapshot metadata, Map<GroupId, SalvagedGroup> groups, Instant time, Optional<SavedLedger> savedLedger)
        implements BackupSource {
    @Override
    public Optional<Instant> stoppedAt() {
        return Optional.of(time);
    }

    @Override
    public MetadataImage recentImage() {
        return metadata.image();
    }

    @Override
    public boolean announce(BackupAnnouncement announcement) {
        return false;
    }

    @Override
    public ProposeResponse propose(MetadataImage image, GroupId group, GroupCommand command) {
        throw new IllegalStateException("A stopped cluster needs no holds.");
    }

    @Override
    public Copied copyMetadata(Path directory) throws IOException {
        CopiedFile file = write(directory, MetadataStateMachine.FILE, new ByteArrayInputStream(metadata.encode()));
        DurableFiles.syncNames(directory);
        return new Copied(metadata.position(), List.of(file), file.bytes());
    }

    @Override
    public <T> T copyGroup(MetadataImage image, GroupId group, Optional<Replica> preferred, Copier<T> copier)
            throws IOException {
        try (Checkpoint checkpoint = Objects.requireNonNull(groups.get(group)).checkpoint()) {
            return copier.copy("", new LocalCheckpoint(checkpoint));
        }
    }

    private static CopiedFile write(Path directory, String name, InputStream in) throws IOException {
        Path file = directory.resolve(name);
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        DurableFiles.write(file, in::transferTo);
        return new CopiedFile(name, Files.size(file), HexFormat.of().formatHex(FileHash.of(file)));
    }

    @Override
    public void repair(MetadataImage image, GroupId group) {
        throw CommandFailure.refused("the copy of group " + group.value()
                + " is corrupt; check the disks of --scratch and --to, or try the directory of another server");
    }
}

package io.millrace.node.replica;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.log.Checkpoint;
import io.millrace.node.store.GroupStore;
import io.millrace.raft.checkpoint.DirectoryCheckpoint;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Brings a checkpoint's files into an empty directory of a store: by hard links where possible, else by copies. */
public final class CheckpointStaging {

    private CheckpointStaging() {}

    public static void fill(Path staging, Checkpoint checkpoint) throws IOException {
        for (Checkpoint.File file : checkpoint.files()) {
            Path target = staging.resolve(file.name()).normalize();
            if (!target.startsWith(staging)) {
                throw new MillraceException(ErrorCode.CORRUPT, "invalid checkpoint file name '" + file.name() + "'");
            }
            Files.createDirectories(target.resolveSibling("."));
            if (checkpoint instanceof DirectoryCheckpoint directory && GroupStore.isNeverChanged(file.name())) {
                DurableFiles.linkOrCopy(directory.dir().resolve(file.name()), target);
            } else {
                copy(checkpoint, file.name(), target);
            }
        }
    }

    private static void copy(Checkpoint checkpoint, String name, Path target) throws IOException {
        try (InputStream in = checkpoint.read(name, 0)) {
            Files.copy(in, target);
        }
    }
}

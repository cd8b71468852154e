package io.millrace.raft.checkpoint;

import io.millrace.common.log.Checkpoint;
import io.millrace.common.log.LogPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.LongConsumer;

/** An open checkpoint from which a backup takes the files that it lacks. Calls block. One thread. */
public interface CheckpointSource {

    LogPosition position();

    List<Checkpoint.File> files();

    /** Writes a file under its name into a directory, syncs its contents, and returns its SHA-256 in hex. */
    String fetch(Checkpoint.File file, Path directory, LongConsumer onBytes) throws IOException;

    /** Returns the SHA-256 of a file in hex, without transferring the file. */
    String hash(Checkpoint.File file) throws IOException;

    /** Says that files with records will not be read again, so that a server can free those that it has packed or tiered since. */
    default void release(List<Checkpoint.File> files) {}
}

package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.raft.checkpoint.CheckpointCopy.Earlier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongConsumer;

/**
 * A backup that is being made. It becomes one with its last file, in one step: until then nobody takes it for one, and when it is
 * closed before, only the files in its journal stay. One thread.
 */
public interface BackupDraft extends AutoCloseable {

    /**
     * Makes sure that files of that size can be gathered.
     *
     * @throws CommandFailure when there is too little room for them, with what to do
     */
    void checkRoom(long bytes) throws IOException;

    /** A directory of this machine for the files of one part; made by who fills it. */
    Path gather(String part);

    /** Files of a part that are on this machine already. */
    Earlier earlier(String part);

    /**
     * Takes over the files that were gathered for a part; durable when it returns. The directory may be gone then.
     *
     * @param files the files that were gathered since the last call
     * @param onBytes hears of bytes as they get there
     * @return bytes that had to be sent to the place for it
     */
    long keep(String part, List<StoredFile> files, LongConsumer onBytes) throws IOException;

    /** Like {@link #keep}, for files that later backups may {@link #reuse}. */
    default long keepReusable(String part, List<StoredFile> files, LongConsumer onBytes) throws IOException {
        return keep(part, files, onBytes);
    }

    /** Takes over a file of the previous backup without reading it. Returns empty if it is missing, archived or of another size. */
    Optional<StoredFile> reuse(String file, long bytes) throws IOException;

    /** Returns the name in the place of a file that {@link #keepReusable} has stored. */
    String locate(StoredFile file);

    /**
     * Adds an entry to the journal, from which a later backup learns what it can reuse if this one is interrupted.
     *
     * @param name unique in this draft
     * @param files those that the entry describes, which {@link #keepReusable} has stored
     */
    void journal(String name, byte[] entry, List<StoredFile> files) throws IOException;

    /** Removes all files of a part, so that it can be copied again. */
    void discard(String part) throws IOException;

    /** Returns the files that are kept outside the backup's folder, with their names in the place. */
    default Map<String, String> shared() {
        return Map.of();
    }

    /** Adds a file. */
    void write(String file, byte[] bytes) throws IOException;

    /** Adds the last file, which makes it a backup. */
    void finish(String file, byte[] bytes) throws IOException;

    /** Unless it was finished, removes all of it but the journal and the files in that. */
    @Override
    void close() throws IOException;
}

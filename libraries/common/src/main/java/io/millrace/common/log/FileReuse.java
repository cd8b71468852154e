package io.millrace.common.log;

import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/** Spares a replica the download of files whose contents it already has. */
@FunctionalInterface
public interface FileReuse {

    /** Reuses nothing. */
    FileReuse NONE = (offered, staging) -> new Plan(Set.of(), offered);

    /**
     * How to complete a checkpoint. Together with what {@link #complete} adds, the two kinds of files are equivalent to the offered ones.
     *
     * @param reused the names of the files in the staging directory that stay as they are
     * @param needed the offered files that must be added
     */
    record Plan(Set<String> reused, List<Checkpoint.File> needed) {}

    /**
     * Links local files into a staging directory in place of offered ones. Thread-safe; slow.
     *
     * @param offered the files of another member's checkpoint
     * @param staging a directory that may hold complete files of earlier checkpoints of the same group, from any member
     */
    Plan prepare(List<Checkpoint.File> offered, Path staging) throws IOException;

    /** Returns whether an offered file holds records, which a later checkpoint is likely to need too. A plan lists those first. */
    default boolean holdsRecords(String name) {
        return false;
    }

    /**
     * Checks the needed files after they have arrived. A transfer proves only that they are what the sender has. Slow.
     *
     * @throws io.millrace.common.error.MillraceException with CORRUPT if the checkpoint must not be installed
     */
    default void verify(Path staging) throws IOException {}

    /** Adds what a plan has left out, after its needed files have arrived. This may change those files. Slow. */
    default void complete(List<Checkpoint.File> offered, Path staging, Sender sender)
            throws IOException, SpaceBudget.NoSpaceException {}

    /** The transfer, as {@link #complete} uses it. */
    interface Sender {

        /** Downloads a part of an offered file, of at least one byte. An unchecked exception ends the attempt. */
        byte[] read(String name, long offset, int length);

        /** Announces how many more bytes will be written. */
        void reserve(long bytes) throws SpaceBudget.NoSpaceException;

        /** Reports that some of the announced bytes were written. */
        void stored(long bytes) throws SpaceBudget.NoSpaceException;

        /** Reports that a later attempt would keep all that was stored so far. An unchecked exception ends this one. */
        default void fileCompleted() {}

        /** Returns false if another attempt will follow even though this one succeeds. */
        default boolean isLastAttempt() {
            return true;
        }
    }
}

package io.millrace.common.log;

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
     * How to complete a checkpoint. The two kinds of files together are equivalent to the offered ones.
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
}

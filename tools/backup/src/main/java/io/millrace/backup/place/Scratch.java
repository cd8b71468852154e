package io.millrace.backup.place;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Where files wait on their way to a store.
 *
 * @param directory a directory of this machine, made when missing
 * @param fullAtPercent how full its disk may get by them
 */
public record Scratch(Path directory, int fullAtPercent) {

    /** The limit with which files may use all free space. */
    public static final int WHOLE_DISK = 100;

    /** A directory that somebody has chosen for it. */
    public static Scratch chosen(Path directory) {
        return new Scratch(directory, WHOLE_DISK);
    }

    /**
     * On a server beside its records, where most room is: the directory for temporary files of a pod is small, and often memory. Elsewhere
     * that directory.
     *
     * @param records {@code data.dir} of the settings, which need not be on this machine
     * @param slowAtPercent how full that disk may get before writers are slowed down
     */
    public static Scratch beside(Path records, int slowAtPercent) {
        return Files.isDirectory(records) && Files.isWritable(records)
                ? new Scratch(records, slowAtPercent)
                : chosen(Path.of(System.getProperty("java.io.tmpdir")));
    }

    /**
     * Makes sure that there is room.
     *
     * @throws CommandFailure when there is not
     */
    void check(long bytes) throws IOException {
        FileStore disk = Files.getFileStore(directory);
        long kept = disk.getTotalSpace() / WHOLE_DISK * (WHOLE_DISK - fullAtPercent);
        long free = Math.max(0, disk.getUsableSpace() - kept);
        if (bytes > free) {
            throw CommandFailure.refused("the next files need " + Human.bytes(bytes) + ", but there is only room for "
                    + Human.bytes(free) + " in " + directory
                    + (kept > 0 ? " before writers are throttled" : "")
                    + "; specify a directory on another disk with --scratch");
        }
    }
}

package io.millrace.common.log;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/** An image of a state machine: named files and the log position they stand for. Released by {@link #close}. */
public interface Checkpoint extends AutoCloseable {

    LogPosition position();

    /** All files, by name. */
    List<File> files();

    /** Finds a file by its name. */
    default Optional<File> file(String name) {
        return files().stream().filter(file -> file.name().equals(name)).findFirst();
    }

    /** Opens a file at an offset. */
    InputStream read(String name, long offset) throws IOException;

    /** Says that a file will not be read again, so that its space may be freed before the checkpoint is closed. */
    default void release(String name) {}

    @Override
    void close();

    /**
     * A file of a checkpoint.
     *
     * @param name relative path with '/', no ".."
     * @param size bytes
     */
    record File(String name, long size) {}
}

package io.millrace.common.log;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * What a replica may read back of its own log, so that a state machine need not store again what the log holds. Thread-safe. While the log
 * does not run, every method fails with a {@link io.millrace.common.error.MillraceException} UNAVAILABLE.
 */
public interface LogReader {

    /** Lowest index still in the log. */
    long firstIndex();

    /** Highest index that is in this replica's log on disk. An entry may be applied before that. */
    long flushedIndex();

    /**
     * The command of an entry that was applied here.
     *
     * @return read-only; empty for an entry without a command; null when the log does not have the entry any more
     */
    @Nullable ByteBuffer command(long index);

    /**
     * Fills a buffer with a part of an applied entry's command, unless the command is too short. The caller must verify the bytes, because a
     * log may read only that part.
     *
     * @return the length of the whole command, or -1 if the log does not have the entry any more
     */
    default int readCommand(long index, int from, ByteBuffer into) {
        ByteBuffer command = command(index);
        if (command == null) {
            return -1;
        }
        if (from + into.remaining() <= command.remaining()) {
            into.put(command.slice(command.position() + from, into.remaining()));
        }
        return command.remaining();
    }
}

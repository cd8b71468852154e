package io.millrace.common.log;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Deterministic state behind a replicated log. {@link #apply} and {@link #advance} are called by one thread, in log
 * order, each index at most once after {@link #open} or {@link #install} said where to go on. The other methods may be
 * called by other threads meanwhile, as each says.
 *
 * @param <R> result of a command; a refusal is a result too
 */
public interface ReplicatedStateMachine<R> extends AutoCloseable {

    /**
     * Opens the stored state.
     *
     * @return position up to which the state is durable; the log calls again everything after it. {@link
     *     LogPosition#NONE} for a new replica
     */
    LogPosition open();

    /** What becomes of a stored state that is corrupt. */
    enum OnDamage {
        /** Other replicas, or the log from its beginning, have all of it: put it aside and open an empty state. */
        BEGIN_ANEW,
        /** Nobody else has it: leave its files as they are. */
        KEEP_FILES
    }

    /**
     * As {@link #open()}, for who knows whether there is another copy.
     *
     * @throws io.millrace.common.error.MillraceException CORRUPT when the state is corrupt and its files are to be kept
     */
    default LogPosition open(OnDamage onDamage) {
        return open();
    }

    /**
     * Applies one command. Must give the same result and state on every replica. Bad commands give a refusal as result;
     * an exception means that this replica is broken, and the process halts.
     *
     * @param command read-only; valid only during the call unless copied
     */
    R apply(LogPosition position, ByteBuffer command);

    /** A command with its place in the log. */
    record Entry(LogPosition position, ByteBuffer command) {}

    /** Applies consecutive entries, with the results and the state that {@link #apply} would give for one after the other. */
    default List<R> applyAll(List<Entry> entries) {
        return entries.stream()
                .map(entry -> apply(entry.position(), entry.command()))
                .toList();
    }

    /** Returns whether a follower may let some entries collect, because nobody is reading the newest ones here. Any thread; never blocks. */
    default boolean mayLag() {
        return false;
    }

    /** Notes an entry without a command (configuration, new term). In order with {@link #apply}. */
    void advance(LogPosition position);

    /**
     * Makes all that is applied now durable. Called by a background thread while apply goes on; slow.
     *
     * @return position up to which the state is durable at least
     */
    LogPosition flush();

    /**
     * Takes a consistent image of the state, durable and unaffected by later applies. Thread-safe; the caller closes it.
     */
    Checkpoint checkpoint();

    /**
     * Replaces the state by that of a checkpoint. No apply runs meanwhile; readers see either state.
     *
     * @return the checkpoint's position
     */
    LogPosition install(Checkpoint checkpoint);

    /** Returns what this state can contribute to a checkpoint that it is going to install. */
    default FileReuse reuse() {
        return FileReuse.NONE;
    }

    /**
     * A file of the log is complete, and all in it is applied. It may be deleted when this returns, so a state that refers to the log
     * must have made the file its own, for example by a hard link. Called in log order by a background thread, or before the log is
     * opened; after a restart again for every file that is still there. A file that was given whole before a crash may then be given
     * only as far as the reopened state has applied it.
     */
    default void logFileClosed(LogFile file) {}

    /** The log is about to lose its entries up to this index, which are applied: as {@link #logFileClosed}, for what is in no closed file. */
    default void logIsCut(long upTo) {}

    /** Log entries that the state may refer to were lost or corrupt. Any thread, after {@link #open}. */
    default void verifyRecords() {}

    /** Tells who leads, in order of change. Must not block. */
    default void leadershipChanged(Leadership leadership) {}

    @Override
    void close();
}

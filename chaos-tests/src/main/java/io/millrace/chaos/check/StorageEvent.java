package io.millrace.chaos.check;

import java.util.List;
import java.util.Locale;

/**
 * What a server's log says about its files. Logs are used instead of metrics, because a killed server takes its counters
 * with it. Rolls, purges and final log files are logged only at the level {@code debug}.
 */
public enum StorageEvent {
    ROLL(false, "Closed the log file"),
    PURGE(false, "purging the log up to"),
    TRUNCATION(false, "removing uncommitted entries from log index"),
    INSTALLATION(false, "installed a checkpoint at log index"),
    PACK(false, "wrote a pack of"),
    FINAL_LOG_FILE(false, "is final, and needs no packing"),
    TORN_TAIL(false, "write at the end of the log"),
    MOVED_LOG(true, "The replica rejoins with an empty log"),
    STORE_PUT_ASIDE(true, "state cannot be loaded and is rebuilt", "is corrupt beyond repair on this disk"),
    /** Its readers get the copy of a peer. */
    CORRUPT_BLOCK(true, "is corrupt on this disk", "was corrupt when it was received"),
    REPAIRED_BLOCK(true, "was corrupt; a peer's copy", "and now match the other replicas");

    private final boolean corruption;

    // The lists are immutable.
    @SuppressWarnings("ImmutableEnumChecker")
    private final List<String> phrases;

    StorageEvent(boolean corruption, String... phrases) {
        this.corruption = corruption;
        this.phrases = List.of(phrases);
    }

    /** Returns whether a server has found its own files corrupt. */
    public boolean isCorruption() {
        return corruption;
    }

    /** Returns the parts of the product's messages, any of which identifies this event. */
    List<String> phrases() {
        return phrases;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}

package io.millrace.node.rig;

import java.nio.file.Path;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/** What a simulation notes, so that it can show what its runs have covered. */
public enum StorageEvent {
    LOG_FILE_KEPT,
    LOG_PURGED,
    LOG_FILE_RETIRED,
    PACK_WRITTEN,
    LOG_FILE_FINAL,
    PACK_RETIRED,
    CHECKPOINT_INSTALLED,

    CRASH_WITHIN_A_STEP,
    CRASH_THAT_LOST_UNSYNCED_DATA,
    CRASH_THAT_REPLAYED_ENTRIES,
    APPLIED_PART_OF_A_FILE_OFFERED;

    /** What every simulation of storage must have seen. */
    public static final Set<StorageEvent> BASIC = Collections.unmodifiableSet(EnumSet.of(
            LOG_FILE_KEPT,
            LOG_PURGED,
            LOG_FILE_RETIRED,
            PACK_WRITTEN,
            CRASH_WITHIN_A_STEP,
            CRASH_THAT_LOST_UNSYNCED_DATA,
            CRASH_THAT_REPLAYED_ENTRIES));

    /** Returns the event that a call to the disk completes. */
    public static Optional<StorageEvent> at(SimulatedDisk.Moment moment) {
        Path path = Path.of("/", moment.path());
        if (!moment.after() || path.getNameCount() < 2) {
            return Optional.empty();
        }
        String place = path.getName(path.getNameCount() - 2).toString();
        boolean inStore = path.getParent().getParent().endsWith("db");
        return Optional.ofNullable(
                switch (moment.call() + (inStore ? " db/" : " ") + place) {
                    case "link db/entries" -> LOG_FILE_KEPT;
                    case "delete db/entries" -> LOG_FILE_RETIRED;
                    case "sync db/packs" -> PACK_WRITTEN;
                    case "delete db/packs" -> PACK_RETIRED;
                    case "delete log" -> LOG_PURGED;
                    default -> null;
                });
    }
}

package io.millrace.backup;

import io.millrace.backup.place.MemoryPlace;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Exploration;
import io.millrace.testkit.explore.ExplorationTest;
import io.millrace.testkit.explore.PlantedBug;

/** Explores backups and pruners that share a bucket. */
class BackupExplorationTest extends ExplorationTest {
    @Override
    protected Exploration exploration() {
        return new Exploration(NextBackup.class, PruneJob.class, Reusable.class, MemoryPlace.DRAFT)
                .world(BackupWorlds.SERIES, 1, 100)
                .world(BackupWorlds.TIERED, 0, 120)
                .world(BackupWorlds.UPGRADE, 0, 120)
                .world(BackupWorlds.JUMPS, 1, 0)
                .lacks("A backup has no error output.", Event.RETRY_ERRORS)
                .lacks(
                        "A restore only reads the place, and the restored cluster must use another one.",
                        Event.RESTORE,
                        Event.RECREATE)
                .lacks(
                        "A backup copies whole files, whatever records they have.",
                        Event.COMPACT,
                        Event.RESHARD,
                        Event.CUT)
                .lacks(
                        "The bucket keeps what it has acknowledged. StoredBackupsTest has its locks, versions and denials.",
                        Event.OTHER_ANSWER,
                        Event.FILE_OPERATION,
                        Event.DENY,
                        Event.POWER_LOSS)
                .finds(PlantedBug.in(BackupWorlds.SERIES, "a time names and orders the backups")
                        .replacing(
                                NextBackup.class,
                                "highest == 0 && featureLevel < FeatureLevels.NUMBERED_BACKUPS",
                                "true"))
                .finds(PlantedBug.in(BackupWorlds.SERIES, "a pruner lists the folders only once")
                        .replacing(PruneJob.class, "foundMore = seen.addAll(unseen);", "foundMore = false;"))
                .finds(PlantedBug.in(BackupWorlds.SERIES, "a pruner overlooks running backups")
                        .replacing(PruneJob.class, "file -> !unfinished.isEmpty() || named", "file -> named"))
                .finds(PlantedBug.in(BackupWorlds.SERIES, "a manifest that arrives late counts as a corrupt backup")
                        .replacing(Backup.class, "PruneJob.hasLostHash(place, folder) ||", ""));
    }
}

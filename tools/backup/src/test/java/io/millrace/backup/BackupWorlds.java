package io.millrace.backup;

import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.World;
import java.io.IOException;

/** The variants of {@link BackupWorld}. */
enum BackupWorlds implements World {
    /** An incremental series, of which one backup is kept and the unfinished ones are deleted. */
    SERIES,
    /** Copies of tiered objects. It begins with default options, keeps two backups, and leaves the unfinished ones alone. */
    TIERED,
    /** Like {@link #SERIES} at feature level 10, which may be raised. Until then, names need a clock that does not go back. */
    UPGRADE,
    /** At feature level 10, the write of a manifest stalls while the clock jumps ahead twice, so that a pruner stops waiting for it. */
    JUMPS;

    @Override
    public void play(Run run) throws IOException {
        new BackupWorld(run, this).play();
    }
}

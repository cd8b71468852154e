package io.millrace.sql;

import io.millrace.flink.source.SourceWorld;
import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.World;
import java.io.IOException;

/** The parts of SQL that are not Flink's. */
enum SqlWorlds implements World {
    CONTINUOUS,
    BOUNDED,
    LATEST,
    UNSPLIT,
    WITHOUT_CHECKPOINTS,
    STATE_DIRECTORY;

    @Override
    public void play(Run run) throws IOException {
        if (this == STATE_DIRECTORY) {
            new StateDirectoryWorld(run).play();
        } else {
            new SourceWorld(run, SourceWorld.Kind.valueOf(name())).play();
        }
    }
}

package io.millrace.controller;

import io.millrace.testkit.explore.Run;
import io.millrace.testkit.explore.World;

/** The worlds with a whole controller. */
enum ClusterWorlds implements World {
    STARTS,
    NAMES,
    PURGES,
    COMMITS,
    GROWTH,
    DRAIN,
    DEAD_SOURCE;

    @Override
    public void play(Run run) {
        switch (this) {
            case STARTS -> new StartWorld(run).play();
            case NAMES -> new NameWorld(run).play();
            case PURGES -> new NameWorld(run).purge();
            case COMMITS -> new CommitWorld(run).play();
            case GROWTH -> new MemberWorld(run).grow();
            case DRAIN -> new MemberWorld(run).drain(false);
            case DEAD_SOURCE -> new MemberWorld(run).drain(true);
        }
    }
}

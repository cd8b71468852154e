package io.millrace.controller;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.env.TimeSource;

/** Planted bugs: how else a server could take the time for stamping and forgetting. */
enum WrongTime {
    /** None. */
    NONE("") {
        @Override
        TimeSource of(ClusterClock clock, TimeSource machine) {
            return clock;
        }
    },

    /** A leader goes by its machine's clock. */
    MACHINES_CLOCK("age of a record") {
        @Override
        TimeSource of(ClusterClock clock, TimeSource machine) {
            return machine;
        }
    },

    /** A jump that a majority shows is followed at once. */
    FOLLOWED_AT_ONCE("age of a record") {
        @Override
        TimeSource of(ClusterClock clock, TimeSource machine) {
            return changed(
                    clock, time -> ClusterTime.of(time.millis() + time.doubt().byMillis()));
        }
    },

    /** Records expire while a jump is watched. */
    EXPIRES_IN_DOUBT("nothing expires while") {
        @Override
        TimeSource of(ClusterClock clock, TimeSource machine) {
            return changed(clock, time -> new ClusterTime(time.millis(), ClusterTime.Doubt.NONE, time.followed()));
        }
    },

    /** What a followed jump alone expires goes at once. */
    NO_PROBATION("age of a record") {
        @Override
        TimeSource of(ClusterClock clock, TimeSource machine) {
            return changed(clock, time -> new ClusterTime(time.millis(), time.doubt(), ClusterTime.Followed.NONE));
        }
    };

    private final String found;

    WrongTime(String found) {
        this.found = found;
    }

    /** Words of the check that finds it. */
    String found() {
        return found;
    }

    /** The time that a server stamps and forgets by. */
    abstract TimeSource of(ClusterClock clock, TimeSource machine);

    private interface Change {
        ClusterTime of(ClusterTime time);
    }

    private static TimeSource changed(ClusterClock clock, Change change) {
        return new TimeSource() {
            @Override
            public long wallMillis() {
                return clusterTime().millis();
            }

            @Override
            public long monotonicNanos() {
                return clock.monotonicNanos();
            }

            @Override
            public ClusterTime clusterTime() {
                ClusterTime time = clock.clusterTime();
                return time.isKnown() ? change.of(time) : time;
            }
        };
    }
}

package io.millrace.chaos.crash;

import java.util.Locale;
import java.util.function.Supplier;

/** The scenarios, with their shares of the states. */
enum Subject {
    SERVER(ServerScenario::new, 60),
    FOLLOWER(FollowerScenario::new, 12),
    ERASURE(ErasureScenario::new, 10),
    BACKUP(BackupScenario::new, 9),
    RESTORE(RestoreScenario::new, 9);

    // The suppliers have no state.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Supplier<Scenario> scenario;

    private final int share;

    Subject(Supplier<Scenario> scenario, int share) {
        this.scenario = scenario;
        this.share = share;
    }

    static Subject named(String name) {
        return valueOf(name.toUpperCase(Locale.ROOT));
    }

    Scenario newScenario() {
        return scenario.get();
    }

    int share() {
        return share;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}

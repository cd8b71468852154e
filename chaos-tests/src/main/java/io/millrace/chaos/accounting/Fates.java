package io.millrace.chaos.accounting;

import io.millrace.chaos.history.Outcome;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Decides for each write whether an output must have it, may have it, or must not have it. Immutable. */
final class Fates {
    enum Fate {
        STORED,
        UNDECIDED,
        ABORTED,
        /** The stream does not have it, although it was not aborted. */
        ABSENT
    }

    private final Optional<Restore> restore;
    private final Set<Integer> presentUnits = new HashSet<>();
    private final Set<Integer> decidedUnits = new HashSet<>();

    Fates(Ledger ledger) {
        restore = ledger.restore();
        Set<Integer> present = new HashSet<>();
        Set<String> fullyRead = new HashSet<>();
        for (Output output : ledger.outputs()) {
            if (output.promises(Guarantee.REFERENCE)) {
                output.sightings().forEach(sighting -> present.add(sighting.id()));
                fullyRead.add(output.stream());
            }
        }
        fullyRead.removeAll(ledger.compacted());
        for (Write write : ledger.writes()) {
            if (present.contains(write.id())) {
                presentUnits.add(write.unit());
            }
            if (fullyRead.contains(write.stream())) {
                decidedUnits.add(write.unit());
            }
        }
    }

    Fate of(Write write, Output output) {
        if (write.outcome() == Outcome.FAIL) {
            return Fate.ABORTED;
        }
        boolean certain = write.outcome() == Outcome.OK;
        if (restore.isPresent() && write.began() < restore.get().time()) {
            if (output.promises(Guarantee.SURVIVES_RESTORE)) {
                return certain ? Fate.STORED : Fate.UNDECIDED;
            }
            if (write.began() > restore.get().backupEnded()) {
                return Fate.ABSENT;
            }
            certain &= write.ended() < restore.get().backupBegan();
        }
        // One record of a transaction makes all of them due, so a torn transaction shows as a loss.
        if (certain || presentUnits.contains(write.unit())) {
            return Fate.STORED;
        }
        return decidedUnits.contains(write.unit()) ? Fate.ABSENT : Fate.UNDECIDED;
    }
}

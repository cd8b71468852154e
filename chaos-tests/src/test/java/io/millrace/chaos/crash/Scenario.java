package io.millrace.chaos.crash;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;

/** Something that the product does to a directory, and what must be true of that directory after a crash. */
interface Scenario {
    /** The name of the server's directory within the traced one. */
    String DATA = "data";

    /**
     * One run of a scenario.
     *
     * @param companions directories that every state needs beside its own files, which are copied with their names
     */
    record Recording(Trace trace, Ledger ledger, List<Path> companions) {
        Recording(Trace trace, Ledger ledger) {
            this(trace, ledger, List.of());
        }

        Promises promisesAt(int operation) {
            return ledger.at(trace.operations().get(operation).end());
        }

        /** Returns the index of the last operation before each {@linkplain Ledger#milestone milestone}. */
        List<Integer> milestones() {
            return ledger.milestones().stream()
                    .map(position -> trace.inherited()
                            - 1
                            + (int) trace.own().stream()
                                    .filter(operation -> operation.end() <= position)
                                    .count())
                    .toList();
        }
    }

    /** Returns the steps that each trace must have. */
    Set<Step> covers();

    /**
     * Runs the scenario in the traced directory.
     *
     * @param previous the run before this one, from whose crash it may continue
     */
    Recording record(Site site, Optional<Recording> previous, Random random) throws IOException;

    /**
     * Fails unless a state keeps the promises. Several threads call this at once, each with its own site.
     *
     * @return whether a server has run on the state
     */
    boolean check(Site site, Path state, Promises promises) throws IOException;
}

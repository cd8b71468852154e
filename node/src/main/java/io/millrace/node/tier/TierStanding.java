package io.millrace.node.tier;

import java.util.Optional;

/**
 * Whether a cluster is the only one that decides about its objects (ADR 0115). Only then may it delete any.
 *
 * @param rival the ID of the other cluster, if there is one
 */
public record TierStanding(State state, String rival) {

    public static final TierStanding SOLE = new TierStanding(State.SOLE, "");
    public static final TierStanding UNCONFIRMED = new TierStanding(State.UNCONFIRMED, "");

    public enum State {
        /** No other cluster has a claim. */
        SOLE,
        /** The server has just started, and a copy of it may have yet to object. */
        UNCONFIRMED,
        /** Two clusters have run with the same ID. */
        DISPUTED,
        /** Another cluster has adopted the tier. */
        SUPERSEDED
    }

    public boolean mayDelete() {
        return state == State.SOLE;
    }

    /** Returns whether records may leave the disks. They may not if another cluster can delete their objects. */
    public boolean mayEvict() {
        return state != State.SUPERSEDED;
    }

    /** Returns what an operator has to resolve, in sentences. */
    public Optional<String> problem() {
        String choice =
                " Decide which cluster keeps the tier; the other one will lose tiered records. To choose this one, stop the other for good, and run `millrace tier adopt --force` here.";
        return switch (state) {
            case SOLE, UNCONFIRMED -> Optional.empty();
            case DISPUTED ->
                Optional.of(
                        "A server has used the tier from a copy or an old snapshot of a data directory, so two clusters may share its objects, and neither deletes any."
                                + choice);
            case SUPERSEDED ->
                Optional.of("Cluster " + rival
                        + " has adopted the tier, so this cluster no longer uploads, evicts or deletes anything there."
                        + choice);
        };
    }
}

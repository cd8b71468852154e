package io.millrace.common.removal;

import java.util.Comparator;
import java.util.Optional;
import java.util.Set;

/**
 * Says which holds stop which removals. State machines decide by these rules, so a change needs a new feature level. Only
 * simulations use other rules than {@link #STANDARD}, to show that each hold is needed. Pure.
 */
@FunctionalInterface
public interface RemovalRules {

    RemovalRules STANDARD = RemovalRules::standard;

    boolean stops(Hold hold, Removal removal);

    /** Returns the first of some holds that stops a removal. */
    default Optional<Hold> obstacle(Removal removal, Set<Hold> holds) {
        return holds.stream().filter(hold -> stops(hold, removal)).min(Comparator.naturalOrder());
    }

    /** No switch has a default, so a new hold or removal does not compile until each of its pairs is decided. */
    private static boolean standard(Hold hold, Removal removal) {
        return switch (hold) {
            // The other group continues from exactly this state.
            case FROZEN ->
                switch (removal) {
                    case TRIM, REPLACE_BLOCKS, REPLACE_OBJECT, EVICT, DELETE_OBJECT -> true;
                    case RELEASE -> false;
                };
            // The target gets the rows of all objects at the end.
            case TIERING_SOURCE ->
                switch (removal) {
                    case TRIM, REPLACE_BLOCKS, REPLACE_OBJECT, DELETE_OBJECT -> true;
                    case EVICT, RELEASE -> false;
                };
            // The local offset marks how far the copy is. A trim only ends the copy sooner.
            case ARRIVING ->
                switch (removal) {
                    case REPLACE_BLOCKS, REPLACE_OBJECT, EVICT, DELETE_OBJECT, RELEASE -> true;
                    case TRIM -> false;
                };
            // A restore goes back to the metadata at the start. A checkpoint names the objects of its evicted blocks.
            case BACKUP ->
                switch (removal) {
                    case TRIM, REPLACE_BLOCKS, REPLACE_OBJECT, DELETE_OBJECT, RELEASE -> true;
                    case EVICT -> false;
                };
            // An abort must find its blocks. As in Kafka, DeleteRecords may pass them.
            case OPEN_TRANSACTION ->
                switch (removal) {
                    case REPLACE_BLOCKS, REPLACE_OBJECT, EVICT, RELEASE -> true;
                    case TRIM, DELETE_OBJECT -> false;
                };
            // The old blocks would come back with the eviction.
            case TIERED_RANGE ->
                switch (removal) {
                    case REPLACE_BLOCKS -> true;
                    case TRIM, REPLACE_OBJECT, EVICT, DELETE_OBJECT, RELEASE -> false;
                };
            // The replicas have the only copy. The replacement of an object evicts its range too.
            case UNTIERED_RANGE ->
                switch (removal) {
                    case EVICT, REPLACE_OBJECT -> true;
                    case TRIM, REPLACE_BLOCKS, DELETE_OBJECT, RELEASE -> false;
                };
        };
    }
}

package io.millrace.sql;

import io.millrace.sql.JobOperators.Operator;
import io.millrace.sql.JobOperators.Role;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.flink.runtime.checkpoint.FullyFinishedOperatorState;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.checkpoint.OperatorSubtaskState;

/**
 * Which state of a checkpoint belongs to which operator of a query that may have changed.
 *
 * @param kept the states to restore, under the IDs of the new operators
 * @param lost labels of the states that no operator can use
 * @param added labels of the sources and keyed operators that start without state
 */
record StateMapping(List<OperatorState> kept, List<String> lost, List<String> added) {

    /**
     * Matches states by UID. Checkpoints of earlier versions have only the names and positions of their operators.
     *
     * @param trustsNames whether equal names prove that keyed state fits, because the query's text has not changed
     */
    static StateMapping of(Collection<OperatorState> states, List<Operator> operators, boolean trustsNames) {
        Set<Operator> unmatched = new LinkedHashSet<>(operators);
        List<OperatorState> kept = new ArrayList<>();
        List<String> lost = new ArrayList<>();
        for (OperatorState state : states) {
            Optional<String> uid = ownUid(state);
            Optional<Operator> match = uid.isPresent()
                    ? operators.stream()
                            .filter(operator -> uid.equals(Optional.ofNullable(operator.formerUid())))
                            .findFirst()
                    : byName(state, states, operators).filter(operator -> trustsNames || operator.role() != Role.KEYED);
            if (match.isPresent() && unmatched.remove(match.get())) {
                kept.add(renamed(state, match.get()));
            } else if (matters(state)) {
                lost.add(uid.map(JobOperators::label).orElse(name(state)));
            }
        }
        return new StateMapping(
                kept,
                lost.stream().sorted().toList(),
                unmatched.stream()
                        .filter(operator -> operator.role() == Role.SOURCE || operator.role() == Role.KEYED)
                        .map(operator -> JobOperators.label(operator.uid()))
                        .toList());
    }

    /** Returns whether a checkpoint comes from a version that gave its operators no UIDs. */
    static boolean lacksUids(Collection<OperatorState> states) {
        return states.stream().anyMatch(state -> ownUid(state).isEmpty());
    }

    /** Flink itself gives UIDs to a few operators, such as that of RANDOM_CUT_FOREST. */
    private static Optional<String> ownUid(OperatorState state) {
        return state.getOperatorUid().filter(uid -> !JobOperators.label(uid).equals(uid));
    }

    private static Optional<Operator> byName(
            OperatorState state, Collection<OperatorState> states, List<Operator> operators) {
        String name = name(state);
        List<Operator> named = operators.stream()
                .filter(operator -> withoutNumber(operator.name()).equals(name))
                .toList();
        boolean isUnique = named.size() == 1
                && states.stream().filter(other -> name(other).equals(name)).count() == 1;
        return named.stream()
                .filter(operator -> isUnique || operator.positionalId().equals(state.getOperatorID()))
                .findFirst();
    }

    private static String name(OperatorState state) {
        return withoutNumber(state.getOperatorName().orElse("an operator without a name"));
    }

    private static String withoutNumber(String name) {
        return name.replaceAll("\\[\\d+]", "");
    }

    /** A restored writer has a state, but it is always empty. */
    private static boolean matters(OperatorState state) {
        return !name(state).endsWith(": Writer")
                && (state.getCoordinatorState() != null
                        || state.getStates().stream().anyMatch(OperatorSubtaskState::hasState));
    }

    private static OperatorState renamed(OperatorState state, Operator operator) {
        if (state.isFullyFinished()) {
            return new FullyFinishedOperatorState(
                    operator.name(), operator.uid(), operator.id(), state.getParallelism(), state.getMaxParallelism());
        }
        OperatorState copy = state.copyWithNewIDs(operator.uid(), operator.id());
        copy.setCoordinatorState(state.getCoordinatorState());
        return copy;
    }
}

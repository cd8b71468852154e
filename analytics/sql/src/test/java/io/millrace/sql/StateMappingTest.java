package io.millrace.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.sql.JobOperators.Operator;
import io.millrace.sql.JobOperators.Role;
import java.util.List;
import org.apache.flink.runtime.checkpoint.OperatorState;
import org.apache.flink.runtime.jobgraph.OperatorID;
import org.apache.flink.runtime.state.memory.ByteStreamStateHandle;
import org.junit.jupiter.api.Test;

/** Checkpoints of earlier versions, whose operators have no UIDs. */
class StateMappingTest {
    private static final Operator SOURCE =
            new Operator(Role.SOURCE, "source", "source", "Source: sales", new OperatorID(0, 1));
    private static final Operator SUM =
            new Operator(Role.KEYED, "sum", "sum", "GroupAggregate[9]", new OperatorID(0, 2));
    private static final Operator MAX =
            new Operator(Role.KEYED, "max", "max", "GroupAggregate[11]", new OperatorID(0, 3));

    private static OperatorState state(String name, int position) {
        OperatorState state =
                new OperatorState(name, position == 3 ? "given by Flink" : null, new OperatorID(0, position), 1, 128);
        state.setCoordinatorState(new ByteStreamStateHandle("state " + position, new byte[1]));
        return state;
    }

    @Test
    void theSameQueryKeepsEverythingAndTellsEqualNamesApartByPosition() {
        StateMapping mapping = StateMapping.of(
                List.of(state("GroupAggregate[6]", 3), state("GroupAggregate[4]", 2), state("Source: sales", 7)),
                List.of(SOURCE, SUM, MAX),
                true);
        assertThat(mapping.kept())
                .extracting(OperatorState::getOperatorID)
                .containsExactly(MAX.id(), SUM.id(), SOURCE.id());
        assertThat(mapping.kept().get(2).getCoordinatorState().getHandleName()).isEqualTo("state 7");
        assertThat(mapping.lost()).isEmpty();
    }

    @Test
    void aChangedQueryKeepsItsPositionsButNoKeyedStateAndNothingOfAnotherStream() {
        StateMapping mapping = StateMapping.of(
                List.of(state("Source: refunds", 1), state("Source: sales", 7), state("GroupAggregate[4]", 2)),
                List.of(SOURCE, SUM),
                false);
        assertThat(mapping.kept()).extracting(OperatorState::getOperatorID).containsExactly(SOURCE.id());
        assertThat(mapping.lost()).containsExactly("GroupAggregate", "Source: refunds");
        assertThat(mapping.added()).containsExactly("sum");
    }
}

package io.millrace.node.job.rewrite;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.Commands;
import io.millrace.node.replica.state.StoredBlock;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Gives the check the results of encoders that are wrong. The old block has the offsets 10 to 13, and offset 11 may go. */
class RewriteCheckTest {

    private static final RecordFilter FILTER = (offset, record) -> offset == 11;
    private static final StoredBlock OLD = Commands.sparse(10, 1000, 10, 11, 13);

    private static void verify(StoredBlock... written) {
        RewriteCheck.verify(
                List.of(SelectedBlock.of(OLD, OLD, 10, false, FILTER)),
                List.of(written),
                UnaryOperator.identity(),
                FILTER);
    }

    @Test
    void acceptsTheRemainingRecordsInAnyBlocks() {
        assertThatCode(() -> verify(Commands.sparse(10, 1000, 10), Commands.sparse(11, 1000, 13)))
                .doesNotThrowAnyException();
    }

    @Test
    void findsMissingNewAndChangedRecords() {
        assertThatThrownBy(() -> verify(Commands.sparse(10, 1000, 13)))
                .hasMessageContaining("lacks the record at offset 10");
        assertThatThrownBy(() -> verify(Commands.sparse(10, 1000, 10, 12, 13)))
                .hasMessageContaining("has a new record at offset 12");
        assertThatThrownBy(() -> verify(Commands.sparse(10, 1001, 10, 13)))
                .hasMessageContaining("changes the record at offset 10");
        assertThatThrownBy(() -> verify(Commands.sparse(10, 1000, 10))).hasMessageContaining("covers other offsets");
    }

    @Test
    void findsAGapThatReadersWouldTakeForLostRecords() {
        assertThatThrownBy(() -> verify(
                        Commands.sparse(10, 1000, 10),
                        StoredBlock.verified(11, BlockHeader.placeholder(2, 1000)),
                        Commands.sparse(13, 1000, 13)))
                .hasMessageContaining("count as lost");
    }
}

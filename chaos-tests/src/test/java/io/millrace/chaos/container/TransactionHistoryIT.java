package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Seeds;
import io.millrace.testkit.Tool;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Histories of {@link TransactionWorkload} in containers. Even seeds encrypt the stream.
 *
 * <p>They have three replica groups, and kills, pauses and partitions. Its regular counterparts are
 * {@code TransactionHistoriesTest} and {@code CommittedRecordsIT}.
 */
@Tag("long")
@Needs(Tool.DOCKER)
class TransactionHistoryIT {

    @ParameterizedTest
    @CsvSource({"KILL, 1", "PARTITION, 2", "PAUSE, 3"})
    void everyReaderGetsExactlyTheCommittedRecords(FaultSet faults, long seed) {
        RunPlan plan = new RunPlan(
                Layout.COMBINED,
                faults,
                List.of(WorkloadKind.TRANSACTIONS),
                Seeds.shifted(seed),
                Integer.getInteger("chaos.seconds", 90));

        assertThat(new HistoryRun(plan).run())
                .singleElement()
                .satisfies(summary ->
                        assertThat(summary.isGood()).as(summary::text).isTrue());
    }
}

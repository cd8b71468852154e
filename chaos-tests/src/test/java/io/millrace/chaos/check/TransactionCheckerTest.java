package io.millrace.chaos.check;

import static io.millrace.chaos.history.Outcome.FAIL;
import static io.millrace.chaos.history.Outcome.INFO;
import static io.millrace.chaos.history.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.history.History;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Each test plants one bug in a history that is otherwise good. */
class TransactionCheckerTest {

    private static final String LAST = "last:0";

    private final HistoryBuilder history = new HistoryBuilder().sent(LAST, "s", 99);

    @Test
    void commitsAbortsUnknownOutcomesAndInterleavedWritesAreGood() {
        history.transaction("t1", OK, "a:1", "a:2")
                .transaction("t2", FAIL, "b:1")
                .transaction("t3", INFO, "c:1", "c:2")
                .transaction("t4", INFO, "d:1")
                .consumed("t2", "s", "1=a:1")
                .consumed("t4", "s", "1=a:1")
                .consumed("t3", "s", "1=a:1")
                .read("kafka", "s", "1=a:1", "2=c:1", "4=a:2", "5=c:2", "99=" + LAST)
                .received("queue", LAST, "c:2", "a:1", "a:1", "a:2", "c:1");

        assertThat(findings()).isEmpty();
    }

    @Test
    void aHistoryWithoutTransactionsIsLeftToOtherCheckers() {
        history.read("kafka", "s");

        assertThat(findings()).isEmpty();
    }

    @Test
    void aReaderThatMissesTheFilterIsAnAbortedRead() {
        history.transaction("t1", FAIL, "a:1").received("queue", "a:1", LAST).received("delivery", LAST);

        assertThat(findings()).singleElement().asString().startsWith("aborted-read: queue got a:1");
    }

    @Test
    void aTransactionThatConsumesAnAbortedRecordIsAnAbortedRead() {
        history.transaction("t1", FAIL, "a:1").transaction("t2", FAIL, "b:1").consumed("t2", "s", "1=a:1");

        assertThat(findings()).singleElement().asString().startsWith("aborted-read: transaction t2 got a:1");
    }

    @Test
    void aCommitThatWasReportedAsADefiniteFailureIsAnAbortedRead() {
        history.transaction("t1", FAIL, "a:1").read("kafka", "s", "1=a:1", "99=" + LAST);

        assertThat(kinds()).containsExactly("aborted-read");
    }

    @Test
    void anAcknowledgedCommitThatNobodySeesIsLost() {
        history.transaction("t1", OK, "a:1", "a:2").received("queue", LAST);

        assertThat(kinds()).containsExactly("lost-commit");
    }

    @Test
    void readersThatDisagreeAboutAnUnknownOutcomeHaveLostACommit() {
        history.transaction("t1", INFO, "a:1").received("queue", "a:1", LAST).received("delivery", LAST);

        assertThat(findings()).singleElement().asString().startsWith("lost-commit: delivery lacks [a:1]");
    }

    @Test
    void aTransactionThatOneReplicaGroupAbortedIsTorn() {
        history.transaction("t1", OK, "a:1", "a:2")
                .transaction("t2", INFO, "b:1", "b:2")
                .received("queue", "a:1", "b:2", LAST);

        assertThat(kinds()).containsExactly("torn", "torn");
    }

    @Test
    void transactionsThatReadEachOthersRecordsAreCircular() {
        history.transaction("t0", OK, "z:1")
                .transaction("t1", OK, "a:1")
                .transaction("t2", OK, "b:1")
                .transaction("t3", OK, "c:1")
                .consumed("t0", "s", "1=a:1")
                .consumed("t1", "s", "2=b:1")
                .consumed("t2", "s", "3=c:1")
                .consumed("t3", "other", "1=z:1");

        assertThat(findings()).singleElement().asString().startsWith("circular").endsWith("[t0, t1, t2, t3]");
    }

    @Test
    void aTransactionThatReadsItsOwnRecordIsCircular() {
        history.transaction("t1", OK, "a:1").consumed("t1", "s", "1=a:1");

        assertThat(kinds()).containsExactly("circular");
    }

    @Test
    void aReaderBehindAHangingTransactionIsStuck() {
        history.transaction("t1", OK, "a:1")
                .transaction("t2", OK, "a:2")
                .read("kinesis", "s", "1=a:1")
                .received("delivery");

        assertThat(kinds()).containsExactly("stuck", "stuck");
    }

    @Test
    void offsetsThatWereLostCauseReprocessing() {
        history.transaction("t1", OK, "a:1")
                .transaction("t2", OK, "a:2")
                .consumed("t1", "s", "1=in:1")
                .consumed("t2", "s", "1=in:1");

        assertThat(kinds()).containsExactly("reprocessed");
    }

    @Test
    void offsetsOfAnAbortedTransactionLeaveARecordUnprocessed() {
        history.transaction("t1", FAIL, "a:1")
                .transaction("t2", OK, "a:2")
                .consumed("t1", "s", "1=in:1")
                .consumed("t2", "s", "2=in:2")
                .read("kafka", "s", "1=in:1", "2=in:2", "4=a:2", "99=" + LAST);

        assertThat(findings()).singleElement().asString().startsWith("unprocessed: the offsets passed in:1");
    }

    @Test
    void aHistoryWithoutLastRecordsProvesNothing() {
        History cutShort = new HistoryBuilder().transaction("t1", OK, "a:1").done();

        assertThat(new TransactionChecker().check(cutShort))
                .extracting(Finding::kind)
                .containsExactly("unfinished");
    }

    private List<Finding> findings() {
        return new TransactionChecker().check(history.done());
    }

    private List<String> kinds() {
        return findings().stream().map(Finding::kind).toList();
    }
}

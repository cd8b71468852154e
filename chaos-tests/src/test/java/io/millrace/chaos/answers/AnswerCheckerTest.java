package io.millrace.chaos.answers;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.check.Finding;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Gives the checker each kind of violation. A record's ID is also the time at which it was sent. */
class AnswerCheckerTest {

    private final List<Answer> answers = new ArrayList<>();

    @ParameterizedTest
    @CsvSource({
        "ACKNOWLEDGED, '', lost",
        "REJECTED, rejected-read, ''",
        "IN_DOUBT, '', ''",
        "COMMITTED, '', lost",
        "ABORTED, aborted-read, ''"
    })
    void anAnswerDecidesWhetherReadersGetTheRecord(Told told, String ifRead, String ifMissing) {
        answer(told, 1);

        assertThat(findings(1)).isEqualTo(ifRead);
        assertThat(findings()).isEqualTo(ifMissing);
    }

    @Test
    void aTransactionInDoubtIsWholeOrAbsent() {
        answer(Told.IN_DOUBT, 1, 2);

        assertThat(findings(1, 2)).isEmpty();
        assertThat(findings(2)).isEqualTo("torn");
    }

    @Test
    void onlyRecordsInDoubtMayBeOutOfOrder() {
        answer(Told.IN_DOUBT, 1);
        answer(Told.ACKNOWLEDGED, 2);
        answer(Told.ACKNOWLEDGED, 3);

        assertThat(findings(2, 3, 1)).isEmpty();
        assertThat(findings(1, 3, 2)).isEqualTo("reordered");
    }

    @Test
    void onlyClientsWithoutIdempotenceMayStoreCopies() {
        answer(Told.ACKNOWLEDGED, 1);
        answers.add(new Answer("app", false, List.of(record(2)), Told.ACKNOWLEDGED));

        assertThat(findings(1, 2, 2)).isEmpty();
        assertThat(findings(1, 1, 2)).isEqualTo("duplicate");
        assertThat(findings(1, 2, 3)).isEqualTo("phantom");
    }

    @Test
    void aDeletedStreamTakesNoRecordsOnceItHasASuccessor() {
        answer(Told.ACKNOWLEDGED, 1);
        answer(Told.ACKNOWLEDGED, 6);

        assertThat(findings(new Reading("s", 5, List.of(1)), current(1, 6))).isEmpty();
        assertThat(findings(new Reading("s", 5, List.of(1, 6)), current())).isEqualTo("misdirected");
    }

    private static Sent record(int id) {
        return new Sent(id, "s", 0, "key", id);
    }

    private void answer(Told told, Integer... ids) {
        answers.add(new Answer(
                "app", true, Stream.of(ids).map(AnswerCheckerTest::record).toList(), told));
    }

    private static Reading current(int... ids) {
        return new Reading("s", Long.MAX_VALUE, IntStream.of(ids).boxed().toList());
    }

    private String findings(int... ids) {
        return findings(current(ids), new Reading("other", Long.MAX_VALUE, List.of()));
    }

    private String findings(Reading first, Reading second) {
        return String.join(
                ",",
                AnswerChecker.check(answers, List.of(first, second)).stream()
                        .map(Finding::kind)
                        .toList());
    }
}

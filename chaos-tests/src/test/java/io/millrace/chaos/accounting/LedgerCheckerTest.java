package io.millrace.chaos.accounting;

import static io.millrace.chaos.accounting.Guarantee.COMPLETE;
import static io.millrace.chaos.accounting.Guarantee.ORDERED;
import static io.millrace.chaos.accounting.Guarantee.REFERENCE;
import static io.millrace.chaos.accounting.Guarantee.SURVIVES_RESTORE;
import static io.millrace.chaos.accounting.Guarantee.UNIQUE;
import static io.millrace.chaos.history.Outcome.FAIL;
import static io.millrace.chaos.history.Outcome.INFO;
import static io.millrace.chaos.history.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.check.Finding;
import io.millrace.chaos.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Plants each kind of violation. Record N is written at the time 10 N, and all records have one key. */
class LedgerCheckerTest {
    private static final Set<Guarantee> EXACT = Set.of(COMPLETE, UNIQUE, ORDERED);
    private static final Set<Guarantee> STREAM = Set.of(COMPLETE, UNIQUE, ORDERED, REFERENCE);
    private static final long SILENCE = LedgerChecker.MAX_SILENCE.toMillis();

    private final List<Write> writes = new ArrayList<>();
    private Set<String> compacted = Set.of();
    private Optional<Restore> restore = Optional.empty();
    private long end = 1000;

    @Test
    void findsLossesDuplicatesAndReorderings() {
        write(OK, OK, OK);

        assertThat(kinds(output(EXACT, 0, 1, 2))).isEmpty();
        assertThat(kinds(output(EXACT, 0, 2))).containsExactly("lost");
        assertThat(kinds(output(EXACT))).containsExactly("lost");
        assertThat(kinds(output(EXACT, 0, 1, 1, 2))).containsExactly("duplicate");
        assertThat(kinds(output(EXACT, 0, 2, 1))).containsExactly("reordered");
    }

    @Test
    void demandsOnlyWhatAnOutputPromises() {
        write(OK, OK, OK);

        assertThat(kinds(output(Set.of(COMPLETE, ORDERED), 0, 1, 0, 1, 2))).isEmpty();
        assertThat(kinds(output(Set.of(UNIQUE), 2, 0))).isEmpty();
        assertThat(kinds(new Output("replay", "s", EXACT, 0, 5, List.of(at(0, 5)), List.of())))
                .isEmpty();
    }

    @Test
    void findsAbortedInventedAndChangedRecords() {
        write(OK, FAIL);

        assertThat(kinds(output(EXACT, 0))).isEmpty();
        assertThat(kinds(output(EXACT, 0, 1))).containsExactly("aborted");
        assertThat(kinds(output(EXACT, 0, 7))).containsExactly("corrupt");
        assertThat(kinds(reader(List.of(), new Sighting(0, 99, "", 5)))).containsExactly("corrupt", "lost");
    }

    @Test
    void aRecordHasOnePositionAndAPositionHasOneRecord() {
        write(INFO, INFO);
        Output original = reader(List.of(), new Sighting(0, 0, "a", 50));

        assertThat(kinds(original, original)).isEmpty();
        assertThat(kinds(original, reader(List.of(), new Sighting(0, 0, "b", 50))))
                .containsExactly("misplaced");
        assertThat(kinds(original, reader(List.of(), new Sighting(1, 1, "a", 50))))
                .containsExactly("misplaced");
    }

    @Test
    void blamesAnExtraRowOnTheWriteOrOnTheOutput() {
        write(OK);

        assertThat(kinds(streamWithRecordAt("a"), output(EXACT, 0, 0))).containsExactly("duplicate");
        assertThat(kinds(streamWithRecordAt("a", "b"), output(EXACT, 0, 0))).containsExactly("stored-twice");
        assertThat(kinds(streamWithRecordAt("a", "b"), output(EXACT, 0, 0, 0)))
                .containsExactly("stored-twice", "duplicate");
        assertThat(kinds(streamWithRecordAt("a", "a"))).containsExactly("duplicate");
    }

    @Test
    void aWriterThatIsNotIdempotentMayStoreARecordAsOftenAsItSentIt() {
        writes.add(new Write(0, 0, "s", "key", 0, 2, "b", OK, 0, 1));

        assertThat(kinds(streamWithRecordAt("a", "b"), output(EXACT, 0, 0))).isEmpty();
        assertThat(kinds(streamWithRecordAt("a", "b"), output(EXACT, 0, 0, 0))).containsExactly("duplicate");
        assertThat(kinds(streamWithRecordAt("a", "b", "c"))).containsExactly("stored-twice");
        assertThat(kinds(streamWithRecordAt("a", "c"))).containsExactly("misplaced");
    }

    @Test
    void theStreamDecidesUnknownOutcomes() {
        write(INFO, OK);

        assertThat(kinds(output(STREAM, 1), output(EXACT, 1))).isEmpty();
        assertThat(kinds(output(STREAM, 1, 0), output(EXACT, 1, 0))).isEmpty();
        assertThat(kinds(output(STREAM, 0, 1), output(EXACT, 1))).containsExactly("lost");
        assertThat(kinds(output(STREAM, 1), output(EXACT, 0, 1))).containsExactly("phantom");
    }

    @Test
    void findsATornTransaction() {
        write(INFO);
        writes.add(new Write(1, 0, "s", "other", 1, 1, "", INFO, 0, 1));

        assertThat(kinds(output(STREAM))).isEmpty();
        assertThat(kinds(output(STREAM, 1))).containsExactly("lost");
    }

    @Test
    void compactionMayRemoveOnlySupersededRecords() {
        compacted = Set.of("s");
        write(OK, OK, FAIL);
        writes.add(new Write(3, 3, "s", "other", 3, 1, "", OK, 30, 31));

        assertThat(kinds(output(STREAM, 1, 3))).isEmpty();
        assertThat(kinds(output(STREAM, 0, 3))).containsExactly("lost");
    }

    @Test
    void aStallMustBeReportedForAsLongAsItLasts() {
        write(OK);
        end = 3 * SILENCE;

        assertThat(kinds(reader(List.of(), at(0, SILENCE)))).isEmpty();
        assertThat(kinds(reader(List.of(SILENCE, 2 * SILENCE), at(0, end)))).isEmpty();
        assertThat(kinds(reader(List.of(), at(0, end)))).containsExactly("silent-stall");
        assertThat(kinds(reader(List.of(SILENCE), at(0, end)))).containsExactly("silent-stall");
        assertThat(kinds(reader(List.of(2 * SILENCE), at(0, end)))).containsExactly("silent-stall");
        assertThat(kinds(reader(List.of()))).containsExactly("lost", "silent-stall");
    }

    @Test
    void aRestoredStreamEndsWithinItsBackup() {
        writeAroundARestore();

        assertThat(kinds(output(STREAM, 0, 3))).isEmpty();
        assertThat(kinds(output(STREAM, 0, 1, 3))).isEmpty();
        assertThat(kinds(output(STREAM, 1, 3))).containsExactly("lost");
        assertThat(kinds(output(STREAM, 0, 1))).containsExactly("lost");
        assertThat(kinds(output(STREAM, 0, 1, 2, 3))).containsExactly("phantom");
    }

    @Test
    void aRestoreRewindsConsumersButNotTables() {
        writeAroundARestore();
        Set<Guarantee> table = Set.of(COMPLETE, UNIQUE, SURVIVES_RESTORE);

        assertThat(kinds(output(STREAM, 0, 3), reader(List.of(), at(0, 2), at(1, 12), at(2, 22), at(3, 32))))
                .isEmpty();
        assertThat(kinds(reader(List.of(), at(0, 22), at(3, 32)))).containsExactly("lost");
        assertThat(kinds(output(table, 0, 1, 2, 3))).isEmpty();
        assertThat(kinds(output(table, 0, 1, 3))).containsExactly("lost");
        assertThat(kinds(output(table, 0, 1, 2, 1, 3))).containsExactly("duplicate");
    }

    /** Writes one record each before, during and after the backup, and one after the restore. */
    private void writeAroundARestore() {
        write(OK, OK, OK, OK);
        restore = Optional.of(new Restore(5, 15, 25));
    }

    private void write(Outcome... outcomes) {
        for (Outcome outcome : outcomes) {
            int id = writes.size();
            writes.add(new Write(id, id, "s", "key", id, 1, "", outcome, 10L * id, 10L * id + 1));
        }
    }

    private static Sighting at(int id, long time) {
        return new Sighting(id, id, "", time);
    }

    private static Output output(Set<Guarantee> guarantees, int... ids) {
        List<Sighting> sightings = IntStream.of(ids).mapToObj(id -> at(id, 100)).toList();
        return new Output("output", "s", guarantees, 0, Long.MAX_VALUE, sightings, List.of());
    }

    private static Output streamWithRecordAt(String... positions) {
        List<Sighting> sightings = Stream.of(positions)
                .map(position -> new Sighting(0, 0, position, 100))
                .toList();
        return new Output("stream", "s", STREAM, 0, Long.MAX_VALUE, sightings, List.of());
    }

    private static Output reader(List<Long> reports, Sighting... sightings) {
        return new Output("reader", "s", EXACT, 0, Long.MAX_VALUE, List.of(sightings), reports);
    }

    private List<String> kinds(Output... outputs) {
        return LedgerChecker.check(new Ledger(writes, compacted, List.of(outputs), restore, end)).stream()
                .map(Finding::kind)
                .toList();
    }
}

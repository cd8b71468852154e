package io.millrace.cli.record;

import io.millrace.cli.terminal.Human;
import io.millrace.client.ReadRecord;
import io.millrace.formats.search.RecordFilter;
import java.util.function.Consumer;

/** Applies a filter to records, and tells the user how far it is and what it could not check. Not thread-safe. */
final class Search {

    private final RecordFilter filter;
    private long records;
    private long bytes;
    private long matches;
    private long skipped;
    private String skipReason = "";

    Search(RecordFilter filter) {
        this.filter = filter;
    }

    boolean isFiltered() {
        return !filter.isEmpty();
    }

    boolean matches(ReadRecord record) {
        records++;
        bytes += record.data().length;
        RecordFilter.Verdict verdict = filter.test(record);
        if (verdict.matches()) {
            matches++;
        } else if (!verdict.problem().isEmpty() && skipped++ == 0) {
            skipReason = "record " + record.sequenceNumber() + ": " + verdict.problem();
        }
        return verdict.matches();
    }

    /** Forgets the counts, because the same records are read again. */
    void restart() {
        records = 0;
        bytes = 0;
        matches = 0;
        skipped = 0;
    }

    String progress() {
        return "Found " + Human.count(matches) + " of " + Human.count(records, "record") + " in " + Human.bytes(bytes);
    }

    /** Reports the records that were skipped since the last report. */
    void reportSkipped(Consumer<String> remarks) {
        if (skipped > 0) {
            remarks.accept("The filter could not check " + Human.count(skipped, "record") + ". The first is "
                    + skipReason + ".");
            skipped = 0;
        }
    }

    boolean hasSkipped() {
        return skipped > 0;
    }
}

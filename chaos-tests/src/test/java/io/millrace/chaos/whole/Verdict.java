package io.millrace.chaos.whole;

import io.millrace.chaos.accounting.Ledger;
import io.millrace.chaos.accounting.LedgerChecker;
import io.millrace.chaos.accounting.Write;
import io.millrace.chaos.check.Coverage;
import io.millrace.chaos.check.Finding;
import io.millrace.chaos.check.StorageEvent;
import io.millrace.chaos.history.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects the checks of a history, and writes its summary. For one thread. */
final class Verdict {
    private final Journal journal;
    private final List<Finding> findings = new ArrayList<>();
    private final StringBuilder counts = new StringBuilder();

    Verdict(Journal journal) {
        this.journal = journal;
    }

    /** Checks the journal, in which no write may be in progress. */
    void check(String title) {
        Ledger ledger = journal.ledger();
        List<Finding> found = LedgerChecker.check(ledger);
        findings.addAll(found);
        journal.note(title + ": " + found);
        counts.append("%s, at %d s: %d findings\n".formatted(title, ledger.end() / 1000, found.size()));
        ledger.writes().stream()
                .collect(Collectors.groupingBy(Write::stream, TreeMap::new, Collectors.toList()))
                .forEach((stream, writes) -> {
                    counts.append("  %s: %d acknowledged, %d aborted, %d unknown, %d sent twice\n"
                            .formatted(
                                    stream,
                                    count(writes, Outcome.OK),
                                    count(writes, Outcome.FAIL),
                                    count(writes, Outcome.INFO),
                                    writes.stream()
                                            .filter(write -> write.sends() > 1)
                                            .count()));
                    ledger.outputs().stream()
                            .filter(output -> output.stream().equals(stream))
                            .forEach(output -> counts.append("    %8d in %s\n"
                                    .formatted(output.sightings().size(), output.name())));
                });
    }

    /** Checks what the servers have done to their files. This history damages none. */
    void check(Coverage coverage, Set<StorageEvent> wanted) {
        findings.addAll(coverage.findings(wanted, false));
        counts.append("Covered: ").append(coverage).append('\n');
    }

    private static long count(List<Write> writes, Outcome outcome) {
        return writes.stream().filter(write -> write.outcome() == outcome).count();
    }

    List<Finding> findings() {
        return Stream.concat(journal.failures().stream(), findings.stream()).toList();
    }

    String summary(String name) {
        return "History %s: %d s\nEvents: %s\nFindings: %s\n%s"
                .formatted(name, journal.now() / 1000, journal.events(), findings(), counts);
    }
}

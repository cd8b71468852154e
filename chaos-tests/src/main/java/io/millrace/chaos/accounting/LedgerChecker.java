package io.millrace.chaos.accounting;

import io.millrace.chaos.check.Finding;
import io.millrace.chaos.history.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Compares each output with the writes and with its own guarantees. */
public final class LedgerChecker {
    /** The controller reports a stall after two minutes, and measures twice a minute. This leaves it another minute. */
    public static final Duration MAX_SILENCE = Duration.ofMinutes(4);

    private static final int EXAMPLES = 3;

    private final Ledger ledger;
    private final Fates fates;
    private final long restored;
    private final Map<Integer, Write> writes = new LinkedHashMap<>();
    private final Map<Integer, Integer> positionCounts = new HashMap<>();
    private final Map<Integer, Integer> storedCopies = new HashMap<>();
    private final Map<List<String>, Integer> occupants = new HashMap<>();
    private final Map<Finding, List<Object>> violations = new LinkedHashMap<>();

    private LedgerChecker(Ledger ledger) {
        this.ledger = ledger;
        fates = new Fates(ledger);
        restored = ledger.restore().map(Restore::time).orElse(0L);
    }

    /** Returns one finding for each output and each rule that it breaks. Thread-safe. */
    public static List<Finding> check(Ledger ledger) {
        return new LedgerChecker(ledger).findings();
    }

    private List<Finding> findings() {
        for (Write write : ledger.writes().stream()
                .sorted(Comparator.comparingInt(Write::id).reversed())
                .toList()) {
            writes.put(write.id(), write);
        }
        ledger.outputs().stream()
                .filter(output -> output.promises(Guarantee.REFERENCE))
                .forEach(this::countCopies);
        writes.values().forEach(write -> checkPosition("acknowledgments", write, write.position()));
        for (Output output : ledger.outputs()) {
            Map<Integer, Long> arrivals = checkSightings(output);
            if (output.promises(Guarantee.COMPLETE)) {
                checkArrivals(output, arrivals);
            }
        }
        List<Finding> findings = new ArrayList<>();
        violations.forEach((rule, cases) -> findings.add(new Finding(
                rule.kind(),
                cases.size() + " in " + rule.detail() + ", such as "
                        + cases.subList(0, Math.min(EXAMPLES, cases.size())))));
        return findings;
    }

    /** A record that the stream has twice is the fault of the write, or no fault at all, but not that of the outputs that show both. */
    private void countCopies(Output stream) {
        Map<Integer, String> first = new HashMap<>();
        Map<Integer, Set<String>> others = new TreeMap<>();
        for (Sighting sighting : stream.sightings()) {
            if (!first.computeIfAbsent(sighting.id(), id -> sighting.position()).equals(sighting.position())) {
                others.computeIfAbsent(sighting.id(), id -> new HashSet<>()).add(sighting.position());
            }
        }
        others.forEach((id, positions) -> {
            int copies = 1 + positions.size();
            storedCopies.put(id, copies);
            Write write = writes.get(id);
            if (write != null && copies > write.sends()) {
                add("stored-twice", stream.name(), write);
            }
        });
    }

    private int copiesOf(Write write) {
        return Math.max(write.sends(), storedCopies.getOrDefault(write.id(), 1));
    }

    /** Returns when each record first appeared. */
    private Map<Integer, Long> checkSightings(Output output) {
        Map<Integer, Long> arrivals = new HashMap<>();
        Map<Integer, Integer> repetitions = new HashMap<>();
        Map<String, Integer> newest = new HashMap<>();
        for (Sighting sighting : output.sightings()) {
            Write write = writes.get(sighting.id());
            if (write == null || !write.stream().equals(output.stream()) || write.checksum() != sighting.checksum()) {
                add("corrupt", output.name(), sighting);
                continue;
            }
            checkPosition(output.name(), write, sighting.position());
            if (isRewound(output, sighting)) {
                continue;
            }
            Fates.Fate fate = fates.of(write, output);
            if (fate == Fates.Fate.ABORTED) {
                add("aborted", output.name(), write);
            } else if (fate == Fates.Fate.ABSENT && sighting.time() >= restored) {
                add("phantom", output.name(), write);
            }
            if (arrivals.putIfAbsent(write.id(), sighting.time()) != null) {
                if (output.promises(Guarantee.UNIQUE)
                        && repetitions.merge(write.id(), 1, Integer::sum) >= copiesOf(write)) {
                    add("duplicate", output.name(), write);
                }
            } else if (output.promises(Guarantee.ORDERED)
                    && write.outcome() == Outcome.OK
                    && newest.merge(write.key(), write.id(), Math::max) > write.id()) {
                add("reordered", output.name(), write);
            }
        }
        return arrivals;
    }

    /** A backup cannot know of later progress, so the restored cluster must deliver those records again. */
    private boolean isRewound(Output output, Sighting sighting) {
        return !output.promises(Guarantee.SURVIVES_RESTORE)
                && ledger.restore()
                        .filter(restore -> sighting.time() > restore.backupEnded() && sighting.time() < restore.time())
                        .isPresent();
    }

    private void checkPosition(String source, Write write, String position) {
        if (position.isEmpty()) {
            return;
        }
        Integer occupant = occupants.putIfAbsent(List.of(write.stream(), position), write.id());
        if (occupant == null
                ? positionCounts.merge(write.id(), 1, Integer::sum) > copiesOf(write)
                : occupant != write.id()) {
            add("misplaced", source, write);
        }
    }

    /** Visits the newest write first, so that it knows which records of a compacted stream were superseded. */
    private void checkArrivals(Output output, Map<Integer, Long> arrivals) {
        Map<String, Long> superseded = new HashMap<>();
        for (Write write : writes.values()) {
            if (!write.stream().equals(output.stream())) {
                continue;
            }
            long arrival = arrivals.getOrDefault(write.id(), Long.MAX_VALUE);
            if (ledger.compacted().contains(write.stream())) {
                arrival = superseded.merge(write.key(), arrival, Math::min);
            }
            if (write.ended() > output.cutoff() || fates.of(write, output) != Fates.Fate.STORED) {
                continue;
            }
            if (arrival == Long.MAX_VALUE) {
                add("lost", output.name(), write);
            }
            long due = Math.max(write.ended(), Math.max(output.opened(), restored));
            if (isSilent(output, due, Math.min(arrival, ledger.end()))) {
                add("silent-stall", output.name(), write);
            }
        }
    }

    private static boolean isSilent(Output output, long from, long to) {
        long deadline = from + MAX_SILENCE.toMillis();
        for (long report : output.reports()) {
            if (deadline >= to || report > deadline) {
                break;
            }
            deadline = Math.max(deadline, report + MAX_SILENCE.toMillis());
        }
        return deadline < to;
    }

    private void add(String kind, String source, Object example) {
        violations
                .computeIfAbsent(new Finding(kind, source), any -> new ArrayList<>())
                .add(example);
    }
}

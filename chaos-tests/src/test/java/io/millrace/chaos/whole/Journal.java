package io.millrace.chaos.whole;

import io.millrace.chaos.accounting.Guarantee;
import io.millrace.chaos.accounting.Ledger;
import io.millrace.chaos.accounting.Restore;
import io.millrace.chaos.accounting.Write;
import io.millrace.chaos.check.Finding;
import io.millrace.chaos.history.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/** Collects the writes, outputs and events of a history. Thread-safe. */
final class Journal {
    private final long start = System.nanoTime();
    private final Path log;
    private final List<Write> writes = new ArrayList<>();
    private final Map<String, Tap> taps = new LinkedHashMap<>();
    private final Map<String, Integer> events = new TreeMap<>();
    private final List<Finding> failures = new ArrayList<>();
    private Optional<Restore> restore = Optional.empty();
    private int lastId;

    Journal(Path directory) {
        log = directory.resolve("events.log");
    }

    long now() {
        return Duration.ofNanos(System.nanoTime() - start).toMillis();
    }

    synchronized Draft draft(String stream, String key) {
        return new Draft(++lastId, stream, key, now());
    }

    void wrote(Draft draft, int unit, Outcome outcome, String position) {
        wrote(draft, unit, 1, outcome, position);
    }

    synchronized void wrote(Draft draft, int unit, int sends, Outcome outcome, String position) {
        writes.add(new Write(
                draft.id(),
                unit,
                draft.stream(),
                draft.key(),
                draft.json().hashCode(),
                sends,
                position,
                outcome,
                draft.began(),
                now()));
    }

    /** Returns the writes that began at or after the given time and have been acknowledged. */
    synchronized List<Write> acknowledgedSince(long time) {
        return writes.stream()
                .filter(write -> write.outcome() == Outcome.OK && write.began() >= time)
                .toList();
    }

    /** Returns the output with this name, which is created at the first call. */
    synchronized Tap tap(String reader, String stream, Guarantee... guarantees) {
        return taps.computeIfAbsent(
                reader + " of " + stream, name -> new Tap(name, stream, Set.of(guarantees), this::now));
    }

    synchronized List<Tap> taps() {
        return List.copyOf(taps.values());
    }

    /** Drops the outputs that do not continue in a restored cluster. */
    synchronized void restored(long backupBegan, long backupEnded) {
        restore = Optional.of(new Restore(backupBegan, backupEnded, now()));
        taps.values().removeIf(tap -> !tap.continuesAfterRestore());
    }

    /** Returns when the current cluster began. */
    synchronized long clusterBegan() {
        return restore.map(Restore::time).orElse(0L);
    }

    synchronized Ledger ledger() {
        return new Ledger(
                List.copyOf(writes),
                Set.of(Streams.BALANCES),
                taps.values().stream().map(Tap::output).toList(),
                restore,
                now());
    }

    /** Notes a fault or an operation for the summary. */
    synchronized void count(String event, String detail) {
        events.merge(event, 1, Integer::sum);
        note("== " + event + " " + detail);
    }

    synchronized Map<String, Integer> events() {
        return new TreeMap<>(events);
    }

    /** Notes an error that fails the history. */
    synchronized void fail(String where, Throwable cause) {
        cause.printStackTrace();
        failures.add(new Finding("error", where + ": " + cause));
        note("FAILED " + where + ": " + cause);
    }

    synchronized List<Finding> failures() {
        return List.copyOf(failures);
    }

    synchronized void note(String text) {
        String line = Instant.now().truncatedTo(ChronoUnit.SECONDS) + " " + now() + " " + text + "\n";
        try {
            Files.writeString(log, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

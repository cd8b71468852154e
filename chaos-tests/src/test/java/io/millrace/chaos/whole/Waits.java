package io.millrace.chaos.whole;

import io.millrace.chaos.accounting.LedgerChecker;
import io.millrace.chaos.accounting.Write;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.Await;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Waits for conditions in a cluster whose calls may fail, and notes in the journal what takes long. Thread-safe. */
final class Waits {
    /** It exceeds the longest silence, so that the checker can tell a silent stall from a reported one. */
    static final Duration LIMIT = LedgerChecker.MAX_SILENCE.plusMinutes(1);

    private static final Duration POLL = Duration.ofMillis(500);
    private static final long NOTE_MILLIS = 15_000;

    private final Journal journal;

    Waits(Journal journal) {
        this.journal = journal;
    }

    /** Waits until nothing stands in the way. A failed call counts as an obstacle. */
    void untilNone(String what, Supplier<List<?>> obstacles) {
        untilNone(what, LIMIT, obstacles);
    }

    private void untilNone(String what, Duration limit, Supplier<List<?>> obstacles) {
        AtomicReference<List<?>> last = new AtomicReference<>(List.of());
        AtomicLong noted = new AtomicLong(journal.now());
        Await.until(
                what,
                limit,
                POLL,
                () -> {
                    try {
                        last.set(obstacles.get());
                    } catch (MillraceException | UncheckedIOException e) {
                        last.set(List.of(e));
                    }
                    if (!last.get().isEmpty() && journal.now() - noted.get() > NOTE_MILLIS) {
                        noted.set(journal.now());
                        journal.note("Waiting until " + what + ": " + last);
                    }
                    return last.get().isEmpty();
                },
                last::toString);
    }

    void until(String what, BooleanSupplier condition) {
        until(what, LIMIT, condition);
    }

    void until(String what, Duration limit, BooleanSupplier condition) {
        untilNone(what, limit, () -> condition.getAsBoolean() ? List.of() : List.of("not yet"));
    }

    /** Repeats an idempotent call until the cluster accepts it. */
    void accepted(String what, Runnable call) {
        until(what, () -> {
            call.run();
            return true;
        });
    }

    /** Creates something, which an attempt with an unknown outcome may already have done. */
    void create(String name, Runnable call) {
        accepted(name + " is created", () -> {
            try {
                call.run();
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.RESOURCE_IN_USE) {
                    throw e;
                }
                journal.note(e.toString());
            }
        });
    }

    /** Waits until every stream has accepted a new record. */
    void forWrites() {
        long since = journal.now();
        untilNone("all writers make progress", () -> {
            List<String> idle = new ArrayList<>(Streams.ALL);
            idle.add(Streams.JOBS);
            journal.acknowledgedSince(since).forEach(write -> idle.remove(write.stream()));
            return idle;
        });
    }

    /** Waits until every output has what was acknowledged before this call, and returns that time. */
    long forOutputs() {
        // Further writes may still end in the current millisecond.
        long time = journal.now() - 1;
        List<Tap> lagging = new ArrayList<>(journal.taps());
        untilNone("all outputs have caught up", () -> {
            List<Write> acknowledged = journal.acknowledgedSince(journal.clusterBegan());
            lagging.removeIf(tap -> !tap.lags(acknowledged, time));
            return journal.now() - time < NOTE_MILLIS / 2
                    ? lagging
                    : lagging.stream().map(Tap::inquire).toList();
        });
        return time;
    }
}

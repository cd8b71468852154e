package io.millrace.chaos.crash;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Notes how the {@link Promises} change along a trace. A promise is noted after its acknowledgment, and is withdrawn before
 * the request that may break it, so a delay of the test can only make the check weaker. Thread-safe.
 */
final class Ledger {
    private final Promises initial;
    private final LongSupplier position;
    private final List<Change> changes = new ArrayList<>();
    private final List<Long> milestones = new ArrayList<>();

    private record Change(long position, Consumer<Promises> edit) {}

    /** @param position the current length of the trace */
    Ledger(Promises initial, LongSupplier position) {
        this.initial = initial.copy();
        this.position = position;
    }

    /** Returns a ledger for a server that is not traced. */
    static Ledger untraced(Promises initial) {
        return new Ledger(initial, () -> 0);
    }

    synchronized void note(Consumer<Promises> edit) {
        changes.add(new Change(position.getAsLong(), edit));
    }

    /** Notes the success of a command. The power always fails at this point too. */
    synchronized void milestone(Consumer<Promises> edit) {
        note(edit);
        milestones.add(changes.get(changes.size() - 1).position());
    }

    synchronized List<Long> milestones() {
        return List.copyOf(milestones);
    }

    /** Returns what must hold if the trace ends at a position. */
    synchronized Promises at(long end) {
        Promises promises = initial.copy();
        changes.stream()
                .filter(change -> change.position() <= end)
                .forEach(change -> change.edit().accept(promises));
        return promises;
    }

    Promises latest() {
        return at(Long.MAX_VALUE);
    }
}

package io.millrace.chaos.check;

import io.millrace.chaos.history.History;
import io.millrace.chaos.history.Op;
import java.util.Comparator;
import java.util.List;

/** Finds times in which writers got no acknowledgment for long although the cluster called itself healthy. */
public final class StatusChecker implements Checker {
    private static final long MAX_OUTAGE_MICROS = 30_000_000;

    @Override
    public List<Finding> check(History history) {
        long writersEnd = history.sends().mapToLong(Op::toMicros).max().orElse(-1);
        List<Op> events = history.ops().stream()
                .filter(op -> op.toMicros() <= writersEnd)
                .filter(op -> op.function().equals(Op.STATUS) || (op.isSend() && op.isOk()))
                .sorted(Comparator.comparingLong(Op::toMicros))
                .toList();
        // Healthy times add up until a write succeeds, so a status that flickers does not hide an outage.
        long unnoticed = 0;
        long previous = 0;
        long acknowledged = 0;
        boolean healthy = false;
        for (Op event : events) {
            unnoticed += healthy ? event.toMicros() - previous : 0;
            previous = event.toMicros();
            if (unnoticed >= MAX_OUTAGE_MICROS) {
                return List.of(new Finding(
                        "unnoticed-outage",
                        "no write succeeded after second " + acknowledged / 1_000_000
                                + ", but the status was healthy for " + unnoticed / 1_000_000 + " s"));
            }
            if (event.isSend()) {
                unnoticed = 0;
                acknowledged = event.toMicros();
            } else {
                healthy = event.isOk();
            }
        }
        return List.of();
    }
}

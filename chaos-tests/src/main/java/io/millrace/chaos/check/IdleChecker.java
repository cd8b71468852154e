package io.millrace.chaos.check;

import io.millrace.chaos.history.History;
import io.millrace.chaos.history.Op;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * Finds members of a group that got nothing for long, although records were written and the cluster called itself healthy. The other checks
 * miss that if the member recovers, or if another one takes over. The finding names what the member was waiting for.
 */
public final class IdleChecker implements Checker {
    /** Twice the default session, for which a member whose departure was lost keeps its partitions. */
    private static final long MAX_IDLE_SECONDS = 90;

    private static final long SECOND = 1_000_000;

    @Override
    public List<Finding> check(History history) {
        Set<Long> written = history.sends()
                .filter(Op::isOk)
                .map(send -> send.toMicros() / SECOND)
                .collect(Collectors.toSet());
        Set<Long> working = history.ops().stream()
                .filter(op -> op.function().equals(Op.STATUS) && op.isOk())
                .map(status -> status.toMicros() / SECOND)
                .filter(written::contains)
                .collect(Collectors.toSet());
        Map<String, Finding> findings = new LinkedHashMap<>();
        for (Op op : history.ops()) {
            if (op.function().equals(Op.IDLE) && secondsOf(op, history, working) >= MAX_IDLE_SECONDS) {
                String since = op.process() + " got nothing after second " + op.fromMicros() / SECOND;
                findings.put(
                        since,
                        new Finding("idle-member", since + ", for " + op.micros() / SECOND + " s: " + op.note()));
            }
        }
        return List.copyOf(findings.values());
    }

    /** Counts from the last beginning or end of a fault, because a new coordinator starts the sessions anew. */
    private static long secondsOf(Op idle, History history, Set<Long> working) {
        long from = history.faults()
                .mapToLong(Op::toMicros)
                .filter(time -> time <= idle.toMicros())
                .reduce(idle.fromMicros(), Math::max);
        return LongStream.range(from / SECOND, idle.toMicros() / SECOND)
                .filter(working::contains)
                .count();
    }
}

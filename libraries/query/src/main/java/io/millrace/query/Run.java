package io.millrace.query;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One run of a query on one document. One thread. */
final class Run {

    final Budget budget;

    /** What {@code now} gives, in seconds since 1970. */
    final double now;

    /** Whether binary fractions are printed as Java does. */
    final boolean legacyNumbers;

    private final Map<List<String>, Regex> expressions = new HashMap<>();

    Run(Budget budget, double now, boolean legacyNumbers) {
        this.budget = budget;
        this.now = now;
        this.legacyNumbers = legacyNumbers;
    }

    /** Each is compiled once in a run. A cache across runs would make the cost of one depend on those before. */
    Regex regex(String pattern, String flags) {
        budget.scan(pattern);
        budget.scan(flags);
        return expressions.computeIfAbsent(
                List.of(pattern, flags), key -> new RegexCompiler(pattern, flags, budget).compile());
    }
}

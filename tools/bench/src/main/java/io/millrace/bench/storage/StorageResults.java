package io.millrace.bench.storage;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.cli.terminal.Table;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The counts of a run, and their limits. */
final class StorageResults {
    private final List<Count> counts = new ArrayList<>();

    /**
     * One count.
     *
     * @param storedBytes the live records of each server at the time
     * @param base what the job had to handle, in MB
     * @param limit infinite for a count that only informs
     */
    record Count(String job, String kind, long storedBytes, double base, double measured, double limit) {
        /** A count of zero means that nothing was measured. */
        boolean isMissed() {
            return Double.isFinite(limit) && !(measured > 0 && measured <= limit);
        }

        private String verdict() {
            if (Double.isInfinite(limit)) {
                return "-";
            }
            return isMissed() ? "MISSED" : "ok";
        }

        String summary() {
            return job + ", " + kind + ": " + number(measured)
                    + (Double.isFinite(limit) ? " of at most " + number(limit) : "");
        }
    }

    void add(Count count) {
        counts.add(count);
    }

    long missed() {
        return counts.stream().filter(Count::isMissed).count();
    }

    List<String> table() {
        Table table = Table.of("JOB", "KIND", "STORED MB", "JOB MB", "MEASURED", "LIMIT", "RESULT");
        counts.forEach(count -> table.row(
                count.job(),
                count.kind(),
                String.valueOf(count.storedBytes() / 1_000_000),
                number(count.base()),
                number(count.measured()),
                number(count.limit()),
                count.verdict()));
        return table.lines();
    }

    String json(boolean complete) {
        ObjectNode json = new ObjectMapper()
                .createObjectNode()
                .put("bench", "storage")
                .put("complete", complete)
                .put("missed", missed());
        ArrayNode rows = json.putArray("counts");
        counts.forEach(count -> rows.addObject()
                .put("job", count.job())
                .put("kind", count.kind())
                .put("stored_mb", count.storedBytes() / 1_000_000)
                .put("job_mb", count.base())
                .put("measured", count.measured())
                .put("limit", Double.isFinite(count.limit()) ? (Double) count.limit() : null)
                .put("missed", count.isMissed()));
        return json.toString();
    }

    private static String number(double value) {
        return Double.isFinite(value) ? String.format(Locale.ROOT, "%.1f", value) : "-";
    }
}

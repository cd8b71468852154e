package io.millrace.sql;

import java.time.Duration;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.Gauge;
import org.apache.flink.metrics.Metric;
import org.apache.flink.metrics.MetricConfig;
import org.apache.flink.metrics.MetricGroup;
import org.apache.flink.metrics.reporter.MetricReporter;
import org.apache.flink.metrics.reporter.Scheduled;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Condenses the metrics of Flink's tasks to those of the whole query, and judges its health. Thread-safe. */
final class QueryMetrics implements MetricReporter, Scheduled {
    private static final Logger LOG = LoggerFactory.getLogger(QueryMetrics.class);
    private static final Duration MAX_STALL = Duration.ofMinutes(1);
    private static final String SOURCE = "Source: ";
    private static final String READ = "numRecordsIn";

    /** A window join counts each of its sides. */
    private static final List<String> LATE =
            List.of("numLateRecordsDropped", "leftNumLateRecordsDropped", "rightNumLateRecordsDropped");

    private static final String LAG = "millisBehindLatest";
    private static final String SILENCE = "millisSinceLastRead";
    private static final String CHECKPOINTS = "numberOfCompletedCheckpoints";
    private static final String CHECKPOINT_TIME = "lastCheckpointCompletedTimestamp";
    private static final String CHECKPOINT_SIZE = "lastCheckpointFullSize";

    private static final List<Total> TOTALS = List.of(
            new Total("records_read", "Records read from streams", READ),
            new Total("records_written", "Records prepared for streams", "numRecordsSend"),
            new Total("records_skipped", "Bad records that were skipped", "numRecordsInErrors", "numRecordsOutErrors"),
            new Total("records_late", "Rows dropped because their window had closed", LATE),
            new Total("records_expired", "Records that expired unread", "numRecordsExpired"),
            new Total("checkpoints", "Completed checkpoints", CHECKPOINTS),
            new Total("checkpoint_failures", "Failed checkpoints", "numberOfFailedCheckpoints"),
            new Total("restarts", "Restarts after the failure of a task", "numRestarts"));
    private static final Set<String> GAUGES = Set.of(LAG, SILENCE, CHECKPOINT_TIME, CHECKPOINT_SIZE);

    private final LongSupplier wallMillis;
    private final long startMillis;
    private final Map<Metric, Origin> running = new IdentityHashMap<>();
    /** The counts of tasks that have ended, so that totals do not fall when a task restarts. */
    private final Map<String, Long> ended = new HashMap<>();

    private long reportedLateRows;

    private record Origin(String name, String operator) {}

    private record Total(String name, String help, List<String> parts) {
        Total(String name, String help, String... parts) {
            this(name, help, List.of(parts));
        }
    }

    QueryMetrics(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
        startMillis = wallMillis.getAsLong();
    }

    @Override
    public synchronized void notifyOfAddedMetric(Metric metric, String name, MetricGroup group) {
        String operator = group.getAllVariables().getOrDefault("<operator_name>", "");
        boolean isWanted = name.equals(READ)
                ? operator.startsWith(SOURCE)
                : GAUGES.contains(name) || TOTALS.stream().anyMatch(total -> total.parts.contains(name));
        if (isWanted) {
            running.put(metric, new Origin(name, operator));
        }
    }

    @Override
    public synchronized void notifyOfRemovedMetric(Metric metric, String name, MetricGroup group) {
        Origin origin = running.remove(metric);
        if (origin != null && !GAUGES.contains(origin.name)) {
            ended.merge(origin.name, value(metric), Long::sum);
        }
    }

    private static long value(Metric metric) {
        if (metric instanceof Counter counter) {
            return counter.getCount();
        }
        return metric instanceof Gauge<?> gauge && gauge.getValue() instanceof Number number ? number.longValue() : 0;
    }

    private LongStream values(String name) {
        return running.entrySet().stream()
                .filter(entry -> entry.getValue().name.equals(name))
                .mapToLong(entry -> value(entry.getKey()));
    }

    /** Returns how many rows all jobs so far have dropped because their window had closed. */
    synchronized long lateRows() {
        return sum(LATE);
    }

    private long sum(List<String> names) {
        return names.stream()
                .mapToLong(name -> values(name).sum() + ended.getOrDefault(name, 0L))
                .sum();
    }

    /** Flink calls this every ten seconds. */
    @Override
    public synchronized void report() {
        long late = lateRows();
        if (late > reportedLateRows) {
            LOG.warn("Dropped {} rows that arrived after their window had closed", late - reportedLateRows);
            reportedLateRows = late;
        }
    }

    private long checkpointAgeMillis() {
        return Math.max(0, wallMillis.getAsLong() - values(CHECKPOINT_TIME).reduce(startMillis, Math::max));
    }

    /** Checkpoints keep completing while a source cannot reach the servers, so they alone do not prove progress. */
    private long silenceMillis() {
        return values(SILENCE).max().orElse(0);
    }

    /** Returns why the query is not making progress, or empty if it is. */
    synchronized Optional<String> problem() {
        if (values(CHECKPOINTS).sum() == 0) {
            return Optional.of("the query has not completed a checkpoint yet");
        }
        if (checkpointAgeMillis() > MAX_STALL.toMillis()) {
            return Optional.of("the last checkpoint completed " + checkpointAgeMillis() / 1000 + " s ago");
        }
        return silenceMillis() > MAX_STALL.toMillis()
                ? Optional.of("a source has not heard from its stream for " + silenceMillis() / 1000 + " s")
                : Optional.empty();
    }

    /** Returns the metrics in Prometheus's text format. */
    synchronized String page() {
        StringBuilder page = new StringBuilder();
        for (Total total : TOTALS) {
            family(page, total.name + "_total", "counter", total.help, Map.of("", sum(total.parts)));
        }
        Map<String, Double> lags = new TreeMap<>();
        running.forEach((metric, origin) -> {
            if (origin.name.equals(LAG)) {
                // The names of streams need no escaping.
                lags.merge(
                        "{stream=\"" + origin.operator.replace(SOURCE, "") + "\"}", value(metric) / 1000.0, Math::max);
            }
        });
        family(page, "lag_seconds", "gauge", "How far the slowest shard is behind", lags);
        gauge(
                page,
                "stalled_seconds",
                "Time since the last checkpoint, or since a source last heard from its stream",
                Math.max(checkpointAgeMillis(), silenceMillis()) / 1000.0);
        gauge(
                page,
                "state_bytes",
                "Size of the last checkpoint",
                values(CHECKPOINT_SIZE).reduce(0, Math::max));
        Runtime runtime = Runtime.getRuntime();
        gauge(
                page,
                "heap_used_ratio",
                "Share of the maximum heap that is in use",
                (double) (runtime.totalMemory() - runtime.freeMemory()) / runtime.maxMemory());
        return page.toString();
    }

    private static void gauge(StringBuilder page, String name, String help, Number value) {
        family(page, name, "gauge", help, Map.of("", value));
    }

    private static void family(
            StringBuilder page, String suffix, String type, String help, Map<String, ? extends Number> byLabels) {
        String name = "millrace_sql_" + suffix;
        page.append("# HELP " + name + " " + help + "\n# TYPE " + name + " " + type + "\n");
        byLabels.forEach((labels, value) -> page.append(name + labels + " " + value + "\n"));
    }

    @Override
    public void open(MetricConfig settings) {}

    @Override
    public void close() {}
}

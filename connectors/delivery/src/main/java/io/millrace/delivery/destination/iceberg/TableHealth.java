package io.millrace.delivery.destination.iceberg;

import com.google.common.primitives.Longs;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.QuotedText;
import io.millrace.common.error.SafeText;
import io.millrace.proto.api.v1.TableReport;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.SnapshotParser;
import org.apache.iceberg.SnapshotSummary;
import org.apache.iceberg.TableMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a server knows about the files of a table, and about the limits that it approaches. Thread-safe. */
final class TableHealth {

    private static final Logger LOG = LoggerFactory.getLogger(TableHealth.class);

    /** Three quarters of the rows for which a primary key is designed. */
    private static final long MANY_ROWS = 15_000_000;

    /** A short freshness alone is no reason for a warning. */
    private static final Duration MIN_SLOW_LOOKUP = Duration.ofSeconds(10);

    private static final String ADVICE =
            "; each commit scans the keys of the table, so lengthen --freshness, or append the changes without --primary-key";

    private final String table;
    private final boolean isKeyed;
    private final Duration slowLookup;

    private @Nullable Snapshot snapshot;
    private boolean wantsCompaction = true;
    private Duration lookup = Duration.ZERO;
    private String failure = "";
    private boolean hasWarned;

    TableHealth(String table, boolean isKeyed, Duration freshness) {
        this.table = table;
        this.isKeyed = isKeyed;
        slowLookup = Collections.max(List.of(MIN_SLOW_LOOKUP, freshness.dividedBy(2)));
    }

    synchronized void saw(TableMetadata version) {
        Snapshot current = version.currentSnapshot();
        // A copy, because a snapshot keeps its manifests in memory once it has read them.
        snapshot = current == null ? null : SnapshotParser.fromJson(SnapshotParser.toJson(current));
        wantsCompaction = Compaction.isOn(version);
    }

    /** Returns false if the last version that this server has seen does not want it. */
    synchronized boolean wantsCompaction() {
        return wantsCompaction;
    }

    synchronized void lookedUp(Duration time) {
        lookup = time;
        String warning = warning();
        if (!hasWarned && !warning.isEmpty()) {
            hasWarned = true;
            LOG.warn("The {} is getting too large for its primary key: {}", table, warning);
        }
    }

    synchronized void compacted() {
        failure = "";
    }

    synchronized void compactionFailed(String reason) {
        if (failure.isEmpty()) {
            LOG.warn("The files of {} cannot be merged now: {}", table, SafeText.of(reason));
        }
        failure = QuotedText.shortened(reason, Deliveries.MAX_REASON / 2);
    }

    /** Returns empty until a snapshot has been seen. */
    synchronized Optional<TableReport> report() {
        return Optional.ofNullable(snapshot)
                .map(it -> TableReport.newBuilder()
                        .setSequenceNumber(it.sequenceNumber())
                        .setDataFiles(total(SnapshotSummary.TOTAL_DATA_FILES_PROP))
                        .setDeleteFiles(total(SnapshotSummary.TOTAL_DELETE_FILES_PROP))
                        .setCompactionFailure(failure)
                        .setWarning(warning())
                        .build());
    }

    private String warning() {
        long rows = total(SnapshotSummary.TOTAL_RECORDS_PROP);
        if (lookup.compareTo(slowLookup) > 0) {
            return "the last commit took " + lookup.toSeconds() + " seconds to find its rows" + ADVICE;
        }
        return isKeyed && rows >= MANY_ROWS
                ? "the table's files have " + rows + " rows, and a primary key suits about 20 million" + ADVICE
                : "";
    }

    private long total(String name) {
        Map<String, String> summary = snapshot == null ? null : snapshot.summary();
        return summary == null ? 0 : Objects.requireNonNullElse(Longs.tryParse(summary.getOrDefault(name, "")), 0L);
    }
}

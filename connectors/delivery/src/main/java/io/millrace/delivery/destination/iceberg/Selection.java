package io.millrace.delivery.destination.iceberg;

import io.millrace.delivery.destination.TableSink.Entry;
import io.millrace.delivery.destination.TableSink.Segment;
import io.millrace.delivery.parquet.TableRows;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.apache.iceberg.TableMetadata;

/** The records of a batch that one version of a table does not have, as far as they fit into one commit. Pure. */
final class Selection {

    /** A batch with more partitions takes several commits. */
    private static final int MAX_FILES = 500;

    private final PartitionedRows rows;
    private final List<Entry> accepted = new ArrayList<>();
    private final Map<String, ShardProgress> ends = new HashMap<>();
    private final int maxRecords;
    private int records;

    Selection(TableMetadata base, Progress progress, TableRows format, List<Segment> segments, int maxRecords) {
        this.maxRecords = maxRecords;
        rows = new PartitionedRows(base, format);
        for (Segment segment : segments) {
            // A server that has lost and regained a shard can have two segments of it.
            String shardId = segment.last().shardId();
            ShardProgress shard = Objects.requireNonNullElseGet(ends.get(shardId), () -> progress.of(shardId));
            Predicate<Position> delivered = progress.delivered(segment.last()).or(shard::contains);
            if (!isFull() && !delivered.test(Position.of(segment.last()))) {
                add(segment, delivered, shard);
                ends.put(shardId, shard);
            }
        }
    }

    private boolean isFull() {
        return rows.partitionCount() >= MAX_FILES || records >= maxRecords;
    }

    /** Adds whole records to the rows, and to the progress of their shard. */
    private void add(Segment segment, Predicate<Position> delivered, ShardProgress shard) {
        Entry previous = null;
        for (Entry entry : segment.entries()) {
            if (previous == null || !entry.sharesRecordWith(previous)) {
                if (delivered.test(Position.of(entry))) {
                    continue;
                }
                if (isFull()) {
                    return;
                }
                records++;
                shard.add(Position.of(entry), segment.restoredMillis());
            }
            rows.add(entry);
            if (!entry.isRejected()) {
                accepted.add(entry);
            }
            previous = entry;
        }
        if (!shard.contains(Position.of(segment.last()))) {
            shard.add(Position.of(segment.last()), segment.restoredMillis());
        }
    }

    PartitionedRows rows() {
        return rows;
    }

    /** Returns the rows in the order of the batch. */
    List<Entry> accepted() {
        return accepted;
    }

    /** Returns what the table has of each shard after the commit. */
    Map<String, ShardProgress> ends() {
        return ends;
    }

    int records() {
        return records;
    }
}

package io.millrace.mirror.kinesis;

import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.ShardRecords;
import io.millrace.mirror.kinesis.SourceCursor.Source;
import io.millrace.mirror.kinesis.SourceCursor.SourceRecord;
import io.millrace.mirror.migration.MigrationException;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a shard a second time, and compares the partition keys, data and order of its records with the copy's. One thread. */
final class ShardComparison {
    private final Source source;
    private final ClusterCalls calls;
    private final LayoutShard shard;
    private final String id;
    private @Nullable SourceCursor cursor;
    private long offset;
    private String last;

    /** Whether the copy's next records may have expired at the source, because the reading did not begin at a known record. */
    private boolean seeking;

    ShardComparison(Source source, ClusterCalls calls, LayoutShard shard, ShardMark mark) {
        this.source = source;
        this.calls = calls;
        this.shard = shard;
        id = new ShardId(shard.getNumber()).toString();
        offset = mark.verifiedOffset();
        last = mark.verified();
        seeking = last.isEmpty();
    }

    /** Returns the offset up to which the copy is verified. */
    long offset() {
        return offset;
    }

    /** Returns whether a step would not have to wait for the source's read limit. */
    boolean isDue() {
        return cursor == null ? source.debtNanos(id) <= 0 : cursor.isDue();
    }

    ShardMark mark(String copied, boolean incomplete, ShardMark.Schemas schemas) {
        return new ShardMark(copied, offset, last, incomplete, schemas);
    }

    /**
     * Compares one page of the source.
     *
     * @param expiringMillis the source may delete records that arrived before this time while they are read
     * @throws MigrationException if they differ
     */
    void step(ImportState state, long expiringMillis) {
        String copied = ShardMark.parse(state.getSourcePosition()).copied();
        SourceCursor reading = cursor == null ? new SourceCursor(source, id, last) : cursor;
        // The cursor is kept only if all of its page was compared.
        cursor = null;
        List<SourceRecord> page = reading.next();
        seeking |= reading.takeJump();
        ShardRecords copy = new ShardRecords(
                calls, source.stream(), shard, Math.max(offset, state.getFirstOffset()), state.getEndOffset());
        List<SourceRecord> covered = page.stream()
                .filter(original -> !SourceCursor.isAfter(original.sequenceNumber(), copied))
                .toList();
        covered.forEach(original -> find(original, copy, expiringMillis));
        if (covered.size() < page.size() || reading.isCaughtUp() || last.equals(copied)) {
            for (ShardRecords.Entry rest = copy.next(); rest != null; rest = copy.next()) {
                if (!seeking && rest.arrivalMillis() >= expiringMillis) {
                    throw differs("The record at offset " + rest.offset(), "exists only in the copy");
                }
            }
            offset = state.getEndOffset();
            last = copied;
        }
        cursor = covered.size() == page.size() && !reading.hasEnded() ? reading : null;
    }

    private void find(SourceRecord original, ShardRecords copy, long expiringMillis) {
        ByteBuffer data = ByteBuffer.wrap(original.data());
        for (ShardRecords.Entry next = copy.next(); next != null; next = copy.next()) {
            boolean expiring = next.arrivalMillis() < expiringMillis;
            if (next.stored().data().equals(data)
                    && next.stored().partitionKey().equals(original.partitionKey())
                    && !(expiring && next.arrivalMillis() < original.arrivalMillis())) {
                offset = next.offset() + 1;
                last = original.sequenceNumber();
                seeking = false;
                return;
            }
            if (!seeking && !expiring) {
                break;
            }
        }
        throw differs("The record " + original.sequenceNumber(), "is missing or different in the copy");
    }

    /** Throws if the copy's own retention has deleted records that the source still has. */
    void requireBeginning(ImportState state) {
        if (state.getFirstOffset() == 0) {
            return;
        }
        ShardRecords.Entry first =
                new ShardRecords(calls, source.stream(), shard, state.getFirstOffset(), state.getEndOffset()).peek();
        SourceCursor.oldest(source, id)
                .filter(oldest -> !SourceCursor.isAfter(
                        oldest.sequenceNumber(),
                        ShardMark.parse(state.getSourcePosition()).copied()))
                .filter(oldest -> first == null || oldest.arrivalMillis() < first.arrivalMillis())
                .ifPresent(oldest -> {
                    throw differs(
                            "The record " + oldest.sequenceNumber(), "has expired in the copy, but not at the source");
                });
    }

    private MigrationException differs(String record, String how) {
        return new MigrationException(record + " of " + id + " " + how + ". " + MirrorStreams.KEEP_THE_COPY);
    }
}

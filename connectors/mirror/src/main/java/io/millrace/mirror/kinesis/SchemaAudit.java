package io.millrace.mirror.kinesis;

import io.millrace.common.record.KplAggregate;
import io.millrace.formats.record.Framing;
import io.millrace.mirror.ShardRecords;
import io.millrace.mirror.kinesis.ShardMark.Schemas;
import io.millrace.mirror.kinesis.SourceCursor.SourceRecord;
import io.millrace.proto.api.v1.ImportState;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongFunction;

/**
 * Finds the IDs of Glue's schemas in the records of one shard. New records are examined before they are stored, and the shard's mark
 * keeps the result. A copy is read again only if its mark does not say that all schemas were found. One thread; calls block.
 */
final class SchemaAudit {
    private static final int STEP_RECORDS = 20_000;

    private final GlueSchemas schemas;

    /** The records before this offset have been examined. */
    private long offset;

    private boolean usesGlue;

    SchemaAudit(GlueSchemas schemas) {
        this.schemas = schemas;
    }

    /** Examines records that are about to be stored. */
    void examine(List<SourceRecord> page) {
        if (!schemas.isSkipped()) {
            page.stream().filter(SourceRecord::mayNameGlueSchema).forEach(it -> examine(ByteBuffer.wrap(it.data())));
        }
    }

    /** Notes that the examined records have got a range of offsets. */
    void stored(long from, long to) {
        offset = offset == from ? to : offset;
    }

    /** Returns what the next mark can say about the records so far. */
    Schemas result(ImportState state) {
        adopt(state);
        if (schemas.isSkipped() || offset < state.getEndOffset()) {
            return Schemas.UNCHECKED;
        }
        if (!usesGlue || !schemas.isUsed()) {
            return Schemas.UNUSED;
        }
        return schemas.isComplete() ? Schemas.FOUND : Schemas.UNCHECKED;
    }

    /**
     * Examines more of the records for which nothing vouches, and returns how many offsets remain.
     *
     * @param reader reads the copy from an offset to its end
     */
    long step(ImportState state, LongFunction<ShardRecords> reader) {
        adopt(state);
        if (schemas.isSkipped() || offset >= state.getEndOffset()) {
            return 0;
        }
        ShardRecords records = reader.apply(Math.max(offset, state.getFirstOffset()));
        for (int i = 0; i < STEP_RECORDS && offset < state.getEndOffset(); i++) {
            ShardRecords.Entry next = records.next();
            if (next != null) {
                examine(next.stored().data());
            }
            offset = next == null ? state.getEndOffset() : next.offset() + 1;
        }
        return state.getEndOffset() - offset;
    }

    private void adopt(ImportState state) {
        Schemas marked = ShardMark.parse(state.getSourcePosition()).schemas();
        if (marked != Schemas.UNCHECKED) {
            offset = Math.max(offset, state.getEndOffset());
        }
        if (marked == Schemas.FOUND) {
            usesGlue = true;
            schemas.noteUse();
        }
    }

    private void examine(ByteBuffer data) {
        note(data);
        KplAggregate.of(data).ifPresent(aggregate -> aggregate.forEach(inner -> note(inner.data())));
    }

    private void note(ByteBuffer data) {
        Optional<UUID> id = Framing.of(data).filter(Framing::isGlue).flatMap(Framing::guid);
        if (id.isPresent()) {
            usesGlue = true;
            schemas.need(id.get());
        } else if (Framing.hasFirstByteOfGlue(data)) {
            schemas.noteLookalike();
        }
    }
}

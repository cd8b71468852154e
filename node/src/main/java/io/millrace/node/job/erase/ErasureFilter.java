package io.millrace.node.job.erase;

import io.millrace.common.erasure.Verdict;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.job.rewrite.RecordFilter;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** Lets the rewrite of one shard's blocks follow the verdicts of an erasure, and notes what it finds. Not thread-safe. */
public final class ErasureFilter implements RecordFilter {
    private final BiFunction<Long, StoredRecord, Verdict> verdicts;
    private final Set<Long> erased = new HashSet<>();
    private final Set<Long> mixed = new HashSet<>();

    /** A rewrite asks two questions about each record. */
    private long lastOffset = -1;

    private Verdict last = Verdict.KEEP;

    /** @param verdicts judges the record at an offset */
    public ErasureFilter(BiFunction<Long, StoredRecord, Verdict> verdicts) {
        this.verdicts = verdicts;
    }

    @Override
    public boolean removes(long offset, StoredRecord record) {
        return verdict(offset, record).equals(Verdict.REMOVE);
    }

    @Override
    public @Nullable ByteBuffer newData(long offset, StoredRecord record) {
        return verdict(offset, record) instanceof Verdict.Edit(ByteBuffer data) ? data : null;
    }

    /** Returns the offsets of the records that it has removed or edited. */
    public Set<Long> erased() {
        return erased;
    }

    /** Returns the offsets of the records that it has kept although they may contain a key. */
    public Set<Long> mixed() {
        return mixed;
    }

    private Verdict verdict(long offset, StoredRecord record) {
        if (offset != lastOffset) {
            last = verdicts.apply(offset, record);
            lastOffset = offset;
            if (!last.equals(Verdict.KEEP)) {
                (last.equals(Verdict.MIXED) ? mixed : erased).add(offset);
            }
        }
        return last;
    }
}

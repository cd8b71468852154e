package io.millrace.client.internal.produce;

import io.millrace.client.internal.map.MapShard;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.ArrayList;
import java.util.List;

/** Blocks that were decided under the lock and whose futures end after it. Confined to one thread at a time. */
final class Completions {

    private final List<Runnable> ends = new ArrayList<>();
    private final List<Batch> stored = new ArrayList<>();
    private final List<Batch> notStored = new ArrayList<>();
    private final List<Batch> outcomeUnknown = new ArrayList<>();
    private long cost;

    void stored(Batch batch, MapShard shard, BlockVerdict verdict) {
        cost += batch.cost();
        stored.add(batch);
        ends.add(() -> batch.complete(shard, verdict.baseOffset(), verdict.arrivalMillis()));
    }

    void failed(Batch batch, MillraceException reason) {
        MillraceException failure = batch.failure(reason);
        cost += batch.cost();
        (failure.code() == ErrorCode.OUTCOME_UNKNOWN ? outcomeUnknown : notStored).add(batch);
        ends.add(() -> batch.fail(failure));
    }

    boolean isEmpty() {
        return ends.isEmpty();
    }

    /** Bytes of the buffer that become free. */
    long cost() {
        return cost;
    }

    /** Blocks that were stored. */
    List<Batch> stored() {
        return stored;
    }

    /** Records that are certainly not stored. */
    List<Draft> notStored() {
        return drafts(notStored);
    }

    /** Records that may be stored. */
    List<Draft> outcomeUnknown() {
        return drafts(outcomeUnknown);
    }

    private static List<Draft> drafts(List<Batch> blocks) {
        return blocks.stream().flatMap(block -> block.drafts().stream()).toList();
    }

    /** Ends the futures. */
    void run() {
        ends.forEach(Runnable::run);
    }
}

package io.millrace.node.store.reclaim;

import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.PackOutput;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.pack.RunBuilder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Writes one pack, whose contents are durable once this is closed. Blocks arrive shard by shard, in the order of their offsets. */
final class PackWriter implements AutoCloseable {

    /** Limits the memory of the rows. */
    private static final int MAX_RUNS = 131_072;

    private final ReclaimContext context;
    private final long maxBytes;
    private final List<Run> runs = new ArrayList<>();
    private @Nullable PackOutput out;
    private @Nullable RunBuilder run;
    private long id;
    private long position;
    private long bytes;

    PackWriter(ReclaimContext context, long maxBytes) {
        this.context = context;
        this.maxBytes = maxBytes;
    }

    boolean isFull() {
        return bytes >= maxBytes || runs.size() >= MAX_RUNS;
    }

    /** Adds a block. A corrupt one is reported instead, and stays where it is until it is repaired. */
    void add(long shardUid, RawBlock block) throws IOException {
        if (!block.isIntact()) {
            context.shards().corrupt(shardUid, block.baseOffset());
            return;
        }
        if (run == null || !run.accepts(shardUid, block, context.rules().runBytes())) {
            endRun();
            run = new RunBuilder(shardUid, block.baseOffset());
        }
        run.add(block);
        bytes += block.length();
    }

    private void endRun() throws IOException {
        context.checkOpen();
        if (run != null) {
            if (out == null) {
                id = context.beginPack();
                out = new PackOutput(context.db().packFiles(), id, 0);
            }
            run.writeTo(out, true);
            runs.add(run.build(id, position));
            position = bytes;
            run = null;
        }
    }

    /** Returns the pack to commit after this is closed, if there is one. */
    Optional<NewPack> finish(long lifetimeMillis, int level) throws IOException {
        endRun();
        return runs.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        new NewPack(context, context.rules().describe(id, bytes, runs, lifetimeMillis, level), runs));
    }

    @Override
    public void close() throws IOException {
        if (out != null) {
            out.close();
        }
    }
}

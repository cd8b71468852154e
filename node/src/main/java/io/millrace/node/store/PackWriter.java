package io.millrace.node.store;

import io.millrace.node.store.BlockCursor.RawBlock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Writes one pack from blocks that arrive shard by shard, in the order of their offsets. */
final class PackWriter implements AutoCloseable {

    /** Limits the memory of the rows. */
    private static final int MAX_RUNS = 131_072;

    private final PackContext context;
    private final long maxBytes;
    private final List<Run> runs = new ArrayList<>();
    private @Nullable PackOutput out;
    private @Nullable RunBuilder run;
    private long id;
    private long position;
    private long bytes;

    PackWriter(PackContext context, long maxBytes) {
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
                out = new PackOutput(context.db().packFiles().path(id), 0);
            }
            run.writeTo(out, true);
            runs.add(run.build(id, position));
            position = bytes;
            run = null;
        }
    }

    /** Returns the pack, which is durable once this is closed, or empty if it has no block. */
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

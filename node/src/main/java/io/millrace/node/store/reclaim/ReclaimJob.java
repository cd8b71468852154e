package io.millrace.node.store.reclaim;

import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.index.Retirements;
import io.millrace.node.store.reclaim.plan.PackRules;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Empties some files and deletes them. This is the only way in which a block changes its place:
 *
 * <ol>
 * <li><b>Copy</b> the live blocks of some shards into a new pack, and sync it.
 * <li><b>Verify</b> that the pack reads back, and <b>swap</b> the rows of the blocks that have not changed meanwhile ({@link NewPack}).
 * <li>Repeat that for the other shards, and then <b>retire</b> the inputs.
 * </ol>
 *
 * Each of these is a step, after which the thread may serve other stores. The job may be dropped after any step, by a failure or a crash.
 */
final class ReclaimJob {

    private static final Logger LOG = LoggerFactory.getLogger(ReclaimJob.class);

    private final ReclaimContext context;
    private final JobInput input;
    private final Deque<PackRules.Company> companies = new ArrayDeque<>();
    private boolean begun;
    private @Nullable NewPack written;
    private List<Path> remaining = List.of();
    // The position in the first company.
    private int shard;
    private long offset;

    ReclaimJob(ReclaimContext context, JobInput input) {
        this.context = context;
        this.input = input;
    }

    JobInput input() {
        return input;
    }

    /** Returns the files that the finished job could not empty. */
    List<Path> remaining() {
        return remaining;
    }

    /** Returns false when the job has finished. */
    boolean step() throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        if (!begun) {
            begun = true;
            companies.addAll(context.rules().companies(input.bytesByShard(), context.shards()::streamUid));
        } else if (written != null) {
            commit(written);
            written = null;
        } else if (!companies.isEmpty()) {
            copy(companies.element());
        } else {
            remaining = input.retire();
            return false;
        }
        return true;
    }

    private void copy(PackRules.Company company) throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        PackRules rules = context.rules();
        long maxBytes = Math.max(
                rules.runBytes(), Math.min(rules.packBytes(), context.space().available(input.priority()) / 2));
        try (SpaceBudget.Reservation reserved = context.space().reservation();
                PackWriter output = new PackWriter(context, maxBytes)) {
            reserved.add(company.bytes() > 0 ? Math.min(company.bytes(), maxBytes) : maxBytes, input.priority());
            while (shard < company.shardUids().size() && !output.isFull()) {
                offset = input.copy(company.shardUids().get(shard), offset, output);
                if (offset == JobInput.DONE) {
                    shard++;
                    offset = 0;
                }
            }
            written = output.finish(company.lifetimeMillis(), input.level()).orElse(null);
        }
        if (shard == company.shardUids().size()) {
            companies.remove();
            shard = 0;
        }
    }

    private void commit(NewPack pack) throws IOException, RocksDBException {
        pack.install().forEach(rejected -> context.db().wholeBlocks().add(rejected.shardUid(), rejected.range(), 0));
        Retirements.unfinishedPacks(context.db());
        context.counts().wrote(pack.pack().bytes());
        LOG.info(
                "Store {}: wrote a pack of {} bytes",
                context.database().directories().base(),
                pack.pack().bytes());
    }
}

package io.millrace.node.store;

import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDBException;

/** Copies an input into new packs. Each step either writes one pack or commits it, and the store is consistent after each. */
final class PackJob {

    private final PackContext context;
    private final PackInput input;
    private final Deque<PackRules.Company> companies;
    private @Nullable NewPack written;

    // The position in the first company.
    private int shard;
    private long offset;

    PackJob(PackContext context, PackInput input) {
        this.context = context;
        this.input = input;
        companies = new ArrayDeque<>(context.rules().companies(input.bytesByShard(), context.shards()::streamUid));
    }

    PackInput input() {
        return input;
    }

    /** Returns false if nothing was left to do, so that the input can be released. */
    boolean step() throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        if (written != null) {
            written.commit()
                    .forEach(rejected -> context.db().wholeBlocks().add(rejected.shardUid(), rejected.range(), 0));
            context.store().countPacked(written.pack().bytes());
            written = null;
            return true;
        }
        if (companies.isEmpty()) {
            return false;
        }
        write(companies.element());
        return true;
    }

    private void write(PackRules.Company company) throws IOException, RocksDBException, SpaceBudget.NoSpaceException {
        PackRules rules = context.rules();
        long maxBytes = Math.max(
                rules.runBytes(), Math.min(rules.packBytes(), context.space().available(input.priority()) / 2));
        try (SpaceBudget.Reservation reserved = context.space().reservation();
                PackWriter pack = new PackWriter(context, maxBytes)) {
            reserved.add(maxBytes, input.priority());
            while (shard < company.shardUids().size() && !pack.isFull()) {
                offset = input.copy(company.shardUids().get(shard), offset, pack);
                if (offset == PackInput.DONE) {
                    shard++;
                    offset = 0;
                }
            }
            written = pack.finish(company.lifetimeMillis(), input.level()).orElse(null);
        }
        if (shard == company.shardUids().size()) {
            companies.remove();
            shard = 0;
        }
    }
}

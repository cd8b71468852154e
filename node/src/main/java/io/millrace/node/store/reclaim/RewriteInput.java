package io.millrace.node.store.reclaim;

import com.google.common.collect.Maps;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.Retirements;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackReader;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.pack.RunTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.rocksdb.RocksDBException;

/** The live blocks of packs that are merged, or rewritten without their dead ones. An empty pack is only retired. */
final class RewriteInput implements JobInput {

    private final ReclaimContext context;
    private final RunTrimmer runs;
    private final List<Pack> packs;
    private final Set<Long> ids;
    private final Map<Long, Pack.Part> parts = new HashMap<>();

    RewriteInput(ReclaimContext context, RunTrimmer runs, List<Pack> packs) throws RocksDBException {
        this.context = context;
        this.runs = runs;
        this.packs = packs;
        ids = packs.stream().map(Pack::id).collect(Collectors.toSet());
        for (Pack pack : packs) {
            if (pack.liveBytes() != 0) {
                context.db()
                        .packs()
                        .parts(pack.id())
                        .forEach(part -> parts.merge(part.shardUid(), part, Pack.Part::plus));
            }
        }
    }

    @Override
    public Map<Long, Long> bytesByShard() {
        long liveBytes = packs.stream().mapToLong(Pack::liveBytes).sum();
        return Maps.transformValues(parts, part -> Math.min(part.bytes(), liveBytes));
    }

    @Override
    public SpaceBudget.Priority priority() {
        return packs.size() > 1
                ? SpaceBudget.Priority.SPARE
                : RewriteSpace.priorityOf(
                        context.db().packFiles().path(packs.get(0).id()));
    }

    @Override
    public int level() {
        int before = packs.get(0).level();
        return before == Pack.FINAL ? 1 : before + (packs.size() > 1 ? 1 : 0);
    }

    @Override
    public long copy(long shardUid, long fromOffset, PackWriter output) throws IOException, RocksDBException {
        long floor = context.shards().garbageBelow(shardUid);
        try (PackReader reader = new PackReader(context.db().packFiles(), false)) {
            for (Run run : context.db().packs().runs(Objects.requireNonNull(parts.get(shardUid)), ids)) {
                if (run.to() > Math.max(floor, fromOffset)) {
                    if (output.isFull()) {
                        return run.from();
                    }
                    try {
                        RunTable table = reader.table(run);
                        for (int i = Math.max(0, table.indexBefore(floor));
                                i < table.entries().size();
                                i++) {
                            output.add(shardUid, reader.block(table, i));
                        }
                    } catch (UnreadableStoreException reportedWhenTheFileRemains) {
                        // The other runs are still copied.
                    }
                }
            }
        }
        return DONE;
    }

    @Override
    public List<Path> retire() throws IOException, RocksDBException {
        for (Pack.Part part : parts.values()) {
            runs.trim(part.shardUid(), part.from());
        }
        List<Long> empty = new ArrayList<>();
        List<Long> remaining = new ArrayList<>();
        for (Pack pack : packs) {
            long liveBytes =
                    context.db().packs().find(pack.id()).map(Pack::liveBytes).orElse(0L);
            (liveBytes == 0 ? empty : remaining).add(pack.id());
        }
        remaining.addAll(Retirements.packs(context.db(), empty, context::edit));
        return remaining.stream().map(context.db().packFiles()::path).toList();
    }
}

package io.millrace.node.store;

import com.google.common.collect.Maps;
import io.millrace.common.file.SpaceBudget;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.rocksdb.RocksDBException;

/** The live blocks of packs that are merged, or rewritten without their dead ones. */
final class RewriteInput implements PackInput {

    private final PackContext context;
    private final PackRemover remover;
    private final List<Pack> packs;
    private final Set<Long> ids;
    private final Map<Long, Pack.Part> parts = new HashMap<>();

    RewriteInput(PackContext context, PackRemover remover, List<Pack> packs) throws RocksDBException {
        this.context = context;
        this.remover = remover;
        this.packs = packs;
        ids = packs.stream().map(Pack::id).collect(Collectors.toSet());
        for (long id : ids) {
            context.db().packs().parts(id).forEach(part -> parts.merge(part.shardUid(), part, Pack.Part::plus));
        }
    }

    @Override
    public Map<Long, Long> bytesByShard() {
        return Maps.transformValues(parts, Pack.Part::bytes);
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
    public long copy(long shardUid, long fromOffset, PackWriter pack) throws IOException, RocksDBException {
        long floor = context.shards().garbageBelow(shardUid);
        try (PackReader reader = new PackReader(context.db().packFiles(), false)) {
            for (Run run : context.db().packs().runs(Objects.requireNonNull(parts.get(shardUid)), ids)) {
                if (run.to() > Math.max(floor, fromOffset)) {
                    if (pack.isFull()) {
                        return run.from();
                    }
                    try {
                        RunTable table = reader.table(run);
                        for (int i = Math.max(0, table.indexBefore(floor));
                                i < table.entries().size();
                                i++) {
                            pack.add(shardUid, reader.block(table, i));
                        }
                    } catch (UnreadableStoreException reportedByTheRelease) {
                        // The other runs are still copied.
                    }
                }
            }
        }
        return DONE;
    }

    @Override
    public Optional<Path> release() throws IOException, RocksDBException {
        for (Pack.Part part : parts.values()) {
            remover.trim(part.shardUid(), part.from());
        }
        return remover.delete(packs).stream().findFirst();
    }
}

package io.millrace.node.store;

import com.google.common.collect.Maps;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.BlockCursor.RawBlock;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.rocksdb.RocksDBException;

/** The blocks of some log files. */
final class LogInput implements PackInput {

    private final PackContext context;
    private final Map<EntryFiles.Kept, FileContents> files;

    /** The parts of each shard, in the order of the log. */
    private final Map<Long, List<Piece>> pieces = new HashMap<>();

    private record Piece(EntryFiles.Kept file, FileContents.Part part) {}

    /** @param files in the order of the log */
    LogInput(PackContext context, Map<EntryFiles.Kept, FileContents> files) {
        this.context = context;
        this.files = files;
        files.forEach((file, contents) -> contents.parts().stream()
                .filter(part -> part.lives(context.shards()::firstInLog))
                .forEach(part -> pieces.computeIfAbsent(part.shardUid(), uid -> new ArrayList<>(1))
                        .add(new Piece(file, part))));
    }

    @Override
    public Map<Long, Long> bytesByShard() {
        return Maps.transformValues(
                pieces,
                all -> all.stream().mapToLong(piece -> piece.part.bytes()).sum());
    }

    @Override
    public SpaceBudget.Priority priority() {
        return files.keySet().stream()
                .map(file -> RewriteSpace.priorityOf(file.path()))
                .max(Comparator.naturalOrder())
                .orElseThrow();
    }

    @Override
    public long copy(long shardUid, long fromOffset, PackWriter pack) throws IOException {
        long next = fromOffset;
        try (PlacedBlocks placed = new PlacedBlocks(context.db().entries(), null)) {
            for (Piece piece : pieces.getOrDefault(shardUid, List.of())) {
                try {
                    for (RawBlock block : places(context, piece.file, piece.part)) {
                        // Files may overlap.
                        if (block.baseOffset() >= next) {
                            if (pack.isFull()) {
                                return next;
                            }
                            pack.add(shardUid, whole(placed, block));
                            next = block.baseOffset() + 1;
                        }
                    }
                } catch (UnreadableStoreException reportedByTheRelease) {
                    // The blocks of the other files are still packed.
                }
            }
        }
        return DONE;
    }

    /** A block whose entry is lost is returned without its body, so that it fails its checks. */
    private static RawBlock whole(PlacedBlocks placed, RawBlock block) {
        try {
            return new RawBlock(
                    block.baseOffset(), placed.read(Objects.requireNonNull(block.place())), block.length(), null);
        } catch (DamagedStoreException lost) {
            return block;
        }
    }

    /** Returns the headers of the live blocks that a shard has in a file, in order. */
    static List<RawBlock> places(PackContext context, EntryFiles.Kept file, FileContents.Part part) {
        long floor = context.shards().firstInLog(part.shardUid());
        List<RawBlock> blocks = FileContents.places(context.db(), file, part, floor);
        if (blocks.isEmpty() || blocks.get(0).baseOffset() >= floor) {
            return blocks;
        }
        // A block that begins below the floor is dead if it ends there, or if a replacement has begun within it.
        RawBlock first = blocks.get(0);
        try (BlockCursor cursor = BlockCursor.lenient(context.db(), part.shardUid())) {
            boolean lives = first.baseOffset() + first.header().span() > floor
                    && cursor.seekBefore(floor)
                            .filter(found -> found.baseOffset() > first.baseOffset())
                            .isEmpty();
            return lives ? blocks : blocks.subList(1, blocks.size());
        }
    }

    @Override
    public Optional<Path> release() throws IOException, RocksDBException {
        Map<Boolean, List<EntryFiles.Kept>> byEmptiness = files.entrySet().stream()
                .collect(Collectors.partitioningBy(
                        file -> file.getValue().parts().stream()
                                .allMatch(part ->
                                        places(context, file.getKey(), part).isEmpty()),
                        Collectors.mapping(Map.Entry::getKey, Collectors.toList())));
        // Whatever has emptied a file must be durable before the file is gone.
        context.db().flush();
        for (EntryFiles.Kept file : byEmptiness.getOrDefault(true, List.of())) {
            context.db().entries().delete(file);
            FileContents.forget(context.db(), file);
        }
        return byEmptiness.getOrDefault(false, List.of()).stream()
                .map(EntryFiles.Kept::path)
                .findFirst();
    }
}

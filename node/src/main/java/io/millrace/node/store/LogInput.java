package io.millrace.node.store;

import com.google.common.collect.Maps;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.BlockCursor.RawBlock;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.rocksdb.RocksDBException;

/** The blocks of some log files. */
final class LogInput implements PackInput {

    private static final int PRELOAD_BYTES = 256 << 10;

    private final PackContext context;
    private final Map<EntryFiles.Kept, FileContents> files;
    private final Set<EntryFiles.Kept> emptied;

    /** The parts of each shard, in the order of the log. */
    private final Map<Long, List<Piece>> pieces = new HashMap<>();

    /** The first indexes of the files that were read in sequence. */
    private final Set<Long> preloaded = new HashSet<>();

    private record Piece(EntryFiles.Kept file, FileContents.Part part) {}

    /**
     * @param files in the order of the log
     * @param emptied those of them that only have to be released, which needs no space
     */
    LogInput(PackContext context, Map<EntryFiles.Kept, FileContents> files, Set<EntryFiles.Kept> emptied) {
        this.context = context;
        this.files = files;
        this.emptied = emptied;
        files.forEach((file, contents) -> contents.parts().stream()
                .filter(part -> !emptied.contains(file) && part.lives(context.shards()::firstInLog))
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
                .filter(file -> !emptied.contains(file))
                .map(file -> RewriteSpace.priorityOf(file.path()))
                .max(Comparator.naturalOrder())
                .orElse(SpaceBudget.Priority.ESSENTIAL);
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
                            if (preloaded.add(piece.file.first())) {
                                preload(piece.file);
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

    /**
     * Brings a file into the operating system's cache. Its blocks are then read shard by shard, which would otherwise cost the disk one
     * operation for each block.
     */
    private static void preload(EntryFiles.Kept file) {
        ByteBuffer ignored = ByteBuffer.allocate(PRELOAD_BYTES);
        try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.READ)) {
            while (channel.read(ignored.clear()) >= 0) {}
        } catch (IOException foundAgainByTheReads) {
            // The blocks in the readable parts are still packed.
        }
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

    /** Returns whether no live block is read from a file any longer. */
    static boolean isEmpty(PackContext context, EntryFiles.Kept file, FileContents contents) {
        return contents.parts().stream()
                .allMatch(part -> places(context, file, part).isEmpty());
    }

    @Override
    public Optional<Path> release() throws IOException, RocksDBException {
        Map<Boolean, List<EntryFiles.Kept>> byEmptiness = files.entrySet().stream()
                .collect(Collectors.partitioningBy(
                        file -> isEmpty(context, file.getKey(), file.getValue()),
                        Collectors.mapping(Map.Entry::getKey, Collectors.toList())));
        // Whatever has emptied a file must be durable before the file is gone.
        context.settle();
        for (EntryFiles.Kept file : byEmptiness.getOrDefault(true, List.of())) {
            context.db().entries().delete(file);
            FileContents.forget(context.db(), file);
        }
        return byEmptiness.getOrDefault(false, List.of()).stream()
                .map(EntryFiles.Kept::path)
                .findFirst();
    }
}

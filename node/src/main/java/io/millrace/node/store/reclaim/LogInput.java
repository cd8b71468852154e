package io.millrace.node.store.reclaim;

import com.google.common.collect.Maps;
import io.millrace.common.file.SpaceBudget;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.index.PlacedRows;
import io.millrace.node.store.index.Retirements;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.PlacedBlocks;
import io.millrace.node.store.log.RawBlock;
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
import java.util.Set;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The blocks of some log files. */
final class LogInput implements JobInput {

    private static final Logger LOG = LoggerFactory.getLogger(LogInput.class);

    private static final int PRELOAD_BYTES = 256 << 10;

    private final ReclaimContext context;
    private final Map<EntryFiles.Kept, FileContents> files;
    private final Set<EntryFiles.Kept> emptied;

    /** The parts of each shard, in the order of the log. */
    private final Map<Long, List<Piece>> pieces = new HashMap<>();

    /** The first indexes of the files whose copying has begun. */
    private final Set<Long> preloaded = new HashSet<>();

    private record Piece(EntryFiles.Kept file, FileContents.Part part) {}

    /** Rewrites files, which are in the order of the log. */
    LogInput(ReclaimContext context, Map<EntryFiles.Kept, FileContents> files) {
        this(context, files, Set.of());
    }

    /** @param emptied those files that only have to be retired, which needs no space */
    LogInput(ReclaimContext context, Map<EntryFiles.Kept, FileContents> files, Set<EntryFiles.Kept> emptied) {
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
    public long copy(long shardUid, long fromOffset, PackWriter output) throws IOException, RocksDBException {
        long next = fromOffset;
        try (PlacedBlocks placed = new PlacedBlocks(context.db().entries(), null)) {
            for (Piece piece : pieces.getOrDefault(shardUid, List.of())) {
                try {
                    for (RawBlock block : liveBlocks(context, piece.file, piece.part)) {
                        // Files may overlap.
                        if (block.baseOffset() >= next) {
                            if (output.isFull()) {
                                return next;
                            }
                            if (preloaded.add(piece.file.first()) && isMostlyLive(piece.file)) {
                                preload(piece.file);
                            }
                            output.add(shardUid, whole(placed, block));
                            next = block.baseOffset() + 1;
                        }
                    }
                } catch (DamagedStoreException | UnreadableStoreException reportedWhenTheFileRemains) {
                    // The blocks of the other files are still packed.
                }
            }
        }
        return DONE;
    }

    private boolean isMostlyLive(EntryFiles.Kept file) {
        return 2 * Objects.requireNonNull(files.get(file)).livingBytes(context.shards()::firstInLog) > file.bytes();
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
                    block.baseOffset(),
                    placed.read(Objects.requireNonNull(block.place())),
                    block.length(),
                    block.place());
        } catch (DamagedStoreException lost) {
            return block;
        }
    }

    /** Returns the headers of the live blocks that a shard has in a file, in order. */
    static List<RawBlock> liveBlocks(ReclaimContext context, EntryFiles.Kept file, FileContents.Part part) {
        long floor = context.shards().firstInLog(part.shardUid());
        return floor < part.endOffset() ? PlacedRows.live(context.db(), file, part, floor) : List.of();
    }

    /** Returns whether no live block is read from a file any longer. */
    static boolean isEmpty(ReclaimContext context, EntryFiles.Kept file, FileContents contents) {
        return contents.parts().stream()
                .allMatch(part -> liveBlocks(context, file, part).isEmpty());
    }

    private boolean isSurelyEmpty(EntryFiles.Kept file, FileContents contents) {
        try {
            return isEmpty(context, file, contents);
        } catch (DamagedStoreException | UnreadableStoreException reportedWhenTheFileRemains) {
            return false;
        }
    }

    @Override
    public List<Path> retire() throws IOException, RocksDBException {
        List<EntryFiles.Kept> empty = new ArrayList<>();
        List<Path> remaining = new ArrayList<>();
        files.forEach((file, contents) -> {
            if (isSurelyEmpty(file, contents)) {
                empty.add(file);
            } else {
                remaining.add(file.path());
            }
        });
        for (EntryFiles.Kept kept : Retirements.logFiles(context.db(), empty)) {
            empty.remove(kept);
            remaining.add(kept.path());
        }
        if (!empty.isEmpty()) {
            LOG.info(
                    "Store {}: deleted {} log files ({} bytes)",
                    context.database().directories().base(),
                    empty.size(),
                    empty.stream().mapToLong(EntryFiles.Kept::bytes).sum());
        }
        return remaining;
    }
}

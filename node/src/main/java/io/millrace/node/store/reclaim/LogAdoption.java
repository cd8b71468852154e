package io.millrace.node.store.reclaim;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.files.DamagedStoreException;
import io.millrace.node.store.files.RecordReader;
import io.millrace.node.store.files.UnreadableStoreException;
import io.millrace.node.store.index.FileContents;
import io.millrace.node.store.log.EntryFiles;
import io.millrace.node.store.log.Place;
import io.millrace.node.store.log.RawBlock;
import io.millrace.node.store.pack.Pack;
import io.millrace.node.store.pack.PackFiles;
import io.millrace.node.store.pack.Run;
import io.millrace.node.store.pack.RunBuilder;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a log file a pack without rewriting it, if its blocks are large and expire together. Each block becomes a run. An erasure does
 * not search packs, so the file must have no records besides its live blocks, such as rejected duplicates.
 */
final class LogAdoption {

    private static final Logger LOG = LoggerFactory.getLogger(LogAdoption.class);

    private final ReclaimContext context;
    private final EntryFiles.Kept file;
    private final FileContents contents;

    LogAdoption(ReclaimContext context, EntryFiles.Kept file, FileContents contents) {
        this.context = context;
        this.file = file;
        this.contents = contents;
    }

    /** Decides by the index alone. */
    boolean isWorthwhile() {
        long maxBlocks = contents.livingBytes(context.shards()::firstInLog)
                / context.rules().largeBlockBytes();
        if (contents.parts().size() > maxBlocks || lifetimes().size() != 1) {
            return false;
        }
        long blocks = 0;
        for (FileContents.Part part : contents.parts()) {
            List<RawBlock> places = LogInput.liveBlocks(context, file, part);
            blocks += places.size();
            if (blocks > maxBlocks
                    || places.stream().mapToLong(RawBlock::length).sum() != part.bytes()) {
                return false;
            }
        }
        return true;
    }

    /**
     * Adopts the blocks, or leaves them to be rewritten. Raft must have given the file up, so that it cannot grow. The rows become
     * durable with the next {@code Retirements.unfinishedPacks}, so that many files share one flush.
     *
     * @return whether nothing is left to rewrite
     */
    boolean run() throws IOException, RocksDBException {
        EntryFile entries;
        try {
            entries = context.db().entries().positions().of(file);
        } catch (IOException foundAgainByTheRewrite) {
            return false;
        }
        if (entries.first() != file.first() || entries.last() != file.last()) {
            return false;
        }
        List<Run> runs = new ArrayList<>();
        for (FileContents.Part part : contents.parts()) {
            for (RawBlock block : LogInput.liveBlocks(context, file, part)) {
                Place place = Objects.requireNonNull(block.place());
                if (!entries.has(place.index())) {
                    return false;
                }
                RunBuilder run = new RunBuilder(part.shardUid(), block.baseOffset());
                run.add(block);
                runs.add(run.build(
                        0,
                        entries.position(place.index()) + place.offset() + BlockHeader.SIZE,
                        ByteString.copyFrom(place.header())));
            }
        }
        if (runs.isEmpty() || !hasOnly(entries, runs.size())) {
            return false;
        }
        PackFiles packs = context.db().packFiles();
        long id = context.beginPack();
        context.db().disk().link(file.path(), packs.path(id));

        runs.replaceAll(run -> run.movedTo(id, run.position()));
        try {
            Pack pack = context.rules()
                    .describe(
                            id,
                            Files.size(packs.path(id)),
                            runs,
                            lifetimes().get(0).toMillis(),
                            0);
            boolean complete = new NewPack(context, pack, runs).install().isEmpty();
            context.counts().adopted();
            LOG.info(
                    "Store {}: adopted {} as a pack",
                    context.database().directories().base(),
                    file.path().getFileName());
            return complete;
        } catch (DamagedStoreException foundAgainByTheRewrite) {
            return false;
        }
    }

    private boolean hasOnly(EntryFile entries, int blocks) {
        int found = 0;
        ByteBuffer command = ByteBuffer.allocate(0);
        try (RecordReader reader = context.db().entries().reader()) {
            for (long index = entries.first(); index <= entries.last(); index++) {
                if (!entries.has(index)) {
                    return false;
                }
                int length = entries.length(index);
                command = length > command.capacity()
                        ? ByteBuffer.allocate(length)
                        : command.clear().limit(length);
                if (!reader.fill(file.path(), entries.position(index), command)) {
                    return false;
                }
                CodedInputStream input =
                        UnsafeByteOperations.unsafeWrap(command.flip()).newCodedInput();
                input.enableAliasing(true);
                GroupCommand parsed = GroupCommand.parseFrom(input);
                found += parsed.getAppend().getBlocksCount()
                        + parsed.getReplaceBlocks().getBlocksCount()
                        + parsed.getMoveShards().getBackfill().getBlocksCount();
            }
        } catch (IOException | UnreadableStoreException foundAgainByTheRewrite) {
            return false;
        }
        return found == blocks;
    }

    private List<Duration> lifetimes() {
        return contents.parts().stream()
                .map(part -> context.rules().lifetimes().apply(context.shards().streamUid(part.shardUid())))
                .distinct()
                .toList();
    }
}

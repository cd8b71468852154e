package io.millrace.node.store;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.store.BlockCursor.RawBlock;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.raft.log.EntryFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.rocksdb.RocksDBException;

/**
 * Makes a log file a pack without rewriting it, if its blocks are large and expire together. Each block becomes a run. An erasure does
 * not search packs, so the file must have no records besides its live blocks, such as rejected duplicates.
 */
final class LogAdoption {

    private final PackContext context;
    private final EntryFiles.Kept file;
    private final FileContents contents;

    LogAdoption(PackContext context, EntryFiles.Kept file, FileContents contents) {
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
            List<RawBlock> places = LogInput.places(context, file, part);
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
     * durable with the next {@link PackContext#settle}, so that many files share one flush.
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
            for (RawBlock block : LogInput.places(context, file, part)) {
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
        DurableFiles.linkOrCopy(file.path(), packs.path(id));
        DurableFiles.sync(packs.path(id));
        runs.replaceAll(run -> run.movedTo(id, run.position()));
        try {
            Pack pack = context.rules()
                    .describe(
                            id,
                            Files.size(packs.path(id)),
                            runs,
                            lifetimes().get(0).toMillis(),
                            0);
            return new NewPack(context, pack, runs).install().isEmpty();
        } catch (DamagedStoreException foundAgainByTheRewrite) {
            context.settle();
            return false;
        }
    }

    private boolean hasOnly(EntryFile entries, int blocks) {
        int found = 0;
        ByteBuffer command = ByteBuffer.allocate(0);
        try (FileChannel channel = FileChannel.open(file.path(), StandardOpenOption.READ)) {
            for (long index = entries.first(); index <= entries.last(); index++) {
                if (!entries.has(index)) {
                    return false;
                }
                int length = entries.length(index);
                command = length > command.capacity()
                        ? ByteBuffer.allocate(length)
                        : command.clear().limit(length);
                while (command.hasRemaining()
                        && channel.read(command, entries.position(index) + command.position()) >= 0) {}
                CodedInputStream input =
                        UnsafeByteOperations.unsafeWrap(command.flip()).newCodedInput();
                input.enableAliasing(true);
                GroupCommand parsed = GroupCommand.parseFrom(input);
                found += parsed.getAppend().getBlocksCount()
                        + parsed.getReplaceBlocks().getBlocksCount()
                        + parsed.getMoveShards().getBackfill().getBlocksCount();
            }
        } catch (IOException corruptOrUnreadable) {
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

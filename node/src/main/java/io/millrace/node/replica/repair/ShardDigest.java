package io.millrace.node.replica.repair;

import io.millrace.common.hash.MessageDigests;
import io.millrace.node.queuestate.QueueStates;
import io.millrace.node.replica.read.BlockReader;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.CleanState;
import io.millrace.node.shard.OffsetRange;
import io.millrace.node.shard.Shard;
import io.millrace.node.shard.ShardLayout;
import io.millrace.node.shard.ShardTransactions;
import io.millrace.proto.storage.v1.ShareRow;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** SHA-256 of a shard: its replicated state first, then its blocks as they lie on disk. One thread. */
public final class ShardDigest {

    /** Grows when other things are hashed: hashes that were made with another number must not be compared. */
    public static final int FORMAT = 1;

    /** Read at a time: between two runs the store may be replaced. */
    private static final int RUN_BYTES = 4 * 1024 * 1024;

    private final MessageDigest sha = MessageDigests.sha256();
    private @Nullable ShardView view;
    private long bytes;

    public ShardDigest() {}

    /** Takes in the shard's state; no entry may be applied meanwhile. */
    public void begin(Shard shard, List<OffsetRange> hidden) {
        view = ShardView.of(shard);
        update(describe(view));
        if (!shard.layout().equals(ShardLayout.APPENDED)) {
            update(shard.layout().toString());
            hidden.forEach(range -> update(range.toString()));
        }
        if (!shard.cleanState().equals(CleanState.NONE)) {
            update(shard.cleanState().toString());
        }
        if (!shard.transactions().equals(ShardTransactions.NONE)) {
            update(shard.transactions().toString());
        }
        if (shard.move().isMoving()) {
            update(shard.move().toString());
        }
        Shard.Correction correction = shard.progress().correction();
        if (!correction.equals(Shard.Correction.NONE)) {
            // Only where there is one: backups of earlier versions have the hashes of shards without.
            update(correction.toString());
        }
        shard.timeIndex().ifPresent(index -> update(index.toString()));
        if (shard.expiredProducersMillis() > 0) {
            update("expired=" + shard.expiredProducersMillis());
        }
        shard.forEachProducer((producer, memory) -> update(producer + "=" + memory));
    }

    /** Takes in the rows of the group's queues; no entry may be applied meanwhile. */
    public void add(QueueStates queues) {
        queues.digest(sha);
    }

    /** Takes in the progress of the shard's share groups; no entry may be applied meanwhile. */
    public void addShares(List<ShareRow> rows) {
        rows.forEach(row -> sha.update(row.toByteArray()));
    }

    /** Takes in the blocks up to where the shard ended at {@link #begin}. */
    public ShardDigestResult finish(BlockReader reader, BlockReader.Source source) {
        ShardView begun = Objects.requireNonNull(view);
        long offset = begun.offsets().local();
        while (offset < begun.offsets().end()) {
            for (StoredBlock block :
                    reader.scanStored(source, offset, begun.offsets().end(), RUN_BYTES)) {
                add(block.baseOffset(), block.bytes());
                offset = block.endOffset();
            }
        }
        return result();
    }

    /** Takes in a block, or what stands for it. */
    public void add(long baseOffset, byte[] contents) {
        update(Long.toString(baseOffset));
        sha.update(contents);
        bytes += contents.length;
    }

    public ShardDigestResult result() {
        return new ShardDigestResult(Objects.requireNonNull(view), sha.digest(), bytes);
    }

    /** Backups contain hashes of this exact text. */
    private static String describe(ShardView shard) {
        return "ShardView[uid=" + shard.uid() + ", streamUid=" + shard.streamUid() + ", number=" + shard.number()
                + ", epochSeconds=" + shard.epochSeconds() + ", range=" + shard.range() + ", firstOffset="
                + shard.offsets().first() + ", nextOffset=" + shard.offsets().end() + ", lastArrivalMillis="
                + shard.lastArrivalMillis() + ", sealed=" + shard.sealed() + "]";
    }

    private void update(String text) {
        sha.update(text.getBytes(StandardCharsets.UTF_8));
        sha.update((byte) 0);
    }
}

package io.millrace.node.job.rewrite;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.log.Committed;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BlockCipher;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.read.ReplicaSpace;
import io.millrace.node.replica.read.StoredRun;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.Replacement;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.shard.OffsetRange;
import io.millrace.proto.storage.v1.GroupCommand;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Reads runs of a shard on its leader, and replaces them with their remaining records. Thread-safe; it blocks on the disk and
 * on the log. Methods throw {@link MillraceException} if a block is corrupt, a key is unavailable or the leadership is lost.
 */
public final class ShardRewriter {

    /** A run ends when about this much remains of it. */
    private static final int MAX_KEPT_BYTES = 1 << 20;

    /** A run ends before its uncompressed blocks exceed this size, unless it has only one. */
    private static final int MAX_READ_BYTES = 8 << 20;

    private static final int SCAN_BYTES = 256 << 10;
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(30);

    private final DataKeys keys;

    public ShardRewriter(DataKeys keys) {
        this.keys = keys;
    }

    /** Returns some of the blocks on a replica's disk, beginning with the one that covers an offset. */
    public static List<StoredBlock> localBlocks(GroupReplica replica, long shardUid, long offset) {
        return replica.maintenance().space().scan(shardUid, offset, SCAN_BYTES).blocks();
    }

    /**
     * Reads whole blocks, beginning with the one that covers the start of a range, until the range ends or the run is full.
     * A run has either plain or encrypted records. The filter may therefore see records outside the range, but never expired or hidden ones.
     *
     * @return empty if the shard has nothing in the range
     */
    public Optional<Run> select(GroupReplica replica, long shardUid, OffsetRange range, RecordFilter filter) {
        long tieredBelow = replica.tier().shard(shardUid).getTieredBelow();
        if (replica.shard(shardUid)
                .map(ShardView::offsets)
                .filter(offsets -> offsets.startOfRead(range.from()) < Math.max(offsets.local(), tieredBelow))
                .isPresent()) {
            throw new MillraceException(
                    ErrorCode.UNAVAILABLE,
                    "Records of shard " + shardUid + " are in tier.place, where they cannot be compacted.");
        }
        ReplicaSpace space = replica.maintenance().space();
        StoredRun chunk = space.scan(shardUid, range.from(), SCAN_BYTES);
        long generation = chunk.generation();
        long at = Math.max(
                chunk.firstOffset(), chunk.first().map(StoredBlock::baseOffset).orElse(range.to()));
        List<SelectedBlock> blocks = new ArrayList<>();
        long read = 0;
        long kept = 0;
        Optional<Boolean> encrypted = Optional.empty();
        for (int next = 0; at < range.to() && kept < MAX_KEPT_BYTES; next++) {
            if (next == chunk.blocks().size()) {
                chunk = space.scan(shardUid, at, SCAN_BYTES);
                next = 0;
                if (chunk.blocks().isEmpty() || chunk.generation() != generation || chunk.firstOffset() > at) {
                    break;
                }
            }
            StoredBlock block = chunk.blocks().get(next);
            read += block.rawSize();
            if (read > MAX_READ_BYTES && !blocks.isEmpty()) {
                break;
            }
            if (block.endOffset() > at) {
                if (block.header().hasRecords()) {
                    if (encrypted.equals(Optional.of(!block.header().isEncrypted()))) {
                        break;
                    }
                    encrypted = Optional.of(block.header().isEncrypted());
                }
                SelectedBlock selected = SelectedBlock.of(
                        block,
                        keys.decrypt(shardUid, block),
                        at,
                        chunk.hiding(block).isPresent(),
                        filter);
                blocks.add(selected);
                kept += selected.keptBytes();
                at = block.endOffset();
            }
        }
        return blocks.isEmpty() ? Optional.empty() : Optional.of(new Run(shardUid, generation, blocks));
    }

    /**
     * Encodes a run, verifies the result, and commits it.
     *
     * @param filter the filter that selected the run
     * @return the stored size of the new blocks, or empty if the shard was trimmed or rewritten since the run was read
     */
    public OptionalLong replace(
            GroupReplica replica, StreamInfo stream, Run run, RecordFilter filter, Merging merging) {
        List<StoredBlock> blocks = encode(cipher(stream, run), run.shardUid(), run.blocks(), filter, merging);
        GroupResult result = commit(replica, new Replacement(run.shardUid(), run.generation(), blocks).command())
                .result();
        if (result instanceof GroupResult.Refused refused) {
            if (refused.code() == ErrorCode.RESOURCE_IN_USE) {
                return OptionalLong.empty();
            }
            throw new MillraceException(refused.code(), refused.message());
        }
        return OptionalLong.of(
                blocks.stream().mapToLong(block -> block.bytes().length).sum());
    }

    /**
     * Returns verified blocks that cover the offsets of one block without the records that a filter removes, or empty if it
     * removes none. The filter sees expired and hidden records too. Nothing is committed. The blocks keep their data key, because
     * earlier backups, which have no later key, may have to read them.
     */
    public Optional<List<StoredBlock>> without(long shardUid, StoredBlock block, RecordFilter filter) {
        List<SelectedBlock> old =
                List.of(SelectedBlock.of(block, keys.decrypt(shardUid, block), block.baseOffset(), false, filter));
        return old.get(0).removed() == 0
                ? Optional.empty()
                : Optional.of(encode(keys.cipherOf(shardUid, block), shardUid, old, filter, Merging.NONE));
    }

    /** Like {@link #without}, for a block that is not encrypted. It returns the block itself if the filter removes nothing. */
    public static List<StoredBlock> fromPlain(StoredBlock block, RecordFilter filter) {
        List<SelectedBlock> old = List.of(SelectedBlock.of(block, block, block.baseOffset(), false, filter));
        if (old.getFirst().removed() == 0) {
            return List.of(block);
        }
        List<StoredBlock> blocks = RunEncoder.encode(old, Merging.NONE).stream()
                .map(output -> output.block())
                .toList();
        RewriteCheck.verify(old, blocks, plain -> plain, filter);
        return blocks;
    }

    /** Encrypted records stay encrypted, even if their stream has stopped encrypting. */
    private @Nullable BlockCipher cipher(StreamInfo stream, Run run) {
        return stream.options().isEncrypted()
                ? keys.forWriting(stream, run.shardUid())
                : run.blocks().stream()
                        .map(SelectedBlock::stored)
                        .filter(block -> block.header().isEncrypted())
                        .reduce((earlier, later) -> later)
                        .map(block -> keys.cipherOf(run.shardUid(), block))
                        .orElse(null);
    }

    private List<StoredBlock> encode(
            @Nullable BlockCipher cipher,
            long shardUid,
            List<SelectedBlock> old,
            RecordFilter filter,
            Merging merging) {

        List<StoredBlock> blocks = RunEncoder.encode(old, merging).stream()
                .map(output -> output.copied() ? output.block() : encrypt(output.block(), cipher))
                .toList();
        RewriteCheck.verify(old, blocks, block -> keys.decrypt(shardUid, block), filter);
        return blocks;
    }

    /** Proposes a command, and waits until this replica has applied it. */
    public static Committed<GroupResult> commit(GroupReplica replica, GroupCommand command) {
        try {
            return replica.propose(command).get(COMMIT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            throw GrpcErrors.fromStatus(Objects.requireNonNull(e.getCause()));
        } catch (TimeoutException e) {
            throw new MillraceException(
                    ErrorCode.OUTCOME_UNKNOWN,
                    "A log entry of " + replica.group() + " was not committed within " + COMMIT_TIMEOUT.toSeconds()
                            + " s.",
                    e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "The server is stopping.", e);
        }
    }

    private static StoredBlock encrypt(StoredBlock plain, @Nullable BlockCipher cipher) {
        if (cipher == null || !plain.header().hasRecords()) {
            return plain;
        }
        ByteBuffer encrypted = ByteBuffer.allocate(plain.bytes().length + BlockCipher.OVERHEAD);
        cipher.encrypt(ByteBuffer.wrap(plain.bytes()), encrypted);
        return StoredBlock.verified(plain.baseOffset(), encrypted.array());
    }
}

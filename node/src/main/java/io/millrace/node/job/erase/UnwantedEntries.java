package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import io.millrace.common.erasure.ErasedRecords;
import io.millrace.common.erasure.Verdict;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.Block;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.node.store.log.LogCommands;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.ReplaceBlocks;
import io.millrace.proto.storage.v1.ShardBackfill;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.Predicate;

/**
 * Selects the log entries that contain an erased key. Besides the erased records themselves, those are duplicates that were
 * rejected, expired and superseded records, and copies that earlier replacements have made. What cannot be decoded counts as unwanted.
 */
final class UnwantedEntries implements Predicate<ByteBuffer> {

    private final GroupReplica replica;
    private final long streamUid;
    private final ErasedRecords erased;
    private final DataKeys dataKeys;

    UnwantedEntries(GroupReplica replica, long streamUid, ErasedRecords erased, DataKeys dataKeys) {
        this.replica = replica;
        this.streamUid = streamUid;
        this.erased = erased;
        this.dataKeys = dataKeys;
    }

    @Override
    public boolean test(ByteBuffer entry) {
        try {
            GroupCommand command = LogCommands.parse(entry);
            ReplaceBlocks replacement = command.getReplaceBlocks();
            ShardBackfill backfill = command.getMoveShards().getBackfill();
            return command.getAppend().getBlocksList().stream()
                            .anyMatch(append -> hasKey(append.getShardUid(), append.getBlock()))
                    || replacement.getBlocksList().stream().anyMatch(block -> hasKey(replacement.getShardUid(), block))
                    || backfill.getBlocksList().stream().anyMatch(block -> hasKey(backfill.getShardUid(), block));
        } catch (IOException | MillraceException undecodable) {
            return true;
        }
    }

    /** A shard that is gone may have belonged to the stream. */
    private boolean hasKey(long shardUid, ByteString bytes) {
        if (replica.shard(shardUid)
                .filter(shard -> shard.streamUid() != streamUid)
                .isPresent()) {
            return false;
        }
        StoredBlock block = StoredBlock.verified(0, bytes.toByteArray());
        if (block.header().hasRecords()) {
            for (StoredRecord record :
                    Block.read(dataKeys.decrypt(shardUid, block).bytes())) {
                if (!erased.judge(record).equals(Verdict.KEEP)) {
                    return true;
                }
            }
        }
        return false;
    }
}

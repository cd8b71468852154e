package io.millrace.node.share;

import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.node.partition.LedPartition;
import io.millrace.node.partition.PartitionException;
import io.millrace.proto.storage.v1.KafkaOffsetState;
import io.millrace.proto.storage.v1.ShareRow;
import java.util.List;
import java.util.Optional;

/**
 * Finds how far a share group has come in a partition. A row is written with the partition's last shard. After a reshard, the
 * older shard keeps its row, which a restore needs if its metadata is from before that reshard. It reads from disk.
 */
final class StoredShares {
    private StoredShares() {}

    /**
     * Returns the newest row that is not older than the group's start, or else a row of version 0 at that start. The result is empty
     * if the group's configs have yet to choose the offset.
     */
    static Optional<ShareRow> progress(LedPartition partition, String group, KafkaOffsetState start) {
        List<PartitionInfo.Link> links = partition.info().links();
        for (int i = links.size() - 1; i >= 0; i--) {
            Optional<ShareRow> row = partition
                    .replica()
                    .shares()
                    .find(partition.shard(links.get(i)).uid(), group)
                    .filter(found -> found.getEpoch() >= start.getShareEpoch());
            if (row.isPresent()) {
                return row;
            }
        }
        // A row may have expired with its shard, which late metadata still lists. The shards after it are then newer
        // than the start, so the group must skip nothing.
        boolean allNewer = false;
        for (int i = links.size() - 1; i >= 0 && isPresent(partition, links.get(i)); i--) {
            allNewer = links.get(i).shard().number() >= start.getNextShardNumber();
        }
        return start.getOffset() >= 0 || allNewer
                ? Optional.of(startingAt(group, start, Math.max(start.getOffset(), partition.startOffset())))
                : Optional.empty();
    }

    private static boolean isPresent(LedPartition partition, PartitionInfo.Link link) {
        return partition.replica().shard(partition.shard(link).uid()).isPresent();
    }

    static ShareRow startingAt(String group, KafkaOffsetState start, long offset) {
        return ShareRow.newBuilder()
                .setGroup(group)
                .setEpoch(start.getShareEpoch())
                .setNextOffset(offset)
                .setWrittenMillis(start.getCommittedMillis())
                .build();
    }

    /** Returns the partition's last shard, or throws a {@link PartitionException} if another replica group may have newer rows. */
    static ShardInfo requireSettled(LedPartition partition) {
        return partition
                .lastShard()
                .filter(shard -> partition
                        .replica()
                        .shard(shard.uid())
                        .filter(view -> !view.move().isFrozen())
                        .isPresent())
                .orElseThrow(() -> PartitionException.retry(partition + " is moving to another replica group"));
    }
}

package io.millrace.common.metadata;

import io.millrace.common.id.GroupId;
import io.millrace.proto.storage.v1.BalanceRecord;
import io.millrace.proto.storage.v1.BalanceState;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MovedPartition;
import io.millrace.proto.storage.v1.PartitionMove;
import java.util.List;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * What the metadata knows about moves of partitions between replica groups (ADR 0101). Immutable.
 *
 * @param moves the moves in progress, by ID
 * @param moved what earlier moves have left, by the UID of the stream and the number of the partition
 */
public record BalanceInfo(
        BalanceState state,
        TreePMap<Long, PartitionMove> moves,
        TreePMap<Long, TreePMap<Integer, MovedPartition>> moved) {
    /** The value for a cluster in which nothing has moved. */
    public static final BalanceInfo NONE =
            new BalanceInfo(BalanceState.getDefaultInstance(), TreePMap.empty(), TreePMap.empty());

    /** Stands for all partitions of a stream in {@link #moved}. */
    private static final int ALL_PARTITIONS = -1;

    /** More than the terms of two groups are expected to differ. */
    private static final long EPOCHS_PER_STREAM = 4096;

    /** Epochs have 31 bits, of which a restore may take most. */
    private static final long MAX_FIRST_EPOCH = 1 << 27;

    /** Returns the move of a partition, if one is in progress. */
    public Optional<PartitionMove> moveOf(long streamUid, int partition) {
        return moves.values().stream()
                .filter(move -> move.getStreamUid() == streamUid && move.getPartition() == partition)
                .findFirst();
    }

    /** Returns the move of a shard, if one is in progress. */
    public Optional<PartitionMove> moveOfShard(long shardUid) {
        return moves.values().stream()
                .filter(move -> move.getShardUidsList().contains(shardUid))
                .findFirst();
    }

    /** Returns whether a group is the source or the target of a move. */
    public boolean involves(GroupId group) {
        return moves.values().stream()
                .anyMatch(move -> move.getFromGroup() == group.value() || move.getToGroup() == group.value());
    }

    /** Returns what earlier moves have left of a partition, which is the default instance if there were none. */
    public MovedPartition history(long streamUid, int partition) {
        return historyOf(streamUid).getOrDefault(partition, MovedPartition.getDefaultInstance());
    }

    /** Returns a number that begins at 0, and grows whenever a partition of the stream changes its group. */
    public long placementVersion(long streamUid) {
        return historyOf(streamUid).tailMap(0, true).values().stream()
                .mapToLong(MovedPartition::getEpochOffset)
                .sum();
    }

    /** Returns what Kafka's leader epoch of a partition adds to the Raft term. */
    long epochOffset(long streamUid, int partition) {
        return history(streamUid, ALL_PARTITIONS).getEpochOffset()
                + history(streamUid, partition).getEpochOffset();
    }

    /**
     * Returns the change that lets the leader epochs of a new stream begin above those of deleted ones. A running client of librdkafka
     * keeps a partition's epoch when its topic is created again, and ignores every leader with a lower one.
     */
    public MetadataRecord epochsAbove(long streamUid, List<Long> deletedUids) {
        long highest = deletedUids.stream()
                .flatMap(uid -> historyOf(uid).keySet().stream()
                        .map(partition -> epochOffset(uid, partition == ALL_PARTITIONS ? 0 : partition)))
                .reduce(0L, Math::max);
        return recordOf(BalanceRecord.newBuilder()
                .setMoved(MovedPartition.newBuilder()
                        .setStreamUid(streamUid)
                        .setPartition(ALL_PARTITIONS)
                        .setEpochOffset((highest + EPOCHS_PER_STREAM) % MAX_FIRST_EPOCH)));
    }

    /** Returns whether a group is being emptied. */
    public boolean isRetiring(GroupId group) {
        return state.getRetiringGroupsList().contains(group.value());
    }

    /** Wraps a change. */
    public static MetadataRecord recordOf(BalanceRecord.Builder change) {
        return MetadataRecord.newBuilder().setBalance(change).build();
    }

    BalanceInfo with(BalanceRecord change) {
        return switch (change.getRecordCase()) {
            case STATE -> new BalanceInfo(change.getState(), moves, moved);
            case MOVE -> new BalanceInfo(state, moves.plus(change.getMove().getId(), change.getMove()), moved);
            case MOVE_GONE -> new BalanceInfo(state, moves.minus(change.getMoveGone()), moved);
            case MOVED -> {
                MovedPartition partition = change.getMoved();
                long uid = partition.getStreamUid();
                yield new BalanceInfo(
                        state, moves, moved.plus(uid, historyOf(uid).plus(partition.getPartition(), partition)));
            }
            case RECORD_NOT_SET ->
                throw new IllegalArgumentException(
                        "A record about moves is from a newer version; upgrade this server.");
        };
    }

    /** The copies that the stream's moves leave behind are orphans, which their groups report. */
    BalanceInfo withoutStream(long uid) {
        List<Long> ended = moves.values().stream()
                .filter(move -> move.getStreamUid() == uid)
                .map(PartitionMove::getId)
                .toList();
        return new BalanceInfo(state, moves.minusAll(ended), moved.minus(uid));
    }

    void addRecords(List<MetadataRecord> records) {
        if (!state.equals(NONE.state)) {
            records.add(recordOf(BalanceRecord.newBuilder().setState(state)));
        }
        moves.values()
                .forEach(move -> records.add(recordOf(BalanceRecord.newBuilder().setMove(move))));
        moved.values().stream()
                .flatMap(partitions -> partitions.values().stream())
                .forEach(partition ->
                        records.add(recordOf(BalanceRecord.newBuilder().setMoved(partition))));
    }

    private TreePMap<Integer, MovedPartition> historyOf(long streamUid) {
        return moved.getOrDefault(streamUid, TreePMap.empty());
    }
}

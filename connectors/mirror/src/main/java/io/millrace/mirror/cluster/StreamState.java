package io.millrace.mirror.cluster;

import io.millrace.common.record.SequenceNumber;
import io.millrace.mirror.PartitionEnds;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.proto.api.v1.LayoutShard;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A stream in one cluster at one moment.
 *
 * @param shards the shards of the layout, by number
 * @param states their offsets, which were read after the layout
 */
record StreamState(StreamLayout layout, Map<Integer, LayoutShard> shards, Map<Integer, ImportState> states) {
    /** Returns empty if the stream has changed between the two reads. */
    static Optional<StreamState> of(StreamLayout layout, List<ImportState> described) {
        Map<Integer, LayoutShard> shards = new TreeMap<>();
        Map<Integer, ImportState> states = new TreeMap<>();
        described.forEach(state -> states.put(state.getShardNumber(), state));
        for (LayoutShard shard : layout.getShardsList()) {
            ImportState state = states.get(shard.getNumber());
            if (state == null
                    || state.getClosed() != shard.getClosed()
                    || (!shard.getClosed()
                            && state.getMirror() == layout.getOwner().isEmpty())) {
                return Optional.empty();
            }
            shards.put(shard.getNumber(), shard);
        }
        return Optional.of(new StreamState(layout, shards, states));
    }

    static List<StreamLayout> layouts(Collection<StreamState> states) {
        return states.stream().map(StreamState::layout).toList();
    }

    String name() {
        return layout.getStreamName();
    }

    boolean has(int shard) {
        return shards.containsKey(shard);
    }

    LayoutShard shard(int number) {
        return Objects.requireNonNull(shards.get(number));
    }

    ImportState state(int shard) {
        return Objects.requireNonNull(states.get(shard));
    }

    List<Integer> open() {
        return shards.values().stream()
                .filter(shard -> !shard.getClosed())
                .map(LayoutShard::getNumber)
                .toList();
    }

    /** Returns the end offset of each open shard. */
    Map<Integer, Long> ends() {
        Map<Integer, Long> ends = new TreeMap<>();
        open().forEach(shard -> ends.put(shard, state(shard).getEndOffset()));
        return ends;
    }

    /** Returns the Kafka offset at which each partition ends. */
    Map<Integer, Long> partitionEnds() {
        return PartitionEnds.of(layout, shard -> state(shard).getEndOffset());
    }

    /** Returns whether the cleaner has passed an offset of a shard. It stores its progress in the last shard of the partition. */
    boolean isCleaned(int number, long offset) {
        LayoutShard own = shard(number);
        return shards.values().stream()
                .filter(shard -> shard.getPartition() == own.getPartition())
                .anyMatch(shard -> state(shard.getNumber()).getCleanedBelow() > own.getBaseOffset() + offset);
    }

    /** Returns the last time at which the copy may have missed a tombstone, or 0 if that is ruled out. */
    long doubtMillis() {
        return open().stream()
                .mapToLong(shard -> ShardCopy.doubtMillis(state(shard)))
                .max()
                .orElse(0);
    }

    /** Returns whether this copy has reached the ends that its source had in an earlier state. */
    boolean hasAllOf(StreamState source) {
        return open().stream()
                .filter(source::has)
                .allMatch(shard -> !source.shard(shard).getClosed()
                        && state(shard).getEndOffset() >= source.state(shard).getEndOffset());
    }

    boolean hasReached(int shard, String sequenceNumber) {
        return SequenceNumber.parse(sequenceNumber).offset() < state(shard).getEndOffset();
    }

    /** Returns the sequence number of a shard's last offset, if it has any. */
    Optional<String> last(int shard) {
        long end = state(shard).getEndOffset();
        return end == 0 ? Optional.empty() : Optional.of(sequenceNumber(shard, end - 1));
    }

    String sequenceNumber(int shard, long offset) {
        return new SequenceNumber(shard(shard).getEpochSeconds(), shard, offset).toString();
    }
}

package io.millrace.controller.group;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.group.state.LeasePosition;
import io.millrace.controller.position.ShardChain;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** Translates offsets in the shards of one stream into checkpoints that keep children behind their parents. Pure. */
final class RestoredCheckpoints {

    private RestoredCheckpoints() {}

    /**
     * Where a group is in a shard.
     *
     * @param oldest the shard's first record
     * @param current the offset at which the group would continue now
     */
    record Standing(ShardChain.Mark oldest, long current) {}

    /**
     * Returns the checkpoints by the UID of the shard. A shard without one is read from its beginning.
     *
     * @param named the offsets by the number of the shard. Other shards keep theirs, unless a parent is to be read again.
     */
    static Map<Long, LeasePosition> of(
            StreamInfo stream, Map<Integer, OptionalLong> named, Function<ShardInfo, Standing> standings) {
        Map<Long, LeasePosition> checkpoints = new TreeMap<>();
        Set<ShardId> unfinished = new HashSet<>();
        // Parents have lower numbers than their children.
        for (ShardInfo shard : stream.allShards()) {
            Standing standing = standings.apply(shard);
            OptionalLong given = named.getOrDefault(shard.id().number(), OptionalLong.empty());
            long end = standing.oldest().end();
            given.ifPresent(offset -> ShardChain.of(stream, shard.id()).checkOffset("shard", offset, end));
            long offset = given.orElse(standing.current());
            boolean started = offset > standing.oldest().offset();
            Optional<ShardId> parent =
                    shard.parents().stream().filter(unfinished::contains).findFirst();
            if (parent.isPresent() && started && given.isPresent()) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "Shard " + shard.id().number() + " of '" + stream.name() + "' cannot continue at offset "
                                + offset
                                + ", because its parent, shard " + parent.get().number()
                                + ", has unread records. Move the parent to its end, or the child to offset 0.");
            }
            if (parent.isEmpty()
                    && !shard.isOpen()
                    && Math.max(offset, standing.oldest().offset()) >= end) {
                checkpoints.put(shard.uid(), LeasePosition.SHARD_END);
                continue;
            }
            unfinished.add(shard.id());
            if (parent.isEmpty() && started) {
                checkpoints.put(shard.uid(), ShardChain.before(shard, offset));
            }
        }
        return checkpoints;
    }
}

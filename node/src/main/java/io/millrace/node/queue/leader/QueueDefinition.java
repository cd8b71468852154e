package io.millrace.node.queue.leader;

import com.google.protobuf.ByteString;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.RetentionGrace;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.StartOffsets;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Optional;

/**
 * A queue as the metadata defines it.
 *
 * @param uid identifies its state; see {@link #uidOf}
 * @param stream holds its records; a standalone queue's stream has one shard
 * @param startOffsets if present, the queue starts there and not at the time in its settings
 */
public record QueueDefinition(
        String name,
        long uid,
        QueueSpec spec,
        boolean standalone,
        StreamInfo stream,
        Optional<StartOffsets> startOffsets,
        QueueHolders.Holds holds) {

    private static final int HASH_BYTES = 16;

    /** Describes a stored queue. */
    public static QueueDefinition of(DefinitionState definition, StreamInfo stream, QueueHolders.Holds holds) {
        return new QueueDefinition(
                definition.getName(),
                uidOf(definition.getId()),
                Queues.spec(definition),
                definition.getOwnsStream(),
                stream,
                Optional.of(definition).filter(DefinitionState::hasStartOffsets).map(DefinitionState::getStartOffsets),
                holds);
    }

    /** Derives a queue's number from the ID of its definition. */
    public static long uidOf(String id) {
        return ByteBuffer.wrap(MessageDigests.sha256().digest(id.getBytes(StandardCharsets.UTF_8)))
                .getLong();
    }

    /** Returns the replica group that holds the queue's state. */
    public GroupId group() {
        return standalone ? ownShard().group() : new GroupId(spec.getReplicaGroup());
    }

    public ShardInfo ownShard() {
        return stream.allShards().iterator().next();
    }

    public boolean isFifo() {
        return standalone && spec.getOrdered();
    }

    boolean hasDeadLetterQueue() {
        return !spec.getDeadLetterQueue().isEmpty();
    }

    /**
     * Returns whether a failed message is delivered without its successors, so that they do not become dead letters with it.
     * Queues with the settings of SQS deliver the whole batch again, as Amazon's do.
     */
    boolean retriesAlone() {
        return !standalone || (spec.getMaxReceiveCount() > 0 && !hasDeadLetterQueue());
    }

    /** Returns the age at which messages expire. */
    public Duration retention() {
        return standalone ? Duration.ofSeconds(spec.getRetentionSeconds()) : stream.retention();
    }

    /** Returns the arrival time before which messages have expired. Nothing expires while the time is in doubt. */
    long expiredBefore(ClusterTime now) {
        return Math.max(
                0,
                now.expiryMillis()
                        - RetentionGrace.period(retention(), stream, now).toMillis());
    }

    /** Hashes a value that a user chose, so that it appears in no row. Values of different kinds have different hashes. */
    ByteString hash(char kind, ByteBuffer... parts) {
        MessageDigest sha = MessageDigests.sha256();
        sha.update(ByteBuffer.allocate(Long.BYTES + 1)
                .putLong(uid)
                .put((byte) kind)
                .array());
        for (ByteBuffer part : parts) {
            sha.update(
                    ByteBuffer.allocate(Integer.BYTES).putInt(part.remaining()).array());
            sha.update(part.duplicate());
        }
        return ByteString.copyFrom(sha.digest(), 0, HASH_BYTES);
    }

    static ByteBuffer utf8(String text) {
        return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
    }
}

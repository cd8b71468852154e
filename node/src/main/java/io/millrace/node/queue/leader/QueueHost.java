package io.millrace.node.queue.leader;

import io.millrace.common.clock.ClusterTime;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.record.StoredRecord;
import io.millrace.node.queuestate.QueueView;
import io.millrace.node.queuestate.StepResult;
import io.millrace.proto.api.v1.StreamOrigin;
import io.millrace.proto.internal.v1.ShardMeasure;
import io.millrace.proto.internal.v1.ShardPosition;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferMessagesResponse;
import io.millrace.proto.storage.v1.QueueStep;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The server on which one queue is led. Every method is thread-safe, and futures complete on any thread. */
public interface QueueHost {

    /** Returns the latest definition of the queue. */
    QueueDefinition definition();

    /** Returns the latest definition of another queue. */
    Optional<QueueDefinition> find(String queue);

    /** Returns whether the cluster has reached a feature level. */
    boolean allows(int featureLevel);

    /**
     * Commits a step of the queue. The future never fails: a failure of the log is a {@link StepResult.Refused}.
     *
     * @param block the records of a send, for the queue's own shard
     */
    CompletableFuture<StepResult> commit(QueueStep step, @Nullable ByteBuffer block);

    /** Asks a short question about the applied state of the queue. */
    <T> T ask(Function<QueueView, T> question);

    /** Returns whether the leading controller has confirmed this server's metadata within the last seconds. */
    boolean hasRecentMetadata();

    /**
     * Returns the arrival time before which messages have expired. None expires while the queue is held, or while this server may have
     * missed a new hold or a longer retention.
     */
    default long expiredBefore(ClusterTime now) {
        if (!hasRecentMetadata()) {
            return 0;
        }
        QueueDefinition queue = definition();
        return queue.holds().inForce(ask(QueueView::keepsDeadLetters)).isEmpty() ? queue.expiredBefore(now) : 0;
    }

    /** Completes when this server has applied everything that any leader has acknowledged. */
    CompletableFuture<Void> confirmLeadership();

    /**
     * Reads blocks of the queue's stream, starting with the one that holds the offset or, if that has expired, the first one
     * after it.
     *
     * @param offset the offset of a record that was committed
     * @return an empty list only if the record and all later ones have expired
     */
    CompletableFuture<List<Records>> read(long shardUid, long offset, int maxRecords);

    /**
     * Measures shards from positions. Shards that cannot be reached are missing from the result.
     *
     * @param exact includes every record that was acknowledged before the call; otherwise a replica that lags may answer
     */
    CompletableFuture<Map<Long, ShardMeasure>> measure(Map<ShardInfo, ShardPosition> positions, boolean exact);

    /** Stores messages in another queue, wherever it is led. */
    CompletableFuture<TransferMessagesResponse> transfer(TransferMessagesRequest request);

    /** Completes when the queue's own stream remembers an origin. */
    CompletableFuture<?> remember(StreamOrigin origin);

    /** Starts to encrypt the queue's own stream with a master key. */
    CompletableFuture<?> encrypt(String masterKeyId);

    /**
     * Derives a key of 32 bytes from a data key of the queue's stream.
     *
     * @throws io.millrace.common.error.MillraceException if the data key is unavailable
     */
    byte[] deriveKey(int generation, String purpose);

    /** Returns the blocks of a standalone queue. */
    OwnShard ownShard();

    /** Frees the records of the queue's own shard that precede its oldest message. */
    void trim();

    /**
     * Consecutive records of one block, or a range without records.
     *
     * @param records one for each offset, or none for a gap or for lost records that an operator has skipped
     */
    record Records(long baseOffset, long endOffset, long arrivalMillis, List<StoredRecord> records) {}
}

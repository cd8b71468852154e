package io.millrace.node.partition;

import io.millrace.common.batch.InvalidBatchException;
import io.millrace.common.batch.RecordBatch;
import io.millrace.common.metadata.StreamInfo;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides when a Kafka producer may continue at a sequence that a shard does not expect, because the shard has forgotten it, the
 * topic was created again or promoted, or the cluster was restored.
 *
 * <p>Such a batch looks like one that has overtaken a rejected or delayed batch, so its producer is first told to retry. A
 * producer retries from its oldest unacknowledged batch, and a connection keeps the order of requests. So if a connection goes
 * back to its earliest unstored batch, or to one before it, nothing is missing before that batch. This holds only within a
 * connection, so each has its own instance. Thread-safe.
 *
 * <p>The leader marks that batch in the log entry, and this is the only way to begin above sequence 0. It rejects an unmarked
 * one before the log, after it has waited for the connection's earlier requests, which may introduce the producer. It rejects
 * the producer's other batches in that request too, because KafkaJS uses the sequences of a whole request again if any part of
 * it fails. From feature level 10, the shard applies the rule as well, for a producer that it forgets after the leader's check.
 * Resuming costs one more retry for each partition, and another after a change of the leader, the stream or the connection.
 *
 * <p>The other responses are worse. librdkafka treats OUT_OF_ORDER_SEQUENCE_NUMBER for its oldest batch as fatal for all its
 * topics. It recovers from UNKNOWN_PRODUCER_ID only if the batch has never been retried, and a batch for a deleted topic usually
 * has been. Accepting any first sequence, as Kafka does, would make librdkafka report an overtaken batch as delivered too, and a
 * first batch is most likely to fail just after a topic was created. The producer's age decides nothing, because an old producer
 * can also write its first batch to a partition. A retry on another connection does not count, because a delayed copy would look
 * like one.
 */
final class ResumingProducers {
    /** As many as one request may have. A producer whose entry is dropped is told to retry once more. */
    private static final int MAX_ENTRIES = 10_000;

    /** For each sender, the earliest batch that has arrived since one was last stored. */
    private final Map<Sender, Arrival> earliest = new HashMap<>();

    /** One epoch of a producer on one partition. */
    record Sender(String stream, int partition, long producerId, short epoch) {}

    /** The identity of a batch of an idempotent producer. */
    record Attempt(Sender sender, int sequence) {
        /** Returns empty if the data is not the batch of an idempotent producer. */
        static Optional<Attempt> of(String stream, int partition, ByteBuffer data) {
            try {
                RecordBatch batch = RecordBatch.of(data);
                return batch.producerId() < 0
                        ? Optional.empty()
                        : Optional.of(new Attempt(
                                new Sender(stream, partition, batch.producerId(), batch.producerEpoch()),
                                batch.baseSequence()));
            } catch (InvalidBatchException reportedLater) {
                return Optional.empty();
            }
        }
    }

    /**
     * An arrival counts only while the stream and the term are the same. Otherwise, batches may have gone to another leader in
     * between, or the Kafka port may have rejected some that never came here.
     */
    private record Arrival(int sequence, StreamInfo stream, long term) {
        @SuppressWarnings("ReferenceEquality") // Each change makes a new instance, even one that is undone later.
        boolean countsFor(LedPartition partition) {
            return stream == partition.stream() && term == partition.term();
        }
    }

    /** Notes a batch before anything can reject it, and returns whether its producer may resume with it. */
    synchronized boolean arrived(Attempt attempt, Lookup lookup) {
        LedPartition partition = lookup.found().orElse(null);
        if (partition == null) {
            earliest.remove(attempt.sender());
            return false;
        }
        Arrival known = earliest.get(attempt.sender());
        boolean counts = known != null && known.countsFor(partition);
        if (known != null && counts && precedes(known.sequence(), attempt.sequence())) {
            return false;
        }
        if (known == null && earliest.size() >= MAX_ENTRIES) {
            earliest.clear();
        }
        earliest.put(attempt.sender(), new Arrival(attempt.sequence(), partition.stream(), partition.term()));
        return counts;
    }

    /** Forgets a producer, because its shard knows it now. */
    synchronized void stored(Attempt attempt) {
        earliest.remove(attempt.sender());
    }

    /** Sequences wrap at 2^31. */
    private static boolean precedes(int first, int second) {
        int distance = (second - first) & Integer.MAX_VALUE;
        return distance > 0 && distance < 1 << 30;
    }
}

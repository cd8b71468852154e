package io.millrace.node.shard;

import io.millrace.common.id.ProducerId;

/**
 * A block that wants to be appended, as far as the decision needs to know it.
 *
 * @param producer who sends it; {@link ProducerId#NONE} asks for no idempotence
 * @param sequence number of the block among the producer's blocks to this shard
 * @param count records in it, at least 1
 * @param retryAgeMillis 0 unless an earlier attempt may have stored it; then an upper bound of the time since the first
 * @param resumeBeforeMillis if positive, a Kafka producer may continue at any sequence unless the shard has a batch of it
 *     that arrived at or after this time
 * @param maxProducers the number of remembered producers at which a new one displaces the oldest
 */
public record BlockOffer(
        ProducerId producer, long sequence, int count, long retryAgeMillis, long resumeBeforeMillis, int maxProducers) {
    /** A block that must follow its producer's previous one. */
    public BlockOffer(ProducerId producer, long sequence, int count, long retryAgeMillis) {
        this(producer, sequence, count, retryAgeMillis, 0, ProducerRetention.MIN_PER_SHARD);
    }

    /** A block that is sent for the first time. */
    public BlockOffer(ProducerId producer, long sequence, int count) {
        this(producer, sequence, count, 0);
    }
}

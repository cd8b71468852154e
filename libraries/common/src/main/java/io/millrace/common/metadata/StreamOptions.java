package io.millrace.common.metadata;

import io.millrace.proto.api.v1.StreamOrigins;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.EncryptionState;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Settings of a stream that change nothing about its shards.
 *
 * @param shardMetrics shard-level metrics that are switched on
 * @param encryptionKeyId key that the stream names for encryption; empty = off
 * @param encryptionChanges times of changes of the key of the last 24 h, oldest first, ms since the epoch
 * @param warmThroughputMibps throughput to be ready for, MiB per second; 0 = not asked for
 * @param distribution how records are spread
 * @param policy resource policy, JSON; empty = none
 * @param encryption whether blocks are encrypted, and the data keys
 * @param origins read them through {@link CopyOrigins}
 */
public record StreamOptions(
        Set<ShardMetric> shardMetrics,
        String encryptionKeyId,
        List<Long> encryptionChanges,
        int warmThroughputMibps,
        RecordDistribution distribution,
        String policy,
        EncryptionState encryption,
        StreamOrigins origins) {

    /** Of a stream that nobody has set anything for. */
    public static final StreamOptions NONE = new StreamOptions(
            Set.of(),
            "",
            List.of(),
            0,
            RecordDistribution.USER_PARTITION_KEY,
            "",
            EncryptionState.getDefaultInstance(),
            StreamOrigins.getDefaultInstance());

    public StreamOptions {
        shardMetrics = Collections.unmodifiableSet(inOrder(shardMetrics));
        encryptionChanges = List.copyOf(encryptionChanges);
    }

    /** Returns whether new records are encrypted. Before feature level 6, a key ID was only stored. */
    public boolean isEncrypted() {
        return encryption.getRequired() && !encryptionKeyId.isEmpty();
    }

    /** Returns the data key for new records, which an encrypted stream lacks until the controller has created it. */
    public Optional<DataKeyState> currentKey() {
        int count = encryption.getKeysCount();
        return isEncrypted()
                        && count > 0
                        && encryption.getKeys(count - 1).getKeyId().equals(encryptionKeyId)
                ? Optional.of(encryption.getKeys(count - 1))
                : Optional.empty();
    }

    /** Returns a copy that encrypts new records with a master key, or that does not if the ID is empty. */
    public StreamOptions encryptedWith(String keyId) {
        return withEncryptionKeyId(keyId, encryptionChanges)
                .withEncryption(
                        encryption.toBuilder().setRequired(!keyId.isEmpty()).build());
    }

    public StreamOptions withEncryption(EncryptionState state) {
        return new StreamOptions(
                shardMetrics,
                encryptionKeyId,
                encryptionChanges,
                warmThroughputMibps,
                distribution,
                policy,
                state,
                origins);
    }

    public StreamOptions withShardMetrics(Set<ShardMetric> metrics) {
        return new StreamOptions(
                metrics,
                encryptionKeyId,
                encryptionChanges,
                warmThroughputMibps,
                distribution,
                policy,
                encryption,
                origins);
    }

    /** Another key, or none, with the times of the changes up to this one. */
    public StreamOptions withEncryptionKeyId(String keyId, List<Long> changes) {
        return new StreamOptions(
                shardMetrics, keyId, changes, warmThroughputMibps, distribution, policy, encryption, origins);
    }

    public StreamOptions withWarmThroughput(int mibps) {
        return new StreamOptions(
                shardMetrics, encryptionKeyId, encryptionChanges, mibps, distribution, policy, encryption, origins);
    }

    public StreamOptions withDistribution(RecordDistribution rule) {
        return new StreamOptions(
                shardMetrics,
                encryptionKeyId,
                encryptionChanges,
                warmThroughputMibps,
                rule,
                policy,
                encryption,
                origins);
    }

    public StreamOptions withPolicy(String json) {
        return new StreamOptions(
                shardMetrics,
                encryptionKeyId,
                encryptionChanges,
                warmThroughputMibps,
                distribution,
                json,
                encryption,
                origins);
    }

    public StreamOptions withOrigins(StreamOrigins changed) {
        return new StreamOptions(
                shardMetrics,
                encryptionKeyId,
                encryptionChanges,
                warmThroughputMibps,
                distribution,
                policy,
                encryption,
                changed);
    }

    private static EnumSet<ShardMetric> inOrder(Collection<ShardMetric> metrics) {
        EnumSet<ShardMetric> set = EnumSet.noneOf(ShardMetric.class);
        set.addAll(metrics);
        return set;
    }
}

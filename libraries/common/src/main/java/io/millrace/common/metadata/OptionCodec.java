package io.millrace.common.metadata;

import io.millrace.common.auth.StoredSecret;
import io.millrace.proto.api.v1.StreamOrigins;
import io.millrace.proto.storage.v1.AccessKeyState;
import io.millrace.proto.storage.v1.AccountState;
import io.millrace.proto.storage.v1.DistributionRule;
import io.millrace.proto.storage.v1.EncryptionState;
import io.millrace.proto.storage.v1.SealedSecret;
import io.millrace.proto.storage.v1.StreamOptionsState;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Options of streams, access keys and the account, to and from their stored form. Thread-safe. */
public final class OptionCodec {

    private OptionCodec() {}

    static StreamOptionsState state(long streamUid, StreamOptions options) {
        StreamOptionsState.Builder state = StreamOptionsState.newBuilder();
        if (!options.encryption().equals(EncryptionState.getDefaultInstance())) {
            state.setEncryption(options.encryption());
        }
        if (!options.origins().equals(StreamOrigins.getDefaultInstance())) {
            state.setOrigins(options.origins());
        }
        return state.setStreamUid(streamUid)
                .addAllShardMetrics(names(options.shardMetrics()))
                .setEncryptionKeyId(options.encryptionKeyId())
                .addAllEncryptionChangeMillis(options.encryptionChanges())
                .setWarmThroughputMibps(options.warmThroughputMibps())
                .setDistribution(rule(options.distribution()))
                .setPolicy(options.policy())
                .build();
    }

    static StreamOptions options(StreamOptionsState state) {
        return new StreamOptions(
                metrics(state.getShardMetricsList()),
                state.getEncryptionKeyId(),
                state.getEncryptionChangeMillisList(),
                state.getWarmThroughputMibps(),
                distribution(state.getDistribution()),
                state.getPolicy(),
                compact(state.getEncryption()),
                state.getOrigins());
    }

    /** A stream gains a key each week and keeps all, so the strings that they have in common are shared. */
    private static EncryptionState compact(EncryptionState state) {
        if (state.getKeysCount() == 0) {
            return state;
        }
        EncryptionState.Builder shared = state.toBuilder().clearKeys();
        state.getKeysList()
                .forEach(key -> shared.addKeys(key.toBuilder()
                        .setKeyId(key.getKeyId().intern())
                        .setKeyService(key.getKeyService().intern())
                        .setMasterKey(key.getMasterKey().intern())
                        .setMasterKeyVersion(key.getMasterKeyVersion().intern())
                        .setSalt(key.getSalt().intern())));
        return shared.build();
    }

    /** An access key as it stands in records and commands. */
    public static AccessKeyState state(AccessKeyInfo key) {
        AccessKeyState.Builder state = AccessKeyState.newBuilder()
                .setId(key.id())
                .setUser(key.user())
                .setDescription(key.description())
                .setCreatedMillis(key.createdMillis());
        if (key.secret() instanceof StoredSecret.Sealed sealed) {
            state.setSealedSecret(state(sealed));
        } else if (key.secret() instanceof StoredSecret.Clear clear) {
            state.setSecret(clear.secret());
        }
        return state.build();
    }

    /** Reads what {@link #state(AccessKeyInfo)} wrote. */
    public static AccessKeyInfo accessKey(AccessKeyState state) {
        StoredSecret secret = state.hasSealedSecret()
                ? sealedSecret(state.getSealedSecret())
                : new StoredSecret.Clear(state.getSecret());
        return new AccessKeyInfo(
                state.getId(), secret, state.getUser(), state.getDescription(), state.getCreatedMillis());
    }

    /** A sealed secret as it stands in records and commands. */
    public static SealedSecret state(StoredSecret.Sealed secret) {
        return SealedSecret.newBuilder()
                .setSealingKey(secret.sealingKey())
                .setNonce(secret.nonce())
                .setCiphertext(secret.ciphertext())
                .build();
    }

    /** Reads what {@link #state(StoredSecret.Sealed)} wrote. */
    public static StoredSecret.Sealed sealedSecret(SealedSecret state) {
        return new StoredSecret.Sealed(state.getSealingKey(), state.getNonce(), state.getCiphertext());
    }

    static AccountState state(AccountInfo account) {
        return AccountState.newBuilder()
                .setCommitted(account.committed())
                .setStartedMillis(account.startedMillis())
                .setEndedMillis(account.endedMillis())
                .setEarliestEndMillis(account.earliestEndMillis())
                .build();
    }

    static AccountInfo account(AccountState state) {
        return new AccountInfo(
                state.getCommitted(), state.getStartedMillis(), state.getEndedMillis(), state.getEarliestEndMillis());
    }

    /** Names of metrics as they are stored. */
    public static List<String> names(Collection<ShardMetric> metrics) {
        return metrics.stream().map(ShardMetric::name).sorted().toList();
    }

    /**
     * Reads what {@link #names} wrote.
     *
     * @throws IllegalArgumentException for a metric that this version does not know
     */
    public static Set<ShardMetric> metrics(Collection<String> names) {
        return names.stream().map(ShardMetric::valueOf).collect(Collectors.toUnmodifiableSet());
    }

    /** How records are spread, as it is stored. */
    public static DistributionRule rule(RecordDistribution distribution) {
        return switch (distribution) {
            case USER_PARTITION_KEY -> DistributionRule.DISTRIBUTION_RULE_PARTITION_KEY;
            case AUTO -> DistributionRule.DISTRIBUTION_RULE_AUTO;
        };
    }

    /**
     * Reads what {@link #rule} wrote.
     *
     * @throws IllegalArgumentException for a rule that this version does not know
     */
    public static RecordDistribution distribution(DistributionRule rule) {
        return switch (rule) {
            case DISTRIBUTION_RULE_PARTITION_KEY -> RecordDistribution.USER_PARTITION_KEY;
            case DISTRIBUTION_RULE_AUTO -> RecordDistribution.AUTO;
            case UNRECOGNIZED -> throw new IllegalArgumentException("a distribution rule is from a newer version");
        };
    }
}

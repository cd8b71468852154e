package io.millrace.common.encryption;

import io.millrace.common.encryption.KeyService.Wrapped;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.proto.storage.v1.DataKeyState;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Creates and unwraps data keys with the key services of a server. One service wraps. Every configured service unwraps,
 * so that a cluster can move from one to another. Thread-safe, and never blocks: futures of the keyring are complete on
 * return once its passphrases are stretched, and the others complete on the executor.
 */
public final class MasterKeys {

    /** The key ID that stands for the cluster's default key. */
    public static final String DEFAULT_KEY_ID = "alias/aws/kinesis";

    /** The aliases of the keys that AWS manages for its services, alone or in an ARN. */
    private static final Pattern MANAGED_ALIAS = Pattern.compile("(arn:[^/]*:)?alias/aws/[a-z]+");

    private static final int DATA_KEY_BYTES = 32;

    private final Keyring keyring;
    private final List<KeyService> services;
    private final KeyService wrapping;
    private final String defaultKey;
    private final Executor calls;
    private final RandomSource random;
    private final Consumer<String> passphraseCheck;

    /**
     * @param remote the external services that are configured
     * @param wrapping the name of the service that wraps new keys
     * @param calls runs calls of external services, and stretches passphrases
     */
    public MasterKeys(
            Keyring keyring,
            List<KeyService> remote,
            String wrapping,
            String defaultKey,
            Executor calls,
            RandomSource random) {
        this.keyring = keyring;
        this.services = Stream.concat(Stream.of(keyring), remote.stream()).toList();
        this.wrapping = service(wrapping);
        this.defaultKey = defaultKey;
        this.calls = calls;
        this.random = random;
        passphraseCheck = fingerprint -> {};
    }

    private MasterKeys(MasterKeys keys, Consumer<String> passphraseCheck) {
        keyring = keys.keyring;
        services = keys.services;
        wrapping = keys.wrapping;
        defaultKey = keys.defaultKey;
        calls = keys.calls;
        random = keys.random;
        this.passphraseCheck = passphraseCheck;
    }

    /** Returns the same master keys, but the keyring wraps nothing if a check throws for the first of its {@link #passphrases}. */
    public MasterKeys checkedBy(Consumer<String> check) {
        return new MasterKeys(this, check);
    }

    /**
     * Returns fingerprints by which servers compare their passphrases. They are not stretched, so that a cluster without
     * encrypted streams stretches nothing, and must therefore not be stored or logged.
     */
    public Set<String> passphrases() {
        return Set.copyOf(keyring.versions());
    }

    /** Returns master keys that come from passphrases alone. */
    public static MasterKeys ofKeyring(Supplier<List<String>> passphrases, RandomSource random) {
        return new MasterKeys(
                new Keyring(passphrases, random), List.of(), Keyring.NAME, "millrace", Runnable::run, random);
    }

    /** Returns the name of the service that wraps new keys. */
    public String serviceName() {
        return wrapping.name();
    }

    /** Returns the name that the wrapping service has for a key ID. */
    public String masterKey(String keyId) {
        return wrapping.masterKey(MANAGED_ALIAS.matcher(keyId).matches() ? defaultKey : keyId);
    }

    /** Creates a wrapped data key for a stream. The metadata log assigns its generation and time. */
    public CompletableFuture<DataKeyState> create(ClusterInfo cluster, String keyId, long streamUid) {
        byte[] key = new byte[DATA_KEY_BYTES];
        random.nextBytes(key);
        return wrap(cluster, keyId, DataKeyState.newBuilder().setKeyId(keyId).build(), streamUid, key);
    }

    public CompletableFuture<byte[]> unwrap(DataKeyState key, long streamUid) {
        try {
            return call(
                    service(key.getKeyService()),
                    key.getSalt(),
                    service -> service.unwrap(
                            new Wrapped(key.getMasterKey(), key.getMasterKeyVersion(), key.getWrapped()), streamUid));
        } catch (MillraceException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Returns the same data key, wrapped by the current version of the master key that a key ID names. */
    public CompletableFuture<DataKeyState> rewrap(ClusterInfo cluster, String keyId, DataKeyState key, long streamUid) {
        return unwrap(key, streamUid).thenCompose(plain -> wrap(cluster, keyId, key, streamUid, plain));
    }

    /**
     * Returns whether the keyring wraps new keys, and would wrap this one of its keys differently: with a later passphrase, or
     * with another salt. Returns false while a new passphrase is being stretched.
     */
    public boolean isOutdated(ClusterInfo cluster, DataKeyState key) {
        if (wrapping.isRemote() || !key.getKeyService().equals(Keyring.NAME) || keyring.isEmpty()) {
            return false;
        }
        String salt = salt(cluster);
        return !key.getSalt().equals(salt)
                || call(keyring, salt, prepared -> ((Keyring) prepared).currentVersion())
                        .exceptionally(busy -> Optional.empty())
                        .getNow(Optional.empty())
                        .filter(current -> !current.equals(key.getMasterKeyVersion()))
                        .isPresent();
    }

    /** Returns whether the keyring lacks the passphrase that has wrapped a key. Returns false while a new one is being stretched. */
    public boolean lacksPassphrase(DataKeyState key) {
        return key.getKeyService().equals(Keyring.NAME)
                && call(keyring, key.getSalt(), prepared -> ((Keyring) prepared).versions())
                        .thenApply(versions -> !versions.contains(key.getMasterKeyVersion()))
                        .exceptionally(busy -> false)
                        .getNow(false);
    }

    /** Asks the wrapping service for a new version of a master key, and returns the key's name. */
    public CompletableFuture<String> rotate(String keyId) {
        return call(wrapping, "", service -> {
            String masterKey = masterKey(keyId);
            service.rotate(masterKey);
            return masterKey;
        });
    }

    /** The cluster's ID is random, and one salt for all keys means that a server stretches each passphrase once. */
    private String salt(ClusterInfo cluster) {
        return wrapping.isRemote() ? "" : cluster.clusterId();
    }

    /** A key that servers can wrap but not unwrap would make records unreadable, so each new key is unwrapped once. */
    private CompletableFuture<DataKeyState> wrap(
            ClusterInfo cluster, String keyId, DataKeyState key, long streamUid, byte[] plain) {
        String salt = salt(cluster);
        return call(wrapping, salt, service -> {
            Wrapped wrapped = service.wrap(masterKey(keyId), streamUid, plain);
            if (!service.isRemote()) {
                keyring.currentVersion().ifPresent(passphraseCheck);
            }
            if (!MessageDigest.isEqual(plain, service.unwrap(wrapped, streamUid))) {
                throw new MillraceException(
                        ErrorCode.KEY_INVALID,
                        "The master key " + wrapped.masterKey() + " cannot unwrap a data key that it wrapped.");
            }
            return key.toBuilder()
                    .setKeyService(service.name())
                    .setMasterKey(wrapped.masterKey())
                    .setMasterKeyVersion(wrapped.version())
                    .setSalt(salt)
                    .setWrapped(wrapped.bytes())
                    .build();
        });
    }

    /** @param salt applies only to the keyring */
    private <T> CompletableFuture<T> call(KeyService service, String salt, Function<KeyService, T> call) {
        try {
            if (service.isRemote()) {
                return CompletableFuture.supplyAsync(() -> call.apply(service), calls);
            }
            Keyring salted = keyring.withSalt(salt);
            return salted.prepare(calls).thenApply(prepared -> call.apply(salted));
        } catch (RejectedExecutionException e) {
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.KEY_THROTTLED, "Too many calls are waiting for " + service.name() + "; retry later.", e));
        }
    }

    private KeyService service(String name) {
        return services.stream()
                .filter(service -> service.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.KEY_NOT_FOUND,
                        "The master key is in " + name + ", but this server lacks the settings encryption." + name
                                + "."));
    }
}

package io.millrace.controller.encryption;

import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.SafeText;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.Response;
import io.millrace.controller.encryption.command.EncryptionHandlers;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.EncryptionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.UpdateDataKeysCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives encrypted streams their first data key and a new one each week, and moves keys to the keyring's first passphrase
 * and current salt. Only {@link #renew} is thread-safe.
 */
public final class DataKeyKeeper {

    /** Each shard derives its own key, and stays near the limit of 2^32 random nonces even at 10,000 blocks per second. */
    static final Duration MAX_KEY_AGE = Duration.ofDays(7);

    private static final Logger LOG = LoggerFactory.getLogger(DataKeyKeeper.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);
    private static final int MAX_IN_FLIGHT = 4;
    private static final int RENEWAL_ATTEMPTS = 3;

    /** Keys are never removed, so the search for outdated ones pauses longer as they accumulate. */
    private static final int KEYS_CHECKED_PER_SECOND = 10_000;

    private final Supplier<MetadataImage> image;
    private final Function<MetadataEntry, CompletableFuture<Response>> log;
    private final MasterKeys masterKeys;
    private final TimeSource time;

    /** The latest attempt for each stream, until it has succeeded or is due for a retry. */
    private final Map<Long, Attempt> attempts = new HashMap<>();

    private List<String> reported = List.of();
    private long nextCheckNanos;

    private record Attempt(CompletableFuture<?> result, long startedNanos) {}

    public DataKeyKeeper(
            Supplier<MetadataImage> image,
            Function<MetadataEntry, CompletableFuture<Response>> log,
            MasterKeys masterKeys,
            TimeSource time) {
        this.image = image;
        this.log = log;
        this.masterKeys = masterKeys;
        this.time = time;
        nextCheckNanos = time.monotonicNanos();
    }

    /** Starts what is due, without waiting for the key service. Call it regularly while this controller leads. */
    public void tick() {
        long nanos = time.monotonicNanos();
        attempts.values()
                .removeIf(attempt -> attempt.result().isDone()
                        && (!attempt.result().isCompletedExceptionally()
                                || nanos - attempt.startedNanos() >= RETRY_INTERVAL.toNanos()));
        long inFlight = attempts.values().stream()
                .filter(attempt -> !attempt.result().isDone())
                .count();
        boolean checksOldKeys = nanos - nextCheckNanos >= 0;
        long oldKeys = 0;
        boolean anyDue = false;
        List<String> onlyNamed = new ArrayList<>();
        for (StreamInfo stream : image.get().index().secured().values()) {
            StreamOptions options = stream.options();
            if (!options.isEncrypted() && !options.encryptionKeyId().isEmpty()) {
                onlyNamed.add(stream.name());
            }
            boolean needsKey = needsNewKey(options, time.wallMillis());
            boolean isDue = needsKey
                    || (checksOldKeys
                            && options.encryption().getKeysList().stream().anyMatch(this::isOutdated));
            oldKeys += options.encryption().getKeysCount();
            anyDue |= isDue;
            if (isDue && inFlight < MAX_IN_FLIGHT && !attempts.containsKey(stream.uid())) {
                inFlight++;
                attempts.put(stream.uid(), new Attempt(attempt(stream, needsKey), nanos));
            }
        }
        if (checksOldKeys && !anyDue) {
            nextCheckNanos = nanos
                    + Duration.ofSeconds(oldKeys / KEYS_CHECKED_PER_SECOND).toNanos();
        }
        report(onlyNamed);
    }

    /** Wraps all data keys of a stream with its current master key, and adds a new one if the stream is encrypted. */
    public CompletableFuture<Response> renew(StreamInfo stream) {
        return renew(stream, RENEWAL_ATTEMPTS);
    }

    /** Begins again if another update has overtaken this one. */
    private CompletableFuture<Response> renew(StreamInfo stream, int attemptsLeft) {
        return update(stream, key -> true, stream.options().isEncrypted())
                .exceptionallyCompose(failure -> image.get().stream(stream.uid())
                        .filter(now -> attemptsLeft > 1
                                && GrpcErrors.fromStatus(failure).code() == ErrorCode.RESOURCE_IN_USE)
                        .map(now -> renew(now, attemptsLeft - 1))
                        .orElseGet(() -> CompletableFuture.failedFuture(failure)));
    }

    private boolean isOutdated(DataKeyState key) {
        return masterKeys.isOutdated(image.get().cluster(), key);
    }

    /** A stream that no longer encrypts keeps the master key that it had last. */
    private static String currentKeyId(StreamOptions options) {
        EncryptionState keys = options.encryption();
        return options.isEncrypted()
                ? options.encryptionKeyId()
                : keys.getKeys(keys.getKeysCount() - 1).getKeyId();
    }

    private static boolean needsNewKey(StreamOptions options, long nowMillis) {
        return options.isEncrypted()
                && options.currentKey()
                        .filter(key -> nowMillis - key.getCreatedMillis() < MAX_KEY_AGE.toMillis())
                        .isEmpty();
    }

    /** A new key does not wait for old ones, whose passphrase may be lost. */
    private CompletableFuture<?> attempt(StreamInfo stream, boolean needsKey) {
        return update(stream, key -> !needsKey && isOutdated(key), needsKey).whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.warn(
                        "The data keys of stream {} cannot be updated yet: {}",
                        SafeText.of(stream.name()),
                        GrpcErrors.unwrap(failure).getMessage());
            }
        });
    }

    /** Calls the key service for one key after another. */
    private CompletableFuture<Response> update(StreamInfo stream, Predicate<DataKeyState> rewraps, boolean addsKey) {
        ClusterInfo cluster = image.get().cluster();
        CompletableFuture<UpdateDataKeysCommand.Builder> command =
                CompletableFuture.completedFuture(UpdateDataKeysCommand.newBuilder()
                        .setStreamUid(stream.uid())
                        .setBasedOn(EncryptionHandlers.digest(stream.options())));
        for (DataKeyState key : stream.options().encryption().getKeysList()) {
            if (rewraps.test(key)) {
                command = command.thenCompose(keys -> masterKeys
                        .rewrap(cluster, currentKeyId(stream.options()), key, stream.uid())
                        .thenApply(keys::addRewrapped));
            }
        }
        if (addsKey) {
            command = command.thenCompose(keys -> masterKeys
                    .create(cluster, stream.options().encryptionKeyId(), stream.uid())
                    .thenApply(keys::setAdded));
        }
        return command.thenCompose(keys ->
                log.apply(MetadataEntry.newBuilder().setUpdateDataKeys(keys).build()));
    }

    private void report(List<String> onlyNamed) {
        if (!onlyNamed.isEmpty() && !onlyNamed.equals(reported)) {
            LOG.warn(
                    "These streams are not encrypted, because an earlier version only stored their key IDs: {}. Run"
                            + " `millrace stream encrypt` for each",
                    onlyNamed);
        }
        reported = onlyNamed;
    }
}

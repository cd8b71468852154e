package io.millrace.node.encryption;

import io.millrace.common.encryption.Keyring;
import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.hash.HmacSha256;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.record.BlockCipher;
import io.millrace.common.record.BlockCipher.KeyId;
import io.millrace.common.record.BlockHeader;
import io.millrace.node.replica.state.StoredBlock;
import io.millrace.proto.storage.v1.DataKeyState;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The unwrapped data keys of a node. It unwraps the keys of all retained records in advance and keeps them in memory, so
 * that it continues while the key service is down. Any other key is unwrapped when a reader needs it. Thread-safe; no
 * method waits for the key service.
 */
public final class DataKeys {

    /** How often {@link #refresh} is due, and how long after a failure a key is tried again. */
    public static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(DataKeys.class);

    /** After a rotation, leaders keep the previous key for this long, so that all replicas have the new one first. */
    private static final Duration ROTATION_DELAY = Duration.ofSeconds(10);

    /** Records can outlast their retention for a while, and leaders change keys with a delay. */
    private static final Duration EXPIRY_MARGIN = Duration.ofDays(1);

    /** Limits the load on the key service when a server with many streams starts. */
    private static final int MAX_CALLS = 4;

    private final Supplier<MetadataImage> image;
    private final MasterKeys masterKeys;
    private final TimeSource time;
    private final RandomSource random;
    private final Map<KeyId, byte[]> unwrapped = new ConcurrentHashMap<>();

    // Guarded by this.
    private final Map<KeyId, Failure> failures = new HashMap<>();
    private final Set<KeyId> inFlight = new HashSet<>();
    private final Map<KeyId, DataKeyState> waiting = new LinkedHashMap<>();
    private boolean starting;
    private boolean firstKeysTried;
    private Set<Long> onlyInMemory = Set.of();

    private record Absent(KeyId id, DataKeyState key, int age) {}

    private record Failure(MillraceException cause, long atNanos) {}

    public DataKeys(Supplier<MetadataImage> image, MasterKeys masterKeys, TimeSource time, RandomSource random) {
        this.image = image;
        this.masterKeys = masterKeys;
        this.time = time;
        this.random = random;
    }

    /**
     * Returns the cipher for new blocks of a shard, or null if its stream is not encrypted.
     *
     * @throws MillraceException if the stream is encrypted and this node does not have its key
     */
    public @Nullable BlockCipher forWriting(StreamInfo stream, long shardUid) {
        if (!stream.options().isEncrypted()) {
            return null;
        }
        DataKeyState current = stream.options()
                .currentKey()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.KEY_SERVICE_UNAVAILABLE,
                        "Stream " + stream.name() + " has no data key from the master key "
                                + stream.options().encryptionKeyId()
                                + " yet. If this persists, see the log of the leading controller."));
        KeyId id = new KeyId(stream.uid(), current.getGeneration());
        boolean isSettled = unwrapped.containsKey(id)
                && time.wallMillis() - current.getCreatedMillis() >= ROTATION_DELAY.toMillis();
        if (!isSettled && id.generation() > 1) {
            DataKeyState previous = stream.options().encryption().getKeys(id.generation() - 2);
            KeyId previousId = new KeyId(stream.uid(), previous.getGeneration());
            if (previous.getKeyId().equals(current.getKeyId()) && unwrapped.containsKey(previousId)) {
                id = previousId;
            }
        }
        return new BlockCipher(id, key(id), shardUid, random::nextBytes);
    }

    /** Returns a cipher with the key of a block, or null if that is not encrypted. It fails like {@link #decrypt}. */
    public @Nullable BlockCipher cipherOf(long shardUid, StoredBlock block) {
        if (!block.header().isEncrypted()) {
            return null;
        }
        KeyId id = BlockCipher.keyOf(block.bytes());
        return new BlockCipher(id, key(id), shardUid, random::nextBytes);
    }

    /**
     * Returns a block without its encryption, if it has any.
     *
     * @throws MillraceException if this node lacks the key, or CORRUPT if the block was tampered with
     */
    public StoredBlock decrypt(long shardUid, StoredBlock block) {
        BlockCipher cipher = cipherOf(shardUid, block);
        if (cipher == null) {
            return block;
        }
        byte[] bytes = cipher.decrypt(block.bytes());
        return new StoredBlock(block.baseOffset(), BlockHeader.read(ByteBuffer.wrap(bytes)), bytes, true);
    }

    /**
     * Derives a key of 32 bytes for another purpose from a data key.
     *
     * @throws MillraceException if this node does not have the data key
     */
    public byte[] derive(KeyId id, String purpose) {
        return HmacSha256.of(key(id), purpose);
    }

    /** Starts to unwrap the keys that are missing, the newest of every stream first, and forgets those of deleted streams. */
    public synchronized void refresh() {
        MetadataImage now = image.get();
        Stream.of(unwrapped.keySet(), failures.keySet(), waiting.keySet())
                .forEach(ids -> ids.removeIf(id -> now.stream(id.streamUid()).isEmpty()));
        absent(now).forEach(absent -> request(absent.id(), absent.key()));
        firstKeysTried |= now.version() > 0 && inFlight.isEmpty();
        checkPassphrases(now);
    }

    /** A key in memory would hide until the next restart that its passphrase was removed, or that it has moved to an unknown one. */
    private void checkPassphrases(MetadataImage now) {
        Map<String, Boolean> lacking = new HashMap<>();
        Set<Long> streams = new HashSet<>();
        for (StreamInfo stream : now.index().secured().values()) {
            for (DataKeyState key : stream.options().encryption().getKeysList()) {
                if (unwrapped.containsKey(new KeyId(stream.uid(), key.getGeneration()))
                        && lacking.computeIfAbsent(key.getMasterKeyVersion(), it -> masterKeys.lacksPassphrase(key))) {
                    streams.add(stream.uid());
                }
            }
        }
        if (!onlyInMemory.containsAll(streams)) {
            LOG.warn(
                    "The data keys of {} cannot be unwrapped after a restart, because this server lacks their passphrase. Add"
                            + " the passphrases of all servers to encryption.keyring, remove none, and reload the settings",
                    SafeText.of(MissingKeys.describe(now, streams)));
        }
        onlyInMemory = streams;
    }

    /** Returns what this node lacks for the current metadata, whether or not {@link #refresh} has seen that yet. */
    public synchronized MissingKeys missing() {
        List<Absent> absent = absent(image.get());
        Optional<Failure> failure = absent.stream()
                .flatMap(key -> Stream.ofNullable(failures.get(key.id())))
                .findFirst();
        Set<Long> streams = firstKeysTried && failure.isEmpty()
                ? Set.of()
                : absent.stream().map(key -> key.id().streamUid()).collect(Collectors.toSet());
        return new MissingKeys(
                streams,
                !absent.isEmpty() && failure.isEmpty(),
                failure.map(it -> String.valueOf(it.cause().getMessage())).orElse(""),
                masterKeys.passphrases());
    }

    /** Returns the keys that are needed and not unwrapped. A key is needed until its successor is older than the retention. */
    private List<Absent> absent(MetadataImage now) {
        List<Absent> absent = new ArrayList<>();
        long nowMillis = time.wallMillis();
        for (StreamInfo stream : now.index().secured().values()) {
            List<DataKeyState> keys = stream.options().encryption().getKeysList();
            long oldestMillis = nowMillis - stream.retention().toMillis() - EXPIRY_MARGIN.toMillis();
            for (int i = 0; i < keys.size(); i++) {
                KeyId id = new KeyId(stream.uid(), keys.get(i).getGeneration());
                int age = keys.size() - 1 - i;
                boolean isNeeded = age == 0 || keys.get(i + 1).getCreatedMillis() >= oldestMillis;
                if (isNeeded && !unwrapped.containsKey(id)) {
                    absent.add(new Absent(id, keys.get(i), age));
                }
            }
        }
        absent.sort(Comparator.comparingInt(Absent::age));
        return absent;
    }

    /** Returns the names of the streams that this node cannot read or write in full, now or after a restart, for lack of a key. */
    public synchronized Set<String> unavailableStreams() {
        MetadataImage now = image.get();
        Set<String> names = new TreeSet<>();
        onlyInMemory.forEach(uid -> now.stream(uid).ifPresent(stream -> names.add(stream.name())));
        MissingKeys missing = missing();
        if (!missing.unwrapping()) {
            missing.streams().forEach(uid -> now.stream(uid).ifPresent(stream -> names.add(stream.name())));
        }
        now.index().secured().values().stream()
                .filter(stream -> stream.options().isEncrypted()
                        && stream.options().currentKey().isEmpty())
                .forEach(stream -> names.add(stream.name()));
        return names;
    }

    private byte[] key(KeyId id) {
        byte[] key = unwrapped.get(id);
        return key != null ? key : missing(id);
    }

    private synchronized byte[] missing(KeyId id) {
        Optional<StreamInfo> stream = image.get().stream(id.streamUid());
        List<DataKeyState> keys =
                stream.map(it -> it.options().encryption().getKeysList()).orElse(List.of());
        if (id.generation() >= 1 && id.generation() <= keys.size()) {
            request(id, keys.get(id.generation() - 1));
        }
        byte[] key = unwrapped.get(id);
        if (key != null) {
            return key;
        }
        String what = describe(id);
        Failure failure = failures.get(id);
        throw failure == null
                ? new MillraceException(ErrorCode.UNAVAILABLE, what + " is not on this server yet; retry.")
                : new MillraceException(
                        failure.cause().code(),
                        what + " is unavailable. " + failure.cause().getMessage());
    }

    /** Keys of the keyring need no call, so they do not wait behind those of a service that hangs. */
    private void request(KeyId id, DataKeyState key) {
        Failure failure = failures.get(id);
        if (unwrapped.containsKey(id)
                || inFlight.contains(id)
                || (failure != null && time.monotonicNanos() - failure.atNanos() < RETRY_INTERVAL.toNanos())) {
            return;
        }
        if (key.getKeyService().equals(Keyring.NAME) || inFlight.size() < MAX_CALLS) {
            waiting.remove(id);
            inFlight.add(id);
            CompletableFuture<?> unused =
                    masterKeys.unwrap(key, id.streamUid()).whenComplete((plain, error) -> finished(id, plain, error));
        } else {
            waiting.put(id, key);
        }
    }

    private synchronized void finished(KeyId id, byte @Nullable [] plain, @Nullable Throwable error) {
        inFlight.remove(id);
        if (error != null) {
            MillraceException cause = GrpcErrors.fromStatus(error);
            Failure before = failures.put(id, new Failure(cause, time.monotonicNanos()));
            if (before == null || before.cause().code() != cause.code()) {
                LOG.warn(
                        "{} cannot be unwrapped; retrying: {}",
                        SafeText.of(describe(id)),
                        SafeText.of(String.valueOf(cause.getMessage())));
            }
        } else if (plain != null) {
            unwrapped.put(id, plain);
            if (failures.remove(id) != null) {
                LOG.info("{} is available again", describe(id));
            }
        }
        startWaiting();
    }

    /** A call that fails at once comes back here, so the outermost invocation does the work. */
    private void startWaiting() {
        if (starting) {
            return;
        }
        starting = true;
        try {
            while (inFlight.size() < MAX_CALLS && !waiting.isEmpty()) {
                KeyId next = waiting.keySet().iterator().next();
                request(next, Objects.requireNonNull(waiting.remove(next)));
            }
        } finally {
            starting = false;
        }
    }

    private String describe(KeyId id) {
        return "Data key " + id.generation() + " of stream "
                + image.get().stream(id.streamUid()).map(StreamInfo::name).orElse(String.valueOf(id.streamUid()));
    }
}

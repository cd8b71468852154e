package io.millrace.client.internal.group;

import io.millrace.client.AdminClient;
import io.millrace.client.EncryptionClient;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.StreamStatus;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Encrypts a dead-letter stream before the records of a stream that is encrypted at rest go into it. Thread-safe. */
public final class DeadLetterEncryption implements DeadLetters.Guard {

    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterEncryption.class);

    /** Describing streams is rate-limited, so a burst of dead letters shares one check. */
    private static final long CHECK_INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

    private static final Duration ACTIVE_LIMIT = Duration.ofSeconds(30);

    private final EncryptionClient encryption;
    private final AdminClient admin;
    private final TimeSource time;
    private final Runnable onEncrypted;
    private final Set<String> seenEncrypted = ConcurrentHashMap.newKeySet();
    private final Map<String, Check> checksBySource = new HashMap<>();

    /** A check from before the source's first encrypted record does not cover that record. */
    private record Check(long atNanos, boolean hadSeenEncrypted) {}

    /** @param onEncrypted is run when encrypted records arrive */
    public DeadLetterEncryption(EncryptionClient encryption, AdminClient admin, TimeSource time, Runnable onEncrypted) {
        this.encryption = encryption;
        this.admin = admin;
        this.time = time;
        this.onEncrypted = onEncrypted;
    }

    @Override
    public void noteEncrypted(String source) {
        seenEncrypted.add(source);
        onEncrypted.run();
    }

    /**
     * Returns when records of the source may be written to the destination.
     *
     * @throws MillraceException if the source is encrypted and the destination cannot be
     */
    @Override
    public synchronized void protect(String source, String destination) {
        Check checked = checksBySource.get(source);
        boolean hasSeenEncrypted = seenEncrypted.contains(source);
        if (checked != null
                && checked.hadSeenEncrypted() == hasSeenEncrypted
                && time.monotonicNanos() - checked.atNanos() < CHECK_INTERVAL_NANOS) {
            return;
        }
        sourceKey(source, destination, hasSeenEncrypted).ifPresent(keyId -> encrypt(source, destination, keyId));
        checksBySource.put(source, new Check(time.monotonicNanos(), hasSeenEncrypted));
    }

    /** Reading a stream needs no permission to describe it, so a consumer may know only what the records show. */
    private Optional<String> sourceKey(String source, String destination, boolean hasSeenEncrypted) {
        try {
            return encryption.keyId(source);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.ACCESS_DENIED) {
                throw e;
            }
            if (!hasSeenEncrypted) {
                return Optional.empty();
            }
            try {
                return Optional.of(encryption.keyId(destination).orElseThrow(() -> e));
            } catch (MillraceException cause) {
                throw notEncrypted(source, destination, cause);
            }
        }
    }

    private void encrypt(String source, String destination, String keyId) {
        try {
            if (encryption.keyId(destination).isEmpty()) {
                encryption.start(destination, keyId);
                LOG.info("Encrypted the dead-letter stream {}, because stream {} is encrypted", destination, source);
            } else if (admin.describeStream(destination).status() == StreamStatus.UPDATING) {
                // If encryption has only begun, a late leader can store plain text until the stream is ACTIVE again.
                admin.awaitActive(destination, ACTIVE_LIMIT);
            }
        } catch (MillraceException e) {
            throw notEncrypted(source, destination, e);
        }
    }

    private static MillraceException notEncrypted(String source, String destination, MillraceException cause) {
        return new MillraceException(
                cause.code(),
                "Stream " + source
                        + " is encrypted, so its dead-letter stream must be too. Run `millrace stream encrypt "
                        + destination + "`, and allow this worker to describe that stream. " + cause.getMessage(),
                cause);
    }
}

package io.millrace.common.encryption;

import com.google.protobuf.ByteString;
import io.millrace.common.encryption.KeyService.Wrapped;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HmacSha256;
import io.millrace.common.hash.Pbkdf2;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Derives master keys from passphrases in the settings, with HKDF-SHA256. A keyring {@link #withSalt with a salt} first
 * stretches each passphrase with PBKDF2, which makes guessing slow. Every key ID names a master key. The first passphrase
 * wraps, and each passphrase unwraps what it has wrapped. Thread-safe.
 */
public final class Keyring implements KeyService {

    /** The name of this service in settings and stored keys. */
    public static final String NAME = "keyring";

    /**
     * The count of PBKDF2 iterations that OWASP recommends. Stored keys depend on it, so it is not a setting, and another
     * count needs a new field in them.
     */
    public static final int DEFAULT_ITERATIONS = 600_000;

    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final int FINGERPRINT_BYTES = 4;

    /** Stretched passphrases by salt, passphrase and count, so that the servers of one process share the work. */
    private static final Map<List<String>, byte[]> STRETCHED_IN_PROCESS = new ConcurrentHashMap<>();

    private final Supplier<List<String>> passphrases;
    private final RandomSource random;
    private final int iterations;
    private final String salt;

    /** Results by salt and passphrase. A cluster has one salt, and another one for a short time after a restore. */
    private final Map<List<String>, CompletableFuture<byte[]>> stretched;

    /** @param passphrases the current passphrases, which may be none */
    public Keyring(Supplier<List<String>> passphrases, RandomSource random) {
        this(passphrases, random, DEFAULT_ITERATIONS);
    }

    /** @param iterations the count with which passphrases are stretched; keys unwrap only with the count that wrapped them */
    public Keyring(Supplier<List<String>> passphrases, RandomSource random, int iterations) {
        this(passphrases, random, iterations, "", new ConcurrentHashMap<>());
    }

    private Keyring(
            Supplier<List<String>> passphrases,
            RandomSource random,
            int iterations,
            String salt,
            Map<List<String>, CompletableFuture<byte[]>> stretched) {
        this.passphrases = passphrases;
        this.random = random;
        this.iterations = iterations;
        this.salt = salt;
        this.stretched = stretched;
    }

    /** Returns a keyring with the same passphrases, which it stretches unless the salt is empty. */
    Keyring withSalt(String other) {
        return new Keyring(passphrases, random, iterations, other, stretched);
    }

    boolean isEmpty() {
        return passphrases.get().isEmpty();
    }

    /** Stretches the passphrases that are new, which takes about a second each. Afterward, no method blocks. */
    CompletableFuture<Void> prepare(Executor executor) {
        return CompletableFuture.allOf(passphrases.get().stream()
                .map(passphrase -> secret(passphrase, executor))
                .toArray(CompletableFuture[]::new));
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public boolean isRemote() {
        return false;
    }

    @Override
    public String masterKey(String keyId) {
        return keyId;
    }

    /** Returns the fingerprint of the passphrase that wraps, if there is one. */
    public Optional<String> currentVersion() {
        return passphrases.get().stream().findFirst().map(this::fingerprint);
    }

    /** Returns the fingerprints of all passphrases. */
    List<String> versions() {
        return passphrases.get().stream().map(this::fingerprint).toList();
    }

    @Override
    public Wrapped wrap(String masterKey, long streamUid, byte[] dataKey) {
        String passphrase = passphrases.get().stream()
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.KEY_NOT_FOUND,
                        "This cluster has no master key. Set encryption.keyring to the same passphrase on all servers, or"
                                + " choose another encryption.key-service."));
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        try {
            byte[] bytes = cipher(Cipher.ENCRYPT_MODE, passphrase, masterKey, streamUid, nonce)
                    .doFinal(dataKey);
            return new Wrapped(
                    masterKey,
                    fingerprint(passphrase),
                    ByteString.copyFrom(nonce).concat(ByteString.copyFrom(bytes)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has AES-GCM", e);
        }
    }

    @Override
    public byte[] unwrap(Wrapped wrapped, long streamUid) {
        String passphrase = passphrases.get().stream()
                .filter(candidate -> fingerprint(candidate).equals(wrapped.version()))
                .findFirst()
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.KEY_NOT_FOUND,
                        "This server lacks the passphrase with the fingerprint " + wrapped.version()
                                + ". Add it to encryption.keyring, and reload the settings."));
        byte[] bytes = wrapped.bytes().toByteArray();
        try {
            return cipher(
                            Cipher.DECRYPT_MODE,
                            passphrase,
                            wrapped.masterKey(),
                            streamUid,
                            Arrays.copyOf(bytes, NONCE_BYTES))
                    .doFinal(bytes, NONCE_BYTES, bytes.length - NONCE_BYTES);
        } catch (AEADBadTagException e) {
            throw new MillraceException(
                    ErrorCode.KEY_INVALID,
                    "The passphrase with the fingerprint " + wrapped.version() + " did not wrap this data key.",
                    e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has AES-GCM", e);
        }
    }

    @Override
    public void rotate(String masterKey) {
        throw new MillraceException(
                ErrorCode.INVALID_ARGUMENT,
                "Servers cannot change the keyring. Put a new passphrase first in encryption.keyring on all servers.");
    }

    private Cipher cipher(int mode, String passphrase, String masterKey, long streamUid, byte[] nonce)
            throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode,
                new SecretKeySpec(derive(passphrase, "millrace master key: " + masterKey), "AES"),
                new GCMParameterSpec(TAG_BITS, nonce));
        cipher.updateAAD(ByteBuffer.allocate(Long.BYTES).putLong(streamUid).array());
        return cipher;
    }

    private String fingerprint(String passphrase) {
        return HexFormat.of().formatHex(derive(passphrase, "millrace keyring fingerprint"), 0, FINGERPRINT_BYTES);
    }

    /** Returns the first block of HKDF's output (RFC 5869). */
    private byte[] derive(String passphrase, String purpose) {
        return HmacSha256.of(secret(passphrase, Runnable::run).join(), purpose + "\1");
    }

    private CompletableFuture<byte[]> secret(String passphrase, Executor executor) {
        return salt.isEmpty()
                ? CompletableFuture.completedFuture(HmacSha256.of(new byte[HmacSha256.BYTES], passphrase))
                : stretched.computeIfAbsent(
                        List.of(salt, passphrase, String.valueOf(iterations)),
                        key -> CompletableFuture.supplyAsync(
                                () -> STRETCHED_IN_PROCESS.computeIfAbsent(key, absent -> stretch(passphrase)),
                                executor));
    }

    private byte[] stretch(String passphrase) {
        return Pbkdf2.stretch(
                passphrase,
                ("millrace keyring: " + salt).getBytes(StandardCharsets.UTF_8),
                iterations,
                HmacSha256.BYTES * Byte.SIZE);
    }
}

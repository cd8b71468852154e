package io.millrace.common.auth;

import com.google.protobuf.ByteString;
import io.millrace.common.env.RandomSource;
import io.millrace.common.hash.HmacSha256;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Seals the secrets of access keys before they are stored, and opens them. The first key seals, each opens what it has sealed. Keys
 * are made from texts by HKDF-SHA256 (RFC 5869). Thread-safe.
 *
 * <p>A server needs the secret itself to verify a signature, so a hash is not sufficient, and without encryption, anyone who
 * obtained a log file or a backup could sign requests. The leading controller therefore encrypts each secret with AES-256-GCM
 * before it proposes the log entry. Passwords, and the URLs and credentials of deliveries and functions, are sealed in the same
 * way. After the leader has sealed the plaintext secrets of earlier versions, it steps down once instead of padding the log. Ratis
 * starts a new log file for each term, so the old file can then be deleted.
 *
 * <p>The texts are {@code security.sealing-keys}, or {@code cluster.secret} if that list is empty. If neither is set, the
 * encryption provides no protection. If {@code cluster.secret} changes, access keys continue to work only if the old value is
 * listed in {@code security.sealing-keys} or {@code cluster.accepted-secrets}.
 *
 * <p>An operator adds a new key with one reload, and puts it first with another. If servers reported their keys in heartbeats, the
 * controllers could check that all know a key before it is used. That is safer, but not worthwhile for a procedure that is
 * performed once a year.
 */
public final class SealingKeys {

    private static final String CIPHER = "AES/GCM/NoPadding";
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;
    private static final int FINGERPRINT_BYTES = 4;

    private final List<Key> keys;

    private record Key(String fingerprint, SecretKeySpec aes, HmacSha256 sessions, boolean isPublic) {

        static Key of(String text) {
            byte[] secret = HmacSha256.of(new byte[HmacSha256.BYTES], text);
            return new Key(
                    HexFormat.of().formatHex(expand(secret, "millrace sealing key: fingerprint"), 0, FINGERPRINT_BYTES),
                    new SecretKeySpec(expand(secret, "millrace sealing key: access keys"), "AES"),
                    new HmacSha256(expand(secret, "millrace sealing key: role sessions")),
                    text.isEmpty());
        }

        /** The first block of HKDF's output, which is as long as what is needed of it. */
        private static byte[] expand(byte[] secret, String purpose) {
            return HmacSha256.of(secret, purpose + "\1");
        }
    }

    private SealingKeys(List<Key> keys) {
        this.keys = keys;
    }

    /**
     * Makes the keys.
     *
     * @param texts at least one; who knows a text can open what its key has sealed
     */
    public static SealingKeys of(List<String> texts) {
        if (texts.isEmpty()) {
            throw new IllegalArgumentException("there is no secret to derive a key from");
        }
        return new SealingKeys(texts.stream().distinct().map(Key::of).toList());
    }

    /** Fingerprint of the key that seals: names it, and does not tell it. */
    public String fingerprint() {
        return keys.get(0).fingerprint();
    }

    /**
     * Seals a secret with the first key.
     *
     * @param accessKeyId it can be opened as the secret of this access key only
     * @param random gives the nonce, so it must be fit for secrets
     */
    public StoredSecret.Sealed seal(String accessKeyId, String secret, RandomSource random) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        Key key = keys.get(0);
        try {
            byte[] ciphertext =
                    cipher(Cipher.ENCRYPT_MODE, key, nonce, accessKeyId).doFinal(bytes(secret));
            return new StoredSecret.Sealed(
                    key.fingerprint(), ByteString.copyFrom(nonce), ByteString.copyFrom(ciphertext));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has " + CIPHER, e);
        }
    }

    /**
     * Returns the keys that authenticate session tokens, starting with the one that issues them. The key of the empty text, which
     * everybody knows, is among them only if there is no other.
     */
    public List<HmacSha256> sessionKeys() {
        return keys.stream()
                .filter(key -> !key.isPublic() || keys.size() == 1)
                .map(Key::sessions)
                .toList();
    }

    /**
     * Seals a secret that replaces another. An unchanged one keeps its sealed form, so that an update without changes restarts
     * nothing.
     */
    public StoredSecret.Sealed replace(
            String owner, Optional<? extends StoredSecret> stored, String secret, RandomSource random) {
        return stored.filter(it -> hasSealed(it) && open(owner, it).equals(Optional.of(secret)))
                .map(StoredSecret.Sealed.class::cast)
                .orElseGet(() -> seal(owner, secret, random));
    }

    /** Whether the first key, the one that seals now, has sealed it. */
    public boolean hasSealed(StoredSecret stored) {
        return stored instanceof StoredSecret.Sealed sealed
                && sealed.sealingKey().equals(fingerprint());
    }

    /** The secret of an access key; empty when none of the keys here opens it. */
    public Optional<String> open(String accessKeyId, StoredSecret stored) {
        if (stored instanceof StoredSecret.Clear clear) {
            return Optional.of(clear.secret());
        }
        StoredSecret.Sealed sealed = (StoredSecret.Sealed) stored;
        return keys.stream()
                .filter(key -> key.fingerprint().equals(sealed.sealingKey()))
                .flatMap(key -> open(accessKeyId, sealed, key).stream())
                .findFirst();
    }

    private static Optional<String> open(String accessKeyId, StoredSecret.Sealed sealed, Key key) {
        try {
            byte[] secret = cipher(Cipher.DECRYPT_MODE, key, sealed.nonce().toByteArray(), accessKeyId)
                    .doFinal(sealed.ciphertext().toByteArray());
            return Optional.of(new String(secret, StandardCharsets.UTF_8));
        } catch (AEADBadTagException e) {
            return Optional.empty();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has " + CIPHER, e);
        }
    }

    private static Cipher cipher(int mode, Key key, byte[] nonce, String accessKeyId) throws GeneralSecurityException {
        Cipher cipher = Cipher.getInstance(CIPHER);
        cipher.init(mode, key.aes(), new GCMParameterSpec(TAG_BITS, nonce));
        cipher.updateAAD(bytes(accessKeyId));
        return cipher;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}

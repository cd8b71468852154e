package io.millrace.client.crypto;

import java.util.Optional;
import javax.crypto.SecretKey;

/**
 * Supplies the keys with which a client encrypts and decrypts payloads, for example from a cache in front of a key
 * management service. The client requests a key for every record, on the thread that writes or processes the record.
 * Implementations must be thread-safe.
 */
public interface KeyProvider {

    /**
     * Returns the key with which new records are encrypted.
     *
     * @return the key and its ID
     */
    DataKey current();

    /**
     * Looks up a current or previous key by its ID.
     *
     * @param keyId the key ID that was stored with a record
     * @return the key, or empty if it is unknown, in which case reading fails with ACCESS_DENIED
     */
    Optional<SecretKey> find(String keyId);

    /**
     * An encryption key and its ID.
     *
     * @param id the key ID, 1 to 255 bytes of UTF-8; it is stored unencrypted with each record
     * @param key an AES key of 128, 192 or 256 bits
     */
    record DataKey(String id, SecretKey key) {}
}

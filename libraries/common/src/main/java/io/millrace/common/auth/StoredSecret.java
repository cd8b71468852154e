package io.millrace.common.auth;

import com.google.protobuf.ByteString;

/** The secret part of an access key as it is stored; {@link SealingKeys} makes and opens it. */
public sealed interface StoredSecret {

    /** The secret itself, as clusters below feature level 5 stored it. */
    record Clear(String secret) implements StoredSecret {

        /** Without the secret, so that it never gets into a log. */
        @Override
        public String toString() {
            return "Clear";
        }
    }

    /**
     * Encrypted with AES-256-GCM.
     *
     * @param sealingKey fingerprint of the key that opens it
     * @param nonce 12 bytes, random
     * @param ciphertext the secret in UTF-8, encrypted, and the tag of 16 bytes
     */
    record Sealed(String sealingKey, ByteString nonce, ByteString ciphertext) implements StoredSecret {}
}

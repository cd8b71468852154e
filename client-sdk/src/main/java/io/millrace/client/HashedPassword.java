package io.millrace.client;

/**
 * A SCRAM credential (RFC 5802), from which a server can verify a password without knowing it.
 *
 * @param mechanism {@code SCRAM-SHA-256} or {@code SCRAM-SHA-512}
 * @param iterations 4,096 to 16,384
 * @param salt 1 to 256 bytes, in Base64
 * @param storedKey the stored key, in Base64
 * @param serverKey the server key, in Base64
 */
public record HashedPassword(String mechanism, int iterations, String salt, String storedKey, String serverKey) {
    /** {@return the mechanism and iterations, without the keys} */
    @Override
    public String toString() {
        return mechanism + " with " + iterations + " iterations";
    }
}

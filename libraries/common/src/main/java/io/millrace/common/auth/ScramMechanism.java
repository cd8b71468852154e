package io.millrace.common.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.hash.Pbkdf2;
import io.millrace.proto.api.v1.ScramCredential;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.stream.Stream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The arithmetic of SCRAM (RFC 5802) for one hash function. Thread-safe. */
public enum ScramMechanism {
    SHA_256(256, 1),
    SHA_512(512, 2);

    /** The minimum of RFC 7677, and Kafka's default. */
    public static final int MIN_ITERATIONS = 4096;

    /** Kafka's maximum. It bounds the work that one attempt to sign in causes. */
    public static final int MAX_ITERATIONS = 16_384;

    private static final int SALT_BITS = 130;
    private static final int MAX_SALT_BYTES = 256;

    private final int bits;
    private final int kafkaType;

    ScramMechanism(int bits, int kafkaType) {
        this.bits = bits;
        this.kafkaType = kafkaType;
    }

    /**
     * Returns the mechanism with a name such as {@code SCRAM-SHA-256}.
     *
     * @throws MillraceException INVALID_ARGUMENT if there is none
     */
    public static ScramMechanism named(String name) {
        return Stream.of(values())
                .filter(it -> it.saslName().equals(name))
                .findFirst()
                .orElseThrow(() -> invalid("'" + QuotedText.shortened(name, 64)
                        + "' is not a mechanism; use SCRAM-SHA-256 or SCRAM-SHA-512."));
    }

    public static Optional<ScramMechanism> ofKafkaType(int type) {
        return Stream.of(values()).filter(it -> it.kafkaType == type).findFirst();
    }

    public String saslName() {
        return "SCRAM-SHA-" + bits;
    }

    public byte kafkaType() {
        return (byte) kafkaType;
    }

    public int keyBytes() {
        return bits / Byte.SIZE;
    }

    /** Turns at least 17 random bytes into a salt that looks like those of Kafka's admin client, so that no salt reveals its origin. */
    public static byte[] salt(byte[] random) {
        return new BigInteger(1, random)
                .mod(BigInteger.TWO.pow(SALT_BITS))
                .toString(Character.MAX_RADIX)
                .getBytes(UTF_8);
    }

    /** Derives the credential of a password, which takes milliseconds. */
    public ScramCredential derive(String password, byte[] salt, int iterations) {
        return ofSaltedPassword(Pbkdf2.stretch(password, salt, iterations, bits), salt, iterations);
    }

    public ScramCredential ofSaltedPassword(byte[] salted, byte[] salt, int iterations) {
        return ScramCredential.newBuilder()
                .setMechanism(saslName())
                .setIterations(iterations)
                .setSalt(ByteString.copyFrom(salt))
                .setStoredKey(ByteString.copyFrom(hash(hmac(salted, "Client Key"))))
                .setServerKey(ByteString.copyFrom(hmac(salted, "Server Key")))
                .build();
    }

    /**
     * Checks the mechanism and the sizes of a credential.
     *
     * @throws MillraceException INVALID_ARGUMENT that names the invalid value
     */
    public static void check(ScramCredential credential) {
        int bytes = named(credential.getMechanism()).keyBytes();
        if (credential.getIterations() < MIN_ITERATIONS || credential.getIterations() > MAX_ITERATIONS) {
            throw invalid("The credential has " + credential.getIterations() + " iterations; use " + MIN_ITERATIONS
                    + " to " + MAX_ITERATIONS + ".");
        }
        if (credential.getSalt().isEmpty() || credential.getSalt().size() > MAX_SALT_BYTES) {
            throw invalid("The salt has " + credential.getSalt().size() + " bytes; use 1 to " + MAX_SALT_BYTES + ".");
        }
        if (credential.getStoredKey().size() != bytes
                || credential.getServerKey().size() != bytes) {
            throw invalid("The stored key and the server key of " + credential.getMechanism() + " must have " + bytes
                    + " bytes each.");
        }
    }

    public byte[] hmac(byte[] key, String text) {
        try {
            Mac mac = Mac.getInstance("HmacSHA" + bits);
            mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
            return mac.doFinal(text.getBytes(UTF_8));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    public byte[] hash(byte[] bytes) {
        try {
            return MessageDigest.getInstance("SHA-" + bits).digest(bytes);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}

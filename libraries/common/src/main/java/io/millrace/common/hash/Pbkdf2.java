package io.millrace.common.hash;

import java.security.GeneralSecurityException;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/** Stretches passwords with PBKDF2 (RFC 8018). */
public final class Pbkdf2 {
    private Pbkdf2() {}

    /** Returns a key of 256 or 512 bits, derived with the SHA-2 function of that size. The password is encoded in UTF-8. */
    public static byte[] stretch(String password, byte[] salt, int iterations, int bits) {
        String algorithm = "PBKDF2WithHmacSHA" + bits;
        try {
            return SecretKeyFactory.getInstance(algorithm)
                    .generateSecret(new PBEKeySpec(password.toCharArray(), salt, iterations, bits))
                    .getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has " + algorithm, e);
        }
    }
}

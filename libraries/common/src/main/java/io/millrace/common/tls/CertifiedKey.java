package io.millrace.common.tls;

import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A private key and the certificates that speak for it.
 *
 * @param chain the key's own certificate first, then those between it and an authority that others trust
 */
record CertifiedKey(PrivateKey key, List<X509Certificate> chain) {

    private static final byte[] ANYTHING = "anything".getBytes(StandardCharsets.US_ASCII);

    CertifiedKey {
        chain = List.copyOf(chain);
    }

    X509Certificate certificate() {
        return chain.get(0);
    }

    Instant expires() {
        return certificate().getNotAfter().toInstant();
    }

    /** Why nobody would accept it at a time; empty when it is good. */
    Optional<String> objection(Instant now) {
        Instant begins = certificate().getNotBefore().toInstant();
        if (now.isAfter(expires())) {
            return Optional.of("expired at " + expires());
        }
        return now.isBefore(begins) ? Optional.of("is not valid before " + begins) : Optional.empty();
    }

    /** Whether the certificate speaks for the key, and not for another one. */
    boolean fits() throws GeneralSecurityException {
        PublicKey certified = certificate().getPublicKey();
        if (key instanceof RSAKey own && certified instanceof RSAKey other) {
            return own.getModulus().equals(other.getModulus());
        }
        Signature signature =
                Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
        signature.initSign(key);
        signature.update(ANYTHING);
        byte[] signed = signature.sign();
        signature.initVerify(certified);
        signature.update(ANYTHING);
        return signature.verify(signed);
    }
}

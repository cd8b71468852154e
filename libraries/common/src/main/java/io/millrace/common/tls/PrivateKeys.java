package io.millrace.common.tls;

import java.io.ByteArrayOutputStream;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.InvalidKeySpecException;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;

/** Reads private keys in PKCS#8, and in PKCS#1 and SEC 1, which the JDK reads only inside PKCS#8's envelope. */
final class PrivateKeys {

    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final byte[] VERSION_0 = {0x02, 0x01, 0x00};

    private PrivateKeys() {}

    /**
     * @param certified the public key that should belong to it
     * @throws GeneralSecurityException when it is no key of the same algorithm
     */
    static PrivateKey read(byte[] der, PublicKey certified) throws GeneralSecurityException {
        KeyFactory keys = KeyFactory.getInstance(certified.getAlgorithm());
        try {
            return keys.generatePrivate(new PKCS8EncodedKeySpec(der));
        } catch (InvalidKeySpecException notPkcs8) {
            return keys.generatePrivate(new PKCS8EncodedKeySpec(
                    value(SEQUENCE, VERSION_0, algorithm(certified.getEncoded()), value(OCTET_STRING, der))));
        }
    }

    /** The first value in a public key names its algorithm and curve, in less than 128 bytes. */
    private static byte[] algorithm(byte[] publicKey) {
        int start = publicKey[1] < 0 ? 2 + (publicKey[1] & 0x7f) : 2;
        return Arrays.copyOfRange(publicKey, start, start + 2 + (publicKey[start + 1] & 0x7f));
    }

    /** Makes one value in DER, up to 64 KiB long. */
    private static byte[] value(int tag, byte[]... content) {
        int length = Arrays.stream(content).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream value = new ByteArrayOutputStream(length + 4);
        value.write(tag);
        if (length > 0xff) {
            value.write(0x82);
            value.write(length >> 8);
        } else if (length > 0x7f) {
            value.write(0x81);
        }
        value.write(length);
        Arrays.stream(content).forEach(value::writeBytes);
        return value.toByteArray();
    }
}

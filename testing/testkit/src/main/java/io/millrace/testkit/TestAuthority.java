package io.millrace.testkit;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Base64;
import javax.security.auth.x500.X500Principal;

/**
 * An authority that certifies this machine for as long as a test likes, to the second. The JDK's keytool counts in days, and takes a
 * second for each certificate. Any thread.
 */
public final class TestAuthority {

    private static final DateTimeFormatter GENERALIZED_TIME =
            DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);
    private static final Instant LONG_AGO = Instant.parse("2000-01-01T00:00:00Z");
    private static final Instant FAR_AWAY = Instant.parse("2100-01-01T00:00:00Z");

    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OCTET_STRING = 0x04;
    private static final int OBJECT_ID = 0x06;
    private static final int UTF8 = 0x0c;
    private static final int TIME = 0x18;

    private static final byte[] TRUE = {0x01, 0x01, (byte) 0xff};
    private static final byte[] VERSION_3 = der(0xa0, der(INTEGER, new byte[] {2}));
    private static final byte[] COMMON_NAME = der(OBJECT_ID, new byte[] {0x55, 4, 3});
    private static final byte[] ALTERNATIVE_NAMES = der(OBJECT_ID, new byte[] {0x55, 29, 17});
    private static final byte[] BASIC_CONSTRAINTS = der(OBJECT_ID, new byte[] {0x55, 29, 19});
    private static final byte[] ECDSA_WITH_SHA256 =
            der(SEQUENCE, der(OBJECT_ID, new byte[] {0x2a, (byte) 0x86, 0x48, (byte) 0xce, 0x3d, 4, 3, 2}));

    private static final byte[] IS_AUTHORITY =
            der(SEQUENCE, BASIC_CONSTRAINTS, TRUE, der(OCTET_STRING, der(SEQUENCE, TRUE)));
    private static final byte[] THIS_MACHINE = der(
            SEQUENCE,
            ALTERNATIVE_NAMES,
            der(
                    OCTET_STRING,
                    der(SEQUENCE, der(0x82, "localhost".getBytes(StandardCharsets.US_ASCII)), der(0x87, new byte[] {
                        127, 0, 0, 1
                    }))));

    private final String name;
    private final KeyPair keys = keyPair();
    private final String certificate;

    /** An authority that vouches for itself. */
    public TestAuthority(String name) {
        this(name, FAR_AWAY);
    }

    /** Creates an authority whose own certificate ends at the given time. */
    public TestAuthority(String name, Instant until) {
        this.name = name;
        certificate = certificate(name(name), keys, IS_AUTHORITY, LONG_AGO, until);
    }

    /**
     * A certificate and its key, both PEM.
     *
     * @param privateKey PKCS#8
     */
    public record Certified(String certificate, String privateKey) {

        /** Writes both; the certificate first, as tools do that know nothing of each other. */
        public void write(Path certificateFile, Path keyFile) throws IOException {
            Files.writeString(certificateFile, certificate);
            Files.writeString(keyFile, privateKey);
        }
    }

    /** PEM, for those who are to trust it. */
    public String certificate() {
        return certificate;
    }

    /** A new key with a certificate for {@code localhost} and {@code 127.0.0.1}, good from long ago. */
    public Certified certify(String subject, Instant until) {
        return certify(subject, LONG_AGO, until);
    }

    /** A new key with a certificate for {@code localhost} and {@code 127.0.0.1}. */
    public Certified certify(String subject, Instant from, Instant until) {
        return certify(subject, keyPair(), from, until);
    }

    /** A certificate of a given key for {@code localhost} and {@code 127.0.0.1}. */
    public Certified certify(String subject, KeyPair own, Instant from, Instant until) {
        return new Certified(
                certificate(name(subject), own, THIS_MACHINE, from, until),
                pem("PRIVATE KEY", own.getPrivate().getEncoded()));
    }

    /** Returns a new key with a certificate for a distinguished name, such as {@code CN=app,OU=prod}, and these DNS names. */
    public Certified certifySubject(String subject, String... hosts) {
        KeyPair own = keyPair();
        byte[][] names = Arrays.stream(hosts)
                .map(host -> der(0x82, host.getBytes(StandardCharsets.US_ASCII)))
                .toArray(byte[][]::new);
        byte[] extension = der(
                SEQUENCE,
                hosts.length == 0 ? BASIC_CONSTRAINTS : ALTERNATIVE_NAMES,
                der(OCTET_STRING, der(SEQUENCE, names)));
        return new Certified(
                certificate(new X500Principal(subject).getEncoded(), own, extension, LONG_AGO, FAR_AWAY),
                pem("PRIVATE KEY", own.getPrivate().getEncoded()));
    }

    private String certificate(byte[] subject, KeyPair certified, byte[] extension, Instant from, Instant until) {
        byte[] statement = der(
                SEQUENCE,
                VERSION_3,
                der(INTEGER, serial(certified)),
                ECDSA_WITH_SHA256,
                name(name),
                der(SEQUENCE, time(from), time(until)),
                subject,
                certified.getPublic().getEncoded(),
                der(0xa3, der(SEQUENCE, extension)));
        return pem("CERTIFICATE", der(SEQUENCE, statement, ECDSA_WITH_SHA256, bits(sign(statement))));
    }

    private byte[] sign(byte[] statement) {
        try {
            Signature signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(keys.getPrivate());
            signature.update(statement);
            return signature.sign();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** A key of the other kind. It is shorter than the JDK makes them: those take most of a second. */
    public static KeyPair rsaKeyPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(2048);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static KeyPair keyPair() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(new ECGenParameterSpec("secp256r1"));
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** As random as the key itself. */
    private static byte[] serial(KeyPair certified) {
        byte[] key = certified.getPublic().getEncoded();
        return new BigInteger(1, Arrays.copyOfRange(key, key.length - 20, key.length - 8)).toByteArray();
    }

    private static byte[] name(String commonName) {
        return der(
                SEQUENCE, der(SET, der(SEQUENCE, COMMON_NAME, der(UTF8, commonName.getBytes(StandardCharsets.UTF_8)))));
    }

    private static byte[] time(Instant time) {
        return der(TIME, GENERALIZED_TIME.format(time).getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] bits(byte[] whole) {
        return der(BIT_STRING, new byte[] {0}, whole);
    }

    private static String pem(String what, byte[] der) {
        return "-----BEGIN " + what + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der)
                + "\n-----END " + what + "-----\n";
    }

    /** One value in DER. */
    private static byte[] der(int tag, byte[]... parts) {
        ByteArrayOutputStream content = new ByteArrayOutputStream();
        for (byte[] part : parts) {
            content.writeBytes(part);
        }
        ByteArrayOutputStream value = new ByteArrayOutputStream();
        value.write(tag);
        if (content.size() > 0xff) {
            value.write(0x82);
            value.write(content.size() >> 8);
        } else if (content.size() > 0x7f) {
            value.write(0x81);
        }
        value.write(content.size());
        value.writeBytes(content.toByteArray());
        return value.toByteArray();
    }
}

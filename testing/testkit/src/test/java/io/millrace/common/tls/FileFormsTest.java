package io.millrace.common.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The files that people have, as OpenSSL and editors write them. */
@Needs(Tool.OPENSSL)
class FileFormsTest {

    private static final TestAuthority AUTHORITY = new TestAuthority("authority");
    private static final Instant BEFORE = Instant.parse("2000-01-01T00:00:00Z");
    private static final Instant LATER = Instant.parse("2100-01-01T00:00:00Z");
    private static final String PASSWORD = "pass:secret";

    private final SystemEnvironment environment = new SystemEnvironment();

    @TempDir
    Path dir;

    private Path certificate;
    private Path key;
    private Path trusted;

    @BeforeEach
    void write() throws IOException {
        certificate = dir.resolve("tls.crt");
        key = dir.resolve("tls.key");
        trusted = Files.writeString(dir.resolve("ca.crt"), AUTHORITY.certificate());
    }

    @AfterEach
    void close() {
        environment.close();
    }

    /** Commands that write the PEM file {@code $in} as {@code $out}. */
    private enum CertificateFile {
        DER("openssl x509 -in $in -outform DER -out $out"),
        PKCS7("openssl crl2pkcs7 -nocrl -certfile $in -out $out"),
        PKCS7_DER("openssl crl2pkcs7 -nocrl -certfile $in -outform DER -out $out"),
        FOR_A_PURPOSE("openssl x509 -in $in -trustout -addtrust serverAuth -out $out"),
        TEXT_AROUND("{ echo '0 s:CN = me'; openssl x509 -in $in -text; echo; echo the end; } > $out"),
        LATIN_1_AROUND("{ printf 'K\\366ln\\n'; cat $in; } > $out"),
        BYTE_ORDER_MARK("{ printf '\\357\\273\\277'; cat $in; } > $out"),
        CARRIAGE_RETURNS("awk '{ printf \"%s\\r\\n\", $0 }' $in > $out"),
        UTF_16("{ printf '\\377\\376'; iconv -f US-ASCII -t UTF-16LE $in; } > $out");

        private final String command;

        CertificateFile(String command) {
            this.command = command;
        }
    }

    private enum KeyFile {
        PKCS8_DER("EC", "openssl pkcs8 -topk8 -nocrypt -in $in -outform DER -out $out"),
        PKCS1("RSA", "openssl rsa -in $in -traditional -out $out"),
        PKCS1_DER("RSA", "openssl rsa -in $in -traditional -outform DER -out $out"),
        SEC1("EC", "openssl ec -in $in -out $out"),
        SEC1_BEHIND_ITS_CURVE("EC", "{ openssl ecparam -name prime256v1; openssl ec -in $in; } > $out"),
        SEC1_DER("EC", "openssl ec -in $in -outform DER -out $out"),
        ED25519("Ed25519", "openssl pkey -in $in -text -out $out"),
        UTF_16("RSA", "{ printf '\\377\\376'; iconv -f US-ASCII -t UTF-16LE $in; } > $out");

        private final String kind;
        private final String command;

        KeyFile(String kind, String command) {
            this.kind = kind;
            this.command = command;
        }
    }

    @ParameterizedTest
    @EnumSource
    void certificatesAreReadAndRenewed(CertificateFile form) throws Exception {
        readsAndRenews("EC", form.command, "cp $in $out");
    }

    @ParameterizedTest
    @EnumSource
    void keysAreReadAndRenewed(KeyFile form) throws Exception {
        readsAndRenews(form.kind, "cp $in $out", form.command);
    }

    private void readsAndRenews(String kind, String toCertificate, String toKey) throws Exception {
        certify("first", kind, toCertificate, toKey);
        TlsFiles files = open(key);
        assertThat(shown(files)).containsExactly("CN=first");

        Path other = Files.copy(key, dir.resolve("other.key"));
        certify("second", kind, toCertificate, toKey);
        Files.copy(other, key, java.nio.file.StandardCopyOption.REPLACE_EXISTING);
        files.look();
        assertThat(shown(files)).containsExactly("CN=first");
        assertThat(files.states().get(0).problem())
                .isEqualTo(key + " is not the private key of the certificate in " + certificate);

        certify("third", kind, toCertificate, toKey);
        files.look();
        assertThat(shown(files)).containsExactly("CN=third");
        assertThat(files.refusalByOthers()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource
    void authoritiesAreReadAndRenewed(CertificateFile form) throws Exception {
        certify("me", "EC", "cp $in $out", "cp $in $out");
        write(new TestAuthority("stranger").certificate(), form.command, trusted);
        TlsFiles files = open(key);
        assertThat(files.refusalByOthers().orElseThrow())
                .startsWith("the certificate in " + certificate + " is rejected by peers that trust " + trusted);

        write(AUTHORITY.certificate(), form.command, trusted);
        assertThat(files.look()).containsExactly(trusted);
        assertThatCode(() -> files.trust()
                        .orElseThrow()
                        .checkServerTrusted(
                                Contents.certificates(certificate).toArray(X509Certificate[]::new), "UNKNOWN"))
                .doesNotThrowAnyException();
    }

    /** And the key stands in the same file. */
    @Test
    void aChainMayHaveAnyOrder() throws Exception {
        run("""
                make() { openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=$1 -keyout $1.key "${@:2}"; }
                sign() { openssl x509 -req -in $1.csr -CA $2.crt -CAkey $2.key -set_serial $3 -extfile ca.cnf -out $1.crt; }
                echo basicConstraints=CA:TRUE > ca.cnf
                make root -x509 -out root.crt
                make middle -out middle.csr && sign middle root 2
                make lower -out lower.csr && sign lower middle 3
                make leaf -out leaf.csr && sign leaf lower 4
                cat root.crt lower.crt leaf.key leaf.crt middle.crt > tls.crt
                """);

        assertThat(shown(open(certificate))).containsExactly("CN=leaf", "CN=lower", "CN=middle", "CN=root");
    }

    /** What cannot be read, what is said of it, and whether a command is named. */
    private enum Unreadable {
        LOCKED("holds a private key with a password", "openssl pkcs8 -topk8 -in $in -passout pass:secret -out $out"),
        LOCKED_SEC1("holds a private key with a password", "openssl ec -in $in -aes256 -passout pass:secret -out $out"),
        PKCS12(
                "If it is a PKCS#12 store",
                "openssl pkcs12 -export -inkey $in -in tls.crt -passout pass:secret -out $out"),
        OPENSSH(
                "holds a private key in OpenSSH format",
                "printf -- '-----BEGIN OPENSSH PRIVATE KEY-----\\nb3BlbnNzaA==\\n-----END OPENSSH PRIVATE KEY-----' > $out"),
        CERTIFICATE("holds no private key, but CERTIFICATE", "cp tls.crt $out"),
        PUBLIC_KEY("holds no private key, but PUBLIC KEY", "openssl pkey -in $in -pubout -out $out"),
        REQUEST("holds no private key, but CERTIFICATE REQUEST", "openssl req -new -key $in -subj /CN=x -out $out");

        private final String words;
        private final String command;

        Unreadable(String words, String command) {
            this.words = words;
            this.command = command;
        }
    }

    @ParameterizedTest
    @EnumSource
    void saysWhatAFileIsAndHowToConvertIt(Unreadable form) throws Exception {
        certify("me", "EC", "cp $in $out", form.command);

        String refusal = catchThrowable(() -> open(key)).getMessage();

        assertThat(refusal).startsWith(key + " holds ").contains(form.words);
        String before = "convert it: openssl ";
        if (refusal.contains(before)) {
            run(refusal.substring(refusal.indexOf(before) + "convert it: ".length()) + " -passin " + PASSWORD);
            assertThat(shown(open(dir.resolve("tls.key.pem")))).containsExactly("CN=me");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "openssl pkcs8 -topk8 -in $in -passout pass:secret -outform DER -out $out",
                "iconv -f US-ASCII -t UTF-16LE $in > $out",
                "openssl x509 -in tls.crt -outform DER -out $out",
                "echo hello > $out",
                ": > $out"
            })
    void saysWhatAKeyMustBe(String command) throws Exception {
        certify("me", "EC", "cp $in $out", command);

        assertThat(catchThrowable(() -> open(key)))
                .hasMessageStartingWith(key + " holds no private key for the certificate in " + certificate
                        + ": none without a password was found in PEM or DER format. If it is text, save it as UTF-8.");
    }

    /** Users of Kafka have their keys and authorities in such stores, which OpenSSL cannot read. */
    @Test
    void namesTheToolForAJavaKeyStore() throws Exception {
        certify("me", "EC", "cp $in $out", "cp $in $out");
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setCertificateEntry("me", Contents.certificates(certificate).get(0));
        try (OutputStream out = Files.newOutputStream(key)) {
            store.store(out, "secret".toCharArray());
        }

        assertThat(catchThrowable(() -> open(key))).hasMessageContaining("keytool -importkeystore");
        assertThat(catchThrowable(() -> Contents.certificates(key))).hasMessageContaining("keytool -importkeystore");
    }

    /** Otherwise a renewal would drop an authority silently. */
    @Test
    void oneDamagedCertificateMakesTheFileUnusable() throws Exception {
        run("""
                openssl x509 -in ca.crt -outform DER -out one
                cat one one > two
                head -c $(($(wc -c < two) - 9)) two > cut
                { cat ca.crt; sed 2,3d ca.crt; } > gap
                { cat ca.crt; grep -e ----- ca.crt; } > empty
                """);

        assertThat(Contents.certificates(dir.resolve("two"))).hasSize(2);
        for (String name : List.of("cut", "gap", "empty")) {
            assertThat(catchThrowable(() -> Contents.certificates(dir.resolve(name))))
                    .as(name)
                    .isInstanceOf(UnusableFileException.class);
        }
    }

    @Test
    void takesCertificatesOutOfAStoreAsToldTo() throws Exception {
        certify("me", "EC", "cp $in $out", "cp $in $out");
        run("openssl pkcs12 -export -inkey tls.key -in tls.crt -passout pass:secret -out store && mv store tls.crt");

        String refusal = catchThrowable(() -> open(key)).getMessage();

        assertThat(refusal).startsWith(certificate + " holds no certificates that can be read");
        run(refusal.substring(refusal.indexOf("openssl")) + " -passin " + PASSWORD);
        certificate = dir.resolve("tls.crt.pem");
        assertThat(shown(open(key))).containsExactly("CN=me");
    }

    private void certify(String name, String kind, String toCertificate, String toKey) throws Exception {
        KeyPair pair = kind.equals("RSA")
                ? TestAuthority.rsaKeyPair()
                : KeyPairGenerator.getInstance(kind).generateKeyPair();
        TestAuthority.Certified certified = AUTHORITY.certify(name, pair, BEFORE, LATER);
        write(certified.certificate(), toCertificate, certificate);
        write(certified.privateKey(), toKey, key);
    }

    private void write(String pem, String command, Path file) throws IOException {
        Files.writeString(dir.resolve("plain"), pem);
        run("in=plain out=" + file.getFileName() + "; " + command);
    }

    private void run(String command) {
        try (Program shell = Program.start(dir.resolve("log"), dir, List.of("bash", "-ec", command))) {
            assertThat(shell.exitCode(Duration.ofMinutes(1)))
                    .as(command + shell.logTail())
                    .isZero();
        }
    }

    private TlsFiles open(Path privateKey) throws UnusableFileException {
        return new TlsFiles(
                new TlsFiles.Paths(Optional.of(certificate), Optional.of(privateKey), Optional.of(trusted)),
                environment.time());
    }

    /** The certificates that a new connection sees. */
    private static List<String> shown(TlsFiles files) {
        X509ExtendedKeyManager keys = files.keys().orElseThrow();
        String chosen = Arrays.stream(new String[] {"EC", "RSA", "EdDSA"})
                .map(kind -> keys.chooseEngineServerAlias(kind, null, null))
                .filter(name -> name != null)
                .findFirst()
                .orElseThrow();
        return Arrays.stream(keys.getCertificateChain(chosen))
                .map(one -> one.getSubjectX500Principal().getName())
                .toList();
    }
}

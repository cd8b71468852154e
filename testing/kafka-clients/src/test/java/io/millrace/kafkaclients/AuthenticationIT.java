package io.millrace.kafkaclients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import io.millrace.client.IdentityDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real clients authenticate over TLS in every supported way, and get the permissions of a producer. */
class AuthenticationIT {

    private static final String ALLOWED_TOKENS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";
    private static final Instant LATER = Instant.now().plus(Duration.ofDays(1));
    private static final TestAuthority AUTHORITY = new TestAuthority("authority");

    private static Path directory;
    private static HttpServer provider;
    private static ECKey signingKey;
    private static TestCluster cluster;
    private static NewAccessKey key;

    @BeforeAll
    static void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        signingKey = new ECKeyGenerator(Curve.P_256).keyID("1").generate();
        provider = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        provider.createContext("/", exchange -> {
            byte[] keys = new JWKSet(signingKey.toPublicJWK()).toString().getBytes(StandardCharsets.UTF_8);
            exchange.sendResponseHeaders(200, keys.length);
            exchange.getResponseBody().write(keys);
            exchange.close();
        });
        provider.start();
        Path trusted = Files.writeString(directory.resolve("ca.pem"), AUTHORITY.certificate());
        AUTHORITY.certify("server", LATER).write(directory.resolve("server.pem"), directory.resolve("server.key"));
        cluster = TestCluster.builder(directory)
                .setting("tls.certificate", directory.resolve("server.pem").toString())
                .setting("tls.private-key", directory.resolve("server.key").toString())
                .setting("tls.trusted-certificates", trusted.toString())
                .setting("cluster.secret", "a secret of at least 16")
                .setting("gateway.access-keys", "operator:password")
                .setting("security.authentication", "required")
                .setting("security.oidc.issuer", issuer())
                .setting("security.oidc.jwks", issuer() + "/keys")
                .setting("security.oidc.audience", "millrace")
                .start();
        try (MillraceClient operator = MillraceClient.builder()
                .endpoint(cluster.endpoint())
                .tls(trusted)
                .accessKey("operator", "password")
                .build()) {
            for (String identity : List.of("user/shop", "group/shops", "certificate/shop")) {
                operator.access().putIdentity(new IdentityDescription(identity, List.of("Producer"), List.of()));
            }
            key = operator.access().createAccessKey("shop", "");
            operator.admin().createStream("orders", 1);
            operator.admin().awaitActive("orders", Duration.ofSeconds(60));
        }
    }

    @AfterAll
    static void stop() {
        System.clearProperty(ALLOWED_TOKENS);
        cluster.close();
        provider.stop(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"})
    void accessKeys(String mechanism) throws Exception {
        assertIsProducer(password(mechanism, key.key().id(), key.secret()));
        assertFails(password(mechanism, key.key().id(), "wrong"), "or the ID of an access key");
        assertFails(password(mechanism, "nobody", key.secret()), "or the ID of an access key");
    }

    @Test
    void tokens() throws Exception {
        assertIsProducer(token("millrace"));
        assertFails(token("another-service"), "the token's audience is [another-service]");
    }

    @Test
    void theSchemaRegistryTakesKeysAndTokens() throws Exception {
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry(
                "ca",
                CertificateFactory.getInstance("X.509")
                        .generateCertificate(
                                new ByteArrayInputStream(AUTHORITY.certificate().getBytes(StandardCharsets.UTF_8))));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, trust.getTrustManagers(), null);
        RegistryHttp http = new RegistryHttp(
                HttpClient.newBuilder().sslContext(tls), cluster.registryUrl().replace("http:", "https:"));

        for (RegistryHttp producer : List.of(
                http.as(key.key().id(), key.secret()), http.with("Authorization", "Bearer " + jwt("millrace")))) {
            var id = producer.ok("POST /subjects/orders-value/versions", RegistryHttp.schema("AVRO", "'int'"))
                    .get("id");
            producer.ok("GET /schemas/ids/" + id);
            assertThat(producer.error("DELETE /subjects/orders-value")).isEqualTo(40301);
        }
        for (RegistryHttp stranger : List.of(
                http,
                http.as(key.key().id(), ""),
                http.with("Authorization", "Basic !"),
                http.with("Authorization", "Bearer " + jwt("another-service")))) {
            assertThat(stranger.error("GET /schemas/ids/1")).isEqualTo(401);
        }
    }

    @Test
    void certificates() throws Exception {
        assertIsProducer(certificate("shop"));
        try (var stranger = cluster.kafka().producer(certificate("stranger"))) {
            assertThatThrownBy(() ->
                            stranger.send(new ProducerRecord<>("orders", "v")).get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"PLAIN", "SCRAM-SHA-512"})
    @Needs(Tool.KCAT)
    void librdkafka(String mechanism) throws IOException {
        Path message = Files.writeString(directory.resolve("message"), "hello");
        try (Program kcat = Program.start(
                directory.resolve("kcat.log"),
                directory,
                List.of(
                        "kcat",
                        "-P",
                        "-b",
                        cluster.bootstrap(),
                        "-t",
                        "orders",
                        "-X",
                        "security.protocol=SASL_SSL",
                        "-X",
                        "ssl.ca.location=ca.pem",
                        "-X",
                        "sasl.mechanism=" + mechanism,
                        "-X",
                        "sasl.username=" + key.key().id(),
                        "-X",
                        "sasl.password=" + key.secret(),
                        "-X",
                        "message.timeout.ms=20000",
                        message.toString()))) {
            assertThat(kcat.exitCode(Duration.ofSeconds(30))).as(kcat.logTail()).isZero();
        }
    }

    @Test
    void theManualsPropertiesWorkForJava() throws Exception {
        Properties properties = new Properties();
        properties.load(new StringReader(fromManual("client.properties")));

        assertIsProducer(new HashMap<>(Utils.propsToMap(properties)));
    }

    @Test
    @Needs(Tool.KCAT)
    void theManualsPropertiesWorkForLibrdkafka() throws IOException {
        Path properties = Files.writeString(directory.resolve("kcat.properties"), fromManual("librdkafka.properties"));
        List<String> command = List.of("kcat", "-F", properties.toString(), "-L", "-m", "20", "-t", "orders");
        try (Program kcat = Program.start(directory.resolve("kcat.log"), directory, command)) {
            assertThat(kcat.exitCode(Duration.ofSeconds(30))).as(kcat.logTail()).isZero();
        }
    }

    /** Returns a file of the manual, with this cluster's addresses and credentials. */
    private static String fromManual(String file) throws IOException {
        String page = Files.readString(Path.of("../../docs/build/kafka-security.md"));
        String opening = "`" + file + "`:\n\n```properties\n";
        assertThat(page).contains(opening);
        int start = page.indexOf(opening) + opening.length();
        return page.substring(start, page.indexOf("```", start))
                .replace("n1.example.com:9092,n2.example.com:9092,n3.example.com:9092", cluster.bootstrap())
                .replace("/etc/millrace", directory.toString())
                .replace("KEY_ID", key.key().id())
                .replace("SECRET", key.secret());
    }

    private static void assertIsProducer(Map<String, Object> settings) throws Exception {
        try (var producer = cluster.kafka().producer(settings);
                var consumer = cluster.kafka().consumer(settings)) {
            assertThat(producer.send(new ProducerRecord<>("orders", "v")).get().hasOffset())
                    .isTrue();
            assertThatThrownBy(() -> consumer.endOffsets(List.of(new TopicPartition("orders", 0))))
                    .isInstanceOf(TopicAuthorizationException.class);
        }
    }

    private static void assertFails(Map<String, Object> settings, String message) {
        try (var consumer = cluster.kafka().consumer(settings)) {
            assertThatThrownBy(() -> consumer.partitionsFor("orders"))
                    .isInstanceOf(SaslAuthenticationException.class)
                    .hasMessageContaining(message);
        }
    }

    private static Map<String, Object> tls(String protocol) {
        return new HashMap<>(Map.of(
                "security.protocol",
                protocol,
                "ssl.truststore.type",
                "PEM",
                "ssl.truststore.certificates",
                AUTHORITY.certificate()));
    }

    private static Map<String, Object> password(String mechanism, String user, String password) {
        Map<String, Object> settings = tls("SASL_SSL");
        settings.put("sasl.mechanism", mechanism);
        settings.put(
                "sasl.jaas.config",
                "org.apache.kafka.common.security.%s required username=\"%s\" password=\"%s\";"
                        .formatted(
                                mechanism.equals("PLAIN") ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
                                user,
                                password));
        return settings;
    }

    private static Map<String, Object> certificate(String name) {
        TestAuthority.Certified certified = AUTHORITY.certify(name, LATER);
        Map<String, Object> settings = tls("SSL");
        settings.putAll(Map.of(
                "ssl.keystore.type",
                "PEM",
                "ssl.keystore.certificate.chain",
                certified.certificate(),
                "ssl.keystore.key",
                certified.privateKey()));
        return settings;
    }

    private static String jwt(String audience) throws JOSEException {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256).keyID("1").build(),
                new JWTClaimsSet.Builder()
                        .issuer(issuer())
                        .audience(audience)
                        .subject("shop")
                        .claim("groups", List.of("shops"))
                        .expirationTime(Date.from(LATER))
                        .build());
        token.sign(new ECDSASigner(signingKey));
        return token.serialize();
    }

    private static Map<String, Object> token(String audience) throws JOSEException, IOException {
        String url = "file:" + Files.writeString(directory.resolve(audience + ".jwt"), jwt(audience));
        System.setProperty(ALLOWED_TOKENS, url);
        Map<String, Object> settings = tls("SASL_SSL");
        settings.putAll(Map.of(
                "sasl.mechanism", "OAUTHBEARER",
                "sasl.oauthbearer.token.endpoint.url", url,
                "sasl.oauthbearer.jwt.validator.class",
                        "org.apache.kafka.common.security.oauthbearer.ClientJwtValidator",
                "sasl.login.callback.handler.class",
                        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
                "sasl.jaas.config", "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"));
        return settings;
    }

    private static String issuer() {
        return "http://127.0.0.1:" + provider.getAddress().getPort();
    }
}

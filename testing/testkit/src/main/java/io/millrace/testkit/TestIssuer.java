package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Instant;
import java.util.Base64;
import java.util.Map;

/** An issuer of tokens for the audience {@code millrace}, which publishes its signing key on loopback. Thread-safe. */
public final class TestIssuer implements AutoCloseable {
    private final KeyPair keys = TestAuthority.rsaKeyPair();
    private final String name = "127.0.0.1:" + TestPorts.next();
    private final HttpServer server;

    public TestIssuer() throws IOException {
        RSAPublicKey key = (RSAPublicKey) keys.getPublic();
        byte[] published = "{\"keys\":[{\"kty\":\"RSA\",\"kid\":\"1\",\"n\":\"%s\",\"e\":\"%s\"}]}"
                .formatted(
                        encode(key.getModulus().toByteArray()),
                        encode(key.getPublicExponent().toByteArray()))
                .getBytes(UTF_8);
        server = HttpServer.create(
                new InetSocketAddress(
                        InetAddress.getLoopbackAddress(), URI.create(url()).getPort()),
                0);
        server.createContext("/keys", call -> {
            try (call) {
                call.sendResponseHeaders(200, published.length);
                call.getResponseBody().write(published);
            }
        });
        server.start();
    }

    /** Returns the settings with which servers accept it as the issuer {@code pods}. */
    public Map<String, String> settings() {
        return Map.of(
                "security.issuers.pods.issuer",
                url(),
                "security.issuers.pods.audience",
                "millrace",
                "security.issuers.pods.jwks",
                url() + "/keys");
    }

    /** Returns the identity of a subject. */
    public String identity(String subject) {
        return "oidc/" + name + "/" + subject;
    }

    public String token(String subject, String group) {
        return token(subject, group, Instant.parse("2100-01-01T00:00:00Z"));
    }

    public String token(String subject, String group, Instant expires) {
        String claims = "{\"iss\":\"%s\",\"aud\":\"millrace\",\"sub\":\"%s\",\"groups\":[\"%s\"],\"exp\":%s}"
                .formatted(url(), subject, group, expires.getEpochSecond());
        String signed =
                encode("{\"alg\":\"RS256\",\"kid\":\"1\"}".getBytes(UTF_8)) + "." + encode(claims.getBytes(UTF_8));
        try {
            Signature signature = Signature.getInstance("SHA256withRSA");
            signature.initSign(keys.getPrivate());
            signature.update(signed.getBytes(UTF_8));
            return signed + "." + encode(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private String url() {
        return "http://" + name;
    }

    private static String encode(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    /** Stops publishing the key. Tokens can still be created. */
    public void stop() {
        server.stop(0);
    }

    @Override
    public void close() {
        stop();
    }
}

package io.millrace.server.auth;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.JWSSigner;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** An identity provider on this machine that publishes the keys it is told to, and answers a console as it is told to. */
final class TestProvider implements AutoCloseable {

    private final HttpServer server;
    private final String issuer;
    private final AtomicInteger asked = new AtomicInteger();
    private final AtomicInteger disconnects = new AtomicInteger();
    private volatile List<JWK> keys;
    private volatile int codeStatus = 200;
    private volatile String codeAnswer = "{}";
    private volatile String askedWithCode = "";
    private volatile String people = "{}";
    private volatile String authorization = "";

    TestProvider(JWK... keys) throws IOException {
        this.keys = List.of(keys);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        issuer = "http://127.0.0.1:" + server.getAddress().getPort();
        server.createContext(
                "/.well-known/openid-configuration", call -> answer(call, 200, """
                        {"issuer":"ISSUER","jwks_uri":"ISSUER/keys","authorization_endpoint":"ISSUER/auth",
                        "token_endpoint":"ISSUER/token","userinfo_endpoint":"ISSUER/me"}""".replace("ISSUER", issuer)));
        server.createContext("/token", call -> {
            askedWithCode = new String(call.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
            if (disconnects.getAndDecrement() > 0) {
                call.close();
            } else {
                answer(call, codeStatus, codeAnswer);
            }
        });
        server.createContext("/me", call -> answer(call, 200, people));
        server.createContext("/keys", call -> {
            asked.incrementAndGet();
            authorization = String.valueOf(call.getRequestHeaders().getFirst("Authorization"));
            answer(call, 200, new JWKSet(this.keys).toString());
        });
        server.start();
    }

    String issuer() {
        return issuer;
    }

    /** How often somebody fetched the keys. */
    int asked() {
        return asked.get();
    }

    /** Returns the credentials with which the keys were last fetched. */
    String authorization() {
        return authorization;
    }

    void publish(JWK... others) {
        keys = List.of(others);
    }

    /** How it answers who brings a code. */
    void answerCodes(int status, String json) {
        codeStatus = status;
        codeAnswer = json;
    }

    /** Closes the connections of the next requests that bring a code, without a response. */
    void disconnect(int requests) {
        disconnects.set(requests);
    }

    /** The last request that brought a code. */
    String askedWithCode() {
        return askedWithCode;
    }

    /** What it says of whoever has signed in. */
    void tellOfPeople(String json) {
        people = json;
    }

    private void answer(HttpExchange call, int status, String json) throws IOException {
        try (call) {
            byte[] body = json.getBytes(StandardCharsets.UTF_8);
            call.sendResponseHeaders(status, body.length);
            call.getResponseBody().write(body);
        }
    }

    /** A token as that key signs it. */
    static String token(JWK key, JWTClaimsSet claims) throws JOSEException {
        boolean curve = key instanceof ECKey;
        JWSSigner signer = curve ? new ECDSASigner(key.toECKey()) : new RSASSASigner(key.toRSAKey());
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(curve ? JWSAlgorithm.ES256 : JWSAlgorithm.RS256)
                        .keyID(key.getKeyID())
                        .build(),
                claims);
        token.sign(signer);
        return token.serialize();
    }

    /** Once only. */
    @Override
    public void close() {
        server.stop(0);
    }
}

package io.millrace.server.auth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.Caller;
import io.millrace.registry.Authenticator;
import io.millrace.server.accesslog.AccessLogging;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Identifies clients of the schema registry by an access key or a password in Basic authentication, or by a bearer token. Thread-safe. */
public final class RegistryCallers implements Authenticator {

    private static final String EVENT = "SchemaRegistry";

    private final CallerAuthentication authentication;
    private final AccessKeys keys;
    private final Passwords passwords;
    private final Optional<TokenIssuers> tokens;
    private final AccessLogging log;
    private final FailedAuthentications failed;

    public RegistryCallers(
            CallerAuthentication authentication,
            AccessKeys keys,
            Passwords passwords,
            Optional<TokenIssuers> tokens,
            AccessLogging log,
            FailedAuthentications failed) {
        this.authentication = authentication;
        this.keys = keys;
        this.passwords = passwords;
        this.tokens = tokens;
        this.log = log;
        this.failed = failed;
    }

    @Override
    public CompletableFuture<Caller> identify(Caller anonymous, Optional<String> authorization) {
        Optional<String> basic = credentials(authorization, "Basic ");
        if (basic.isPresent()) {
            return ofBasic(anonymous, basic.get());
        }
        Optional<BearerTokens.Owner> owner =
                tokens.flatMap(provider -> credentials(authorization, "Bearer ").map(provider::owner));
        try {
            return CompletableFuture.completedFuture(
                    authentication.withoutKey(anonymous.toBuilder(), EVENT, owner, Optional.empty()));
        } catch (MillraceException e) {
            throw e.code() != ErrorCode.UNAUTHENTICATED
                    ? e
                    : new MillraceException(
                            e.code(),
                            "This cluster requires authentication. Send an access key's ID and secret with Basic authentication"
                                    + (tokens.isPresent() ? ", or a bearer token." : "."));
        }
    }

    private static Optional<String> credentials(Optional<String> authorization, String scheme) {
        return authorization
                .filter(value -> value.regionMatches(true, 0, scheme, 0, scheme.length()))
                .map(value -> value.substring(scheme.length()).strip());
    }

    private CompletableFuture<Caller> ofBasic(Caller anonymous, String encoded) {
        String[] parts;
        try {
            parts = new String(Base64.getDecoder().decode(encoded), UTF_8).split(":", 2);
        } catch (IllegalArgumentException e) {
            throw wrongCredentials();
        }
        if (parts.length == 2 && keys.secret(parts[0]).isEmpty()) {
            return ofPassword(anonymous, parts[0], parts[1]);
        }
        if (parts.length != 2
                || keys.secret(parts[0])
                        .filter(secret -> MessageDigest.isEqual(secret.getBytes(UTF_8), parts[1].getBytes(UTF_8)))
                        .isEmpty()) {
            throw wrongCredentials();
        }
        return CompletableFuture.completedFuture(anonymous.toBuilder()
                .setAccessKeyId(parts[0])
                .setPrincipal(Callers.ofUser(keys.user(parts[0])))
                .build());
    }

    private CompletableFuture<Caller> ofPassword(Caller anonymous, String user, String password) {
        return passwords
                .verify(anonymous.getSourceIp(), user, password)
                .thenApply(match -> match.orElseThrow(RegistryCallers::wrongCredentials))
                .thenApply(match ->
                        anonymous.toBuilder().setPrincipal(match.principal()).build());
    }

    private static MillraceException wrongCredentials() {
        return new MillraceException(
                ErrorCode.UNAUTHENTICATED,
                "The credentials are wrong. Use a user's name and password, or an access key's ID and secret.");
    }

    @Override
    public Duration failed(Caller anonymous) {
        log.refused(EVENT, anonymous, ErrorCode.UNAUTHENTICATED.name());
        return failed.pause(anonymous.getSourceIp());
    }
}

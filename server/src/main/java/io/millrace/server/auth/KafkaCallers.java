package io.millrace.server.auth;

import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.auth.RateUsage;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.kafka.sasl.Authenticator;
import io.millrace.kafka.sasl.Peer;
import io.millrace.kafka.sasl.Session;
import io.millrace.proto.api.v1.Caller;
import io.millrace.server.accesslog.AccessLogging;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/** Identifies Kafka clients by the rules of the gRPC port. Thread-safe. */
public final class KafkaCallers implements Authenticator {

    private static final String EVENT = "Kafka";

    private final CallerAuthentication authentication;
    private final AccessKeys keys;
    private final Passwords passwords;
    private final Optional<TokenIssuers> tokens;
    private final AccessLogging log;
    private final FailedAuthentications failed;
    private final Supplier<ConnectionQuota> connections;
    private final BiFunction<Caller, String, RateUsage> writeUsage;

    public KafkaCallers(
            CallerAuthentication authentication,
            AccessKeys keys,
            Passwords passwords,
            Optional<TokenIssuers> tokens,
            AccessLogging log,
            FailedAuthentications failed,
            Supplier<ConnectionQuota> connections,
            BiFunction<Caller, String, RateUsage> writeUsage) {
        this.writeUsage = writeUsage;
        this.connections = connections;
        this.authentication = authentication;
        this.keys = keys;
        this.passwords = passwords;
        this.tokens = tokens;
        this.log = log;
        this.failed = failed;
    }

    @Override
    public Session withoutSasl(Peer peer) {
        Caller anonymous = anonymous(peer);
        Optional<X509Certificate> certificate = peer.tls().flatMap(CertificateName::presentedIn);
        return checked(
                () -> {
                    try {
                        return authentication.withoutKey(anonymous.toBuilder(), EVENT, Optional.empty(), certificate);
                    } catch (MillraceException e) {
                        throw e.code() != ErrorCode.UNAUTHENTICATED || certificate.isPresent()
                                ? e
                                : new MillraceException(
                                        e.code(),
                                        "this cluster requires authentication; configure the client with SASL and an access key or password, or with a certificate");
                    }
                },
                Duration.ZERO);
    }

    @Override
    public Optional<String> secret(String accessKeyId) {
        return keys.secret(accessKeyId);
    }

    @Override
    public Session ofKey(Peer peer, String accessKeyId) {
        Caller caller = anonymous(peer).toBuilder()
                .setAccessKeyId(accessKeyId)
                .setPrincipal(Callers.ofUser(keys.user(accessKeyId)))
                .build();
        return new Session(
                () -> {
                    var unused = keys.user(accessKeyId);
                    return caller;
                },
                Duration.ZERO);
    }

    @Override
    public Optional<Authenticator.Account> account(Peer peer, String user, ScramMechanism mechanism) {
        return passwords
                .find(user, mechanism)
                .map(password -> new Authenticator.Account(password.credential(), session(peer, password)));
    }

    @Override
    public byte[] decoySalt(String name, ScramMechanism mechanism) {
        return passwords.decoySalt(name, mechanism);
    }

    @Override
    public CompletableFuture<Optional<Session>> ofPassword(Peer peer, String user, String password) {
        return passwords
                .verify(peer.address().getHostAddress(), user, password)
                .thenApply(match -> match.map(it -> session(peer, it)));
    }

    private Session session(Peer peer, Passwords.Password password) {
        Caller caller =
                anonymous(peer).toBuilder().setPrincipal(password.principal()).build();
        return new Session(
                () -> {
                    passwords.requireKept(password);
                    return caller;
                },
                Duration.ZERO);
    }

    @Override
    public boolean acceptsTokens() {
        return tokens.isPresent();
    }

    @Override
    public Session ofToken(Peer peer, String token) {
        BearerTokens provider = tokens.orElseThrow().issuerOf(token);
        Caller anonymous = anonymous(peer);
        return checked(
                () -> authentication.withoutKey(
                        anonymous.toBuilder(), EVENT, Optional.of(provider.owner(token)), Optional.empty()),
                provider.remainingLife(token));
    }

    @Override
    public Duration failed(Peer peer, String mechanism) {
        log.refused(
                mechanism.isEmpty() ? EVENT : EVENT + "/" + mechanism,
                anonymous(peer),
                ErrorCode.UNAUTHENTICATED.name());
        return failed.pause(peer.address().getHostAddress());
    }

    @Override
    public ConnectionQuota connectionQuota() {
        return connections.get();
    }

    @Override
    public RateUsage writeUsage(Caller caller, String clientId) {
        return writeUsage.apply(caller, clientId);
    }

    private static Session checked(Supplier<Caller> caller, Duration lifetime) {
        var unused = caller.get();
        return new Session(caller, lifetime);
    }

    private static Caller anonymous(Peer peer) {
        return Callers.ANONYMOUS.toBuilder()
                .setSourceIp(peer.address().getHostAddress())
                .setUserAgent(peer.userAgent())
                .setSecureTransport(peer.tls().isPresent())
                .build();
    }
}

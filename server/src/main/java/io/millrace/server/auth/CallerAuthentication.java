package io.millrace.server.auth;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.millrace.access.acl.PrincipalRules;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.console.Guard;
import io.millrace.proto.api.v1.Caller;
import io.millrace.server.accesslog.AccessLogging;
import io.millrace.server.config.Authentication;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.ClusterSecret;
import io.prometheus.client.CollectorRegistry;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Goes in front of the public services: finds out who makes each call, tells the handler, and refuses wrong proofs. What a call says
 * of somebody else's call that it passes on is believed from servers of the cluster only. Thread-safe.
 */
public final class CallerAuthentication implements ServerInterceptor {

    private static final Metadata.Key<String> SIGNATURE =
            Metadata.Key.of(CallSignature.HEADER, Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    private static final String BEARER = "Bearer ";
    private static final Metadata.Key<String> USER_AGENT =
            Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

    /** Throws UNAUTHENTICATED when who makes the current call would not be let in any more with the same proof. */
    static final Context.Key<Runnable> PROOF = Context.keyWithDefault("millrace-proof", () -> {});

    private final ClusterSecret secret;
    private final Cluster cluster;
    private final CallerCheck check;
    private final AnonymousCalls anonymous;
    private final AccessLogging log;
    private final FailedAuthentications failed;
    private final Timers timers;
    private final PrincipalRules rules;

    /**
     * What proofs are judged by.
     *
     * @param setting what becomes of calls without proof, as set now
     * @param image latest metadata that this server knows
     * @param tokens those of an identity provider; empty: tokens prove nothing
     * @param hasPolicies whether somebody has said what a principal may do
     */
    public record Cluster(
            Supplier<Authentication> setting,
            Supplier<MetadataImage> image,
            AccessKeys keys,
            Optional<TokenIssuers> tokens,
            Predicate<String> hasPolicies) {}

    /**
     * Asks every caller.
     *
     * @param config with `cluster.secret`, which proves that a server calls
     * @param failed says how long refusals wait
     */
    public CallerAuthentication(
            ServerConfig config,
            Cluster cluster,
            AccessLogging log,
            FailedAuthentications failed,
            Environment environment,
            CollectorRegistry metrics) {
        this.cluster = cluster;
        this.log = log;
        this.failed = failed;
        timers = environment.timers();
        rules = PrincipalRules.parse(config.tls().principalMappingRules());
        secret = new ClusterSecret(config.cluster().secrets());
        check = new CallerCheck(cluster.keys(), environment.time());
        anonymous =
                new AnonymousCalls(new ClusterView(cluster.image(), cluster.setting(), config.isExposed()), metrics);
    }

    @Override
    public <A, B> ServerCall.Listener<A> interceptCall(
            ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
        @Nullable SSLSession tls = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        Caller.Builder caller = Caller.newBuilder()
                .setPrincipal(Callers.ANONYMOUS.getPrincipal())
                .setSourceIp(address(call))
                .setUserAgent(Optional.ofNullable(headers.get(USER_AGENT)).orElse(""))
                .setSecureTransport(tls != null);
        String method = call.getMethodDescriptor().getFullMethodName();
        Caller known;
        try {
            known = known(caller, method, headers, tls);
        } catch (MillraceException refused) {
            log.refused(method, caller.build(), refused.code().name());
            return refuse(call, refused, caller.getSourceIp());
        }
        Context context = Callers.contextOf(known).withValue(PROOF, () -> requireCredentials(known, method, headers));
        return Contexts.interceptCall(context, call, headers, next);
    }

    /**
     * Lets a visitor of the console in without sign-in, where such calls are served.
     *
     * @throws MillraceException UNAUTHENTICATED where they are not
     */
    void admitVisitor(String address, Guard.Route route) {
        anonymous.admitVisitor(address, route);
    }

    /** Now, by throwing, or after a pause. */
    private <A, B> ServerCall.Listener<A> refuse(ServerCall<A, B> call, MillraceException refusal, String address) {
        Duration pause = refusal.code() == ErrorCode.UNAUTHENTICATED ? failed.pause(address) : Duration.ZERO;
        if (pause.isZero()) {
            throw refusal;
        }
        StatusRuntimeException answer = GrpcErrors.toStatus(refusal);
        Metadata trailers = Objects.requireNonNullElseGet(answer.getTrailers(), Metadata::new);
        timers.after(pause, () -> call.close(answer.getStatus(), trailers));
        return new ServerCall.Listener<>() {};
    }

    /** Certificates are not looked at again: {@code tls.max-connection-age} ends their connections. */
    private void requireCredentials(Caller caller, String method, Metadata headers) {
        if (!caller.getAccessKeyId().isEmpty()) {
            var unused = check.secret(caller.getAccessKeyId());
        } else if (Callers.isKnown(caller)) {
            var unused = tokenOwner(headers);
        } else if (anonymous.areRefused()) {
            anonymous.admit(method, caller.getSourceIp());
        }
    }

    private Caller known(Caller.Builder caller, String method, Metadata headers, @Nullable SSLSession tls) {
        boolean trusted = secret.isBorneBy(headers);
        if (!trusted) {
            headers.discardAll(Callers.HEADER);
            headers.discardAll(Callers.FORWARDED);
        }
        Caller passedOn = headers.get(Callers.HEADER);
        if (passedOn != null) {
            return passedOn;
        }
        if (trusted && headers.containsKey(Callers.FORWARDED)) {
            anonymous.admit(method, caller.getSourceIp());
            return caller.build();
        }
        if (trusted) {
            return caller.setPrincipal(Callers.SERVER).build();
        }
        @Nullable String signature = headers.get(SIGNATURE);
        if (signature != null) {
            String id = check.accessKeyId(signature, method);
            return caller.setPrincipal(Callers.ofUser(cluster.keys().user(id)))
                    .setAccessKeyId(id)
                    .build();
        }
        return withoutKey(
                caller, method, tokenOwner(headers), Optional.ofNullable(tls).flatMap(CertificateName::presentedIn));
    }

    /**
     * Identifies a caller by its token, else by the name in its certificate, else as anonymous.
     *
     * @throws MillraceException UNAUTHENTICATED if it is anonymous and such calls are refused
     */
    Caller withoutKey(
            Caller.Builder caller,
            String method,
            Optional<BearerTokens.Owner> owner,
            Optional<X509Certificate> certificate) {
        if (owner.isPresent() && (hasPolicies(owner.get()) || anonymous.areRefused())) {
            cluster.keys().rejectKeyName(owner.get().principal());
            return caller.setPrincipal(owner.get().principal())
                    .addAllGroups(owner.get().groups())
                    .build();
        }

        Optional<Caller> holder = certificate.flatMap(presented -> CertificateName.holder(presented, rules));
        if (holder.isPresent()) {
            String name = holder.get().getPrincipal();
            String bySubject = Callers.CERTIFICATE + holder.get().getCertificateSubject();
            cluster.keys().rejectKeyName(name);
            // Where callers need no proof, a certificate that nobody has given policies takes nothing from them; as
            // with tokens.
            if (cluster.hasPolicies().test(name) || cluster.hasPolicies().test(bySubject) || anonymous.areRefused()) {
                return caller.mergeFrom(holder.get()).build();
            }
        }
        anonymous.admit(method, caller.getSourceIp());
        return caller.build();
    }

    private Optional<BearerTokens.Owner> tokenOwner(Metadata headers) {
        return cluster.tokens()
                .flatMap(tokens -> Optional.ofNullable(headers.get(AUTHORIZATION))
                        .filter(value -> value.regionMatches(true, 0, BEARER, 0, BEARER.length()))
                        .map(value ->
                                tokens.owner(value.substring(BEARER.length()).trim())));
    }

    private boolean hasPolicies(BearerTokens.Owner owner) {
        return cluster.hasPolicies().test(owner.principal())
                || owner.groups().stream()
                        .anyMatch(group -> cluster.hasPolicies().test(Callers.GROUP + group));
    }

    private static String address(ServerCall<?, ?> call) {
        @Nullable SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return remote instanceof InetSocketAddress ip && ip.getAddress() != null
                ? ip.getAddress().getHostAddress()
                : "";
    }
}

package io.millrace.server.grpc;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.server.config.Secret;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens the internal services to servers of the cluster only: they send the secret with each call. An empty secret lets
 * everybody in; the settings allow that only on loopback.
 */
public final class ClusterSecret {

    private static final Metadata.Key<byte[]> HEADER =
            Metadata.Key.of(Callers.CLUSTER_SECRET, Metadata.BINARY_BYTE_MARSHALLER);

    /** Stands in for the secret of a cluster that has none. It proves nothing; it tells servers from applications. */
    private static final String NO_SECRET = "this cluster has no secret";

    private final byte[] written;
    private final byte[] secret;
    private final List<byte[]> accepted;

    public ClusterSecret(Secret secret) {
        this(List.of(secret));
    }

    /** Sends the first of the secrets, and accepts all of them. */
    public ClusterSecret(List<Secret> secrets) {
        Secret secret = secrets.get(0);
        accepted = secrets.stream().map(ClusterSecret::bytes).toList();
        // Servers of level 4 compare the line end too, and must respond when they are asked for their level.
        this.written = secret.written().getBytes(StandardCharsets.UTF_8);
        this.secret = bytes(secret);
    }

    /**
     * Whether a server of the cluster sends these headers of a call to a public service. Without a secret every call that is passed
     * on counts as one of a server, and so does one with what {@link #presented} gives.
     */
    public boolean isBorneBy(Metadata headers) {
        byte[] sent = headers.get(HEADER);
        if (secret.length > 0) {
            return isRight(sent);
        }
        return headers.containsKey(Callers.FORWARDED)
                || (sent != null && NO_SECRET.equals(new String(sent, StandardCharsets.UTF_8)));
    }

    /** What a client inside a server presents to be taken for a server. */
    public static String presented(Secret secret) {
        return secret.isEmpty() ? NO_SECRET : secret.value();
    }

    private boolean isRight(byte @Nullable [] sent) {
        if (sent == null) {
            return false;
        }
        byte[] value = bytes(new Secret(new String(sent, StandardCharsets.UTF_8)));
        return accepted.stream().anyMatch(known -> MessageDigest.isEqual(known, value));
    }

    private static byte[] bytes(Secret secret) {
        return secret.value().getBytes(StandardCharsets.UTF_8);
    }

    /** Refuses calls without the secret. */
    ServerInterceptor check() {
        return new ServerInterceptor() {
            @Override
            public <A, B> ServerCall.Listener<A> interceptCall(
                    ServerCall<A, B> call, Metadata headers, ServerCallHandler<A, B> next) {
                if (secret.length == 0 || isRight(headers.get(HEADER))) {
                    return next.startCall(call, headers);
                }
                var refusal = GrpcErrors.toStatus(new MillraceException(
                        ErrorCode.ACCESS_DENIED,
                        "this service is only for servers of the cluster, which must all have the same"
                                + " cluster.secret, or list each other's in cluster.accepted-secrets"));
                Metadata trailers = refusal.getTrailers();
                call.close(refusal.getStatus(), trailers == null ? new Metadata() : trailers);
                return new ServerCall.Listener<>() {};
            }
        };
    }

    /** Adds the secret to calls. */
    public ClientInterceptor add() {
        return new ClientInterceptor() {
            @Override
            public <A, B> ClientCall<A, B> interceptCall(
                    MethodDescriptor<A, B> method, CallOptions options, Channel next) {
                return new ForwardingClientCall.SimpleForwardingClientCall<>(next.newCall(method, options)) {
                    @Override
                    public void start(Listener<B> listener, Metadata headers) {
                        if (secret.length > 0) {
                            headers.put(HEADER, written.clone());
                        }
                        super.start(listener, headers);
                    }
                };
            }
        };
    }
}

package io.millrace.server.identity;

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
import io.grpc.Status;
import io.millrace.proto.internal.v1.DiagnosticsServiceGrpc;
import io.millrace.proto.internal.v1.IdentityServiceGrpc;
import java.util.Set;

/**
 * Stamps this server's gRPC calls, and rejects those from other clusters. The error is retryable, so that the caller turns to
 * another server. Clients and commands send no stamp. Thread-safe.
 */
public final class CallCheck implements ServerInterceptor {

    private static final Metadata.Key<String> HEADER =
            Metadata.Key.of("millrace-cluster", Metadata.ASCII_STRING_MARSHALLER);

    /** These tell which cluster a server belongs to. */
    private static final Set<String> UNCHECKED =
            Set.of(IdentityServiceGrpc.SERVICE_NAME, DiagnosticsServiceGrpc.SERVICE_NAME);

    private final ServerIdentity identity;

    public CallCheck(ServerIdentity identity) {
        this.identity = identity;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String stamp = headers.get(HEADER);
        if (stamp == null || identity.stamp().matches(ClusterStamp.parse(stamp))) {
            return next.startCall(call, headers);
        }
        call.close(
                refusal("the calling server belongs to cluster "
                        + ClusterStamp.parse(stamp).id() + ", but the called one belongs to cluster "
                        + identity.stamp().id()),
                new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /** Returns the interceptor for the channels to other servers. */
    public ClientInterceptor stamping() {
        return new ClientInterceptor() {
            @Override
            public <Q, A> ClientCall<Q, A> interceptCall(
                    MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
                ClientCall<Q, A> call = next.newCall(method, options);
                return UNCHECKED.contains(String.valueOf(method.getServiceName())) ? call : stamped(call);
            }
        };
    }

    private <Q, A> ClientCall<Q, A> stamped(ClientCall<Q, A> call) {
        return new ForwardingClientCall.SimpleForwardingClientCall<>(call) {
            @Override
            public void start(ClientCall.Listener<A> listener, Metadata headers) {
                headers.put(HEADER, identity.stamp().text());
                super.start(listener, headers);
            }
        };
    }

    private static Status refusal(String reason) {
        return Status.UNAVAILABLE.withDescription(reason + "; follow " + IdentityWatch.RUNBOOK);
    }
}

package io.millrace.server.quota;

import io.grpc.Attributes;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ConnectionQuota;
import io.millrace.proto.api.v1.AccessServiceGrpc;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Applies the quotas of connections to the gRPC port, of which it must be a filter and an interceptor. Thread-safe. */
public final class GrpcConnections extends ServerTransportFilter implements ServerInterceptor {

    private static final Attributes.Key<ConnectionQuota> QUOTA = Attributes.Key.create("millrace-connection-quota");

    /** An administrator whose connections are used up can still raise the quota. */
    private static final Set<String> EXEMPT = Set.of(
            AccessServiceGrpc.getAlterQuotaMethod().getFullMethodName(),
            AccessServiceGrpc.getAlterClientQuotaMethod().getFullMethodName(),
            AccessServiceGrpc.getDescribeQuotasMethod().getFullMethodName());

    private final UserConnections connections;

    public GrpcConnections(UserConnections connections) {
        this.connections = connections;
    }

    @Override
    public Attributes transportReady(Attributes transport) {
        return transport.toBuilder().set(QUOTA, connections.opened()).build();
    }

    /** @param transport null if the connection ended during its handshake */
    @Override
    public void transportTerminated(@Nullable Attributes transport) {
        ConnectionQuota quota = transport == null ? null : transport.get(QUOTA);
        if (quota != null) {
            quota.close();
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        ConnectionQuota quota = call.getAttributes().get(QUOTA);
        if (quota != null
                && !headers.containsKey(Callers.FORWARDED)
                && !EXEMPT.contains(call.getMethodDescriptor().getFullMethodName())) {
            quota.admit(Callers.current());
        }
        return next.startCall(call, headers);
    }
}

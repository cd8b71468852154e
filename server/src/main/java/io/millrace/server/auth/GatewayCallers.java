package io.millrace.server.auth;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ConnectionQuota;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.RoleSession;

/** Finds the user or role behind a call of this server's gateway, and ends a lasting call with its key or session. Thread-safe. */
public final class GatewayCallers implements ServerInterceptor {
    private final AccessKeys keys;
    private final RoleSessions sessions;
    private final boolean signaturesChecked;

    /** @param signaturesChecked false where the gateway accepts any signature, so that a key's id proves nothing */
    public GatewayCallers(AccessKeys keys, RoleSessions sessions, boolean signaturesChecked) {
        this.keys = keys;
        this.sessions = sessions;
        this.signaturesChecked = signaturesChecked;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        Caller named = headers.get(Callers.HEADER);
        return Contexts.interceptCall(context(named == null ? Callers.ANONYMOUS : named), call, headers, next);
    }

    /** Returns a connection's quota for callers as the gateway knows them, which is only by their access keys. */
    public ConnectionQuota identifying(ConnectionQuota quota) {
        return new ConnectionQuota() {
            @Override
            public void admit(Caller caller) {
                quota.admit(identified(caller));
            }

            @Override
            public void close() {
                quota.close();
            }
        };
    }

    private boolean isSigned(Caller caller) {
        return signaturesChecked && !caller.getAccessKeyId().isEmpty();
    }

    /** Returns the caller with its principal, and without its session token. */
    Caller identified(Caller caller) {
        Caller.Builder known = caller.toBuilder().clearSessionToken();
        if (!isSigned(caller)) {
            return known.build();
        }
        if (!sessions.isTemporary(caller.getAccessKeyId())) {
            return known.setPrincipal(Callers.ofUser(keys.user(caller.getAccessKeyId())))
                    .build();
        }
        RoleSession session = sessions.of(caller);
        return known.setPrincipal(session.getRole())
                .setAssumedBy(session.getOwner().getPrincipal())
                .setSessionName(session.getName())
                .build();
    }

    private Context context(Caller caller) {
        String id = caller.getAccessKeyId();
        if (!isSigned(caller)) {
            return Callers.contextOf(identified(caller));
        }
        return Callers.contextOf(identified(caller)).withValue(CallerAuthentication.PROOF, () -> {
            if (sessions.isTemporary(id)) {
                sessions.requireValid(sessions.of(caller));
            } else {
                var unused = keys.user(id);
            }
        });
    }
}

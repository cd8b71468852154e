package io.millrace.server.auth;

import io.millrace.common.auth.Callers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.sts.Roles;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.RoleSession;
import io.millrace.server.accesslog.AccessLogging;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** Authenticates those who ask for temporary credentials, and logs their requests. Thread-safe. */
public final class RoleIssuer implements Roles {
    private final RoleSessions sessions;
    private final GatewayCallers callers;
    private final AccessKeys keys;
    private final Optional<TokenIssuers> issuers;
    private final AccessLogging log;
    private final FailedAuthentications failed;

    public RoleIssuer(
            RoleSessions sessions,
            GatewayCallers callers,
            AccessKeys keys,
            Optional<TokenIssuers> issuers,
            AccessLogging log,
            FailedAuthentications failed) {
        this.sessions = sessions;
        this.callers = callers;
        this.keys = keys;
        this.issuers = issuers;
        this.log = log;
        this.failed = failed;
    }

    @Override
    public Roles.Grant assume(Caller sender, Roles.Request request) {
        String event = request.token().isPresent() ? WITH_TOKEN : WITH_KEY;
        Map<String, String> logged =
                new HashMap<>(Map.of("role", request.role(), "sessionName", request.sessionName()));
        RoleSession.Builder wanted = RoleSession.newBuilder()
                .setRole(request.role())
                .setName(request.sessionName())
                .setOwner(sender.toBuilder().clearSessionToken());
        try {
            request.token()
                    .ifPresentOrElse(token -> identifyByToken(token, wanted), () -> identifyByKey(sender, wanted));
            SessionTokens.Signed signed = sessions.start(wanted.build(), request.life());
            RoleSession session = signed.session();
            logged.put("accessKeyId", session.getAccessKeyId());
            log.handled(event, session.getOwner(), "", logged);
            return new Roles.Grant(
                    session.getAccessKeyId(),
                    signed.secret(),
                    signed.token(),
                    Instant.ofEpochMilli(session.getExpiresMillis()));
        } catch (MillraceException e) {
            log.handled(event, wanted.getOwner(), e.code().name(), logged);
            throw translated(e, sender, request.token().isPresent());
        }
    }

    private void identifyByKey(Caller sender, RoleSession.Builder wanted) {
        Caller owner = callers.identified(sender);
        wanted.setOwner(owner);
        // A role that could assume itself would never expire.
        if (!Callers.isKnown(owner) || !owner.getAssumedBy().isEmpty()) {
            throw new MillraceException(
                    ErrorCode.ACCESS_DENIED,
                    "AssumeRole must be signed with a permanent access key, on a server whose"
                            + " gateway.authentication verifies signatures.");
        }
    }

    private void identifyByToken(String token, RoleSession.Builder wanted) {
        BearerTokens issuer = issuers.orElseThrow(() -> new MillraceException(
                        ErrorCode.UNAUTHENTICATED,
                        "this server accepts no tokens; set security.oidc or security.issuers"))
                .issuerOf(token);
        BearerTokens.Owner owner = issuer.owner(token);
        keys.rejectKeyName(owner.principal());
        wanted.setIssuer(issuer.issuer())
                .setTokenSubject(issuer.subject(token))
                .setTokenAudience(issuer.audience())
                .getOwnerBuilder()
                .clearAccessKeyId()
                .setPrincipal(owner.principal())
                .addAllGroups(owner.groups());
    }

    private AwsException translated(MillraceException failure, Caller sender, boolean hasToken) {
        String message = String.valueOf(failure.getMessage());
        if (hasToken && failure.code() == ErrorCode.UNAUTHENTICATED) {
            return new AwsException(
                            BearerTokens.isExpiry(failure) ? EXPIRED_TOKEN : "InvalidIdentityToken", 400, message)
                    .after(failed.pause(sender.getSourceIp()));
        }
        return switch (failure.code()) {
            case ACCESS_DENIED, UNAUTHENTICATED -> new AwsException("AccessDenied", 403, message);
            // Every AWS client retries after this status.
            default -> new AwsException(hasToken ? "IDPCommunicationError" : "ServiceUnavailable", 503, message);
        };
    }
}

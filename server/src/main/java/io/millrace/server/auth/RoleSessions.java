package io.millrace.server.auth;

import io.millrace.access.policy.Decision;
import io.millrace.access.policy.PolicyType;
import io.millrace.access.policy.Principal;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.AccessRules;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.sts.Roles;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.storage.v1.IdentityState;
import io.millrace.proto.storage.v1.RoleSession;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Starts the sessions of roles, and decides at each use whether one is still valid. Thread-safe. */
public final class RoleSessions {
    private static final String KEY_PREFIX = "MRTK";
    private static final int KEY_BYTES = 8;

    private final Supplier<MetadataImage> image;
    private final SessionTokens tokens;
    private final AccessKeys keys;
    private final List<String> issuers;
    private final CallerAuthorization authorization;
    private final String account;
    private final TimeSource time;
    private final RandomSource random;

    public RoleSessions(
            Supplier<MetadataImage> image,
            SessionTokens tokens,
            AccessKeys keys,
            Optional<TokenIssuers> issuers,
            CallerAuthorization authorization,
            String account,
            Environment environment) {
        this.image = image;
        this.tokens = tokens;
        this.keys = keys;
        this.issuers = issuers.map(TokenIssuers::accepted).orElse(List.of());
        this.authorization = authorization;
        this.account = account;
        time = environment.time();
        random = environment.random("role-sessions");
    }

    /**
     * Starts a session for an authenticated owner.
     *
     * @param wanted the role, name, owner and issuer
     * @throws MillraceException ACCESS_DENIED if the role does not exist, or the owner may not assume it
     */
    SessionTokens.Signed start(RoleSession wanted, Duration life) {
        byte[] id = new byte[KEY_BYTES];
        random.nextBytes(id);
        return tokens.sign(wanted.toBuilder()
                .setRoleUid(assumable(wanted).getRoleUid())
                .setAccessKeyId(KEY_PREFIX + HexFormat.of().withUpperCase().formatHex(id))
                .setExpiresMillis(time.wallMillis() + life.toMillis())
                .build());
    }

    /** Returns whether an ID is that of a temporary key. A session token that comes with any other key is ignored. */
    public boolean isTemporary(String accessKeyId) {
        return accessKeyId.startsWith(KEY_PREFIX) && !keys.exists(accessKeyId);
    }

    /**
     * Returns the secret of a temporary key, or empty if the token does not belong to it.
     *
     * @throws AwsException if the session has expired or was revoked
     */
    public Optional<String> secret(String accessKeyId, String token) {
        return verified(accessKeyId, token).map(signed -> {
            try {
                requireValid(signed.session());
            } catch (MillraceException e) {
                throw new AwsException(
                        e.code() == ErrorCode.UNAUTHENTICATED
                                ? Roles.EXPIRED_TOKEN
                                : e.code().kinesisException(),
                        400,
                        String.valueOf(e.getMessage()));
            }
            return signed.secret();
        });
    }

    /** Returns the session of a request whose signature was verified with its {@link #secret}. */
    RoleSession of(Caller signer) {
        return verified(signer.getAccessKeyId(), signer.getSessionToken())
                .orElseThrow(() -> AccessKeys.unknown(signer.getAccessKeyId()))
                .session();
    }

    private Optional<SessionTokens.Signed> verified(String accessKeyId, String token) {
        return tokens.verify(token)
                .filter(signed -> signed.session().getAccessKeyId().equals(accessKeyId));
    }

    /** @throws MillraceException UNAUTHENTICATED if the session has expired, or ACCESS_DENIED if it was revoked */
    void requireValid(RoleSession session) {
        if (time.wallMillis() >= session.getExpiresMillis()) {
            throw new MillraceException(
                    ErrorCode.UNAUTHENTICATED,
                    "The temporary credentials expired at " + Instant.ofEpochMilli(session.getExpiresMillis())
                            + "; assume the role again.");
        }
        boolean ownerIsAccepted = session.getIssuer().isEmpty()
                ? keys.exists(session.getOwner().getAccessKeyId())
                : issuers.contains(session.getIssuer());
        if (!ownerIsAccepted || assumable(session).getRoleUid() != session.getRoleUid()) {
            throw new MillraceException(
                    ErrorCode.ACCESS_DENIED,
                    "The role, access key or issuer of this session was removed; assume the role again.");
        }
    }

    private IdentityState assumable(RoleSession session) {
        AccessRules access = ClusterView.known(image).access();
        Decision decision = authorization.mayAssume(session);
        if (!decision.isAllowed()) {
            throw new MillraceException(
                    ErrorCode.ACCESS_DENIED,
                    session.getOwner().getPrincipal() + " is not authorized to perform sts:"
                            + (session.getIssuer().isEmpty() ? Roles.WITH_KEY : Roles.WITH_TOKEN) + " on "
                            + Principal.of(account, session.getRole()).arn() + "; " + remedy(decision));
        }
        return access.identity(session.getRole())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.ACCESS_DENIED,
                        "There is no " + session.getRole() + "; create it with `millrace user create`."));
    }

    private static String remedy(Decision refusal) {
        if (refusal.outcome() == Decision.Outcome.EXPLICITLY_DENIED) {
            return "a policy denies it.";
        }
        return refusal.decidedBy() == PolicyType.TRUST
                ? "allow it in the role's trust policy."
                : "allow it in a policy, which must name the action if the role has no trust policy.";
    }
}

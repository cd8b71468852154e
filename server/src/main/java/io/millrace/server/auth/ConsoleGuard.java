package io.millrace.server.auth;

import com.google.protobuf.Message;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.TimeSource;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.console.Guard;
import io.millrace.console.IdentityProvider;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The console's visitors are let in as callers of the gRPC port are: with an access key, as whom the identity provider knows, or without
 * proof where that is allowed. Thread-safe.
 */
public final class ConsoleGuard implements Guard {

    private final AccessKeys keys;
    private final Supplier<MetadataImage> image;
    private final CallerCheck check;
    private final CallerAuthentication authentication;
    private final CallerAuthorization authorization;
    private final FailedAuthentications failed;
    private final Optional<IdentityProvider> provider;
    private final String ownSecret;

    /**
     * Lets people in.
     *
     * @param provider at which they can sign in without an access key
     * @param ownSecret that servers of the cluster know, and nobody else
     */
    public ConsoleGuard(
            AccessKeys keys,
            Supplier<MetadataImage> image,
            CallerAuthentication authentication,
            CallerAuthorization authorization,
            FailedAuthentications failed,
            Optional<IdentityProvider> provider,
            String ownSecret,
            TimeSource time) {
        this.keys = keys;
        this.image = image;
        this.authentication = authentication;
        this.authorization = authorization;
        this.failed = failed;
        this.provider = provider;
        this.ownSecret = ownSecret;
        check = new CallerCheck(keys, time);
    }

    @Override
    public String accessKeyId(String signature, String signed) {
        return check.accessKeyId(signature, signed);
    }

    @Override
    public String secret(String accessKeyId) {
        return check.secret(accessKeyId);
    }

    @Override
    public String ownSecret() {
        return ownSecret;
    }

    @Override
    public Optional<IdentityProvider> provider() {
        return provider;
    }

    @Override
    public Caller identified(Caller caller, Route route) {
        if (caller.getAccessKeyId().isEmpty()) {
            if (!Callers.isKnown(caller)) {
                authentication.admitVisitor(caller.getSourceIp(), route);
            }
            keys.rejectKeyName(caller.getPrincipal());
            return caller;
        }
        return caller.toBuilder()
                .setPrincipal(Callers.ofUser(keys.user(caller.getAccessKeyId())))
                .build();
    }

    @Override
    public boolean hasEnded(String sessionId) {
        return ClusterView.known(image).access().endedSessions().containsKey(sessionId);
    }

    @Override
    public boolean allows(Caller caller, String method, Message request) {
        return authorization.allows(caller, method, request);
    }

    @Override
    public <A> A shownTo(Caller caller, String method, Message request, A response) {
        return authorization.shownTo(caller, method, request, response);
    }

    @Override
    public boolean allowsSome(Caller caller, String method, Function<String, Message> naming) {
        return authorization.allowsSome(caller, method, naming);
    }

    @Override
    public boolean hasPolicies(Caller caller) {
        return authorization.knows(caller.getPrincipal())
                || caller.getGroupsList().stream().anyMatch(group -> authorization.knows(Callers.GROUP + group));
    }

    @Override
    public Duration pause(String address) {
        return failed.pause(address);
    }
}

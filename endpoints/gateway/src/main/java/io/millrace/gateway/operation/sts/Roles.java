package io.millrace.gateway.operation.sts;

import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Issues temporary credentials. It is called on I/O threads, so it must not block. */
public interface Roles {
    String WITH_KEY = "AssumeRole";
    String WITH_TOKEN = "AssumeRoleWithWebIdentity";

    /** The error for an expired web identity token or session token. */
    String EXPIRED_TOKEN = "ExpiredTokenException";

    /**
     * A request for credentials.
     *
     * @param role an identity such as {@code role/reader}
     * @param token the web identity token, or empty if the request's signature identifies its sender
     */
    record Request(String role, String sessionName, Duration life, Optional<String> token) {}

    /** Temporary credentials. */
    record Grant(String accessKeyId, String secret, String sessionToken, Instant expires) {}

    /**
     * Starts a session.
     *
     * @throws io.millrace.gateway.operation.AwsException with an error of STS
     */
    Grant assume(Caller sender, Request request);
}

package io.millrace.kafka.sasl;

import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.auth.RateUsage;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.ScramCredential;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The users of the cluster. Methods throw a {@code MillraceException}: UNAUTHENTICATED for credentials that are not
 * valid, and another code if the server cannot tell yet. Thread-safe.
 */
public interface Authenticator {

    /** Returns the session of a client that does not use SASL: that of its certificate, or an anonymous one. */
    Session withoutSasl(Peer peer);

    /** Returns the secret of an access key, or empty if there is no such key. */
    Optional<String> secret(String accessKeyId);

    /** Returns the session of a client that has proved that it knows the secret of this key. */
    Session ofKey(Peer peer, String accessKeyId);

    /** A SCRAM credential, and the session of a client that proves that it knows the password. */
    record Account(ScramCredential credential, Session session) {}

    /** Returns the account of a user who has a password for this mechanism. */
    Optional<Account> account(Peer peer, String user, ScramMechanism mechanism);

    /** Returns the salt of any other name, so that the salt does not reveal whether a user exists. */
    byte[] decoySalt(String name, ScramMechanism mechanism);

    /** Verifies a user's password on another thread. The result is empty if it is wrong. */
    CompletableFuture<Optional<Session>> ofPassword(Peer peer, String user, String password);

    boolean acceptsTokens();

    /** Verifies an OpenID Connect token. */
    Session ofToken(Peer peer, String token);

    /** Records a failed authentication, and returns how long to delay the response. */
    Duration failed(Peer peer, String mechanism);

    /** Returns the share of a new connection in its user's quota. */
    default ConnectionQuota connectionQuota() {
        return ConnectionQuota.UNLIMITED;
    }

    /** Returns the use of the write quota that applies to the caller's client with this ID. */
    default RateUsage writeUsage(Caller caller, String clientId) {
        return RateUsage.UNLIMITED;
    }
}

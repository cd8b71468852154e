package io.millrace.kafka.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.grpc.GrpcErrors;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** SASL PLAIN (RFC 4616), with a user's password or an access key. */
final class Plain implements Mechanism {

    static final String NAME = "PLAIN";

    private final Authenticator authenticator;
    private final Peer peer;
    private @Nullable CompletableFuture<Optional<Session>> verified;

    Plain(Authenticator authenticator, Peer peer) {
        this.authenticator = authenticator;
        this.peer = peer;
    }

    @Override
    public CompletableFuture<Optional<Session>> prepare(String message) {
        if (verified == null) {
            verified = CompletableFuture.completedFuture(message).thenCompose(this::verify);
        }
        return verified;
    }

    @Override
    public Mechanism.Step evaluate(String message) {
        try {
            Session session = prepare(message).join().orElseThrow(() -> Mechanism.refused(WRONG_KEY));
            return new Mechanism.Step(new byte[0], Optional.of(session));
        } catch (CompletionException e) {
            throw GrpcErrors.fromStatus(GrpcErrors.unwrap(e));
        }
    }

    private CompletableFuture<Optional<Session>> verify(String message) {
        String[] parts = message.split("\0", -1);
        if (parts.length != 3 || parts[1].isEmpty()) {
            throw Mechanism.refused("the PLAIN message must contain a user name and a password");
        }
        if (!parts[0].isEmpty() && !parts[0].equals(parts[1])) {
            throw Mechanism.refused("the authorization ID must be empty or equal to the user name");
        }
        Optional<String> secret = authenticator.secret(parts[1]);
        if (secret.isEmpty()) {
            return authenticator.ofPassword(peer, parts[1], parts[2]);
        }
        return CompletableFuture.completedFuture(
                secret.filter(it -> MessageDigest.isEqual(parts[2].getBytes(UTF_8), it.getBytes(UTF_8)))
                        .map(right -> authenticator.ofKey(peer, parts[1])));
    }
}

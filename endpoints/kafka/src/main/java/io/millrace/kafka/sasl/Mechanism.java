package io.millrace.kafka.sasl;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** The server's side of one SASL exchange. */
interface Mechanism {

    /** Says the same of an unknown key as of a wrong secret. */
    String WRONG_KEY = "use the name and password of a user, or the ID of an access key and its secret";

    /** @param session present when the exchange is complete */
    record Step(byte[] challenge, Optional<Session> session) {}

    /** Starts the slow work for a message, unless it has started. {@link #evaluate} does not block once the result is complete. */
    default CompletableFuture<?> prepare(String message) {
        return CompletableFuture.completedFuture(null);
    }

    /** @throws MillraceException UNAUTHENTICATED if the message is malformed or the credentials are wrong */
    Step evaluate(String message);

    static MillraceException refused(String reason) {
        return new MillraceException(ErrorCode.UNAUTHENTICATED, reason);
    }
}

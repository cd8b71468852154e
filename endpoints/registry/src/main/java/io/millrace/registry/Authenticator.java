package io.millrace.registry;

import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Identifies the callers of the registry's port. Thread-safe. */
public interface Authenticator {

    /**
     * Returns who is calling, without waiting for a password to be verified. The result fails if that password is wrong.
     *
     * @param anonymous what the connection says about the caller
     * @param authorization the value of the {@code Authorization} header
     * @throws io.millrace.common.error.MillraceException UNAUTHENTICATED if the credentials are wrong, or missing and required
     */
    CompletableFuture<Caller> identify(Caller anonymous, Optional<String> authorization);

    /** Records a failed authentication, and returns how long its response must wait. */
    Duration failed(Caller anonymous);
}

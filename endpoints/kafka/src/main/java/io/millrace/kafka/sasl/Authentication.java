package io.millrace.kafka.sasl;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The authentication of one connection. A client either starts with SASL, and may repeat that later as the same
 * principal, or sends another request first and is then identified by its certificate or not at all. Methods throw a
 * {@link MillraceException} if the connection must be closed without a response. Not thread-safe.
 */
public final class Authentication {

    private final Mechanisms mechanisms;
    private final Supplier<Peer> peer;

    private @Nullable Session session;
    private @Nullable String saslPrincipal;
    private @Nullable Mechanism exchange;
    private String mechanism = "";
    private boolean bareTokens;

    /**
     * A response to a SASL request.
     *
     * @param failure the reason for closing the connection after the response
     */
    public record Outcome(ApiMessage response, Optional<String> failure) {}

    public Authentication(Mechanisms mechanisms, Supplier<Peer> peer) {
        this.mechanisms = mechanisms;
        this.peer = peer;
    }

    public boolean isInExchange() {
        return exchange != null;
    }

    public boolean isComplete() {
        return session != null && exchange == null;
    }

    /** Returns whether the next frame is a SASL message without a request header, as after version 0 of the handshake. */
    public boolean expectsBareToken() {
        return exchange != null && bareTokens;
    }

    /** Returns the caller of a request, after checking that the connection's credentials are still valid. */
    public Caller caller() {
        if (exchange != null) {
            throw Mechanism.refused("the client did not finish its SASL exchange");
        }
        if (session == null) {
            session = mechanisms.authenticator().withoutSasl(peer.get());
        }
        return session.caller().get();
    }

    public Outcome handshake(SaslHandshakeRequestData request, short version) {
        Map<String, Mechanism> offered = mechanisms.offeredTo(peer.get());
        SaslHandshakeResponseData response = new SaslHandshakeResponseData();
        if (exchange != null || (session != null && saslPrincipal == null)) {
            return new Outcome(
                    response.setErrorCode(Errors.ILLEGAL_SASL_STATE.code()),
                    Optional.of("a SASL handshake is not expected now"));
        }
        response.setMechanisms(List.copyOf(offered.keySet()));
        exchange = offered.get(request.mechanism());
        if (exchange == null) {
            return new Outcome(
                    response.setErrorCode(Errors.UNSUPPORTED_SASL_MECHANISM.code()),
                    Optional.of("its SASL mechanism is not one of " + offered.keySet()
                            + "; PLAIN needs TLS, and OAUTHBEARER needs TLS and security.oidc or security.issuers"));
        }
        mechanism = request.mechanism();
        bareTokens = version == 0;
        return new Outcome(response, Optional.empty());
    }

    /** Returns a future after whose completion, normal or not, {@link #authenticate} does not block for this message. */
    public CompletableFuture<?> prepare(byte[] message) {
        return exchange == null
                ? CompletableFuture.completedFuture(null)
                : exchange.prepare(new String(message, UTF_8));
    }

    /** Evaluates a SASL message. The response is a {@link SaslAuthenticateResponseData}. */
    public Outcome authenticate(byte[] message) {
        if (exchange == null) {
            return failure(Errors.ILLEGAL_SASL_STATE, "SaslAuthenticate must follow SaslHandshake");
        }
        try {
            Mechanism.Step step = exchange.evaluate(new String(message, UTF_8));
            SaslAuthenticateResponseData response = new SaslAuthenticateResponseData().setAuthBytes(step.challenge());
            if (step.session().isPresent()) {
                begin(step.session().get());
                response.setSessionLifetimeMs(step.session().get().lifetime().toMillis());
            }
            return new Outcome(response, Optional.empty());
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNAUTHENTICATED) {
                // Clients treat an error response as final, but reconnect after a closed connection.
                throw e;
            }
            return failure(
                    Errors.SASL_AUTHENTICATION_FAILED,
                    "Authentication with " + mechanism + " failed: " + e.getMessage());
        }
    }

    /** Records a failed authentication, and returns how long to delay the response. */
    public Duration failed() {
        return mechanisms.authenticator().failed(peer.get(), mechanism);
    }

    private void begin(Session next) {
        String principal = next.caller().get().getPrincipal();
        if (saslPrincipal != null && !saslPrincipal.equals(principal)) {
            throw Mechanism.refused("a connection cannot change its principal; open a new one");
        }
        saslPrincipal = principal;
        session = next;
        exchange = null;
    }

    private static Outcome failure(Errors error, String message) {
        return new Outcome(
                new SaslAuthenticateResponseData().setErrorCode(error.code()).setErrorMessage(message),
                Optional.of(message));
    }
}

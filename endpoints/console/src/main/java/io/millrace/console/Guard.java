package io.millrace.console;

import com.google.protobuf.Message;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** What the server knows of those who sign in: their keys and their rights. Thread-safe. */
public interface Guard {
    /** How a request has reached the console, as far as its headers and the settings tell. */
    enum Route {
        /** By a loopback name or address. */
        LOCAL,
        /** By another name or address. */
        DIRECT,
        /** Through a proxy. */
        PROXIED
    }

    /**
     * The id of the access key that has signed something lately.
     *
     * @param signature as {@link io.millrace.common.auth.CallSignature} writes it
     * @param signed what was signed
     * @throws io.millrace.common.error.MillraceException UNAUTHENTICATED with what is wrong and the fix
     */
    String accessKeyId(String signature, String signed);

    /**
     * What the key signs with.
     *
     * @throws io.millrace.common.error.MillraceException UNAUTHENTICATED when there is no such key, or none any more
     */
    String secret(String accessKeyId);

    /** What the cluster's servers sign with for themselves; only they know it. */
    String ownSecret();

    /** Where people can sign in without an access key. */
    Optional<IdentityProvider> provider();

    /**
     * The same caller with its principal.
     *
     * @param caller with the id of its access key, with the principal that the provider knows, or with neither, who proves nothing
     * @throws io.millrace.common.error.MillraceException UNAUTHENTICATED when calls without proof are refused
     */
    Caller identified(Caller caller, Route route);

    /** Whether the cluster has recorded that this session was signed out. */
    boolean hasEnded(String sessionId);

    /** Whether the caller's policies allow a call of the public API now. */
    boolean allows(Caller caller, String method, Message request);

    /** Returns the response that a server got to a call, without what it quotes of streams that the caller is denied. */
    <A> A shownTo(Caller caller, String method, Message request, A response);

    /**
     * Whether they allow a call that makes something new, whatever that may be called.
     *
     * @param naming the request for a name
     */
    boolean allowsSome(Caller caller, String method, Function<String, Message> naming);

    /** Whether somebody has said what the caller may do, or a group of it. */
    boolean hasPolicies(Caller caller);

    /** Counts a wrong proof; how long its refusal waits. */
    Duration pause(String address);
}

package io.millrace.console;

import com.google.protobuf.Message;
import io.millrace.common.auth.CallSignature;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.Caller;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Looks at signatures as servers do, and at nothing else. */
final class KnownKeys implements Guard {

    final Set<String> ended = new HashSet<>();

    private final Map<String, String> secrets;

    /** @param secrets by the id of their key */
    KnownKeys(Map<String, String> secrets) {
        this.secrets = new HashMap<>(secrets);
    }

    void forget(String id) {
        secrets.remove(id);
    }

    @Override
    public String accessKeyId(String signature, String signed) {
        CallSignature credentials = CallSignature.parse(signature);
        if (!credentials.isOf(secret(credentials.accessKeyId()), signed)) {
            throw new MillraceException(ErrorCode.UNAUTHENTICATED, "wrong secret");
        }
        return credentials.accessKeyId();
    }

    @Override
    public String secret(String accessKeyId) {
        if (!secrets.containsKey(accessKeyId)) {
            throw new MillraceException(ErrorCode.UNAUTHENTICATED, "no such key");
        }
        return secrets.get(accessKeyId);
    }

    @Override
    public String ownSecret() {
        return "of the servers";
    }

    @Override
    public Optional<IdentityProvider> provider() {
        return Optional.empty();
    }

    @Override
    public Caller identified(Caller caller, Route route) {
        return caller;
    }

    @Override
    public boolean hasEnded(String sessionId) {
        return ended.contains(sessionId);
    }

    @Override
    public boolean allows(Caller caller, String method, Message request) {
        return true;
    }

    @Override
    public <A> A shownTo(Caller caller, String method, Message request, A response) {
        return response;
    }

    @Override
    public boolean allowsSome(Caller caller, String method, Function<String, Message> naming) {
        return true;
    }

    @Override
    public boolean hasPolicies(Caller caller) {
        return caller.getPrincipal().equals("group/shops");
    }

    @Override
    public Duration pause(String address) {
        return Duration.ZERO;
    }
}

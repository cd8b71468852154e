package io.millrace.kafka.sasl;

import io.millrace.common.auth.ScramMechanism;
import io.millrace.common.env.RandomSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The SASL mechanisms of a port. Thread-safe. */
public final class Mechanisms {

    private final Authenticator authenticator;
    private final RandomSource random;
    private final List<ScramKeys> scram;

    public Mechanisms(Authenticator authenticator, RandomSource random) {
        this.authenticator = authenticator;
        this.random = random;
        scram = Stream.of(ScramMechanism.values()).map(ScramKeys::new).toList();
    }

    public Authenticator authenticator() {
        return authenticator;
    }

    /** Returns a new exchange of each mechanism that a peer may use. Those that send a secret need a private connection. */
    Map<String, Mechanism> offeredTo(Peer peer) {
        Map<String, Mechanism> offered = new LinkedHashMap<>();
        scram.forEach(keys -> offered.put(keys.mechanism().saslName(), new Scram(authenticator, peer, keys, random)));
        if (peer.isPrivate()) {
            offered.put(Plain.NAME, new Plain(authenticator, peer));
            if (authenticator.acceptsTokens()) {
                offered.put(OAuthBearer.NAME, new OAuthBearer(authenticator, peer));
            }
        }
        return offered;
    }
}

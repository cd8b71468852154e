package io.millrace.kafka.sasl;

import com.google.protobuf.ByteString;
import io.millrace.common.auth.ScramMechanism;
import io.millrace.proto.api.v1.ScramCredential;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Derives the SCRAM credentials of access keys for one mechanism, and caches them. Thread-safe. */
final class ScramKeys {
    private static final int MAX_CACHED = 10_000;

    private final ScramMechanism mechanism;
    private final Map<Source, ScramCredential> cache = new ConcurrentHashMap<>();

    private record Source(String secret, ByteString salt) {}

    ScramKeys(ScramMechanism mechanism) {
        this.mechanism = mechanism;
    }

    ScramMechanism mechanism() {
        return mechanism;
    }

    /** More iterations than the minimum would add nothing, because secrets are random. */
    ScramCredential of(String secret, byte[] salt) {
        if (cache.size() >= MAX_CACHED) {
            cache.clear();
        }
        return cache.computeIfAbsent(
                new Source(secret, ByteString.copyFrom(salt)),
                absent -> mechanism.derive(secret, salt, ScramMechanism.MIN_ITERATIONS));
    }
}

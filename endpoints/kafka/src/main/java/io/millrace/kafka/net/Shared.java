package io.millrace.kafka.net;

import io.millrace.common.clock.ClockRule;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.error.SafeText;
import io.millrace.kafka.KafkaSettings;
import io.millrace.kafka.api.Backend;
import io.millrace.kafka.api.ByteBudget;
import io.millrace.kafka.api.Handlers;
import io.millrace.kafka.protocol.ApiVersions;
import io.millrace.kafka.sasl.Authenticator;
import io.millrace.kafka.sasl.Mechanisms;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the connections of a port have in common. Thread-safe. */
final class Shared {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaServer.class);

    /** Kept apart, so that clients without credentials cannot make the others wait. */
    private static final int UNAUTHENTICATED_BYTES = 4 << 20;

    /** Clients reconnect many times a second, so each kind of warning is logged only this often. */
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);

    final KafkaSettings settings;
    final Backend backend;
    final Handlers handlers;
    final ApiVersions versions;
    final Mechanisms mechanisms;
    final RequestMemory unauthenticated = new RequestMemory(UNAUTHENTICATED_BYTES);
    final RequestMemory requests;
    final ByteBudget responses;
    final PortMetrics metrics;
    final ProducerDrain drain;
    final StallWatch stalls;

    private final Map<CloseReason, Long> warnedNanos = new EnumMap<>(CloseReason.class);
    private final AtomicLong lastAcceptedMicros = new AtomicLong();

    Shared(
            KafkaSettings settings,
            Backend backend,
            Authenticator authenticator,
            Handlers handlers,
            ByteBudget responses,
            ByteBudget sessions,
            Pressures pressures) {
        this.settings = settings;
        this.backend = backend;
        this.handlers = handlers;
        this.responses = responses;
        stalls = new StallWatch(backend.environment(), pressures);
        drain = new ProducerDrain(backend);
        versions = new ApiVersions(handlers);
        mechanisms = new Mechanisms(authenticator, backend.environment().random("kafka-sasl"));
        requests = new RequestMemory(settings.memoryBytes());
        metrics = new PortMetrics(backend.metrics(), requests, responses, sessions);
    }

    long nanos() {
        return backend.environment().time().monotonicNanos();
    }

    /**
     * Returns the time of a new connection, which is later than that of all earlier ones unless the cluster's time has jumped back.
     * Coordinators compare it with those of other servers, so it must follow such a jump.
     */
    long acceptedMicros() {
        long now = TimeUnit.MILLISECONDS.toMicros(backend.environment().time().wallMillis());
        return lastAcceptedMicros.updateAndGet(
                last -> TimeUnit.MICROSECONDS.toMillis(last - now) > ClockRule.TOLERANCE.toMillis()
                        ? now
                        : Math.max(last + 1, now));
    }

    long era() {
        return backend.environment().time().clusterTime().era();
    }

    /** Counts and logs that the server closes a connection. */
    void closing(Object client, CloseReason reason, String detail) {
        metrics.closed(reason);
        if (reason != CloseReason.EXPIRED && reason != CloseReason.GROWTH) {
            warn(reason, "Closing the Kafka connection from " + client + ": " + detail);
        }
    }

    synchronized void warn(CloseReason kind, String message) {
        long now = nanos();
        Long last = warnedNanos.get(kind);
        String line = message.replaceAll("\\p{Cntrl}", " ");
        if (last == null || now - last >= WARNING_INTERVAL.toNanos()) {
            warnedNanos.put(kind, now);
            LOG.warn("{}", new SafeText(line, "A Kafka client caused a warning of the kind '" + kind + "'."));
        } else {
            LOG.debug("{}", line);
        }
    }
}

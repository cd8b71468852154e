package io.millrace.server.quota;

import io.millrace.common.auth.Callers;
import io.millrace.common.auth.RateUsage;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.proto.api.v1.Caller;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The meters of the users who have a quota and have used this server lately. Thread-safe. */
public final class Meters implements AutoCloseable {

    /** The longest wait that a client is asked for. Kafka clients give up a request after 30 seconds. */
    static final Duration MAX_WAIT = Duration.ofSeconds(20);

    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(30);
    private static final String DEFAULT_LABEL = "default";

    /** @param source the identity whose quota has the rate */
    private record Key(String identity, String source, Direction direction, long rate) {}

    private final Supplier<MetadataImage> image;
    private final Environment environment;
    private final Map<Key, Meter> meters = new ConcurrentHashMap<>();
    private final Set<String> labeled = ConcurrentHashMap.newKeySet();
    private final Counter bytes;
    private final Counter throttled;
    private final Timers.Timer sweeps;

    public Meters(Supplier<MetadataImage> image, Environment environment, CollectorRegistry metrics) {
        this.image = image;
        this.environment = environment;
        bytes = Counter.build(
                        "millrace_quota_bytes_total",
                        "Bytes that counted toward the write or read rate of a user's quota.")
                .labelNames("user", "direction")
                .register(metrics);
        throttled = Counter.build(
                        "millrace_quota_throttled_total",
                        "Calls that were rejected or delayed because a user exceeded its quota.")
                .labelNames("user", "direction")
                .register(metrics);
        sweeps = environment.timers().every(SWEEP_INTERVAL, this::sweep);
    }

    /** Returns the meter of the caller's access key, else of its identity, else its own one of the default rate; null if none applies. */
    @Nullable Meter of(Caller caller, Direction direction) {
        UserQuotas quotas = image.get().access().quotas();
        if (quotas.isEmpty()) {
            return null;
        }
        String principal = caller.getPrincipal();
        // An anonymous caller may name a key without having proved it.
        String key = caller.getAccessKeyId().isEmpty() || !Callers.isKnown(caller)
                ? principal
                : Callers.USER + caller.getAccessKeyId();
        for (String source : List.of(key, principal, UserQuotas.DEFAULT)) {
            long rate = quotas.of(source).map(direction::rateOf).orElse(0L);
            if (rate > 0) {
                String identity = source.equals(UserQuotas.DEFAULT) ? principal : source;
                return meters.computeIfAbsent(new Key(identity, source, direction, rate), this::meter);
            }
        }
        return null;
    }

    public RateUsage writeUsage(Caller caller) {
        Meter meter = of(caller, Direction.WRITE);
        return meter == null ? RateUsage.UNLIMITED : new RateUsage(meter.rate(), meter.debt());
    }

    Timers timers() {
        return environment.timers();
    }

    private Meter meter(Key key) {
        labeled.add(key.source());
        String[] labels = {label(key.source()), key.direction().label()};
        return new Meter(
                key.identity(),
                key.direction(),
                key.rate(),
                environment.time(),
                bytes.labels(labels),
                throttled.labels(labels));
    }

    /** Users of the default quota share their series, because there can be any number of them. */
    private static String label(String source) {
        return source.equals(UserQuotas.DEFAULT) ? DEFAULT_LABEL : source;
    }

    private void sweep() {
        UserQuotas quotas = image.get().access().quotas();
        meters.entrySet().removeIf(entry -> entry.getValue().isIdle() || !isCurrent(entry.getKey(), quotas));
        for (String source : labeled) {
            if (quotas.of(source).isEmpty() && labeled.remove(source)) {
                for (Direction direction : Direction.values()) {
                    bytes.remove(label(source), direction.label());
                    throttled.remove(label(source), direction.label());
                }
            }
        }
    }

    private static boolean isCurrent(Key key, UserQuotas quotas) {
        return quotas.of(key.source()).map(key.direction()::rateOf).orElse(0L) == key.rate();
    }

    @Override
    public void close() {
        sweeps.cancel();
    }
}

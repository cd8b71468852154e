package io.millrace.server.quota;

import io.millrace.common.auth.RateUsage;
import io.millrace.common.env.Environment;
import io.millrace.common.env.Timers;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.UserQuotas;
import io.millrace.proto.api.v1.Caller;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The meters of the users and client IDs that have a quota and have used this server lately. Thread-safe. */
public final class Meters implements AutoCloseable {

    /** The longest wait that a client is asked for. Kafka clients give up a request after 30 seconds. */
    static final Duration MAX_WAIT = Duration.ofSeconds(20);

    /** The most meters that clients can open by choosing their IDs. Each takes about 1 KiB at most. */
    static final int MAX_CHOSEN = 20_000;

    /** The same for one user, which therefore cannot take the places of all others. */
    static final int MAX_CHOSEN_BY_USER = 1_000;

    private static final Duration SWEEP_INTERVAL = Duration.ofSeconds(30);

    private final Supplier<MetadataImage> image;
    private final Environment environment;
    private final RateMetrics metrics;
    private final Map<Account, Meter> meters = new ConcurrentHashMap<>();
    private final Timers.Timer sweeps;

    /** The user who has opened each account that a client chose. Guarded by this. */
    private final Map<Account, String> choosers = new HashMap<>();

    /** The number of those accounts, by user. Guarded by this. */
    private final Map<String, Integer> chosen = new HashMap<>();

    public Meters(Supplier<MetadataImage> image, Environment environment, CollectorRegistry registry) {
        this.image = image;
        this.environment = environment;
        metrics = new RateMetrics(registry);
        sweeps = environment.timers().every(SWEEP_INTERVAL, this::sweep);
    }

    /**
     * Returns the meter of the caller's {@link Account}, or null if no quota applies.
     *
     * @param clientId empty unless the caller is a Kafka client
     */
    @Nullable Meter of(Caller caller, Optional<String> clientId, Direction direction) {
        UserQuotas quotas = image.get().access().quotas();
        Account account = quotas.isEmpty() ? null : Account.of(quotas, caller, clientId, direction);
        if (account == null) {
            return null;
        }
        Meter known = meters.get(account);
        if (known != null) {
            return known;
        }
        return account.isChosenByClient() ? openChosen(account, caller.getPrincipal()) : open(account);
    }

    public RateUsage writeUsage(Caller caller, String clientId) {
        Meter meter = of(caller, Optional.of(clientId), Direction.WRITE);
        return meter == null ? RateUsage.UNLIMITED : new RateUsage(meter.rate(), meter.debt());
    }

    Timers timers() {
        return environment.timers();
    }

    private Meter open(Account account) {
        return meters.computeIfAbsent(account, absent -> metrics.meter(absent, environment.time()));
    }

    /** Without room, further IDs share one meter. Evicting an older one would forgive its debt. */
    private synchronized Meter openChosen(Account account, String user) {
        if (!choosers.containsKey(account)) {
            if (choosers.size() >= MAX_CHOSEN || chosen.getOrDefault(user, 0) >= MAX_CHOSEN_BY_USER) {
                metrics.countOverflow();
                return open(account.sharedBy(user));
            }
            choosers.put(account, user);
            chosen.merge(user, 1, Integer::sum);
        }
        return open(account);
    }

    private synchronized void sweep() {
        UserQuotas quotas = image.get().access().quotas();
        meters.entrySet()
                .removeIf(entry -> entry.getValue().isIdle() || !entry.getKey().isCurrent(quotas));
        choosers.keySet().removeIf(account -> !meters.containsKey(account));
        chosen.clear();
        choosers.values().forEach(user -> chosen.merge(user, 1, Integer::sum));
        metrics.retain(quotas);
    }

    @Override
    public void close() {
        sweeps.cancel();
    }
}

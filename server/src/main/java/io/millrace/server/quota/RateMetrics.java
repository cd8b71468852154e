package io.millrace.server.quota;

import io.millrace.common.env.TimeSource;
import io.millrace.common.metadata.ClientQuotas;
import io.millrace.common.metadata.UserQuotas;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** The counters of the quotas that are in use. Users and client IDs of a default share their series, because there can be any number of them. Thread-safe. */
final class RateMetrics {

    private final Set<Account.Source> labeled = ConcurrentHashMap.newKeySet();
    private final Counter userBytes;
    private final Counter userThrottled;
    private final Counter clientBytes;
    private final Counter clientThrottled;
    private final Counter overflows;

    RateMetrics(CollectorRegistry metrics) {
        userBytes = Counter.build(
                        "millrace_quota_bytes_total",
                        "Bytes that counted toward the write or read rate of a user's quota.")
                .labelNames("user", "direction")
                .register(metrics);
        userThrottled = Counter.build(
                        "millrace_quota_throttled_total",
                        "Calls that were rejected or delayed because a user exceeded its quota.")
                .labelNames("user", "direction")
                .register(metrics);
        clientBytes = Counter.build(
                        "millrace_quota_client_bytes_total",
                        "Bytes that counted toward the write or read rate of a client ID's quota.")
                .labelNames("user", "client_id", "direction")
                .register(metrics);
        clientThrottled = Counter.build(
                        "millrace_quota_client_throttled_total",
                        "Kafka requests that were delayed because a client ID exceeded its quota.")
                .labelNames("user", "client_id", "direction")
                .register(metrics);
        overflows = Counter.build(
                        "millrace_quota_client_overflows_total",
                        "Times that a client ID had to share its rate, because too many IDs were in use.")
                .register(metrics);
    }

    Meter meter(Account account, TimeSource time) {
        Account.Source source = account.source();
        labeled.add(source);
        String[] labels = labels(source, account.direction());
        return new Meter(
                account.identity(),
                account.direction(),
                account.rate(),
                time,
                bytes(source).labels(labels),
                throttled(source).labels(labels));
    }

    void countOverflow() {
        overflows.inc();
    }

    /** Removes the series of quotas that no longer exist. */
    void retain(UserQuotas quotas) {
        for (Account.Source source : labeled) {
            if (!source.exists(quotas) && labeled.remove(source)) {
                for (Direction direction : Direction.values()) {
                    bytes(source).remove(labels(source, direction));
                    throttled(source).remove(labels(source, direction));
                }
            }
        }
    }

    private Counter bytes(Account.Source source) {
        return source.clientId() == null ? userBytes : clientBytes;
    }

    private Counter throttled(Account.Source source) {
        return source.clientId() == null ? userThrottled : clientThrottled;
    }

    private static String[] labels(Account.Source source, Direction direction) {
        String user = switch (source.identity()) {
            case UserQuotas.DEFAULT -> "default";
            case ClientQuotas.ALL_USERS -> "all";
            default -> source.identity();
        };
        String clientId = source.clientId();
        return clientId == null
                ? new String[] {user, direction.label()}
                : new String[] {user, clientId, direction.label()};
    }
}

package io.millrace.controller.coordination.job;

import io.millrace.controller.transaction.state.Transactions;
import io.millrace.proto.storage.v1.TransactionOutcome;
import io.millrace.proto.storage.v1.TransactionPhase;
import io.millrace.proto.storage.v1.TransactionState;
import io.prometheus.client.Collector;
import io.prometheus.client.CounterMetricFamily;
import io.prometheus.client.GaugeMetricFamily;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The metrics of transactions. Only the leading controller reports the gauges. Thread-safe. */
final class TransactionMetrics extends Collector {
    private static final double MILLIS_PER_SECOND = 1000;

    private final Supplier<Optional<Transactions>> transactions;
    private final LongSupplier wallMillis;
    private final Map<String, LongAdder> ended = new TreeMap<>();

    /** @param transactions is empty unless this controller leads */
    TransactionMetrics(Supplier<Optional<Transactions>> transactions, LongSupplier wallMillis) {
        this.transactions = transactions;
        this.wallMillis = wallMillis;
        for (TransactionOutcome outcome : TransactionOutcome.values()) {
            ended.put(label(outcome), new LongAdder());
        }
    }

    void decided(TransactionOutcome outcome) {
        Objects.requireNonNull(ended.get(label(outcome))).increment();
    }

    private static String label(TransactionOutcome outcome) {
        return switch (outcome) {
            case TRANSACTION_COMMITTED -> "committed";
            case TRANSACTION_TIMED_OUT -> "timed_out";
            case TRANSACTION_REPLACED -> "fenced";
            default -> "aborted";
        };
    }

    @Override
    public List<MetricFamilySamples> collect() {
        CounterMetricFamily outcomes = new CounterMetricFamily(
                "millrace_transactions_total", "Transactions that this controller has ended.", List.of("outcome"));
        ended.forEach((outcome, count) -> outcomes.addMetric(List.of(outcome), count.doubleValue()));
        GaugeMetricFamily ids = gauge("millrace_transactional_ids", "Transactional IDs that the cluster remembers.");
        GaugeMetricFamily open = gauge("millrace_transactions_open", "Transactions that are not decided.");
        GaugeMetricFamily oldest = gauge(
                "millrace_transaction_oldest_age_seconds",
                "The age of the oldest transaction that has not ended in all its replica groups, or 0.");
        transactions.get().ifPresent(all -> {
            long now = wallMillis.getAsLong();
            Collection<TransactionState> unfinished = all.unfinished().values();
            long since = unfinished.stream()
                    .mapToLong(TransactionState::getStartedMillis)
                    .reduce(now, Math::min);
            ids.addMetric(List.of(), all.byId().size());
            open.addMetric(List.of(), (double) unfinished.stream()
                    .filter(it -> it.getPhase() == TransactionPhase.TRANSACTION_OPEN)
                    .count());
            oldest.addMetric(List.of(), (double) (now - since) / MILLIS_PER_SECOND);
        });
        return List.of(outcomes, ids, open, oldest);
    }

    private static GaugeMetricFamily gauge(String name, String help) {
        return new GaugeMetricFamily(name, help, List.of());
    }
}

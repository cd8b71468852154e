package io.millrace.delivery;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryProgress;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.TableReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows the state of the deliveries' Iceberg tables in metrics, and tells it to the controllers. The thread that starts and stops the
 * workers decides which tables are watched, because only it knows whether a short pause has ended a worker. One other thread updates.
 */
final class TableReports {

    private static final Logger LOG = LoggerFactory.getLogger(TableReports.class);

    /** The controllers keep a report in memory for three times as long. */
    private static final Duration REPETITION = Duration.ofSeconds(20);

    private record Watched(Delivery delivery, Supplier<Optional<TableReport>> source) {}

    private record Shown(String id, DeliveryMetrics.Series series, TableReport sent, long sentNanos) {}

    private final Consumer<ReportDeliveryRequest> controllers;
    private final DeliveryMetrics metrics;
    private final TimeSource time;

    // Both are by the delivery's name.
    private final Map<String, Watched> watched = new ConcurrentHashMap<>();
    private final Map<String, Shown> shown = new HashMap<>();

    TableReports(Consumer<ReportDeliveryRequest> controllers, DeliveryMetrics metrics, TimeSource time) {
        this.controllers = controllers;
        this.metrics = metrics;
        this.time = time;
    }

    /** Replaces the source of a delivery's reports. */
    void watch(Delivery delivery, Supplier<Optional<TableReport>> source) {
        watched.put(delivery.getName(), new Watched(delivery, source));
    }

    /** Stops watching all deliveries but those with these names. */
    void retain(Set<String> names) {
        watched.keySet().retainAll(names);
    }

    /** Reports on the watched deliveries, and waits for the controllers. */
    void update() {
        Map<String, Watched> current = Map.copyOf(watched);
        Map.copyOf(shown).forEach((name, it) -> {
            Watched now = current.get(name);
            if (now == null || !now.delivery().getId().equals(it.id())) {
                shown.remove(name);
                it.series().noTable();
            }
        });
        current.values().forEach(it -> it.source().get().ifPresent(report -> show(it.delivery(), report)));
    }

    private void show(Delivery delivery, TableReport report) {
        DeliveryMetrics.Series series =
                metrics.of(delivery.getName(), delivery.getSpec().getStreamName());
        series.table(
                report.getDataFiles(),
                report.getDeleteFiles(),
                !report.getCompactionFailure().isEmpty());
        Shown last = shown.get(delivery.getName());
        long now = time.monotonicNanos();
        if (last == null || !report.equals(last.sent()) || now - last.sentNanos() > REPETITION.toNanos()) {
            shown.put(delivery.getName(), new Shown(delivery.getId(), series, report, now));
            send(delivery, report);
        }
    }

    private void send(Delivery delivery, TableReport report) {
        try {
            controllers.accept(ReportDeliveryRequest.newBuilder()
                    .setName(delivery.getName())
                    .setId(delivery.getId())
                    .setVersion(delivery.getVersion())
                    .setProgress(DeliveryProgress.getDefaultInstance())
                    .setTableReport(report)
                    .build());
        } catch (MillraceException e) {
            LOG.debug(
                    "The controllers did not receive the state of the table of {}: {}",
                    delivery.getName(),
                    e.getMessage());
        }
    }
}

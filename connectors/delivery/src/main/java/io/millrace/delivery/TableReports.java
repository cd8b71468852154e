package io.millrace.delivery;

import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryProgress;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.TableReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shows the state of the deliveries' Iceberg tables in metrics, and tells it to the controllers. Thread-safe. */
final class TableReports {

    private static final Logger LOG = LoggerFactory.getLogger(TableReports.class);

    /** The controllers keep a report in memory for three times as long. */
    private static final Duration REPETITION = Duration.ofSeconds(20);

    private record Watched(
            Delivery delivery, Supplier<Optional<TableReport>> source, TableReport sent, long sentNanos) {}

    private final Consumer<ReportDeliveryRequest> controllers;
    private final DeliveryMetrics metrics;
    private final TimeSource time;
    private final Map<String, Watched> byId = new ConcurrentHashMap<>();

    TableReports(Consumer<ReportDeliveryRequest> controllers, DeliveryMetrics metrics, TimeSource time) {
        this.controllers = controllers;
        this.metrics = metrics;
        this.time = time;
    }

    /** Replaces the source of a delivery's reports. */
    void watch(Delivery delivery, Supplier<Optional<TableReport>> source) {
        byId.put(delivery.getId(), new Watched(delivery, source, TableReport.getDefaultInstance(), 0));
    }

    /** Reports on the active ones among all deliveries, and waits for the controllers. */
    void update(List<Delivery> deliveries) {
        Set<String> active = deliveries.stream()
                .filter(it -> it.getStatus() == DeliveryStatus.DELIVERY_ACTIVE)
                .map(Delivery::getId)
                .collect(Collectors.toSet());
        byId.forEach((id, watched) -> {
            Delivery delivery = watched.delivery();
            DeliveryMetrics.Series series =
                    metrics.of(delivery.getName(), delivery.getSpec().getStreamName());
            if (!active.contains(id)) {
                byId.remove(id, watched);
                series.noTable();
                return;
            }
            watched.source().get().ifPresent(report -> {
                series.table(
                        report.getDataFiles(),
                        report.getDeleteFiles(),
                        !report.getCompactionFailure().isEmpty());
                if (!report.equals(watched.sent())
                        || time.monotonicNanos() - watched.sentNanos() > REPETITION.toNanos()) {
                    byId.replace(id, watched, new Watched(delivery, watched.source(), report, time.monotonicNanos()));
                    send(delivery, report);
                }
            });
        });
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

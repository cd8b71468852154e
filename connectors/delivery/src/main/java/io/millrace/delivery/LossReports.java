package io.millrace.delivery;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.delivery.format.Losses;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Shows the values that deliveries do not store exactly: in a metric, in the log, and in the status. The status keeps its notice until
 * the delivery is updated or resumed. Thread-safe.
 */
final class LossReports {
    private static final Logger LOG = LoggerFactory.getLogger(LossReports.class);

    private static final String HEADING = "Some values are not stored exactly: ";
    private static final int MAX_CLAUSES = 20;

    private final Consumer<ReportDeliveryRequest> controllers;
    private final DeliveryMetrics metrics;

    /** The losses of the active deliveries, by the delivery's ID and version. */
    private final Map<String, Set<String>> seen = new ConcurrentHashMap<>();

    LossReports(Consumer<ReportDeliveryRequest> controllers, DeliveryMetrics metrics) {
        this.controllers = controllers;
        this.metrics = metrics;
    }

    Losses of(Delivery delivery) {
        DeliveryMetrics.Series series =
                metrics.of(delivery.getName(), delivery.getSpec().getStreamName());
        String key = key(delivery);
        return (clause, count) -> {
            series.inexact(count);
            Set<String> clauses = seen.computeIfAbsent(key, unused -> ConcurrentHashMap.newKeySet());
            if (!clauses.contains(clause) && clauses.size() < MAX_CLAUSES && clauses.add(clause)) {
                LOG.warn("Delivery {} does not store all values exactly: {}", SafeText.of(delivery.getName()), clause);
            }
        };
    }

    /** Adds new losses to the statuses, and waits for the controllers. Another server may overwrite a report, so it is repeated until it shows. */
    void update(List<Delivery> deliveries) {
        List<Delivery> active = deliveries.stream()
                .filter(delivery -> delivery.getStatus() == DeliveryStatus.DELIVERY_ACTIVE)
                .toList();
        seen.keySet().retainAll(active.stream().map(LossReports::key).collect(Collectors.toSet()));
        for (Delivery delivery : active) {
            String notice = delivery.getStatusReason();
            for (String clause : new TreeSet<>(seen.getOrDefault(key(delivery), Set.of()))) {
                notice = extended(notice, clause);
            }
            if (!notice.equals(delivery.getStatusReason())) {
                report(delivery, notice);
            }
        }
    }

    private static String extended(String notice, String clause) {
        String longer = notice.contains(HEADING)
                ? notice.substring(0, notice.length() - 1) + "; " + clause + "."
                : (notice + " " + HEADING + clause + ".").strip();
        return notice.contains(clause) || longer.length() > Deliveries.MAX_REASON ? notice : longer;
    }

    private void report(Delivery delivery, String notice) {
        try {
            controllers.accept(ReportDeliveryRequest.newBuilder()
                    .setName(delivery.getName())
                    .setId(delivery.getId())
                    .setVersion(delivery.getVersion())
                    .setStatus(DeliveryStatus.DELIVERY_ACTIVE)
                    .setReason(notice)
                    .build());
        } catch (MillraceException e) {
            LOG.debug("The controllers did not receive the losses of {}: {}", delivery.getName(), e.getMessage());
        }
    }

    private static String key(Delivery delivery) {
        return delivery.getId() + "/" + delivery.getVersion();
    }
}

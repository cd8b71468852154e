package io.millrace.delivery;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryProgress;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.workers.Stall;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the log, the metrics and the controllers which deliveries make no progress on this server. One thread. */
final class StallReports {

    private static final Logger LOG = LoggerFactory.getLogger(StallReports.class);

    /** A failure that the next try overcomes is no stall. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final Duration LOG_INTERVAL = Duration.ofMinutes(5);

    /** Three dots may follow. */
    private static final int MAX_REASON = Deliveries.MAX_REASON - 3;

    /** What was said of a delivery, and when. */
    private record Told(Delivery delivery, Stall stall, long loggedMillis, long reportedMillis) {}

    private final Consumer<ReportDeliveryRequest> controllers;
    private final DeliveryMetrics metrics;
    private final TimeSource time;
    private Map<String, Told> told = new HashMap<>();

    StallReports(Consumer<ReportDeliveryRequest> controllers, DeliveryMetrics metrics, TimeSource time) {
        this.controllers = controllers;
        this.metrics = metrics;
        this.time = time;
    }

    /**
     * Says what has changed, and repeats what lasts. Waits for the controllers.
     *
     * @param stalls what is in the way of a delivery of that name now
     */
    void update(List<Delivery> deliveries, Function<String, Optional<Stall>> stalls) {
        long now = time.wallMillis();
        Map<String, Told> lasting = new HashMap<>();
        List<ReportDeliveryRequest> reports = new ArrayList<>();
        for (Delivery delivery : deliveries) {
            if (delivery.getStatus() == DeliveryStatus.DELIVERY_ACTIVE) {
                Optional<Told> before = Optional.ofNullable(told.get(delivery.getId()));
                stalls.apply(delivery.getName())
                        .filter(stall -> before.isPresent() || now - stall.sinceMillis() >= GRACE.toMillis())
                        .ifPresent(stall -> lasting.put(delivery.getId(), tell(delivery, stall, before, now, reports)));
            }
        }
        told.forEach((id, before) -> {
            if (!lasting.containsKey(id)) {
                hide(before);
                LOG.info(
                        "Delivery {} is no longer stalled on this server",
                        before.delivery().getName());
                reports.add(report(before.delivery(), DeliveryProgress.getDefaultInstance()));
            }
        });
        told = lasting;
        try {
            reports.forEach(controllers);
        } catch (MillraceException e) {
            LOG.debug("The controllers do not hear of stalled deliveries: {}", e.getMessage());
        }
    }

    private Told tell(
            Delivery delivery, Stall stall, Optional<Told> before, long now, List<ReportDeliveryRequest> reports) {
        Optional<Told> same = before.filter(it -> it.stall().cause() == stall.cause());
        if (same.isEmpty()) {
            before.ifPresent(this::hide);
        }
        metrics.stalled(
                delivery.getName(), delivery.getSpec().getStreamName(), label(stall), now - stall.sinceMillis());
        long logged = same.map(Told::loggedMillis)
                .filter(at -> now - at < LOG_INTERVAL.toMillis())
                .orElse(now);
        if (logged == now) {
            LOG.warn(
                    "Delivery {} has been stalled since {}: {}",
                    delivery.getName(),
                    Instant.ofEpochMilli(stall.sinceMillis()),
                    printable(stall.reason()));
        }
        long reported = same.map(Told::reportedMillis)
                .filter(at -> now - at < Deliveries.STALL_REPORT_INTERVAL.toMillis())
                .orElse(now);
        if (reported == now) {
            reports.add(report(
                    delivery,
                    DeliveryProgress.newBuilder()
                            .setStalledSinceMillis(stall.sinceMillis())
                            .setReason(printable(stall.reason()))
                            .build()));
        }
        return new Told(delivery, stall, logged, reported);
    }

    private void hide(Told before) {
        metrics.notStalled(
                before.delivery().getName(), before.delivery().getSpec().getStreamName(), label(before.stall()));
    }

    private static String label(Stall stall) {
        return stall.cause().name().toLowerCase(Locale.ROOT);
    }

    /** Reasons quote the answers of endpoints. */
    private static String printable(String reason) {
        String line = QuotedText.shortened(reason, MAX_REASON).replaceAll("\\p{Cc}+", " ");
        return new String(line.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
    }

    private static ReportDeliveryRequest report(Delivery delivery, DeliveryProgress progress) {
        return ReportDeliveryRequest.newBuilder()
                .setName(delivery.getName())
                .setId(delivery.getId())
                .setVersion(delivery.getVersion())
                .setProgress(progress)
                .build();
    }
}

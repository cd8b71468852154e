package io.millrace.controller.api;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.QuotedText;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryProgress;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * What servers have said lately about stalled deliveries. It is not in the log: servers repeat it, so a new leader learns it again, and the word of
 * a server that has died expires. Any thread.
 */
final class DeliveryStalls {

    private static final Duration LIFE = Deliveries.STALL_REPORT_INTERVAL.multipliedBy(3);
    private static final int MAX_SERVER = 256;

    /** Far more than deliveries times servers. */
    private static final int MAX_REPORTS = 20_000;

    private record Key(String deliveryId, String server) {}

    private record Heard(long sinceMillis, String reason, long atNanos) {}

    private final TimeSource time;
    // Guarded by this.
    private final Map<Key, Heard> heard = new HashMap<>();

    DeliveryStalls(TimeSource time) {
        this.time = time;
    }

    synchronized void hear(String deliveryId, DeliveryProgress progress) {
        forgetOld();
        Key key = new Key(deliveryId, QuotedText.shortened(progress.getServer(), MAX_SERVER));
        heard.remove(key);
        if (progress.getStalledSinceMillis() > 0 && heard.size() < MAX_REPORTS) {
            String reason = QuotedText.shortened(progress.getReason(), Deliveries.MAX_REASON);
            heard.put(key, new Heard(progress.getStalledSinceMillis(), reason, time.monotonicNanos()));
        }
    }

    /** The delivery with its longest stall, if it has one. */
    synchronized Delivery shown(Delivery delivery) {
        forgetOld();
        return heard.entrySet().stream()
                .filter(it -> it.getKey().deliveryId().equals(delivery.getId()))
                .min(Comparator.comparingLong(it -> it.getValue().sinceMillis()))
                .map(it -> delivery.toBuilder()
                        .setStalledSinceMillis(it.getValue().sinceMillis())
                        .setStatusReason("Stalled since "
                                + Instant.ofEpochMilli(it.getValue().sinceMillis())
                                        .truncatedTo(ChronoUnit.SECONDS)
                                + " on server " + it.getKey().server() + ": "
                                + it.getValue().reason())
                        .build())
                .orElse(delivery);
    }

    private void forgetOld() {
        long now = time.monotonicNanos();
        heard.values().removeIf(it -> now - it.atNanos() > LIFE.toNanos());
    }
}

package io.millrace.node.tier;

import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;

/** The counters of tiered storage. Thread-safe. */
public final class TierMetrics {
    private final Counter requests;
    private final Counter uploaded;
    private final Counter downloaded;

    public TierMetrics(CollectorRegistry registry) {
        requests = Counter.build(
                        "millrace_tier_requests_total", "Reads, writes and deletions of objects in tier.place.")
                .labelNames("operation", "result")
                .register(registry);
        uploaded = Counter.build(
                        "millrace_tier_uploaded_bytes_total", "Bytes that this node has written to tier.place.")
                .register(registry);
        downloaded = Counter.build(
                        "millrace_tier_downloaded_bytes_total",
                        "Bytes that this node has read from tier.place, for readers and to verify uploads.")
                .register(registry);
    }

    void requested(Bucket.Operation operation, String result) {
        requests.labels(operation.label(), result).inc();
    }

    void uploaded(long bytes) {
        uploaded.inc((double) bytes);
    }

    void downloaded(long bytes) {
        downloaded.inc((double) bytes);
    }
}

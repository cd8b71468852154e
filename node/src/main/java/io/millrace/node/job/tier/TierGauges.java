package io.millrace.node.job.tier;

import io.millrace.node.tier.Bucket;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.TieredBlocks;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;
import java.util.function.Supplier;

/** The gauges of tiered storage. They read nothing from disk. Thread-safe. */
final class TierGauges extends Collector {
    private final Bucket bucket;
    private final CorruptObjects corrupt;
    private final TieredBlocks blocks;
    private final Supplier<TierTask.Summary> summary;

    TierGauges(Bucket bucket, CorruptObjects corrupt, TieredBlocks blocks, Supplier<TierTask.Summary> summary) {
        this.bucket = bucket;
        this.corrupt = corrupt;
        this.blocks = blocks;
        this.summary = summary;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        TierTask.Summary led = summary.get();
        GaugeMetricFamily available = new GaugeMetricFamily(
                "millrace_tier_available",
                "1 if this node's last requests to tier.place succeeded and the owner of the tier is not in doubt, and otherwise 0.",
                List.of());
        if (bucket.isConfigured()) {
            available.addMetric(List.of(), bucket.problems().isEmpty() ? 1 : 0);
        }
        GaugeMetricFamily stored = new GaugeMetricFamily(
                "millrace_tier_stored_bytes",
                "Size of the objects of the shards that this node leads.",
                List.of("stream"));
        led.storedBytes().forEach((stream, bytes) -> stored.addMetric(List.of(stream), (double) bytes));
        return List.of(
                available,
                stored,
                new GaugeMetricFamily(
                        "millrace_tier_retired_bytes",
                        "Size of the objects that wait for their deletion, in the groups that this node leads.",
                        (double) led.retiredBytes()),
                new GaugeMetricFamily(
                        "millrace_tier_upload_delay_seconds",
                        "How long ago the oldest record that is not uploaded should have been, in the shards that this node leads.",
                        led.delayMillis() / 1000.0),
                new GaugeMetricFamily(
                        "millrace_tier_unreachable_shards",
                        "Shards with objects that this node leads although it has no tier.place.",
                        led.unreachableShards()),
                new GaugeMetricFamily(
                        "millrace_tier_corrupt_objects",
                        "Objects that this node has found to be missing or corrupt.",
                        corrupt.all().size()),
                new GaugeMetricFamily(
                        "millrace_tier_cache_bytes",
                        "Memory of the tiered blocks that are cached or being downloaded.",
                        (double) blocks.memory()));
    }
}

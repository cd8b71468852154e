package io.millrace.server.health;

import io.millrace.common.error.SafeText;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator which heap a server needs before it runs out. Replicas hold the same state, so they would run out together.
 *
 * <p>The JVM does not say how much of its heap is alive, and a full collection would cost the server its leaderships. The old
 * generation holds what is alive, plus garbage. G1 starts to collect it before it reaches {@link #NEARLY_FULL} of the heap, so if it
 * stays above that for minutes, nearly all of it is alive. Lower values are only an upper bound.
 *
 * <p>One thread samples, and any thread may read.
 */
public final class HeapWatch extends Collector {

    /** How often {@link #sample} is called. */
    public static final Duration PERIOD = Duration.ofSeconds(2);

    static final int SAMPLES = 90;

    /**
     * G1 lets garbage grow to 85% of the heap less the young generation, which is at least 5% before it is rounded down to whole regions.
     * The alert MillraceHeapNearlyFull has the same threshold.
     */
    private static final double NEARLY_FULL = 0.82;

    private static final Logger LOG = LoggerFactory.getLogger(HeapWatch.class);
    private static final long GIB = 1L << 30;

    private final Supplier<OldGeneration> source;
    private final long heapBytes;
    private final double[] ratios = new double[SAMPLES];
    private int next;
    private volatile double retained;

    /** The part of the heap that holds long-lived objects, in bytes. */
    record OldGeneration(long used, long max) {}

    /** Watches the heap of this JVM. */
    public HeapWatch() {
        this(HeapWatch::oldGeneration, Runtime.getRuntime().maxMemory());
    }

    HeapWatch(Supplier<OldGeneration> source, long heapBytes) {
        this.source = source;
        this.heapBytes = heapBytes;
    }

    /** Takes a sample, and logs when the warning begins or ends. */
    public void sample() {
        boolean warned = warning().isPresent();
        OldGeneration old = source.get();
        ratios[next] = (double) old.used() / old.max();
        next = (next + 1) % SAMPLES;
        retained = Arrays.stream(ratios).min().orElseThrow();
        Optional<String> warning = warning();
        if (warning.isPresent() && !warned) {
            LOG.warn("{}", SafeText.of(warning.get()));
        } else if (warning.isEmpty() && warned) {
            LOG.info("The heap has enough room again.");
        }
    }

    /** Returns sentences that name the heap that the server needs, if the present one is nearly full. */
    public Optional<String> warning() {
        double ratio = retained;
        if (ratio < NEARLY_FULL) {
            return Optional.empty();
        }
        long needed = (long) Math.ceil(2 * ratio * heapBytes / GIB);
        return Optional.of("The heap of " + (heapBytes >> 20) + " MiB stays " + Math.round(100 * ratio)
                + "% full after garbage collection. Restart the servers one at a time with a heap of at least " + needed
                + " GiB: set MILLRACE_JAVA_OPTS=-Xmx" + needed + "g, or on Kubernetes a memory limit of " + 2 * needed
                + "Gi.");
    }

    @Override
    public List<MetricFamilySamples> collect() {
        return List.of(new GaugeMetricFamily(
                "millrace_heap_retained_ratio",
                "The lowest share of the heap that long-lived objects took in the last three minutes. Below 0.82, it can include garbage.",
                retained));
    }

    private static OldGeneration oldGeneration() {
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            // The young generation's pools have no such threshold.
            if (pool.getType() == MemoryType.HEAP && pool.isUsageThresholdSupported()) {
                // Other collectors let garbage fill the pool, but say what remained after they collected it.
                MemoryUsage usage = pool.getName().startsWith("G1") ? pool.getUsage() : pool.getCollectionUsage();
                if (usage != null && usage.getMax() > 0) {
                    return new OldGeneration(usage.getUsed(), usage.getMax());
                }
            }
        }
        return new OldGeneration(0, 1);
    }
}

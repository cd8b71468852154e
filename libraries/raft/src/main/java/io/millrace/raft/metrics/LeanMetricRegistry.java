package io.millrace.raft.metrics;

import io.prometheus.client.Summary;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.ratis.metrics.LongCounter;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.metrics.Timekeeper;
import org.jspecify.annotations.Nullable;

/** What one component of Ratis measures: counters, and of its timers the flushes of the log. Thread-safe. */
final class LeanMetricRegistry implements RatisMetricRegistry {

    /** Ratis' name for the time of a flush of the log to disk ({@code SegmentedRaftLogMetrics}). */
    private static final String FLUSH_TIME = "syncTime";

    private static final double NANOS = 1e9;
    private static final Timekeeper NOT_MEASURED = () -> () -> 0L;

    private final MetricRegistryInfo info;
    private final Map<String, LongCounter> counters = new ConcurrentHashMap<>();
    /** Of the component that flushes. */
    private volatile @Nullable Summary flushes;

    LeanMetricRegistry(MetricRegistryInfo info) {
        this.info = info;
    }

    /** Seconds that flushes of the log took, of the last ten minutes; empty for a component that does not flush. */
    Optional<Summary.Child.Value> flushSeconds() {
        return Optional.ofNullable(flushes).map(Summary::get);
    }

    @Override
    public Timekeeper timer(String name) {
        return name.equals(FLUSH_TIME) ? flushTimer() : NOT_MEASURED;
    }

    private Timekeeper flushTimer() {
        Summary times = Summary.build("flush_seconds", "time taken to flush the log to disk")
                .quantile(0.5, 0.02)
                .quantile(0.99, 0.002)
                .create();
        flushes = times;
        return () -> {
            Summary.Timer timer = times.startTimer();
            return () -> (long) (timer.observeDuration() * NANOS);
        };
    }

    @Override
    public LongCounter counter(String name) {
        return counters.computeIfAbsent(name, any -> new Counter());
    }

    @Override
    public boolean remove(String name) {
        return counters.remove(name) != null;
    }

    /** Not kept: a gauge is read by a reporter, and there is none. */
    @Override
    public <T> void gauge(String name, Supplier<Supplier<T>> gauge) {}

    @Override
    public MetricRegistryInfo getMetricRegistryInfo() {
        return info;
    }

    private static final class Counter implements LongCounter {

        private final LongAdder count = new LongAdder();

        @Override
        public void inc(long n) {
            count.add(n);
        }

        @Override
        public void dec(long n) {
            count.add(-n);
        }

        @Override
        public long getCount() {
            return count.sum();
        }
    }
}

package io.millrace.raft.metrics;

import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.util.RefCountingMap;
import org.apache.ratis.util.TimeDuration;

/**
 * Where Ratis leaves what it measures about itself, in place of the Dropwizard registries that come with it: those keep a sorted sample
 * of a thousand values for each of dozens of timers per group. This took a thirtieth of a server's processor time and made each
 * collection of garbage longer, and of all that only one timer was ever read. Ratis finds this class as a service. Thread-safe.
 */
public final class LeanMetricRegistries extends MetricRegistries {

    private final RefCountingMap<MetricRegistryInfo, RatisMetricRegistry> registries = new RefCountingMap<>();

    @Override
    public RatisMetricRegistry create(MetricRegistryInfo info) {
        return registries.put(info, () -> new LeanMetricRegistry(info));
    }

    @Override
    public Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
        return Optional.ofNullable(registries.get(info));
    }

    @Override
    public boolean remove(MetricRegistryInfo info) {
        return registries.remove(info) == null;
    }

    @Override
    public void clear() {
        registries.clear();
    }

    @Override
    public Set<MetricRegistryInfo> getMetricRegistryInfos() {
        return Set.copyOf(registries.keySet());
    }

    @Override
    public Collection<RatisMetricRegistry> getMetricRegistries() {
        return registries.values();
    }

    /** Does nothing: {@link RaftMetrics} reads what it shows. */
    @Override
    public void addReporterRegistration(
            Consumer<RatisMetricRegistry> reporter, Consumer<RatisMetricRegistry> stopReporter) {}

    /** Does nothing, as {@link #addReporterRegistration}. */
    @Override
    public void enableJmxReporter() {}

    /** Does nothing, as {@link #addReporterRegistration}. */
    @Override
    public void enableConsoleReporter(TimeDuration rate) {}
}

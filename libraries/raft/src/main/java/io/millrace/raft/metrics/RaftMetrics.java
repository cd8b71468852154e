package io.millrace.raft.metrics;

import io.millrace.common.id.GroupId;
import io.millrace.common.log.Leadership;
import io.millrace.common.log.LogStatus;
import io.millrace.raft.checkpoint.CopyStatus;
import io.millrace.raft.monitor.HostHealth;
import io.millrace.raft.replica.HostedGroup;
import io.prometheus.client.Collector;
import io.prometheus.client.CounterMetricFamily;
import io.prometheus.client.GaugeMetricFamily;
import io.prometheus.client.Summary;
import io.prometheus.client.SummaryMetricFamily;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;

/** Progress of each group, read when scraped. Registered per host: hosts that share a JVM do not mix. */
public final class RaftMetrics extends Collector {

    private static final List<String> GROUP = List.of("group");
    private static final List<Double> QUANTILES = List.of(0.5, 0.99);

    private final Map<GroupId, HostedGroup<?>> groups;
    private final HostHealth health;
    private final LongSupplier received;

    public RaftMetrics(Map<GroupId, HostedGroup<?>> groups, HostHealth health, LongSupplier received) {
        this.received = received;
        this.health = health;
        this.groups = groups;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        return List.of(
                gauge(
                        "leader",
                        "1 when this replica leads its group",
                        g -> leadership(g).ready() ? 1 : 0),
                gauge(
                        "leader_known",
                        "1 when a leader of the group is known",
                        g -> leadership(g).knownLeader().isPresent() ? 1 : 0),
                gauge(
                        "running",
                        "1 when the replica is running",
                        g -> g.handle().division() == null ? 0 : 1),
                gauge("term", "Raft term", g -> leadership(g).term()),
                gauge(
                        "commit_index",
                        "highest log index known to be committed",
                        g -> status(g).commitIndex()),
                gauge(
                        "applied_index",
                        "highest log index applied",
                        g -> status(g).appliedIndex()),
                gauge(
                        "durable_index",
                        "highest log index whose state is durable without the log",
                        g -> status(g).durableIndex()),
                gauge(
                        "pending_bytes",
                        "bytes proposed here that await a response",
                        g -> g.log().pendingBytes()),
                gauge("log_bytes", "bytes of log on disk", g -> status(g).logBytes()),
                gauge(
                        "copy_remaining_bytes",
                        "bytes of a checkpoint that this replica has yet to receive",
                        g -> g.progress().copy().map(CopyStatus::remainingBytes).orElse(0L)),
                gauge(
                        "copy_stalled",
                        "1 when this replica needs a checkpoint and cannot get it, or its copy cannot end",
                        g -> g.progress().copy().filter(CopyStatus::stalled).isPresent() ? 1 : 0),
                gauge(
                        "stalled",
                        "1 when this replica has had no leader, or has led without committing, for 10 s",
                        g -> g.lag().stall().isPresent() ? 1 : 0),
                new GaugeMetricFamily(
                        "millrace_server_slow",
                        "1 while this server is so much slower than the others that it does not lead",
                        health.reading().problem().isPresent() ? 1 : 0),
                new GaugeMetricFamily(
                        "millrace_server_delay_seconds",
                        "typical time of a sync or of a call to the nearest server, whichever is longer",
                        health.reading().median().delay().toNanos() / 1e9),
                new CounterMetricFamily(
                        "millrace_checkpoint_received_bytes",
                        "bytes that this server has downloaded to catch up or to fill replicas",
                        (double) received.getAsLong()),
                flushSeconds());
    }

    private static Leadership leadership(HostedGroup<?> group) {
        return group.log().leadership();
    }

    private static LogStatus status(HostedGroup<?> group) {
        return group.log().status();
    }

    private MetricFamilySamples gauge(String name, String help, ToDoubleFunction<HostedGroup<?>> value) {
        GaugeMetricFamily family = new GaugeMetricFamily("millrace_raft_" + name, help, GROUP);
        each((label, group) -> family.addMetric(List.of(label), value.applyAsDouble(group)));
        return family;
    }

    private MetricFamilySamples flushSeconds() {
        SummaryMetricFamily family = new SummaryMetricFamily(
                "millrace_raft_log_flush_seconds", "time of a flush of the log to disk", GROUP, QUANTILES);
        each((label, group) -> flushes(group)
                .ifPresent(value -> family.addMetric(
                        List.of(label), value.count, value.sum, List.copyOf(value.quantiles.values()))));
        return family;
    }

    private void each(BiConsumer<String, HostedGroup<?>> sample) {
        groups.forEach((id, group) -> sample.accept(id.toString(), group));
    }

    private static Optional<Summary.Child.Value> flushes(HostedGroup<?> group) {
        var division = group.handle().division();
        if (division == null) {
            return Optional.empty();
        }
        // As SegmentedRaftLogMetrics makes it.
        MetricRegistryInfo info = new MetricRegistryInfo(
                division.getMemberId().toString(), "ratis", "log_worker", "Metrics for Log Worker");
        return MetricRegistries.global()
                .get(info)
                .filter(LeanMetricRegistry.class::isInstance)
                .map(LeanMetricRegistry.class::cast)
                .flatMap(LeanMetricRegistry::flushSeconds);
    }
}

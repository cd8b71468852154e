package io.millrace.controller;

import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.status.Finding;
import io.millrace.proto.storage.v1.SuccessfulBackup;
import io.prometheus.client.Collector;
import io.prometheus.client.CounterMetricFamily;
import io.prometheus.client.GaugeMetricFamily;
import java.util.ArrayList;
import java.util.List;

/** Gauges of a controller, read when they are asked for. */
final class ControllerMetrics extends Collector {

    private final Controller controller;

    ControllerMetrics(Controller controller) {
        this.controller = controller;
    }

    @Override
    public List<MetricFamilySamples> collect() {
        MetadataImage image = controller.image();
        boolean leads = controller.leads();
        List<MetricFamilySamples> samples = new ArrayList<>();
        samples.add(gauge("millrace_controller_leader", "1 when this controller is the leader.", leads ? 1 : 0));
        samples.add(gauge("millrace_metadata_version", "Version of the metadata applied here.", image.version()));
        samples.add(gauge(
                "millrace_metadata_followers",
                "Followers of the metadata at this controller.",
                controller.publisher().followers()));
        samples.add(gauge("millrace_streams", "Streams.", image.visibleStreams().size()));
        samples.add(gauge("millrace_open_shards", "Open shards of all streams.", image.openShardCount()));
        samples.add(gauge(
                "millrace_deleted_streams",
                "Deleted streams that can be brought back.",
                DeletedStreams.kept(image).size()));
        samples.add(new CounterMetricFamily(
                "millrace_early_purges_total", "Deleted streams that were purged early to make room.", (double)
                        controller.purger().earlyPurges()));
        samples.add(gauge("millrace_groups", "Replica groups.", image.groups().size()));
        samples.add(gauge("millrace_nodes", "Registered nodes.", image.nodes().size()));
        samples.add(gauge(
                "millrace_processes_running",
                "Long operations (create, delete, reshard, drop) in progress.",
                image.processes().size()));
        GaugeMetricFamily backupTime = new GaugeMetricFamily(
                "millrace_last_backup_timestamp_seconds",
                "When the last successful backup began, or 0 if there is none.",
                List.of());
        GaugeMetricFamily backupBytes = new GaugeMetricFamily(
                "millrace_last_backup_bytes", "The size of the last successful backup.", List.of());
        // Without metadata, a 0 would say "never" of a cluster that may well have backups.
        if (image.cluster().isLoaded()) {
            SuccessfulBackup last =
                    image.cluster().backupHistory().last().orElse(SuccessfulBackup.getDefaultInstance());
            backupTime.addMetric(List.of(), last.getStartedMillis() / 1e3);
            backupBytes.addMetric(List.of(), (double) last.getSizeBytes());
        }
        samples.add(backupTime);
        samples.add(backupBytes);
        if (leads) {
            samples.add(findings());
            samples.add(gauge(
                    "millrace_partition_moves",
                    "Partitions that are moving to another replica group.",
                    image.balance().moves().size()));
            samples.add(gauge(
                    "millrace_partition_moves_stalled",
                    "Moves of partitions whose steps have failed for 30 seconds.",
                    controller.stalledMoves()));
            samples.add(gauge(
                    "millrace_groups_retiring",
                    "Replica groups that are being emptied and deleted.",
                    image.balance().state().getRetiringGroupsCount()));
            samples.add(gauge(
                    "millrace_balancer_paused",
                    "1 while the balancer is paused.",
                    image.balance().state().getPaused() ? 1 : 0));
            samples.add(gauge(
                    "millrace_nodes_alive",
                    "Nodes from which the leading controller has received a recent heartbeat.",
                    controller.liveness().countHeard(image)));
            samples.add(gauge(
                    "millrace_nodes_stopped",
                    "Nodes that announced their shutdown to the leading controller and have not returned.",
                    nodesStopped()));
        }
        return samples;
    }

    private MetricFamilySamples findings() {
        GaugeMetricFamily family = new GaugeMetricFamily(
                "millrace_status_findings",
                "The problems, warnings and notes that the cluster's status reports, by level and kind.",
                List.of("level", "kind"));
        List<Finding> findings = controller.findings();
        for (Finding.Kind kind : Finding.Kind.values()) {
            long count =
                    findings.stream().filter(finding -> finding.kind() == kind).count();
            family.addMetric(List.of(kind.level().label(), kind.label()), (double) count);
        }
        return family;
    }

    private static MetricFamilySamples gauge(String name, String help, double value) {
        return new GaugeMetricFamily(name, help, value);
    }

    private long nodesStopped() {
        return controller.image().nodes().keySet().stream()
                .filter(controller.liveness().view()::hasStopped)
                .count();
    }
}

package io.millrace.controller;

import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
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
                controller.followers()));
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
        if (leads) {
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
                    controller.nodesAlive()));
            samples.add(gauge(
                    "millrace_nodes_stopped",
                    "Nodes that announced their shutdown to the leading controller and have not returned.",
                    controller.nodesStopped()));
        }
        return samples;
    }

    private static MetricFamilySamples gauge(String name, String help, double value) {
        return new GaugeMetricFamily(name, help, value);
    }
}

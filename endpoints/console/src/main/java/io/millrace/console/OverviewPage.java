package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.console.Attention.Finding;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import io.millrace.proto.api.v1.NodeStatus;
import io.millrace.proto.api.v1.ShardLoad;
import io.millrace.proto.api.v1.StreamSummary;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The whole cluster on a page: servers, rates, the hottest keys, who is behind, what needs attention. */
final class OverviewPage {

    private static final int HOTTEST = 6;
    private static final int BEHIND = 6;
    private static final int FINDINGS = 20;

    private OverviewPage() {}

    private record Hot(String stream, ShardLoad shard) {}

    static ObjectNode json(Visible visible, Samples samples) {
        List<StreamSummary> streams = visible.streams();
        List<StreamSummary> listed = streams.stream().filter(visible::isListed).toList();
        List<Long> uids = streams.stream()
                .filter(stream -> visible.mayMeasure(stream.getStreamName()))
                .map(StreamSummary::getStreamUid)
                .toList();
        List<Hot> hot = new ArrayList<>();
        List<Finding> findings = new ArrayList<>();
        visible.cluster().ifPresent(cluster -> findings.addAll(Attention.ofCluster(cluster)));
        double bytes = 0;
        double records = 0;
        double refused = 0;
        for (StreamSummary stream : streams) {
            Optional<DescribeStreamLoadResponse> known = visible.load(stream.getStreamName());
            if (known.isEmpty()) {
                continue;
            }
            DescribeStreamLoadResponse load = known.get();

            bytes += load.getBytesPerSecond();
            records += load.getRecordsPerSecond();
            refused += load.getRefusedPerSecond();
            if (visible.isListed(stream)) {
                load.getShardsList().forEach(shard -> hot.add(new Hot(stream.getStreamName(), shard)));
            }
            Attention.ofStream(stream, load).ifPresent(findings::add);
        }
        visible.groups()
                .forEach(group -> visible.lag(group.getGroupName())
                        .flatMap(lag -> Attention.ofGroup(group, lag))
                        .ifPresent(findings::add));
        int uncounted = 0;
        for (Delivery delivery : visible.deliveries()) {
            Attention.ofDelivery(delivery).ifPresent(findings::add);
            Optional<ErrorCounts.Count> failed = visible.failedRecords(delivery);
            failed.flatMap(count -> Attention.ofErrors(delivery, count)).ifPresent(findings::add);
            uncounted += failed.filter(ErrorCounts.Count::isConclusive).isEmpty() ? 1 : 0;
        }
        visible.tables().forEach(table -> findings.addAll(Attention.ofTable(table)));
        visible.functions().forEach(function -> Attention.ofFunction(function).ifPresent(findings::add));

        ObjectNode json = Json.object();
        json.set("may", visible.rights().onOverview());
        json.put("unmeasured", streams.size() - uids.size());
        json.put("measured", uids.size());
        json.put("uncounted", uncounted);
        json.put("bytes", Json.rounded(bytes));
        json.put("records", Json.rounded(records));
        json.put("refused", Json.rounded(refused));
        json.put("streams", listed.size());
        json.put(
                "shards",
                listed.stream().mapToLong(StreamSummary::getOpenShardCount).sum());
        json.set("usage", UsageJson.ofStreams(samples.usage(), uids));
        json.set("rates", UsageJson.rates(samples.usage().history(uids)));
        StreamPages.addSilentNodes(json, visible, samples.usage());
        json.put("findings", findings.size());
        json.set("attention", Json.array(findings.stream().limit(FINDINGS).toList(), OverviewPage::finding));
        json.set(
                "hottest",
                Json.array(
                        hot.stream()
                                .sorted(Comparator.comparingDouble(
                                                (Hot one) -> one.shard().getUse())
                                        .reversed())
                                .limit(HOTTEST)
                                .toList(),
                        one -> StreamPages.shardLoad(one.shard()).put("stream", one.stream())));
        json.set(
                "behind",
                Json.array(
                        visible.groups().stream()
                                .filter(visible::isListed)
                                .limit(BEHIND)
                                .toList(),
                        group -> GroupPages.summary(group, visible)));
        json.set("bootstrap", TopicPage.bootstrap(visible.bootstrapServers()));
        visible.cluster().ifPresent(cluster -> json.set("cluster", cluster(cluster)));
        return json;
    }

    private static ObjectNode finding(Finding finding) {
        return Json.object()
                .put("text", finding.text())
                .put("page", finding.page())
                .put("command", finding.command());
    }

    private static ObjectNode cluster(ClusterStatusResponse cluster) {
        ObjectNode json = Json.object();
        json.put("id", cluster.getClusterId());
        json.put("leader", cluster.getControllerLeader());
        json.set("controllers", Json.texts(cluster.getControllersList()));
        json.put("groups", cluster.getGroupsCount());
        json.put(
                "leaderless",
                cluster.getGroupsList().stream()
                        .filter(group -> group.getLeader().isEmpty())
                        .count());
        if (cluster.hasLastBackup()) {
            json.putObject("lastBackup")
                    .put("startedMillis", cluster.getLastBackup().getStartedMillis())
                    .put("bytes", cluster.getLastBackup().getSizeBytes())
                    .put("place", cluster.getLastBackup().getPlace());
        }
        json.set("nodes", Json.array(sorted(cluster.getNodesList().stream()), OverviewPage::node));
        return json;
    }

    private static List<NodeStatus> sorted(Stream<NodeStatus> nodes) {
        return nodes.sorted(Comparator.comparing(NodeStatus::getZone).thenComparing(NodeStatus::getNodeId))
                .toList();
    }

    private static ObjectNode node(NodeStatus node) {
        return Json.object()
                .put("id", node.getNodeId())
                .put("zone", node.getZone())
                .put("endpoint", node.getEndpoint())
                .put("state", state(node))
                .put("heardMillis", node.getMillisSinceHeartbeat())
                .put("leaders", node.getLeaderCount())
                .put("replicas", node.getReplicaCount())
                .put("used", node.getDiskUsedBytes())
                .put("free", node.getDiskFreeBytes())
                .put("version", node.getVersion());
    }

    private static String state(NodeStatus node) {
        if (node.getAlive()) {
            return node.getDraining() ? "draining" : "up";
        }
        return node.getStopped() ? "stopped" : "silent";
    }
}

package io.millrace.console;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.client.PartitionOffsets;
import io.millrace.client.internal.admin.BootstrapServers;
import io.millrace.client.internal.admin.OffsetQueries;
import io.millrace.client.internal.admin.Placements;
import io.millrace.common.id.ShardId;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.TopicConfig;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.DescribeTopicsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import io.millrace.proto.api.v1.PartitionDescription;
import io.millrace.proto.api.v1.Shard;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.Topic;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The part of a stream's page that shows it as a Kafka topic: partitions, offsets and configs. */
final class TopicPage {

    private TopicPage() {}

    /**
     * Describes a topic.
     *
     * @param response from {@link TopicLayout#describe}
     * @param most the number of partitions to list; each costs at least two calls
     */
    static ObjectNode json(Visible visible, DescribeTopicsResponse response, List<Shard> shards, int most) {
        Topic topic = response.getTopics(0);
        TopicInfo info = new TopicInfo(Partitioning.UNDECIDED, false, topic.getConfigsMap(), topic.getDefaultsMap());
        ObjectNode json = Json.object()
                .put("partitioning", topic.getPartitioning().name())
                .put("partitionCount", topic.getPartitionsCount())
                .put("compacted", info.isCompacted())
                .put("expires", info.expiresRecords())
                .put("cleaning", topic.getCleaning().name())
                .put("cleaningProblem", topic.getCleaningProblem());
        Placements.of(topic)
                .ifPresent(placement -> json.put(
                                "placement", placement.partitioner().name().toLowerCase(Locale.ROOT))
                        .put("ownPartitioners", placement.possible().isEmpty())
                        .put("strayKeys", placement.hasStrayKeys()));
        if (topic.hasTier()) {
            json.putObject("tier")
                    .put("localBytes", topic.getTier().getLocalBytes())
                    .put("tieredBytes", topic.getTier().getTieredBytes());
        }
        json.set("bootstrap", bootstrap(BootstrapServers.of(response.getBrokers())));
        json.set("configs", Json.array(List.copyOf(TopicConfigs.all()), config -> config(config, info)));
        List<PartitionDescription> listed =
                topic.getPartitionsList().stream().limit(most).toList();
        Map<Integer, PartitionOffsets> offsets = offsets(visible, topic.getName(), listed, shards);
        json.set("partitions", Json.array(listed, partition -> partition(partition, offsets)));
        return json;
    }

    static ObjectNode bootstrap(Map<String, String> serversByListener) {
        ObjectNode json = Json.object();
        serversByListener.forEach(json::put);
        return json;
    }

    private static ObjectNode config(TopicConfig config, TopicInfo info) {
        return Json.object()
                .put("name", config.name())
                .put("value", info.value(config.name()))
                .put("isSet", info.configs().containsKey(config.name()))
                .put("defaultValue", info.defaults().getOrDefault(config.name(), config.defaultValue()))
                .put("description", config.description());
    }

    /** Offsets are strings, because JavaScript rounds large numbers. */
    private static ObjectNode partition(PartitionDescription partition, Map<Integer, PartitionOffsets> offsets) {
        ObjectNode json = Json.object()
                .put("number", partition.getNumber())
                .put("idle", partition.getIdle())
                .put("replicas", partition.getReplicaIdsCount())
                .put("inSync", partition.getInSyncIdsCount());
        partition.getShardsList().stream()
                .map(shard -> ShardId.parse(shard.getShardId()).number())
                .forEach(json.putArray("shards")::add);
        Optional.ofNullable(offsets.get(partition.getNumber()))
                .ifPresent(range ->
                        json.put("first", Long.toString(range.first())).put("end", Long.toString(range.end())));
        return json;
    }

    /** Leaves out the partitions that have no leader, so that the page does not wait for them. */
    private static Map<Integer, PartitionOffsets> offsets(
            Visible visible, String stream, List<PartitionDescription> partitions, List<Shard> shards) {
        Set<String> led = shards.stream()
                .filter(shard -> !shard.getLeaderNode().isEmpty())
                .map(Shard::getShardId)
                .collect(Collectors.toSet());
        List<PartitionDescription> asked = partitions.stream()
                .filter(partition ->
                        partition.getShardsList().stream().allMatch(shard -> led.contains(shard.getShardId())))
                .toList();
        List<List<GetShardIteratorRequest>> requests = asked.stream()
                .map(partition -> OffsetQueries.requests(stream, partition))
                .toList();
        List<Optional<GetShardIteratorResponse>> responses = visible.lookAtAll(
                StreamServiceGrpc.getGetShardIteratorMethod(),
                requests.stream().flatMap(List::stream).toList());
        Map<Integer, PartitionOffsets> offsets = new HashMap<>();
        int next = 0;
        for (int i = 0; i < asked.size(); i++) {
            int count = requests.get(i).size();
            List<GetShardIteratorResponse> answered = responses.subList(next, next + count).stream()
                    .flatMap(Optional::stream)
                    .toList();
            next += count;
            if (answered.size() == count) {
                offsets.put(asked.get(i).getNumber(), OffsetQueries.offsets(asked.get(i), answered));
            }
        }
        return offsets;
    }
}

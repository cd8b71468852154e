package io.millrace.console;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.ShardId;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.Consumer;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DescribeStreamLoadRequest;
import io.millrace.proto.api.v1.DescribeStreamLoadResponse;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.GetResourcePolicyRequest;
import io.millrace.proto.api.v1.GroupSummary;
import io.millrace.proto.api.v1.ListConsumersRequest;
import io.millrace.proto.api.v1.ListMirrorsRequest;
import io.millrace.proto.api.v1.ListTagsRequest;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import io.millrace.proto.api.v1.Resource;
import io.millrace.proto.api.v1.Shard;
import io.millrace.proto.api.v1.ShardLoad;
import io.millrace.proto.api.v1.StreamSummary;
import java.math.BigInteger;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The streams, and one of them. */
final class StreamPages {

    private static final double SPACE =
            HashKey.MAX.toBigInteger().add(BigInteger.ONE).doubleValue();
    private static final double SIX_DIGITS = 1e6;
    private static final int MAX_LOADS = 10_000;
    private static final int HOTTEST = 12;
    private static final int CONSUMERS = 100;

    /** A picture of more shards has nothing to see. */
    private static final int MAX_SHARDS = 2500;

    private StreamPages() {}

    /**
     * Streams whose names contain a text.
     *
     * @param sort `name`, `rate` for the busiest first, or `size` for the largest first
     */
    static ObjectNode list(Visible visible, Samples samples, String text, String sort, int most) {
        String wanted = text.toLowerCase(Locale.ROOT);
        Comparator<StreamSummary> byRate = Comparator.comparingDouble(stream -> visible.load(stream.getStreamName())
                .map(DescribeStreamLoadResponse::getBytesPerSecond)
                .orElse(0.0));
        Usage usage = samples.usage();
        Map<String, Long> sizes = new HashMap<>();
        Comparator<StreamSummary> bySize = Comparator.comparingLong(stream -> sizes.computeIfAbsent(
                stream.getStreamName(),
                name -> visible.mayMeasure(name)
                        ? usage.size(List.of(stream.getStreamUid()))
                                .map(Usage.Size::bytes)
                                .orElse(0L)
                        : 0L));
        List<StreamSummary> named = visible.streams().stream()
                .filter(stream ->
                        stream.getStreamName().toLowerCase(Locale.ROOT).contains(wanted))
                .sorted(
                        switch (sort) {
                            case "rate" -> byRate.reversed();
                            case "size" -> bySize.reversed();
                            default -> Comparator.comparing(StreamSummary::getStreamName);
                        })
                .toList();
        List<StreamSummary> matching = named.stream().filter(visible::isListed).toList();
        ObjectNode json = Json.object();
        json.set("may", visible.rights().onStreams());
        json.put("all", visible.streams().size());
        json.put("matching", matching.size());
        json.put("hidden", named.size() - matching.size());
        addSilentNodes(json, visible, usage);
        json.set(
                "streams", Json.array(matching.stream().limit(most).toList(), stream -> row(stream, visible, samples)));
        return json;
    }

    private static ObjectNode row(StreamSummary stream, Visible visible, Samples samples) {
        String name = stream.getStreamName();
        ObjectNode json = summary(stream);
        visible.load(name).ifPresent(load -> {
            json.put("bytes", Json.rounded(load.getBytesPerSecond()));
            json.put("records", Json.rounded(load.getRecordsPerSecond()));
            json.put("refused", Json.rounded(load.getRefusedPerSecond()));
            json.put(
                    "use",
                    load.getShardsCount() == 0
                            ? 0
                            : Json.rounded(load.getShards(0).getUse()));
        });
        json.put("internal", visible.internal().hasStream(name));
        if (visible.mayMeasure(name)) {
            List<Long> uid = List.of(stream.getStreamUid());
            json.set("usage", UsageJson.ofStreams(samples.usage(), uid));
            json.set("history", UsageJson.sparkline(samples.usage().history(uid)));
        }
        List<GroupSummary> groups = visible.groupsOf(name);
        json.put("groups", groups.size());
        groups.stream().findFirst().ifPresent(group -> json.set("behind", GroupPages.summary(group, visible)));
        json.put("deliveries", deliveries(visible, name).size());
        return json;
    }

    private static ObjectNode summary(StreamSummary stream) {
        return Json.object()
                .put("name", stream.getStreamName())
                .put("status", stream.getStatus().name())
                .put("mode", stream.getMode().name())
                .put("shards", stream.getOpenShardCount())
                .put("fixed", stream.getFixed())
                .put("compacted", stream.getCompacted())
                .put("retentionSeconds", stream.getRetentionSeconds());
    }

    /** Returns the details of a stream, with at most this many of its partitions. */
    static ObjectNode stream(Visible visible, Samples samples, String name, int partitions) {
        StreamSummary stream = visible.look(
                AdminServiceGrpc.getDescribeStreamSummaryMethod(),
                DescribeStreamSummaryRequest.newBuilder().setStreamName(name).build());
        Optional<DescribeStreamLoadResponse> load = visible.lookIfAllowed(
                AdminServiceGrpc.getDescribeStreamLoadMethod(),
                DescribeStreamLoadRequest.newBuilder()
                        .setStreamName(name)
                        .setLimit(MAX_LOADS)
                        .build());
        ObjectNode json = summary(stream)
                .put("createdMillis", stream.getCreatedMillis())
                .put("maxRecordKib", stream.getMaxRecordSizeKib())
                .put("encryptionKey", stream.getEncryptionKeyId())
                .put("distribution", stream.getRecordDistribution().name());
        json.set("may", visible.rights().onStream(name));
        RemovalPages.addTo(json, visible, stream);
        load.ifPresent(known -> {
            json.put("bytes", Json.rounded(known.getBytesPerSecond()));
            json.put("records", Json.rounded(known.getRecordsPerSecond()));
            json.put("refused", Json.rounded(known.getRefusedPerSecond()));
            json.put("measured", known.getMeasuredShardCount());
            json.set(
                    "hottest",
                    Json.array(known.getShardsList().stream().limit(HOTTEST).toList(), StreamPages::shardLoad));
        });
        List<Shard> shards = Shards.all(visible, name);
        json.put("allShards", shards.size());
        TopicLayout.describe(visible, name)
                .ifPresent(topic -> json.set("topic", TopicPage.json(visible, topic, shards, partitions)));
        Optional<Usage> usage = Optional.of(samples.usage()).filter(any -> visible.mayMeasure(name));
        usage.ifPresent(known -> {
            json.set("usage", UsageJson.ofStreams(known, List.of(stream.getStreamUid())));
            json.set("rates", UsageJson.rates(known.history(List.of(stream.getStreamUid()))));
            addSilentNodes(json, visible, known);
        });
        visible
                .lookAtAll(
                        MirrorStreamServiceGrpc.getListMirrorsMethod(),
                        List.of(ListMirrorsRequest.newBuilder()
                                .setStreamName(name)
                                .build()))
                .stream()
                .flatMap(Optional::stream)
                .flatMap(listed -> listed.getStreamsList().stream())
                .forEach(status -> json.putObject("mirror")
                        .put("name", status.getMirrorName())
                        .put("lagSeconds", status.hasLagMillis() ? status.getLagMillis() / 1000 : -1)
                        .put("problem", status.getProblem()));
        json.set("map", map(shards, load, usage));
        json.put("mayListGroups", visible.rights().mayListGroups());
        json.set("groups", Json.array(visible.groupsOf(name), group -> GroupPages.summary(group, visible)));
        json.set("deliveries", Json.array(deliveries(visible, name), one -> DeliveryPages.row(one, visible)));
        visible.lookIfAllowed(
                        AdminServiceGrpc.getListTagsMethod(),
                        ListTagsRequest.newBuilder().setStreamName(name).build())
                .ifPresent(tags -> json.set(
                        "tags",
                        Json.array(
                                tags.getTagsList(),
                                tag -> Json.object().put("key", tag.getKey()).put("value", tag.getValue()))));
        visible.lookIfAllowed(
                        AdminServiceGrpc.getListConsumersMethod(),
                        ListConsumersRequest.newBuilder()
                                .setStreamName(name)
                                .setMaxResults(CONSUMERS)
                                .build())
                .ifPresent(consumers -> json.set(
                        "consumers",
                        Json.texts(consumers.getConsumersList().stream()
                                .map(Consumer::getConsumerName)
                                .toList())));
        visible.lookIfAllowed(
                        AdminServiceGrpc.getGetResourcePolicyMethod(),
                        GetResourcePolicyRequest.newBuilder()
                                .setResource(Resource.newBuilder().setStreamName(name))
                                .build())
                .ifPresent(policy -> json.put("policy", policy.getPolicy()));
        return json;
    }

    /**
     * Each shard as an array, which is short: number, where its range begins and ends (0 to 1), parents, whether it is open, use,
     * bytes and records a second, leading server and, if the viewer may see it, the usage.
     */
    private static ArrayNode map(List<Shard> shards, Optional<DescribeStreamLoadResponse> load, Optional<Usage> usage) {
        Map<String, ShardLoad> loads = load.map(DescribeStreamLoadResponse::getShardsList).orElse(List.of()).stream()
                .collect(Collectors.toMap(ShardLoad::getShardId, Function.identity()));
        ArrayNode map = JsonNodeFactory.instance.arrayNode();
        shards.subList(Math.max(0, shards.size() - MAX_SHARDS), shards.size()).forEach(shard -> {
            ShardLoad measured = loads.getOrDefault(shard.getShardId(), ShardLoad.getDefaultInstance());
            ArrayNode row = map.addArray();
            row.add(ShardId.parse(shard.getShardId()).number());
            row.add(place(new BigInteger(shard.getStartingHashKey())));
            row.add(place(new BigInteger(shard.getEndingHashKey()).add(BigInteger.ONE)));
            ArrayNode parents = row.addArray();
            List.of(shard.getParentShardId(), shard.getAdjacentParentShardId()).stream()
                    .filter(parent -> !parent.isEmpty())
                    .forEach(parent -> parents.add(ShardId.parse(parent).number()));
            row.add(shard.getEndingSequenceNumber().isEmpty() ? 1 : 0);
            row.add(Json.rounded(measured.getUse()));
            row.add(Math.round(measured.getBytesPerSecond()));
            row.add(Math.round(measured.getRecordsPerSecond()));
            row.add(shard.getLeaderNode());
            usage.ifPresent(known -> row.add(UsageJson.ofShard(known, shard.getShardUid())));
        });
        return map;
    }

    private static double place(BigInteger hashKey) {
        return Math.round(hashKey.doubleValue() / SPACE * SIX_DIGITS) / SIX_DIGITS;
    }

    static ObjectNode shardLoad(ShardLoad shard) {
        ObjectNode json = Json.object()
                .put("shard", ShardId.parse(shard.getShardId()).number())
                .put("use", Json.rounded(shard.getUse()))
                .put("bytes", Json.rounded(shard.getBytesPerSecond()))
                .put("records", Json.rounded(shard.getRecordsPerSecond()))
                .put("refused", Json.rounded(shard.getRefusedPerSecond()));
        json.set(
                "keys",
                Json.array(
                        shard.getHotKeysList(),
                        key -> Json.object()
                                .put("key", key.getPartitionKey())
                                .put("share", Json.rounded(key.getShare()))));
        return json;
    }

    /** Tells the page that sizes and rates are incomplete. Only viewers of the cluster's status learn the names of the servers. */
    static void addSilentNodes(ObjectNode json, Visible visible, Usage usage) {
        List<String> silent = usage.silentNodes();
        if (!silent.isEmpty()) {
            json.set("silentServers", Json.texts(visible.cluster().isPresent() ? silent : List.of()));
        }
    }

    private static List<Delivery> deliveries(Visible visible, String stream) {
        return visible.deliveries().stream()
                .filter(delivery -> delivery.getSpec().getStreamName().equals(stream))
                .toList();
    }
}

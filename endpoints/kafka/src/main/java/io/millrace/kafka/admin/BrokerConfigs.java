package io.millrace.kafka.admin;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.TopicConfig;
import io.millrace.common.metadata.TopicConfig.ValueType;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.kafka.api.Backend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;

/** The configs that a broker reports: the defaults that applications look up before they create topics. */
final class BrokerConfigs {
    /** The topic config whose default each broker config is. */
    private static final Map<String, String> TOPIC_DEFAULTS = Map.ofEntries(
            Map.entry("log.cleanup.policy", "cleanup.policy"),
            Map.entry("log.retention.ms", "retention.ms"),
            Map.entry("log.retention.bytes", "retention.bytes"),
            Map.entry("message.max.bytes", "max.message.bytes"),
            Map.entry("max.decompressed.message.bytes", "max.decompressed.message.bytes"),
            Map.entry("log.message.timestamp.type", "message.timestamp.type"),
            Map.entry("log.message.timestamp.before.max.ms", "message.timestamp.before.max.ms"),
            Map.entry("log.message.timestamp.after.max.ms", "message.timestamp.after.max.ms"),
            Map.entry("log.cleaner.min.cleanable.ratio", "min.cleanable.dirty.ratio"),
            Map.entry("log.cleaner.min.compaction.lag.ms", "min.compaction.lag.ms"),
            Map.entry("log.cleaner.max.compaction.lag.ms", "max.compaction.lag.ms"),
            Map.entry("log.cleaner.delete.retention.ms", "delete.retention.ms"),
            Map.entry("log.segment.bytes", "segment.bytes"),
            Map.entry("log.roll.ms", "segment.ms"),
            Map.entry("compression.type", "compression.type"),
            Map.entry("min.insync.replicas", "min.insync.replicas"),
            Map.entry("unclean.leader.election.enable", "unclean.leader.election.enable"));

    /** Consoles choose their requests by this config, and assume Kafka 1.0 without it. */
    private static final String PROTOCOL_VERSION = "4.4";

    /** Offsets do not expire, and the config has no value for that. */
    private static final Duration OFFSET_RETENTION = Duration.ofMinutes(Integer.MAX_VALUE);

    private BrokerConfigs() {}

    /** A config that clients cannot change. */
    record Entry(String name, ValueType type, String value) {}

    /** Returns the configs of a broker by name. */
    static List<Entry> of(NodeInfo node, Backend backend, Map<String, String> topicDefaults) {
        TopicInfo defaults = TopicInfo.NONE.withConfigs(topicDefaults);
        long retentionMillis = Long.parseLong(defaults.value(TopicConfigs.RETENTION_MS));
        long retentionHours = retentionMillis < 0
                ? -1
                : Math.min(Integer.MAX_VALUE, Duration.ofMillis(retentionMillis).toHours());
        String id = Integer.toString(node.broker().id());
        List<Entry> entries = new ArrayList<>(List.of(
                new Entry("broker.id", ValueType.INT, id),
                new Entry("node.id", ValueType.INT, id),
                new Entry("broker.rack", ValueType.STRING, node.zone()),
                new Entry("process.roles", ValueType.LIST, "broker"),
                new Entry("advertised.listeners", ValueType.LIST, listeners(node)),
                new Entry("inter.broker.protocol.version", ValueType.STRING, PROTOCOL_VERSION),
                new Entry("log.retention.hours", ValueType.INT, Long.toString(retentionHours)),
                new Entry("offsets.retention.minutes", ValueType.INT, Long.toString(OFFSET_RETENTION.toMinutes())),
                new Entry("delete.topic.enable", ValueType.BOOLEAN, "true"),
                new Entry("num.partitions", ValueType.INT, Integer.toString(defaultPartitions(backend))),
                new Entry(
                        "auto.create.topics.enable",
                        ValueType.BOOLEAN,
                        Boolean.toString(backend.autoCreatePartitions() > 0)),
                new Entry(
                        "default.replication.factor",
                        ValueType.INT,
                        Integer.toString(replicationFactor(backend.image().get())))));
        TOPIC_DEFAULTS.forEach((name, ofTopic) -> {
            TopicConfig config = TopicConfigs.named(ofTopic);
            entries.add(new Entry(name, config.type(), defaults.value(ofTopic)));
        });
        entries.sort(Comparator.comparing(Entry::name));
        return entries;
    }

    private static String listeners(NodeInfo node) {
        return node.broker().addresses().entrySet().stream()
                .map(listener -> listener.getKey().toUpperCase(Locale.ROOT) + "://" + listener.getValue())
                .sorted()
                .collect(Collectors.joining(","));
    }

    /** Returns the number of partitions of a topic whose creator gives none. */
    static int defaultPartitions(Backend backend) {
        return Math.max(1, backend.autoCreatePartitions());
    }

    /** Returns the number of replicas that every partition has. */
    static int replicationFactor(MetadataImage image) {
        return image.groups().values().stream()
                .mapToInt(group -> group.replicas().size())
                .max()
                .orElse(1);
    }
}

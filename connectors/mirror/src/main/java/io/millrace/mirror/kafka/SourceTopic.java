package io.millrace.mirror.kafka;

import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import io.millrace.proto.api.v1.MirroredSettings;
import io.millrace.proto.api.v1.Partitioning;
import io.millrace.proto.api.v1.StreamLayout;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;

/**
 * A topic as Kafka describes it. Pure.
 *
 * @param origin changes if the topic is created again
 * @param configs the configs that Millrace accepts
 * @param dropped a sentence for each other config
 */
record SourceTopic(String name, String origin, int partitions, Map<String, String> configs, List<String> dropped) {
    /** Takes the configs that are set on the topic or its brokers, and the retention and cleanup policy in any case. */
    static SourceTopic of(TopicDescription topic, Collection<ConfigEntry> entries) {
        Map<String, String> configs = new TreeMap<>();
        List<String> dropped = new ArrayList<>();
        for (ConfigEntry entry : entries) {
            if (entry.value() != null && isNeeded(entry)) {
                try {
                    configs.putAll(TopicConfigs.checked(Map.of(entry.name(), entry.value())));
                } catch (MillraceException rejected) {
                    dropped.add("The config " + entry.name() + " of topic " + topic.name() + " is not copied: "
                            + rejected.getMessage());
                }
            }
        }
        return new SourceTopic(topic.name(), origin(topic), topic.partitions().size(), configs, dropped);
    }

    /** Some brokers, such as Redpanda's, report the settings of their cluster as defaults. */
    private static boolean isNeeded(ConfigEntry entry) {
        return switch (entry.name()) {
            case TopicConfigs.RETENTION_MS -> true;
            case TopicConfigs.CLEANUP_POLICY -> !entry.isDefault() || !"delete".equals(entry.value());
            default -> !entry.isDefault();
        };
    }

    /** Returns a sentence for everything that does not carry over, or may not. */
    List<String> warnings() {
        List<String> warnings = new ArrayList<>(dropped);
        long largest = Long.parseLong(configs.getOrDefault(TopicConfigs.MAX_MESSAGE_BYTES, "0"));
        if (largest > Fetched.MAX_RECORD_BYTES) {
            warnings.add(
                    "Topic " + name + " allows records of " + largest
                            + " bytes. One of more than 11 MiB stops the copy of its partition, unless you add --skip-large-records.");
        }
        return warnings;
    }

    static String origin(TopicDescription topic) {
        return "kafka/" + topic.topicId();
    }

    boolean isSourceOf(StreamLayout stream) {
        return stream.getLineage().getOrigin().equals(origin);
    }

    TopicInfo info() {
        return TopicInfo.NONE.withConfigs(configs);
    }

    /** Returns the settings of the promoted copy. */
    MirroredSettings settings() {
        return MirroredSettings.newBuilder()
                .setTopic(true)
                .setPartitioning(Partitioning.PARTITIONING_FIXED)
                .putAllConfigs(configs)
                .build();
    }

    /** Returns settings with which the copy deletes nothing by itself, whatever changes in Kafka while no command runs. */
    MirroredSettings settingsWhileCopying() {
        return settings().toBuilder()
                .putConfigs(TopicConfigs.RETENTION_MS, "-1")
                .removeConfigs(TopicConfigs.RETENTION_BYTES)
                .setCleaningUnconfirmed(info().isCompacted())
                .build();
    }
}

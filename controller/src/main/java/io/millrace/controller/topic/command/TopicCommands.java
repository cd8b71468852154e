package io.millrace.controller.topic.command;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.proto.storage.v1.ConfigureTopicCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.NumberPartitionsCommand;
import io.millrace.proto.storage.v1.SetBrokerCommand;
import io.millrace.proto.storage.v1.TopicCommand;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Makes the metadata commands that concern Kafka clients. Thread-safe. */
public final class TopicCommands {
    private TopicCommands() {}

    /** Returns the log entry for a command. */
    public static MetadataEntry entry(TopicCommand.Builder command) {
        return MetadataEntry.newBuilder()
                .setFeatureLevel(level(command))
                .setTopic(command)
                .build();
    }

    private static int level(TopicCommand.Builder command) {
        boolean earlier = !command.hasReject()
                && !command.getCreate().getAutomatic()
                && command.getCreate().getDefaultsCount() == 0
                && Stream.of(
                                command.getCreate().getConfigsMap(),
                                command.getConfigure().getSetMap())
                        .flatMap(configs -> configs.entrySet().stream())
                        .allMatch(
                                config -> TopicConfigs.isAcceptedByEarlierServers(config.getKey(), config.getValue()));
        return earlier ? FeatureLevels.TOPICS : FeatureLevels.TOPIC_CONFIGS;
    }

    /** Returns whether a topic may have this name. */
    public static boolean isValidName(String name) {
        return TopicHandlers.name(name).isEmpty();
    }

    /**
     * Returns configs in the form in which they are stored.
     *
     * @throws MillraceException VALIDATION for the first name or value that the cluster does not accept at its level
     */
    public static Map<String, String> checked(ClusterInfo cluster, Map<String, String> configs) {
        Map<String, String> checked = TopicConfigs.checked(configs);
        checked.forEach((name, value) -> {
            // ClusterInfo.require fails with RESOURCE_IN_USE, which would tell a client that the topic exists.
            if (!cluster.allows(FeatureLevels.TOPIC_CONFIGS) && !TopicConfigs.isAcceptedByEarlierServers(name, value)) {
                throw new MillraceException(
                        ErrorCode.VALIDATION,
                        "Servers of the previous version do not support this value of the topic config " + name
                                + "; finalize the upgrade with `millrace cluster finalize-upgrade`.");
            }
        });
        return checked;
    }

    /** Returns the command that records a node's Kafka addresses. */
    public static MetadataEntry setBroker(NodeId node, Map<String, String> addresses) {
        return entry(TopicCommand.newBuilder()
                .setSetBroker(
                        SetBrokerCommand.newBuilder().setNodeId(node.value()).putAllAddresses(addresses)));
    }

    /** Returns the command that numbers a stream's partitions, given the ends of its closed shards by number. */
    public static MetadataEntry numberPartitions(long streamUid, Map<Integer, Long> ends) {
        return entry(TopicCommand.newBuilder()
                .setNumberPartitions(NumberPartitionsCommand.newBuilder()
                        .setStreamUid(streamUid)
                        .putAllShardEnds(ends)));
    }

    /** Adds the ends of the parents, by number, to the command that ends a reshard round. */
    public static MetadataEntry withParentEnds(MetadataEntry childrenOpened, Map<Integer, Long> ends) {
        return childrenOpened.toBuilder()
                .setFeatureLevel(FeatureLevels.TOPICS)
                .setChildrenOpened(
                        childrenOpened.getChildrenOpened().toBuilder().putAllParentEnds(ends))
                .build();
    }

    /** Returns the configs that a command would give a stream. */
    public static Map<String, String> configsAfter(StreamInfo stream, ConfigureTopicCommand command) {
        Map<String, String> configs = new TreeMap<>(command.getReplace() ? Map.of() : TopicConfigs.of(stream));
        command.getResetList().forEach(configs::remove);
        configs.putAll(command.getSetMap());
        return configs;
    }
}

package io.millrace.cli.topic;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.terminal.Human;
import io.millrace.client.TopicDescription;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Partitioning;
import io.millrace.common.metadata.TopicConfigs;
import io.millrace.common.metadata.TopicInfo;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Interprets the configs of a topic and describes their effect in words. */
public final class TopicSettings {

    /** What a user must know before turning compaction on. */
    public static final String COMPACTION_WARNING = "Compaction permanently deletes the older records of each key, "
            + "including those that consumers have not read yet.";

    private final TopicDescription topic;
    private final TopicInfo info;

    public TopicSettings(TopicDescription topic) {
        this.topic = topic;
        info = new TopicInfo(Partitioning.UNDECIDED, false, topic.configs(), topic.defaults());
    }

    /** Returns the settings of a stream, or empty if it is gone or the caller may not see them. */
    public static Optional<TopicSettings> ifAvailable(Cluster cluster, String stream) {
        try {
            return Optional.of(new TopicSettings(cluster.topics().describe(stream)));
        } catch (MillraceException e) {
            return switch (e.code()) {
                case RESOURCE_NOT_FOUND, ACCESS_DENIED -> Optional.empty();
                default -> throw e;
            };
        }
    }

    /** Returns the compacted streams that keep every record until someone starts their cleaning. */
    public static List<String> unconfirmed(Cluster cluster) {
        return cluster.topics().list().stream()
                .filter(topic -> topic.cleaning() == TopicDescription.Cleaning.UNCONFIRMED)
                .map(TopicDescription::name)
                .toList();
    }

    /** Returns the effective value of a config. */
    public String value(String name) {
        return info.value(name);
    }

    boolean isFixedWithAtLeast(int partitions) {
        return topic.partitioning() == TopicDescription.Partitioning.FIXED
                && topic.partitions().size() >= partitions;
    }

    public boolean isCompacted() {
        return info.isCompacted();
    }

    public boolean expiresRecords() {
        return info.expiresRecords();
    }

    public String partitioning() {
        return switch (topic.partitioning()) {
            case FIXED -> "fixed (Kafka clients read and write)";
            case ELASTIC -> "elastic (Kafka clients only read)";
            case UNDECIDED -> "undecided (the first Kafka write makes it fixed)";
        };
    }

    /** Returns the hash that assigns keys to partitions, unless the cluster stores none yet. */
    public Optional<String> placement() {
        return topic.placement()
                .map(placement -> placement.possible().isEmpty()
                        ? "none (Kafka producers choose partitions in their own way)"
                        : placement.partitioner().name().toLowerCase(Locale.ROOT));
    }

    /** Returns the retention period, such as "7 d" or "forever", and the size limit if there is one. */
    public String retention() {
        return retention(info);
    }

    /** Returns what {@link #retention} would be if the cleanup policy included {@code delete}. */
    public String retentionLimit() {
        return retention(expiring());
    }

    /** Returns whether any record would expire if the cleanup policy included {@code delete}. */
    public boolean hasRetentionLimit() {
        return expiring().retentionBytes() >= 0
                || !TopicConfigs.retention(expiring()).equals(TopicInfo.FOREVER);
    }

    private TopicInfo expiring() {
        Map<String, String> configs = new TreeMap<>(info.configs());
        configs.put(TopicConfigs.CLEANUP_POLICY, "delete");
        return info.withConfigs(configs);
    }

    private static String retention(TopicInfo info) {
        Duration period = TopicConfigs.retention(info);
        String age = period.equals(TopicInfo.FOREVER) ? "forever" : Human.duration(period);
        return info.retentionBytes() < 0
                ? age
                : age + ", up to " + Human.bytes(info.retentionBytes()) + " per partition";
    }

    public String compaction() {
        if (!isCompacted()) {
            return "off";
        }
        if (topic.cleaning() == TopicDescription.Cleaning.UNCONFIRMED) {
            return "waiting (keeps every record until 'millrace stream start-cleaning " + topic.name() + "')";
        }
        if (topic.cleaning() == TopicDescription.Cleaning.STALLED) {
            return "stalled. " + topic.cleaningProblem();
        }
        return "on (keeps the latest record of each key" + (expiresRecords() ? " until it expires)" : ")");
    }
}

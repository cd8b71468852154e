package io.millrace.mirror.kafka;

import io.millrace.common.metadata.TopicConfigs;
import io.millrace.mirror.migration.Finding;
import io.millrace.mirror.migration.Names;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.common.TopicPartition;

/** Finds the records that the limits of their topics delete once a promotion has put those limits into effect. */
final class RetentionCheck {
    private RetentionCheck() {}

    /** Returns a warning where Kafka only lags behind the same limit, and an error where the copy alone exceeds it. */
    static List<Finding> of(KafkaSource source, Map<TopicPartition, PartitionCopy> copies, long nowMillis) {
        Map<TopicPartition, PartitionCopy> large = new HashMap<>(copies);
        large.values()
                .removeIf(copy -> copy.topic().retentionBytes() < 0
                        || copy.bytes() <= copy.topic().retentionBytes());
        Map<TopicPartition, Long> sizes = large.isEmpty() ? Map.of() : source.sizes();
        Map<String, Long> needed = new TreeMap<>();
        Set<String> overdue = new TreeSet<>();
        large.forEach((partition, copy) -> {
            long size = sizes.getOrDefault(partition, 0L);
            if (size > copy.topic().retentionBytes() && copy.bytes() <= size + size / 10) {
                overdue.add(partition.topic());
            } else {
                needed.merge(partition.topic(), copy.bytes(), Math::max);
            }
        });
        source.firstTimestamps(copies.keySet()).forEach((partition, millis) -> {
            if (millis > 0
                    && nowMillis - millis
                            > TopicConfigs.retention(Objects.requireNonNull(copies.get(partition))
                                            .topic())
                                    .toMillis()) {
                overdue.add(partition.topic());
            }
        });
        List<Finding> findings = new ArrayList<>();
        needed.forEach(
                (topic, bytes) -> findings.add(
                        Finding.error(
                                "A partition of topic " + topic + " takes about " + bytes
                                        + " bytes here, so its retention.bytes would delete records that Kafka keeps. Raise that config in Kafka before the promotion.")));
        if (!overdue.isEmpty()) {
            findings.add(Finding.warning(
                    "Kafka deletes whole segments, so it still has records beyond retention.ms or retention.bytes."
                            + " Millrace deletes them after the promotion, unless you raise those configs. This concerns: "
                            + Names.all(overdue) + "."));
        }
        return findings;
    }
}

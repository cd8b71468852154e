package io.millrace.flink.sink;

import io.millrace.client.KeyPlacement;
import io.millrace.client.MillraceClient;
import io.millrace.client.Partitioner;
import io.millrace.client.TopicDescription;
import io.millrace.common.record.UserRecord;
import io.millrace.flink.MillraceOptions;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.flink.configuration.ReadableConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends each key of a topic to the partition that Kafka's Java producer would choose. Confined to one thread. */
final class SinkPlacement {
    private static final Logger LOG = LoggerFactory.getLogger(SinkPlacement.class);

    /** Empty for MD5. A stream that was not a topic at the start keeps its placement, and so its key order. */
    private final Optional<Supplier<KeyPlacement>> renewed;

    private @Nullable KeyPlacement partitions;

    SinkPlacement(MillraceClient client, ReadableConfig options) {
        String stream = options.get(MillraceOptions.STREAM);
        renewed = options.get(MillraceOptions.PARTITIONER) != MillraceOptions.Partitioner.AUTO
                ? Optional.empty()
                : topic(client, stream)
                        .map(topic -> KeyPlacement.renewed(
                                KeyPlacement.of(topic, client.admin().listShards(stream)),
                                () -> KeyPlacement.of(
                                        client.topics().describe(stream),
                                        client.admin().listShards(stream)),
                                client.environment().time(),
                                e -> LOG.warn(
                                        "Cannot check whether topic {} has new partitions: {}",
                                        stream,
                                        e.getMessage())));
        refresh();
    }

    private static Optional<TopicDescription> topic(MillraceClient client, String stream) {
        return Optional.of(client.topics().describe(stream))
                .filter(topic -> topic.partitioning() == TopicDescription.Partitioning.FIXED
                        && !topic.partitions().isEmpty());
    }

    /** Learns of new partitions. */
    void refresh() {
        partitions = renewed.map(Supplier::get).orElse(null);
    }

    UserRecord record(String key, byte[] data) {
        KeyPlacement topic = partitions;
        if (topic == null) {
            return new UserRecord(key, null, data);
        }
        int partition = topic.partition(Partitioner.JAVA, key.getBytes(StandardCharsets.UTF_8));
        return new UserRecord(key, topic.hashKey(partition), data);
    }
}

package io.millrace.flink.sink;

import io.millrace.client.KeyPlacement;
import io.millrace.client.MillraceClient;
import io.millrace.client.Partitioner;
import io.millrace.client.TopicDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.record.UserRecord;
import io.millrace.flink.MillraceOptions;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.apache.flink.configuration.ReadableConfig;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends each key of a topic to the partition that Kafka's Java producer would choose. Confined to one thread. */
final class SinkPlacement {
    private static final Logger LOG = LoggerFactory.getLogger(SinkPlacement.class);
    /** Kafka's producer learns of new partitions this often by default. */
    private static final long MAX_AGE_NANOS = Duration.ofMinutes(5).toNanos();

    private final MillraceClient client;
    private final String stream;
    /** Null for MD5. */
    private @Nullable KeyPlacement partitions;

    private long listedNanos;

    SinkPlacement(MillraceClient client, ReadableConfig options) {
        this.client = client;
        stream = options.get(MillraceOptions.STREAM);
        if (options.get(MillraceOptions.PARTITIONER) == MillraceOptions.Partitioner.AUTO) {
            list();
        }
    }

    private long now() {
        return client.environment().time().monotonicNanos();
    }

    private void list() {
        listedNanos = now();
        TopicDescription topic;
        try {
            topic = client.topics().describe(stream);
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.UNSUPPORTED) {
                return; // The cluster has no topics yet.
            }
            throw e;
        }
        if (topic.partitioning() != TopicDescription.Partitioning.FIXED) {
            partitions = null;
            return;
        }
        partitions = topic.partitions().isEmpty()
                ? null
                : KeyPlacement.of(topic, client.admin().listShards(stream));
    }

    /** Learns of new partitions. A stream that was not a topic at the start keeps its placement, and so its key order. */
    void refresh() {
        if (partitions != null && now() - listedNanos > MAX_AGE_NANOS) {
            try {
                list();
            } catch (MillraceException e) {
                LOG.warn("Cannot check whether topic {} has new partitions: {}", stream, e.getMessage());
            }
        }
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

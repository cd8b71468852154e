package io.millrace.client;

import io.millrace.common.metadata.StreamMode;
import java.time.Duration;
import java.util.Map;

/**
 * The definition of a stream to create.
 *
 * @param name the name: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
 * @param mode the capacity mode, which determines how the shard count is managed
 * @param shards the initial number of shards, or 0 for the default of 1 (4 in on-demand mode)
 * @param retention how long records are retained, or zero for the default of 24 hours
 * @param maxRecordKib the maximum record size in KiB, or 0 for the default of 1024
 * @param tags the tags by key
 */
public record NewStream(
        String name, StreamMode mode, int shards, Duration retention, int maxRecordKib, Map<String, String> tags) {

    /**
     * Creates a definition, copying the tags.
     *
     * @param name the name: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
     * @param mode the capacity mode, which determines how the shard count is managed
     * @param shards the initial number of shards, or 0 for the default of 1 (4 in on-demand mode)
     * @param retention how long records are retained, or zero for the default of 24 hours
     * @param maxRecordKib the maximum record size in KiB, or 0 for the default of 1024
     * @param tags the tags by key
     */
    public NewStream {
        tags = Map.copyOf(tags);
    }

    /**
     * Defines a provisioned stream, whose shard count changes only on request.
     *
     * @param name the name: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
     * @param shards the initial number of shards, or 0 for the default of 1
     * @return a definition with a retention period of 24 hours, a maximum record size of 1024 KiB and no tags
     */
    public static NewStream provisioned(String name, int shards) {
        return new NewStream(name, StreamMode.PROVISIONED, shards, Duration.ZERO, 0, Map.of());
    }

    /**
     * Defines an on-demand stream, whose shard count scales with its load.
     *
     * @param name the name: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
     * @return a definition with 4 initial shards, a retention period of 24 hours, a maximum record size of 1024 KiB and
     *     no tags
     */
    public static NewStream onDemand(String name) {
        return new NewStream(name, StreamMode.ON_DEMAND, 0, Duration.ZERO, 0, Map.of());
    }
}

package io.millrace.client;

import java.util.Map;

/**
 * The limits of the active profile.
 *
 * @param profile the name of the profile: {@code aws-2026}, {@code classic} or {@code unlimited}
 * @param openShards the number of open shards across all streams
 * @param shardLimit the maximum number of open shards across all streams
 * @param onDemandStreams the number of streams in on-demand mode
 * @param onDemandStreamLimit the maximum number of streams in on-demand mode
 * @param limits all limits, by configuration key
 */
public record LimitsDescription(
        String profile,
        long openShards,
        long shardLimit,
        long onDemandStreams,
        long onDemandStreamLimit,
        Map<String, Long> limits) {

    /**
     * Creates a description, copying the limits.
     *
     * @param profile the name of the profile: {@code aws-2026}, {@code classic} or {@code unlimited}
     * @param openShards the number of open shards across all streams
     * @param shardLimit the maximum number of open shards across all streams
     * @param onDemandStreams the number of streams in on-demand mode
     * @param onDemandStreamLimit the maximum number of streams in on-demand mode
     * @param limits all limits, by configuration key
     */
    public LimitsDescription {
        limits = Map.copyOf(limits);
    }
}

package io.millrace.client.metrics;

import java.util.List;

/** The metrics that a client reports. Names and labels are stable. The last word of each name is its unit. */
public enum ClientMetric {
    /** The number of bytes that a producer has queued or in flight. */
    PRODUCER_BUFFERED_BYTES(
            Kind.GAUGE, "millrace_producer_buffered_bytes", "Bytes queued or in flight in producers.", "stream"),
    /** The number of user records whose future completed successfully. */
    PRODUCER_RECORDS(Kind.COUNTER, "millrace_producer_records", "User records stored.", "stream"),
    /** The number of blocks stored. Each block belongs to one shard. */
    PRODUCER_BATCHES(Kind.COUNTER, "millrace_producer_batches", "Blocks of records stored.", "stream"),
    /** The number of user records per stored block. */
    PRODUCER_RECORDS_PER_BATCH(
            Kind.DISTRIBUTION, "millrace_producer_records_per_batch", "User records per stored block.", "stream"),
    /** The number of times that a block was sent, including first attempts. */
    PRODUCER_ATTEMPTS(Kind.COUNTER, "millrace_producer_attempts", "Attempts to send a block.", "stream"),
    /** The number of attempts that were rejected or received no response, by error code. */
    PRODUCER_ERRORS(Kind.COUNTER, "millrace_producer_errors", "Attempts that failed, by error code.", "stream", "code"),
    /** The time from {@code send} to the result, for records that were stored successfully. */
    PRODUCER_PUT_SECONDS(
            Kind.DISTRIBUTION,
            "millrace_producer_put_seconds",
            "Time from sending a record until it is stored.",
            "stream"),
    /** The number of shards that a consumer group worker holds. */
    GROUP_SHARDS(Kind.GAUGE, "millrace_group_shards", "Shards held.", "group", "stream"),
    /** The number of shards that a worker holds but has stopped because the application failed. */
    GROUP_STOPPED_SHARDS(
            Kind.GAUGE,
            "millrace_group_stopped_shards",
            "Shards whose processing has stopped after failures, or is being retried without end.",
            "group",
            "stream"),
    /** The most recently reported lag behind the tip of a shard. */
    GROUP_LAG_SECONDS(
            Kind.GAUGE,
            "millrace_group_lag_seconds",
            "Age of the oldest unprocessed record.",
            "group",
            "stream",
            "shard"),
    /** How long a shard has had progress that is not checkpointed, or 0 if all progress is stored. */
    GROUP_CHECKPOINT_AGE_SECONDS(
            Kind.GAUGE,
            "millrace_group_checkpoint_age_seconds",
            "Time since the last checkpoint of a shard with newer progress.",
            "group",
            "stream",
            "shard"),
    /** The number of bytes that a worker has prefetched or is processing. */
    GROUP_BUFFERED_BYTES(
            Kind.GAUGE, "millrace_group_buffered_bytes", "Bytes read ahead or being processed.", "group", "stream"),
    /** The number of records by outcome: processed, parked or skipped. */
    GROUP_RECORDS(Kind.COUNTER, "millrace_group_records", "Records by outcome.", "group", "stream", "result"),
    /** The number of processor calls that failed. */
    GROUP_FAILURES(Kind.COUNTER, "millrace_group_failures", "Calls to the processor that failed.", "group", "stream"),
    /**
     * The number of aggregated user records whose hash key is outside the range of the shard that contains them. These
     * records are processed with that shard.
     */
    GROUP_FOREIGN_RECORDS(
            Kind.COUNTER,
            "millrace_group_foreign_records",
            "Records of aggregates whose hash key another shard owns.",
            "group",
            "stream"),
    /** The number of records that retention removed before they were read. */
    GROUP_TRIMMED_RECORDS(
            Kind.COUNTER,
            "millrace_group_trimmed_records",
            "Records trimmed before they were read.",
            "group",
            "stream"),
    /** The duration of a processor call. */
    GROUP_PROCESSING_SECONDS(
            Kind.DISTRIBUTION,
            "millrace_group_processing_seconds",
            "Duration of one call to the processor.",
            "group",
            "stream"),
    /** The time from a handover request until the shard was released. */
    GROUP_HANDOVER_SECONDS(
            Kind.DISTRIBUTION,
            "millrace_group_handover_seconds",
            "Time to release a shard on request.",
            "group",
            "stream"),
    /** The number of shards that were lost without a handover. */
    GROUP_LOST_SHARDS(Kind.COUNTER, "millrace_group_lost_shards", "Shards lost without a handover.", "group", "stream");

    /** The type of a metric. */
    public enum Kind {
        /** A value that only increases. */
        COUNTER,
        /** A value that can increase or decrease and is read on demand. */
        GAUGE,
        /** A series of observations that is summarized by its count, sum and quantiles. */
        DISTRIBUTION
    }

    private final Kind kind;
    private final String metricName;
    private final String help;
    private final List<String> labels;

    ClientMetric(Kind kind, String metricName, String help, String... labels) {
        this.kind = kind;
        this.metricName = metricName;
        this.help = help;
        this.labels = List.of(labels);
    }

    /** {@return the type of this metric, which determines the {@link ClientMetrics} method that accepts it} */
    public Kind kind() {
        return kind;
    }

    /** {@return the Prometheus-style name, without the {@code _total} suffix of counters} */
    public String metricName() {
        return metricName;
    }

    /** {@return a one-sentence description of this metric} */
    public String help() {
        return help;
    }

    /** {@return the label names, in the order in which label values are passed} */
    public List<String> labels() {
        return labels;
    }
}

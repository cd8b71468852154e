package io.millrace.server.config;

import io.millrace.common.limits.Limits;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Limits: a profile, and single numbers that replace the profile's. */
public record LimitsConfig(
        @Setting(
                doc = "The limit profile. `aws-2026` has the documented limits of Amazon Kinesis, `classic` has"
                        + " its older, stricter limits, and `unlimited` has no rate limits or quotas.",
                fallback = "aws-2026",
                live = true)
        String profile,

        @Setting(
                doc = "The maximum number of bytes (data and partition keys) written to a shard per second.",
                live = true)
        Optional<DataSize> shardWriteBytes,

        @Setting(doc = "The maximum number of records written to a shard per second.", live = true)
        Optional<Long> shardWriteRecords,

        @Setting(
                doc = "The maximum number of bytes read from a shard per second by all polling readers"
                        + " together, and by each registered consumer.",
                live = true)
        Optional<DataSize> shardReadBytes,

        @Setting(doc = "The maximum number of GetRecords calls per second per shard.", live = true)
        Optional<Long> shardReadCalls,

        @Setting(
                doc = "The largest record size that can be configured for a stream, in KiB. The maximum is" + " 10240.",
                live = true)
        Optional<Integer> maxRecordKib,

        @Setting(doc = "The minimum retention period of a stream.", live = true)
        Optional<Duration> minRetention,

        @Setting(doc = "The maximum retention period of a stream.", live = true)
        Optional<Duration> maxRetention,

        @Setting(doc = "The maximum number of open shards in a stream.", live = true)
        Optional<Integer> shardsPerStream,

        @Setting(doc = "The maximum number of open shards across all streams.", live = true)
        Optional<Integer> shardsPerCluster,

        @Setting(doc = "The maximum number of registered consumers of a stream.", live = true)
        Optional<Integer> consumersPerStream,

        @Setting(doc = "The maximum number of UpdateShardCount calls per stream in 24 hours.", live = true)
        Optional<Integer> shardCountUpdatesPerDay,

        @Setting(
                doc = "The largest factor by which one UpdateShardCount call can increase or decrease the"
                        + " number of open shards.",
                live = true)
        Optional<Integer> scaleFactor,

        @Setting(doc = "The maximum number of tags on a stream.", live = true)
        Optional<Integer> tagsPerStream,

        @Setting(doc = "The maximum number of streams in the CREATING state at the same time.", live = true)
        Optional<Integer> streamsCreating,

        @Setting(doc = "The maximum number of streams in on-demand mode.", live = true)
        Optional<Integer> onDemandStreams,

        @Setting(doc = "The maximum number of changes to a stream's capacity mode in 24 hours.", live = true)
        Optional<Integer> modeChangesPerDay,

        @Setting(doc = "The maximum number of changes to a stream's encryption in 24 hours.", live = true)
        Optional<Integer> encryptionChangesPerDay,

        @Setting(
                doc = "The maximum number of consumer groups. Kafka groups and the groups of deliveries and functions"
                        + " do not count.",
                live = true)
        Optional<Integer> consumerGroups,

        @Setting(
                doc = "The maximum number of Kafka consumer groups. The default is 20,000 (100,000 in the profile"
                        + " `unlimited`), or `limits.consumer-groups` if that is higher.",
                live = true)
        Optional<Integer> kafkaGroups,

        @Setting(doc = "The maximum number of workers in a consumer group.", live = true)
        Optional<Integer> workersPerGroup,

        @Setting(
                doc = "The maximum number of leases across all consumer groups. It is checked when a group"
                        + " starts to consume a stream.",
                live = true)
        Optional<Integer> leasesPerCluster,

        @Setting(
                doc =
                        "The estimated heap that the metadata may take. At this size, new streams, groups and schemas are rejected. The default is a third of the leading controller's heap.",
                live = true)
        Optional<DataSize> metadataMemory,

        @Setting(
                doc = "Per-server limits on the calls per second of individual Kinesis API operations, such as"
                        + " `CreateStream:50`. A rate of 0 means unlimited. `millrace limits` shows the effective"
                        + " rates.",
                live = true)
        List<CallRate> callRates) {

    private static final int LARGEST_RECORD_KIB = 10_240;
    private static final int MAX_KAFKA_GROUPS = 1_000_000;

    public LimitsConfig {
        base(profile); // refuses an unknown one
        if (kafkaGroups.isPresent()) {
            Check.between(1, MAX_KAFKA_GROUPS, "kafka-groups", kafkaGroups.get());
        }
        if (maxRecordKib.isPresent()) {
            Check.between(1, LARGEST_RECORD_KIB, "max-record-kib", maxRecordKib.get());
        }
    }

    /** The numbers in force. */
    public Limits toLimits() {
        Limits base = base(profile);
        return new Limits(
                base.profile(),
                shardWriteBytes.map(DataSize::bytes).orElse(base.shardWriteBytes()),
                shardWriteRecords.orElse(base.shardWriteRecords()),
                shardReadBytes.map(DataSize::bytes).orElse(base.shardReadBytes()),
                shardReadCalls.orElse(base.shardReadCalls()),
                base.getRecordsBytes(),
                base.getRecordsCount(),
                base.putRecordsCount(),
                base.putRecordsBytes(),
                maxRecordKib.orElse(base.maxRecordKib()),
                minRetention.orElse(base.minRetention()),
                maxRetention.orElse(base.maxRetention()),
                shardsPerStream.orElse(base.shardsPerStream()),
                shardsPerCluster.orElse(base.shardsPerCluster()),
                consumersPerStream.orElse(base.consumersPerStream()),
                shardCountUpdatesPerDay.orElse(base.shardCountUpdatesPerDay()),
                scaleFactor.orElse(base.scaleFactor()),
                tagsPerStream.orElse(base.tagsPerStream()),
                streamsCreating.orElse(base.streamsCreating()),
                onDemandStreams.orElse(base.onDemandStreams()),
                modeChangesPerDay.orElse(base.modeChangesPerDay()),
                encryptionChangesPerDay.orElse(base.encryptionChangesPerDay()),
                consumerGroups.orElse(base.consumerGroups()),
                kafkaGroups.orElse(Math.max(base.kafkaGroups(), consumerGroups.orElse(0))),
                workersPerGroup.orElse(base.workersPerGroup()),
                leasesPerCluster.orElse(base.leasesPerCluster()),
                base.callRates()
                        .with(callRates.stream()
                                .collect(Collectors.toMap(
                                        CallRate::operation, CallRate::perSecond, (first, last) -> last))));
    }

    private static Limits base(String profile) {
        return switch (profile) {
            case "aws-2026" -> Limits.AWS_2026;
            case "classic" -> Limits.CLASSIC;
            case "unlimited" -> Limits.UNLIMITED;
            default ->
                throw new InvalidSetting(
                        "profile", "'" + profile + "' is not a valid value; use aws-2026, classic or unlimited");
        };
    }
}

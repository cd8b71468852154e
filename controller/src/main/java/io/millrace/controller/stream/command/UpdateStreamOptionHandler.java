package io.millrace.controller.stream.command;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.common.metadata.RecordDistribution;
import io.millrace.common.metadata.ShardMetric;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamMode;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Outcome.Refused;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.Rules;
import io.millrace.controller.command.Stamp;
import io.millrace.controller.encryption.command.EncryptionHandlers;
import io.millrace.proto.storage.v1.MetadataRecord;
import io.millrace.proto.storage.v1.MetricNames;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Changes one option of an ACTIVE stream, at once. Setting what is set already changes nothing. */
public final class UpdateStreamOptionHandler {

    /** 10 GiB/s, the real service's bound. */
    private static final int MAX_WARM_MIBPS = 10_240;

    private static final int MAX_KEY_ID = 2048;

    private UpdateStreamOptionHandler() {}

    public static Outcome handle(MetadataImage image, Stamp stamp, UpdateStreamOptionCommand command) {
        StreamInfo stream = image.stream(command.getStreamName()).orElse(null);
        if (stream == null) {
            return CommandRefusals.streamNotFound(command.getStreamName());
        }
        // A repeated request to encrypt waits for the fence of the first one.
        if (image.isBeingFenced(stream)
                && stream.options().isEncrypted()
                && stream.options().encryptionKeyId().equals(command.getEncryptionKeyId())) {
            return new Outcome.Accepted(List.of(), new Response.StreamChanged(stream, stream));
        }
        Optional<Refused> refusal = Rules.active(stream).or(() -> check(image, stamp, stream, command));
        if (refusal.isPresent()) {
            return refusal.get();
        }
        MetadataRecord changed = change(image, stamp, stream, command);
        StreamInfo after = MetadataDelta.next(image, image.version(), List.of(changed)).stream(stream.uid())
                .orElseThrow();
        List<MetadataRecord> records = after.equals(stream) ? List.of() : List.of(changed);
        return new Outcome.Accepted(records, new Response.StreamChanged(stream, after));
    }

    /** Refuses a throughput that a stream in this mode cannot ask for. */
    static Optional<Refused> warmThroughput(int mibps, boolean onDemand, MetadataImage image, Stamp stamp) {
        if (mibps == 0) {
            return Optional.empty();
        }
        if (mibps < 0 || mibps > MAX_WARM_MIBPS) {
            return Optional.of(CommandRefusals.constraint(
                    Integer.toUnsignedString(mibps),
                    "warmThroughputMiBps",
                    "have value less than or equal to " + MAX_WARM_MIBPS));
        }
        if (!onDemand) {
            return Optional.of(
                    CommandRefusals.validation("WarmThroughputMiBps is supported only for streams in On-Demand mode."));
        }
        return image.account().isCommitted(stamp.nowMillis())
                ? Optional.empty()
                : Optional.of(CommandRefusals.validation("WarmThroughputMiBps needs an account whose"
                        + " MinimumThroughputBillingCommitment is ENABLED; see UpdateAccountSettings."));
    }

    /** Refuses a way to spread records that a stream in this mode cannot have. */
    static Optional<Refused> distribution(RecordDistribution rule, boolean onDemand) {
        return rule == RecordDistribution.AUTO && !onDemand
                ? Optional.of(CommandRefusals.invalid(
                        "RecordDistributionStrategy AUTO is supported only for streams in On-Demand mode."))
                : Optional.empty();
    }

    private static Optional<Refused> check(
            MetadataImage image, Stamp stamp, StreamInfo stream, UpdateStreamOptionCommand command) {
        boolean onDemand = stream.capacity().mode() == StreamMode.ON_DEMAND;
        return switch (command.getChangeCase()) {
            case MAX_RECORD_KIB -> Rules.recordSize(command.getMaxRecordKib(), stamp.quotas());
            case ENABLE_METRICS -> some(command.getEnableMetrics());
            case DISABLE_METRICS -> some(command.getDisableMetrics());
            case ENCRYPTION_KEY_ID -> encryptionKey(stamp, stream, command.getEncryptionKeyId());
            case WARM_THROUGHPUT_MIBPS -> warmThroughput(command.getWarmThroughputMibps(), onDemand, image, stamp);
            case DISTRIBUTION -> distribution(OptionCodec.distribution(command.getDistribution()), onDemand);
            case CHANGE_NOT_SET -> throw newer();
        };
    }

    private static Optional<Refused> some(MetricNames metrics) {
        return metrics.getNamesCount() == 0
                ? Optional.of(
                        CommandRefusals.constraint("[]", "shardLevelMetrics", "have length greater than or equal to 1"))
                : Optional.empty();
    }

    private static Optional<Refused> encryptionKey(Stamp stamp, StreamInfo stream, String keyId) {
        if (keyId.length() > MAX_KEY_ID) {
            return Optional.of(
                    CommandRefusals.constraint(keyId, "keyId", "have length less than or equal to " + MAX_KEY_ID));
        }
        int changes = RollingDay.until(stamp.nowMillis(), stream.options().encryptionChanges())
                .size();
        int limit = stamp.quotas().encryptionChangesPerDay();
        return keyId.equals(stream.options().encryptionKeyId()) || changes < limit
                ? Optional.empty()
                : Optional.of(CommandRefusals.limit("The encryption of stream " + stream.name() + " under account "
                        + CommandRefusals.ACCOUNT + " was changed " + changes + " times within 24 hours; the limit is "
                        + limit + " in a rolling 24-hour period."));
    }

    private static MetadataRecord change(
            MetadataImage image, Stamp stamp, StreamInfo stream, UpdateStreamOptionCommand command) {
        StreamOptions options = stream.options();
        return switch (command.getChangeCase()) {
            case MAX_RECORD_KIB -> StreamHeads.withMaxRecordKib(stream, command.getMaxRecordKib());
            case ENABLE_METRICS -> {
                Set<ShardMetric> metrics = new TreeSet<>(options.shardMetrics());
                metrics.addAll(OptionCodec.metrics(command.getEnableMetrics().getNamesList()));
                yield record(stream, options.withShardMetrics(metrics));
            }
            case DISABLE_METRICS -> {
                Set<ShardMetric> metrics = new TreeSet<>(options.shardMetrics());
                metrics.removeAll(
                        OptionCodec.metrics(command.getDisableMetrics().getNamesList()));
                yield record(stream, options.withShardMetrics(metrics));
            }
            case ENCRYPTION_KEY_ID -> record(stream, withEncryption(image, stamp, stream, command));
            case WARM_THROUGHPUT_MIBPS -> record(stream, options.withWarmThroughput(command.getWarmThroughputMibps()));
            case DISTRIBUTION ->
                record(stream, options.withDistribution(OptionCodec.distribution(command.getDistribution())));
            case CHANGE_NOT_SET -> throw newer();
        };
    }

    /** Entries from before feature level 6 only store the key ID. */
    private static StreamOptions withEncryption(
            MetadataImage image, Stamp stamp, StreamInfo stream, UpdateStreamOptionCommand command) {
        StreamOptions options = withEncryptionKey(stamp, stream.options(), command.getEncryptionKeyId());
        if (!image.cluster().allows(FeatureLevels.ENCRYPTION)) {
            return options;
        }
        options = options.encryptedWith(command.getEncryptionKeyId());
        boolean needsKey =
                !stream.options().isEncrypted() || options.currentKey().isEmpty();
        return needsKey && command.getStreamUid() == stream.uid()
                ? EncryptionHandlers.withKey(options, command.getDataKey(), stamp)
                : options;
    }

    private static StreamOptions withEncryptionKey(Stamp stamp, StreamOptions options, String keyId) {
        if (keyId.equals(options.encryptionKeyId())) {
            return options;
        }
        List<Long> lately = RollingDay.until(stamp.nowMillis(), options.encryptionChanges());
        return options.withEncryptionKeyId(keyId, RollingDay.and(lately, stamp.nowMillis()));
    }

    private static MetadataRecord record(StreamInfo stream, StreamOptions options) {
        return MetadataRecords.options(stream.uid(), options);
    }

    private static IllegalArgumentException newer() {
        return new IllegalArgumentException("a stream option was written by a newer version; upgrade this server");
    }
}

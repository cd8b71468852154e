package io.millrace.controller.stream;

import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.OptionCodec;
import io.millrace.common.metadata.RecordDistribution;
import io.millrace.common.metadata.ShardMetric;
import io.millrace.common.metadata.StreamOptions;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Response;
import io.millrace.proto.api.v1.ShardMetrics;
import io.millrace.proto.api.v1.StreamSummary;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.proto.api.v1.UpdateStreamSettingsResponse;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.MetricNames;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.util.Set;
import java.util.stream.Collectors;

/** Options of streams in the words of the public API, both ways. Metrics and rules have the same names on both sides. */
public final class StreamOptionMessages {

    private StreamOptionMessages() {}

    public static MetadataEntry command(UpdateStreamSettingsRequest request) {
        return MetadataCommands.updateStreamOption(request.getStreamName(), option(request));
    }

    static UpdateStreamSettingsResponse changed(Response response) {
        Response.StreamChanged change = (Response.StreamChanged) response;
        return UpdateStreamSettingsResponse.newBuilder()
                .setBefore(AdminTranslation.summary(change.before()))
                .setAfter(AdminTranslation.summary(change.after()))
                .build();
    }

    static void describe(StreamOptions options, StreamSummary.Builder summary) {
        options.shardMetrics()
                .forEach(
                        metric -> summary.addShardMetrics(io.millrace.proto.api.v1.ShardMetric.valueOf(metric.name())));
        summary.setEncryptionKeyId(options.isEncrypted() ? options.encryptionKeyId() : "")
                .setWarmThroughputMibps(options.warmThroughputMibps())
                .setRecordDistribution(io.millrace.proto.api.v1.RecordDistribution.valueOf(
                        options.distribution().name()));
    }

    static RecordDistribution distribution(io.millrace.proto.api.v1.RecordDistribution rule) {
        return switch (rule) {
            case USER_PARTITION_KEY -> RecordDistribution.USER_PARTITION_KEY;
            case AUTO -> RecordDistribution.AUTO;
            case UNRECOGNIZED -> throw invalid("record_distribution is not known; use USER_PARTITION_KEY or AUTO");
        };
    }

    private static UpdateStreamOptionCommand.Builder option(UpdateStreamSettingsRequest request) {
        UpdateStreamOptionCommand.Builder option = UpdateStreamOptionCommand.newBuilder();
        return switch (request.getChangeCase()) {
            case MAX_RECORD_SIZE_KIB -> option.setMaxRecordKib(AdminCommands.atMostInt(request.getMaxRecordSizeKib()));
            case ENABLE_METRICS -> option.setEnableMetrics(metrics(request.getEnableMetrics()));
            case DISABLE_METRICS -> option.setDisableMetrics(metrics(request.getDisableMetrics()));
            case ENCRYPTION_KEY_ID -> option.setEncryptionKeyId(keyId(request.getEncryptionKeyId()));
            case WARM_THROUGHPUT_MIBPS ->
                option.setWarmThroughputMibps(AdminCommands.atMostInt(request.getWarmThroughputMibps()));
            case RECORD_DISTRIBUTION ->
                option.setDistribution(OptionCodec.rule(distribution(request.getRecordDistribution())));
            case CHANGE_NOT_SET -> throw invalid("the request names no setting; specify one");
        };
    }

    public static String keyId(String id) {
        if (AdminCommands.hasControl(id)) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT, "KeyId has control characters; give the ARN, ID or alias of a key.");
        }
        return id;
    }

    private static MetricNames metrics(ShardMetrics metrics) {
        Set<ShardMetric> known = metrics.getMetricsList().stream()
                .map(StreamOptionMessages::metric)
                .collect(Collectors.toUnmodifiableSet());
        return MetricNames.newBuilder().addAllNames(OptionCodec.names(known)).build();
    }

    private static ShardMetric metric(io.millrace.proto.api.v1.ShardMetric metric) {
        return switch (metric) {
            case SHARD_METRIC_UNSPECIFIED, UNRECOGNIZED -> throw invalid("a shard metric is not known to this version");
            default -> ShardMetric.valueOf(metric.name());
        };
    }

    private static MillraceException invalid(String message) {
        return new MillraceException(ErrorCode.VALIDATION, message);
    }
}

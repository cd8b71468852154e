package io.millrace.client.internal.admin;

import io.millrace.client.FunctionDescription;
import io.millrace.client.FunctionSettings;
import io.millrace.client.FunctionSettings.OnFailure;
import io.millrace.client.StartPosition;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionCounts;
import io.millrace.proto.api.v1.FunctionInfo;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Converts functions to and from the messages of the public API. */
public final class FunctionMessages {

    private FunctionMessages() {}

    public static FunctionSpec spec(FunctionSettings settings) {
        FunctionSpec.Builder spec = FunctionSpec.newBuilder()
                .setStreamName(settings.stream())
                .setQueueName(settings.queue())
                .setUrl(settings.url())
                .setHandler(settings.handler())
                .setAuthorization(settings.authorization())
                .setConsumerName(settings.consumer())
                .setBatchSize(settings.batchSize())
                .setBatchWindowSeconds(seconds("batch window", settings.batchWindow()))
                .setParallelization(settings.parallelization())
                .setMaxConcurrency(settings.maxConcurrency())
                .setMaxAgeSeconds(seconds("maximum age", settings.maxAge()))
                .setBisect(settings.bisect())
                .setPartialResponses(settings.partialResponses())
                .addAllFilters(settings.filters())
                .setTumblingWindowSeconds(seconds("tumbling window", settings.tumblingWindow()))
                .setDeaggregate(settings.deaggregate())
                .setTimeoutSeconds(seconds("timeout", settings.timeout()));
        if (settings.maxRetries() != -1) {
            spec.setMaxRetries(settings.maxRetries());
        }
        settings.start()
                .ifPresent(start -> spec.setStart(StartingPosition.newBuilder()
                        .setType(StartType.valueOf(start.kind().name()))
                        .setTimestampMillis(start.timestampMillis())));
        settings.onFailure().map(FunctionMessages::destination).ifPresent(spec::setOnFailure);
        settings.decoding().map(DecodingMessages::message).ifPresent(spec::setDecoding);
        return spec.build();
    }

    private static int seconds(String setting, Duration duration) {
        if (duration.isNegative() || duration.toNanosPart() != 0 || duration.toSeconds() > Integer.MAX_VALUE) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The " + setting + " must be a whole number of seconds, not " + duration + ".");
        }
        return (int) duration.toSeconds();
    }

    private static FailureDestination.Builder destination(OnFailure target) {
        FailureDestination.Builder destination = FailureDestination.newBuilder();
        return switch (target.kind()) {
            case STREAM -> destination.setStreamName(target.name());
            case QUEUE -> destination.setQueueName(target.name());
            case BUCKET -> destination.setBucket(target.name());
        };
    }

    public static FunctionSettings settings(FunctionSpec spec) {
        FailureDestination destination = spec.getOnFailure();
        return new FunctionSettings(
                spec.getStreamName(),
                spec.getQueueName(),
                spec.getUrl(),
                spec.getHandler(),
                spec.getAuthorization(),
                spec.getConsumerName(),
                spec.hasStart()
                        ? Optional.of(new StartPosition(
                                StartPosition.Kind.valueOf(
                                        spec.getStart().getType().name()),
                                null,
                                spec.getStart().getTimestampMillis()))
                        : Optional.empty(),
                spec.getBatchSize(),
                Duration.ofSeconds(spec.getBatchWindowSeconds()),
                spec.getParallelization(),
                spec.getMaxConcurrency(),
                spec.hasMaxRetries() ? spec.getMaxRetries() : -1,
                Duration.ofSeconds(spec.getMaxAgeSeconds()),
                spec.getBisect(),
                spec.getPartialResponses(),
                List.copyOf(spec.getFiltersList()),
                Duration.ofSeconds(spec.getTumblingWindowSeconds()),
                spec.getDeaggregate(),
                Duration.ofSeconds(spec.getTimeoutSeconds()),
                switch (destination.getDestinationCase()) {
                    case STREAM_NAME -> Optional.of(new OnFailure(OnFailure.Kind.STREAM, destination.getStreamName()));
                    case QUEUE_NAME -> Optional.of(new OnFailure(OnFailure.Kind.QUEUE, destination.getQueueName()));
                    case BUCKET -> Optional.of(new OnFailure(OnFailure.Kind.BUCKET, destination.getBucket()));
                    case DESTINATION_NOT_SET -> Optional.empty();
                },
                DecodingMessages.of(spec.hasDecoding(), spec.getDecoding()));
    }

    static FunctionDescription description(FunctionInfo function) {
        FunctionCounts counts = function.getCounts();
        return new FunctionDescription(
                function.getName(),
                function.getId(),
                function.getVersion(),
                Instant.ofEpochMilli(function.getCreatedMillis()),
                settings(function.getSpec()),
                status(function),
                function.getStatusReason(),
                new FunctionDescription.Counts(
                        counts.getRead(),
                        counts.getFiltered(),
                        counts.getDelivered(),
                        counts.getGivenUp(),
                        counts.getExpired(),
                        counts.getReturned()),
                function.getBlockedList().stream()
                        .map(source -> new FunctionDescription.Blocked(
                                source.getShardId(),
                                Instant.ofEpochMilli(source.getSinceMillis()),
                                source.getReason(),
                                source.getServer()))
                        .toList());
    }

    private static FunctionDescription.Status status(FunctionInfo function) {
        return switch (function.getStatus()) {
            case FUNCTION_CREATING -> FunctionDescription.Status.CREATING;
            case FUNCTION_ACTIVE -> FunctionDescription.Status.ACTIVE;
            case FUNCTION_PAUSED -> FunctionDescription.Status.PAUSED;
            case FUNCTION_UPDATING -> FunctionDescription.Status.UPDATING;
            case FUNCTION_DELETING -> FunctionDescription.Status.DELETING;
            case FUNCTION_FAILED -> FunctionDescription.Status.FAILED;

            case FUNCTION_STATUS_UNSPECIFIED, UNRECOGNIZED ->
                throw new MillraceException(
                        ErrorCode.UNSUPPORTED,
                        "function " + function.getName()
                                + " has a status that this client does not support; upgrade the client");
        };
    }
}

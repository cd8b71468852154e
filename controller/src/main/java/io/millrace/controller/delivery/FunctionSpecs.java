package io.millrace.controller.delivery;

import static io.millrace.common.delivery.FieldChecks.between;
import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.common.delivery.Buckets;
import io.millrace.common.delivery.Decodings;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.delivery.FieldChecks;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.QuotedText;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.proto.api.v1.FailureDestination;
import io.millrace.proto.api.v1.FunctionSpec;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.query.EventPattern;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Validates the settings of a function and fills in their defaults. */
public final class FunctionSpecs {

    private static final Pattern HANDLER = Pattern.compile(
            "(arn:[a-z-]+:lambda:[a-z0-9-]*:\\d{0,12}:function:|\\d{12}:function:)?[\\w-]{1,64}(:[\\w$.-]{1,128})?");
    private static final Pattern AUTHORIZATION = Pattern.compile("[ -~]{0,4096}");
    private static final Set<String> STREAM_FIELDS = Set.of(
            "data",
            "partitionKey",
            "headers",
            "sequenceNumber",
            "approximateArrivalTimestamp",
            "kinesisSchemaVersion",
            "eventSource",
            "eventVersion",
            "eventID",
            "eventName",
            "awsRegion",
            "eventSourceARN");
    private static final Set<String> QUEUE_FIELDS = Set.of(
            "body",
            "messageId",
            "attributes",
            "messageAttributes",
            "md5OfBody",
            "md5OfMessageAttributes",
            "eventSource",
            "eventSourceARN",
            "awsRegion");

    private static final int MAX_URL = 1000;
    private static final int MAX_FILTERS = 10;
    private static final int MAX_FILTER_LENGTH = 4096;
    private static final int MAX_TIMEOUT = 900;
    private static final int MIN_AGE = 60;
    private static final int MAX_AGE = 604_800;

    private FunctionSpecs() {}

    /** Returns the settings with defaults, or throws a MillraceException that names the bad value. */
    static FunctionSpec checked(FunctionSpec given, MetadataImage image, long nowMillis) {
        FunctionSpec.Builder spec = checkedAlone(given).toBuilder();
        if (!spec.getQueueName().isEmpty()) {
            if (queue(image, spec.getQueueName()).getOrdered() && spec.getBatchWindowSeconds() > 0) {
                throw rejected("Queue " + spec.getQueueName() + " is ordered, so the batch window must be 0.");
            }
            return spec.build();
        }
        StreamInfo stream = stream(image, spec.getStreamName());
        if (!spec.getConsumerName().isEmpty() && !stream.consumers().containsKey(spec.getConsumerName())) {
            throw notFound(
                    "Stream " + stream.name() + " has no consumer " + spec.getConsumerName() + "; register it first.");
        }
        checkDestination(spec, image);
        return spec.setStart(start(spec.getStart(), nowMillis)).build();
    }

    /** The part of {@link #checked} that needs no cluster. */
    public static FunctionSpec checkedAlone(FunctionSpec spec) {
        if (spec.getStreamName().isEmpty() == spec.getQueueName().isEmpty()) {
            throw rejected("A function needs exactly one source: a stream or a queue.");
        }
        checkHandler(spec);
        between("batch_size", spec.getBatchSize(), 10_000);
        between("batch_window_seconds", spec.getBatchWindowSeconds(), 300);
        between("timeout_seconds", spec.getTimeoutSeconds(), MAX_TIMEOUT);
        FunctionSpec.Builder checked = spec.toBuilder().setTimeoutSeconds(or(spec.getTimeoutSeconds(), MAX_TIMEOUT));
        return (spec.getQueueName().isEmpty() ? ofStream(checked) : ofQueue(checked)).build();
    }

    /** Rejects changes to what is fixed at creation. Both settings have their defaults. */
    static void requireSameSource(FunctionSpec stored, FunctionSpec next) {
        Map<String, Function<FunctionSpec, Object>> fixed = new TreeMap<>(Map.of(
                "stream", FunctionSpec::getStreamName,
                "queue", FunctionSpec::getQueueName,
                "consumer", FunctionSpec::getConsumerName,
                "starting position", FunctionSpec::getStart,
                "deaggregation", FunctionSpec::getDeaggregate));
        fixed.forEach((name, field) -> {
            if (!field.apply(stored).equals(field.apply(next))) {
                throw rejected("The " + name + " of a function cannot be changed; create another function.");
            }
        });
    }

    private static int or(int value, int fallback) {
        return value == 0 ? fallback : value;
    }

    private static void checkHandler(FunctionSpec spec) {
        if (spec.getUrl().isEmpty() == spec.getHandler().isEmpty()) {
            throw rejected("A function needs exactly one of a URL and the name of a handler in delivery.functions.");
        }
        if (!AUTHORIZATION.matcher(spec.getAuthorization()).matches()) {
            throw invalid("authorization", EndpointKeys.HIDDEN, "have at most 4096 printable ASCII characters");
        }
        if (spec.getUrl().isEmpty()) {
            if (!HANDLER.matcher(spec.getHandler()).matches()) {
                throw invalid(
                        "handler",
                        spec.getHandler().contains("/") ? EndpointUrls.hidden(spec.getHandler()) : spec.getHandler(),
                        "be a name from delivery.functions, or the ARN of a Lambda function");
            }
        } else if (EndpointUrls.isHidden(spec.getUrl()) || !isWebUrl(spec.getUrl())) {
            throw invalid(
                    "url",
                    EndpointUrls.hidden(spec.getUrl()),
                    "be a complete URL such as https://example.com/orders, of at most " + MAX_URL
                            + " characters, without a user, a password or a '#'");
        }
    }

    private static boolean isWebUrl(String text) {
        try {
            URI url = new URI(text);
            return text.length() <= MAX_URL
                    && ("https".equalsIgnoreCase(url.getScheme()) || "http".equalsIgnoreCase(url.getScheme()))
                    && url.getHost() != null
                    && url.getPort() <= 0xffff
                    && url.getRawUserInfo() == null
                    && url.getRawFragment() == null;
        } catch (URISyntaxException malformed) {
            return false;
        }
    }

    private static FunctionSpec.Builder ofStream(FunctionSpec.Builder spec) {
        requireUnset(spec.getMaxConcurrency() != 0, "A maximum concurrency", "queues; use the parallelization");
        between("parallelization", spec.getParallelization(), 10);
        between("max_retries", spec.getMaxRetries(), 10_000);
        between("tumbling_window_seconds", spec.getTumblingWindowSeconds(), 900);
        int age = spec.getMaxAgeSeconds();
        if (age != 0 && (age < MIN_AGE || age > MAX_AGE)) {
            throw invalid("max_age_seconds", Integer.toUnsignedLong(age), "be from " + MIN_AGE + " to " + MAX_AGE);
        }
        if (spec.getTumblingWindowSeconds() > 0 && spec.getParallelization() > 1) {
            throw rejected("A tumbling window has one state for each shard, so the parallelization must be 1, not "
                    + spec.getParallelization() + ".");
        }
        checkFilters(spec.getFiltersList(), STREAM_FIELDS, "data");
        if (spec.hasDecoding()) {
            if (!spec.getDecoding().getMessage().isEmpty()) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "Only a delivery can name a Protobuf message; leave decoding.message empty.");
            }
            Decodings.check(spec.getDecoding());
        }
        return spec.setBatchSize(or(spec.getBatchSize(), 100)).setParallelization(or(spec.getParallelization(), 1));
    }

    private static StartingPosition start(StartingPosition start, long nowMillis) {
        StartType type = start.getType() == StartType.START_TYPE_UNSPECIFIED ? StartType.LATEST : start.getType();
        if (type == StartType.AT_TIMESTAMP) {
            if (start.getTimestampMillis() < 0 || start.getTimestampMillis() > nowMillis) {
                throw invalid("start", Instant.ofEpochMilli(start.getTimestampMillis()), "be between 1970 and now");
            }
        } else if ((type != StartType.LATEST && type != StartType.TRIM_HORIZON) || start.getTimestampMillis() != 0) {
            throw invalid("start", type, "be LATEST, TRIM_HORIZON, or AT_TIMESTAMP with a timestamp");
        }
        return StartingPosition.newBuilder()
                .setType(type)
                .setTimestampMillis(start.getTimestampMillis())
                .build();
    }

    private static void checkDestination(FunctionSpec.Builder spec, MetadataImage image) {
        FailureDestination destination = spec.getOnFailure();
        switch (destination.getDestinationCase()) {
            case STREAM_NAME -> {
                if (stream(image, destination.getStreamName()).name().equals(spec.getStreamName())) {
                    throw rejected(
                            "Stream " + spec.getStreamName()
                                    + " is the function's source, so the function would read its own failures; choose another stream.");
                }
            }
            case QUEUE_NAME -> {
                if (!queue(image, destination.getQueueName()).getStreamName().isEmpty()) {
                    throw rejected("Queue " + destination.getQueueName()
                            + " reads a stream and accepts no messages; choose a standalone queue.");
                }
            }
            case BUCKET -> FieldChecks.matching(Buckets.NAME, "on_failure.bucket", destination.getBucket());
            case DESTINATION_NOT_SET -> spec.clearOnFailure();
        }
    }

    private static FunctionSpec.Builder ofQueue(FunctionSpec.Builder spec) {
        String byQueue = "streams; set the queue's maximum receive count and dead-letter queue instead";
        requireUnset(spec.hasMaxRetries(), "A retry limit", byQueue);
        requireUnset(
                !spec.getOnFailure().equals(FailureDestination.getDefaultInstance()), "A failure destination", byQueue);
        requireUnset(spec.getMaxAgeSeconds() != 0, "A maximum age", "streams; set the queue's retention instead");
        requireUnset(spec.getParallelization() != 0, "Parallelization", "streams; use the maximum concurrency");
        requireUnset(spec.getBisect(), "Bisection", "streams; use partial responses");
        requireUnset(spec.getTumblingWindowSeconds() != 0, "A tumbling window", "streams");
        requireUnset(spec.getDeaggregate(), "Deaggregation", "streams");
        requireUnset(spec.hasDecoding(), "Decoding", "streams");
        requireUnset(spec.hasStart(), "A starting position", "streams");
        requireUnset(!spec.getConsumerName().isEmpty(), "A consumer", "streams");
        between("max_concurrency", spec.getMaxConcurrency(), 1000);
        checkFilters(spec.getFiltersList(), QUEUE_FIELDS, "body");
        return spec.clearOnFailure().setBatchSize(or(spec.getBatchSize(), 10));
    }

    private static void requireUnset(boolean isSet, String setting, String appliesTo) {
        if (isSet) {
            throw rejected(setting + " applies only to " + appliesTo + ".");
        }
    }

    /** A pattern on a field that no record has would drop every record, so it is rejected. */
    private static void checkFilters(List<String> filters, Set<String> fields, String payload) {
        if (filters.size() > MAX_FILTERS) {
            throw invalid("filters", filters.size() + " patterns", "have at most " + MAX_FILTERS + " patterns");
        }
        for (String filter : filters) {
            String problem = "The filter " + QuotedText.shortened(filter, 200) + " is not valid: ";
            if (filter.length() > MAX_FILTER_LENGTH) {
                throw rejected(problem + "it has more than " + MAX_FILTER_LENGTH + " characters.");
            }
            Set<String> named;
            try {
                named = EventPattern.parse(filter).fields();
            } catch (IllegalArgumentException e) {
                throw new MillraceException(ErrorCode.INVALID_ARGUMENT, problem + e.getMessage() + ".", e);
            }
            for (String path : named) {
                String field = path.split("\\.", 2)[0];
                if (!fields.contains(field)) {
                    throw rejected(problem + "records have no field '" + field + "'. To test the payload, write {\""
                            + payload + "\": {\"NAME\": [VALUE]}}. The fields are " + new TreeSet<>(fields) + ".");
                }
            }
        }
    }

    private static StreamInfo stream(MetadataImage image, String name) {
        return image.stream(name)
                .orElseThrow(
                        () -> notFound("There is no stream " + name + "; `millrace stream list` shows the streams."));
    }

    private static QueueSpec queue(MetadataImage image, String name) {
        return image.definitions()
                .find(Queues.KIND, name)
                .map(Queues::spec)
                .orElseThrow(() -> notFound("There is no queue " + name + "; `millrace queue list` shows the queues."));
    }

    private static MillraceException notFound(String message) {
        return new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, message);
    }

    private static MillraceException rejected(String message) {
        return new MillraceException(ErrorCode.INVALID_ARGUMENT, message);
    }
}

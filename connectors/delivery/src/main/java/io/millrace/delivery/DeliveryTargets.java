package io.millrace.delivery;

import io.millrace.client.StartPosition;
import io.millrace.common.delivery.Destinations;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.RecordStep.Kind;
import io.millrace.delivery.shard.Target;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.RecordProcessor;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** Reads what users define. */
public final class DeliveryTargets {

    /** In whatever order they are written, as at Amazon. What is not here comes first. */
    private static final List<Kind> ORDER =
            List.of(Kind.EXTRACT_LOG_MESSAGES, Kind.CALL_FUNCTION, Kind.EXTRACT_KEYS, Kind.APPEND_DELIMITER);

    private DeliveryTargets() {}

    /**
     * What a delivery does with records.
     *
     * @param arn name of a delivery in AWS' APIs
     * @param accessKey of a delivery's endpoint; empty: it has none
     * @throws IllegalArgumentException when this version does not know how, or the access key cannot be opened
     */
    public static Target of(Delivery delivery, Function<Delivery, String> arn, Function<Delivery, String> accessKey) {
        Destination destination = Destinations.find(delivery.getSpec())
                .filter(Destination.class::isInstance)
                .map(Destination.class::cast)
                .orElseThrow(() -> new IllegalArgumentException(
                        "this server's version does not support the destination; upgrade the server"));
        String name = arn.apply(delivery);
        return new Target(
                        delivery.getName(),
                        delivery.getId(),
                        name,
                        steps(delivery.getSpec()),
                        destination.route(delivery, name, accessKey.apply(delivery)))
                .withSchemaName(delivery.getSpec().getSchemaName());
    }

    private static List<RecordStep> steps(DeliverySpec spec) {
        return spec.getProcessorsList().stream()
                .filter(processor -> !processor.getDisabled())
                .map(processor -> step(processor, spec.getFirehoseLayout()))
                .sorted(Comparator.comparing(step -> ORDER.indexOf(step.kind())))
                .toList();
    }

    private static RecordStep step(RecordProcessor processor, boolean firehoseLayout) {
        String delimiter = processor.getDelimiter().toString(StandardCharsets.ISO_8859_1);
        return switch (processor.getStep()) {
            case APPEND_DELIMITER -> new RecordStep(Kind.APPEND_DELIMITER, delimiter.isEmpty() ? "\n" : delimiter);
            case SPLIT_JSON -> new RecordStep(Kind.SPLIT_JSON, "");
            case SPLIT_DELIMITED -> new RecordStep(Kind.SPLIT_DELIMITED, delimiter);
            case DECOMPRESS_GZIP -> new RecordStep(Kind.DECOMPRESS_GZIP, "");
            case EXTRACT_LOG_MESSAGES -> new RecordStep(Kind.EXTRACT_LOG_MESSAGES, "");
            case CALL_FUNCTION ->
                processor.hasRetries()
                        ? RecordStep.function(
                                processor.getFunction(), processor.getRetries(), processor.getBatchBytes())
                        : RecordStep.function(processor.getFunction(), processor.getBatchBytes());
            case EXTRACT_KEYS ->
                firehoseLayout ? RecordStep.keys(processor.getQuery()) : RecordStep.legacyKeys(processor.getQuery());
            case RECORD_STEP_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "this server's version does not support the processor; upgrade the server");
        };
    }

    /** LATEST counts from the delivery's creation: until its destination was checked, records have come in already. */
    static StartPosition start(Delivery delivery) {
        return switch (delivery.getSpec().getStart().getType()) {
            case TRIM_HORIZON -> StartPosition.trimHorizon();
            case AT_TIMESTAMP ->
                StartPosition.at(
                        Instant.ofEpochMilli(delivery.getSpec().getStart().getTimestampMillis()));
            default -> StartPosition.at(Instant.ofEpochMilli(delivery.getCreatedMillis()));
        };
    }
}

package io.millrace.controller.delivery;

import static io.millrace.common.delivery.FieldChecks.between;
import static io.millrace.common.delivery.FieldChecks.checkLength;
import static io.millrace.common.delivery.FieldChecks.invalid;
import static io.millrace.common.delivery.FieldChecks.matching;

import io.millrace.common.delivery.BucketChecks;
import io.millrace.common.delivery.Decodings;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.DestinationRules;
import io.millrace.common.delivery.Destinations;
import io.millrace.common.delivery.EndpointChecks;
import io.millrace.common.delivery.EndpointKeys;
import io.millrace.common.delivery.EndpointUrls;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.common.delivery.RetryLimits;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.controller.stream.AdminCommands;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.CreateStreamRequest;
import io.millrace.proto.api.v1.Decoding;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.EnvelopeKind;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.RecordProcessor;
import io.millrace.proto.api.v1.RecordStep;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StreamMode;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import io.millrace.proto.storage.v1.CreateStreamCommand;
import io.millrace.proto.storage.v1.DefinitionState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.PutDefinitionCommand;
import io.millrace.query.Query;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Requests about deliveries, checked and as commands. What a request leaves out gets its usual value here, so that answers show it. */
public final class DeliveryRequests {

    private static final int MAX_THROUGHPUT = 100;
    private static final int MAX_PROCESSORS = 10;
    private static final int MAX_DELIMITER = 128;
    private static final Pattern FUNCTION = Pattern.compile("[a-zA-Z0-9_:$.-]{1,512}");
    private static final Pattern QUERY = Pattern.compile("(?s)(?!\\s*$).{1,1024}");
    private static final int MAX_FUNCTION_RETRIES = 300;
    private static final int DEFAULT_BATCH = 1 << 20;
    private static final int MIN_BATCH = 200 << 10;
    private static final int MAX_BATCH = 3 << 20;

    private DeliveryRequests() {}

    /**
     * The command that creates a delivery.
     *
     * @param id drawn for the new delivery
     * @param cluster its feature level decides how the limits on retries are stored
     */
    static PutDefinitionCommand create(
            CreateDeliveryRequest request, String id, EndpointKeys keys, ClusterInfo cluster) {
        matching(LifeCycle.NAME, "name", request.getName());
        DeliverySpec given = storable(request.getSpec())
                .setFirehoseLayout(true)
                .setTypedTables(request.getSpec().hasDecoding()
                        || Destinations.find(request.getSpec())
                                .filter(DestinationRules::isTable)
                                .isPresent())
                .setExactColumns(request.getSpec().hasDecoding())
                .setKeepsNanoseconds(
                        request.getSpec().hasDecoding() && cluster.allows(FeatureLevels.NANOSECOND_COLUMNS))
                .build();
        DeliverySpec spec = checked(request.getName(), given, cluster);
        checkQueries(spec, DeliverySpec.getDefaultInstance());
        PutDefinitionCommand.Builder command = put(
                        request.getName(), keys.sealed(id, spec, DeliverySpec.getDefaultInstance()))
                .setId(id)
                .putAllTags(AdminCommands.tags(request.getTagsMap()));
        if (spec.getDeliveryStream().getDirectPut()) {
            command.setOwnStream(ownStream(spec));
        }
        return command.build();
    }

    /** Without the members that only servers may set. */
    private static DeliverySpec.Builder storable(DeliverySpec given) {
        DeliverySpec.Builder spec = given.toBuilder();
        if (given.getDeliveryStream().getDraining()) {
            spec.getDeliveryStreamBuilder().clearDraining();
        }
        if (EndpointKeys.hasSealedUrl(given)) {
            spec.getHttpBuilder().clearSealedUrl();
        }
        return spec;
    }

    private static CreateStreamCommand ownStream(DeliverySpec spec) {
        int expected = spec.getDeliveryStream().getThroughputMibps();
        return AdminCommands.createStream(CreateStreamRequest.newBuilder()
                        .setStreamName(spec.getStreamName())
                        .setMode(StreamMode.ON_DEMAND)
                        .setShardCount(expected)
                        .build())
                .getCreateStream();
    }

    /** @param present the delivery as the leading controller knows it */
    static PutDefinitionCommand update(
            UpdateDeliveryRequest request, DefinitionState present, EndpointKeys keys, ClusterInfo cluster) {

        if (request.getVersion() == 0) {
            throw invalid("version", 0, "be the version that was last read");
        }
        DeliverySpec stored = Deliveries.spec(present.getSpec());
        DeliverySpec before = keys.withUrl(present.getId(), stored);
        if (EndpointKeys.hasSealedUrl(before) && EndpointUrls.hasHiddenParts(request.getSpec())) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The update cannot keep what is hidden, because " + EndpointKeys.UNKNOWN_KEY + ".");
        }
        DeliverySpec spec = checked(
                request.getName(),
                storable(EndpointUrls.restored(request.getSpec(), before))
                        .setFirehoseLayout(before.getFirehoseLayout())
                        .setTypedTables(before.getTypedTables())
                        .setExactColumns(before.getExactColumns())
                        .setKeepsNanoseconds(before.getKeepsNanoseconds())
                        .build(),
                cluster);
        checkQueries(spec, before);
        if (!spec.getStart().equals(before.getStart())) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "Delivery " + request.getName()
                            + " has already started, so its starting position cannot be changed. Create another"
                            + " delivery to deliver records again.");
        }
        if (spec.hasDeliveryStream() != before.hasDeliveryStream()
                || spec.getDeliveryStream().getDirectPut()
                        != before.getDeliveryStream().getDirectPut()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT, "The source of delivery " + request.getName() + " cannot be changed.");
        }
        if (!destination(spec).equals(destination(before))) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "Delivery " + request.getName() + " goes to "
                            + destination(before).description()
                            + ", and that cannot be changed. Create another delivery.");
        }
        DeliverySpec sealed = keys.sealed(present.getId(), spec, stored);
        return put(request.getName(), Deliveries.isDraining(present) ? draining(sealed) : sealed)
                .setSeenVersion(request.getVersion())
                .build();
    }

    /** The command after which a delivery accepts no more records, and delivers those that it has without waiting for more. */
    static PutDefinitionCommand drain(DefinitionState present) {
        return put(present.getName(), draining(Deliveries.spec(present.getSpec())))
                .setSeenVersion(present.getVersion())
                .build();
    }

    private static DeliverySpec draining(DeliverySpec stored) {
        DeliverySpec.Builder spec = stored.toBuilder();
        spec.getDeliveryStreamBuilder().setDraining(true);
        if (spec.hasHttp()) {
            spec.getHttpBuilder().setFreshnessSeconds(0);
        } else {
            spec.getObjectBuilder().setFreshnessSeconds(0);
        }
        return spec.build();
    }

    private static DestinationRules destination(DeliverySpec spec) {
        List<String> kinds = Destinations.claiming(spec).stream()
                .map(DestinationRules::description)
                .toList();
        if (kinds.size() > 1) {
            throw invalid("destination", String.join(" and ", kinds), "be of one kind");
        }
        return Destinations.find(spec)
                .orElseThrow(() -> invalid(
                        "destination", spec.getDestinationCase(), "be an object destination or an HTTP endpoint"));
    }

    private static PutDefinitionCommand.Builder put(String name, DeliverySpec spec) {
        return PutDefinitionCommand.newBuilder()
                .setKind(Deliveries.KIND)
                .setName(name)
                .setSpec(spec.toByteString())
                .setStreamName(spec.getStreamName());
    }

    /** Writes out the default message of a delivery, so that nothing that later happens to its subject can change it. */
    static PutDefinitionCommand pinMessage(ReportDeliveryRequest request, DefinitionState present) {
        Decodings.check(Decoding.newBuilder().setMessage(request.getMessage()).build());
        DeliverySpec.Builder spec = Deliveries.spec(present.getSpec()).toBuilder();
        if (present.getId().equals(request.getId())
                && present.getVersion() == request.getVersion()
                && spec.hasDecoding()
                && spec.getDecoding().getMessage().isEmpty()) {
            spec.getDecodingBuilder().setMessage(request.getMessage());
        }
        return put(present.getName(), spec.build())
                .setId(present.getId())
                .setSeenVersion(present.getVersion())
                .setResealed(true)
                .build();
    }

    static MetadataEntry report(ReportDeliveryRequest request, LifeCycle cycle) {
        if (request.getStatus() != DeliveryStatus.DELIVERY_ACTIVE
                && request.getStatus() != DeliveryStatus.DELIVERY_FAILED) {
            throw invalid("status", request.getStatus(), "be DELIVERY_ACTIVE or DELIVERY_FAILED");
        }
        if (request.getReason().length() > Deliveries.MAX_REASON) {
            throw invalid("reason", request.getReason(), "have length less than or equal to " + Deliveries.MAX_REASON);
        }
        if (request.getId().isEmpty() || request.getVersion() == 0) {
            throw invalid("id", request.getId(), "be the ID of the reported delivery, together with its version");
        }
        boolean failed = request.getStatus() == DeliveryStatus.DELIVERY_FAILED;
        return cycle.report(
                request.getName(),
                request.getId(),
                request.getVersion(),
                failed,
                request.getReason(),
                request.getFromCheck());
    }

    private static DeliverySpec checked(String name, DeliverySpec given, ClusterInfo cluster) {
        DeliverySpec spec = checkedAlone(name, given);
        if (given.getHttp().getIceberg().getKeyColumnsCount() > 0) {
            cluster.require(FeatureLevels.ICEBERG_DELETES, "a primary key for an Iceberg table");
        }
        return RetryLimits.stored(spec, cluster);
    }

    /** Makes the checks that need no cluster, and returns the specification with its defaults. */
    public static DeliverySpec checkedAlone(String name, DeliverySpec given) {
        DeliverySpec spec = given;
        if (given.getDeliveryStream().getDirectPut()) {
            String own = Deliveries.ownStream(name);
            if (!given.getStreamName().isEmpty() && !given.getStreamName().equals(own)) {
                throw invalid("stream_name", given.getStreamName(), "be empty when records are put into the delivery");
            }
            spec = given.toBuilder().setStreamName(own).build();
        }
        if (spec.getStreamName().isEmpty()) {
            throw invalid("stream_name", "", "be the name of a stream");
        }
        StartType start = spec.getStart().getType();
        if (start != StartType.TRIM_HORIZON && start != StartType.LATEST && start != StartType.AT_TIMESTAMP) {
            throw invalid("start", start, "be TRIM_HORIZON, LATEST or AT_TIMESTAMP");
        }
        if (spec.getFormat() == RecordFormat.RECORD_FORMAT_UNSPECIFIED
                || spec.getFormat() == RecordFormat.UNRECOGNIZED) {
            throw invalid(
                    "format",
                    spec.getFormat(),
                    "be FORMAT_JSON, FORMAT_TEXT, FORMAT_BYTES, FORMAT_PARQUET or FORMAT_ORC");
        }
        DestinationRules destination = destination(spec);
        if (spec.hasBackup()
                && !(destination.allowsBackup(spec) && spec.getBackup().hasNames())) {
            throw invalid(
                    "backup",
                    "",
                    destination.allowsBackup(spec) ? "have names" : "not be set for " + destination.description());
        }
        if (spec.hasOrc() && spec.getFormat() != RecordFormat.FORMAT_ORC) {
            throw invalid("orc", spec.getFormat(), "be set only for FORMAT_ORC");
        }
        checkSchema(spec, destination);
        checkDecoding(spec);
        checkEnvelope(spec, destination);
        checkProcessors(spec.getProcessorsList());
        checkProcessors(spec.getDeliveryStream().getIdleProcessorsList());
        checkLogMessages(spec);
        checkKeys(spec);
        spec = spec.toBuilder()
                .clearProcessors()
                .addAllProcessors(usual(spec.getProcessorsList()))
                .build();
        between("throughput_mibps", spec.getDeliveryStream().getThroughputMibps(), MAX_THROUGHPUT);
        between(
                "partition_retry_seconds",
                spec.getDeliveryStream().getPartitionRetrySeconds(),
                EndpointChecks.MAX_RETRIES);
        checkLength("role_arn", spec.getRoleArn());
        checkLength("backup.role_arn", spec.getBackup().getRoleArn());
        checkLength("backup.logging_configuration", spec.getBackup().getLoggingConfiguration());
        checkLength("format_conversion", spec.getDeliveryStream().getFormatConversion());
        checkLength("source_role_arn", spec.getDeliveryStream().getSourceRoleArn());
        checkLength("logging_configuration", spec.getLoggingConfiguration());
        if (spec.hasBackup()) {
            spec = spec.toBuilder()
                    .setBackup(BucketChecks.checked(name, spec.getBackup()))
                    .build();
        }
        return destination.checked(name, spec);
    }

    private static void checkDecoding(DeliverySpec spec) {
        if (!spec.hasDecoding()) {
            return;
        }
        Decodings.check(spec.getDecoding());
        if (spec.getProcessorsList().stream().anyMatch(it -> it.getStep() == RecordStep.DECOMPRESS_GZIP)) {
            throw invalid("processors", RecordStep.DECOMPRESS_GZIP, "not decompress records that are decoded to JSON");
        }
    }

    private static void checkEnvelope(DeliverySpec spec, DestinationRules destination) {
        if (spec.getEnvelope() == EnvelopeKind.ENVELOPE_AUTO) {
            return;
        }
        if (spec.getEnvelope() == EnvelopeKind.UNRECOGNIZED) {
            throw invalid("envelope", spec.getEnvelopeValue(), "be a value that this version supports");
        }
        if (spec.getSchemaName().isEmpty() && !destination.isTable()) {
            throw invalid(
                    "envelope",
                    spec.getEnvelope(),
                    "be set only for FORMAT_PARQUET, FORMAT_ORC and tables, not for " + spec.getFormat() + " to "
                            + destination.description());
        }
    }

    private static void checkSchema(DeliverySpec spec, DestinationRules destination) {
        boolean isColumnar = Deliveries.isColumnar(spec.getFormat());
        boolean needsSchema = destination.needsSchema(spec);
        if (needsSchema == spec.getSchemaName().isEmpty()) {
            throw invalid(
                    "schema_name",
                    spec.getSchemaName(),
                    needsSchema
                            ? "be the name of a schema for "
                                    + (isColumnar ? spec.getFormat().name() : destination.description())
                            : "be empty for " + spec.getFormat() + " to " + destination.description());
        }
        ObjectCompression compression = spec.getObject().getCompression();
        if (isColumnar
                && (compression == ObjectCompression.COMPRESSION_ZIP
                        || compression == ObjectCompression.COMPRESSION_HADOOP_SNAPPY)) {
            throw invalid(
                    "compression",
                    compression,
                    "be COMPRESSION_NONE, COMPRESSION_GZIP, COMPRESSION_ZSTD or COMPRESSION_SNAPPY for "
                            + spec.getFormat());
        }
    }

    /** With the usual values. */
    private static List<RecordProcessor> usual(List<RecordProcessor> processors) {
        return processors.stream()
                .map(it -> it.getStep() != RecordStep.CALL_FUNCTION
                        ? it
                        : it.toBuilder()
                                .setBatchBytes(it.getBatchBytes() == 0 ? DEFAULT_BATCH : it.getBatchBytes())
                                .build())
                .toList();
    }

    private static void checkProcessor(RecordProcessor processor) {
        if (processor.getDisabled() && processor.getStep() != RecordStep.EXTRACT_LOG_MESSAGES) {
            throw invalid("processors.disabled", true, "be false except for EXTRACT_LOG_MESSAGES");
        }
        if (processor.getStep() == RecordStep.CALL_FUNCTION) {
            matching(FUNCTION, "processors.function", processor.getFunction());
            between("processors.retries", processor.getRetries(), MAX_FUNCTION_RETRIES);
            between("processors.interval_seconds", processor.getIntervalSeconds(), BucketChecks.MAX_FRESHNESS);
            checkLength("processors.role_arn", processor.getRoleArn());
            int bytes = processor.getBatchBytes();
            if (bytes != 0 && (bytes < MIN_BATCH || bytes > MAX_BATCH)) {
                throw invalid("processors.batch_bytes", bytes, "be from " + MIN_BATCH + " to " + MAX_BATCH);
            }
        }
        if (processor.getStep() == RecordStep.EXTRACT_KEYS) {
            matching(QUERY, "processors.query", processor.getQuery());
        }
    }

    /** One that stays as it was passes: an earlier version checked less, and its delivery can still be changed. */
    private static void checkQueries(DeliverySpec spec, DeliverySpec before) {
        for (RecordProcessor processor : spec.getProcessorsList()) {
            if (processor.getStep() == RecordStep.EXTRACT_KEYS
                    && !before.getProcessorsList().contains(processor)) {
                try {
                    var unused = Query.parse(processor.getQuery());
                } catch (IllegalArgumentException e) {
                    throw new MillraceException(ErrorCode.INVALID_ARGUMENT, e.getMessage() + ".", e);
                }
            }
        }
    }

    private static void checkLogMessages(DeliverySpec spec) {
        List<RecordStep> steps = spec.getProcessorsList().stream()
                .filter(it -> !it.getDisabled())
                .map(RecordProcessor::getStep)
                .toList();
        int count = Collections.frequency(steps, RecordStep.EXTRACT_LOG_MESSAGES);
        if (count > 1) {
            throw invalid("processors", RecordStep.EXTRACT_LOG_MESSAGES, "appear only once");
        }
        if (count == 1 && !steps.contains(RecordStep.DECOMPRESS_GZIP)) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "CloudWatchLogProcessing reads decompressed records; add the processor Decompression.");
        }
    }

    /** A prefix with partition keys that nobody finds would make every record undeliverable. */
    private static void checkKeys(DeliverySpec spec) {
        String prefix = spec.getObject().getNames().getPrefix();
        for (Map.Entry<String, RecordStep> source : Map.of(
                        FirehosePrefix.FROM_QUERY, RecordStep.EXTRACT_KEYS,
                        FirehosePrefix.FROM_FUNCTION, RecordStep.CALL_FUNCTION)
                .entrySet()) {
            List<RecordProcessor> finders = spec.getProcessorsList().stream()
                    .filter(it -> it.getStep() == source.getValue())
                    .toList();
            if (finders.size() > 1) {
                throw invalid("processors", source.getValue(), "appear only once");
            }
            if (FirehosePrefix.hasKeys(prefix, source.getKey()) && finders.isEmpty()) {
                throw new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "Prefix has !{" + source.getKey() + ":...}, and no processor extracts that key; add "
                                + (source.getValue() == RecordStep.EXTRACT_KEYS ? "MetadataExtraction" : "Lambda")
                                + ".");
            }
        }
        String others = spec.getHttp().getFailed().getNames().getPrefix()
                + spec.getBackup().getNames().getPrefix();
        if (FirehosePrefix.hasKeys(others, FirehosePrefix.FROM_QUERY)
                || FirehosePrefix.hasKeys(others, FirehosePrefix.FROM_FUNCTION)) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT, "Only the Prefix of a delivery to a bucket can have partition keys.");
        }
    }

    private static void checkProcessors(List<RecordProcessor> processors) {
        if (processors.size() > MAX_PROCESSORS) {
            throw invalid("processors", processors.size(), "have at most " + MAX_PROCESSORS + " elements");
        }
        for (RecordProcessor processor : processors) {
            checkProcessor(processor);
            boolean needsDelimiter = processor.getStep() == RecordStep.SPLIT_DELIMITED;
            if (processor.getStep() == RecordStep.RECORD_STEP_UNSPECIFIED
                    || processor.getStep() == RecordStep.UNRECOGNIZED) {
                throw invalid("processors.step", processor.getStepValue(), "be a step that this version supports");
            }
            if (processor.getDelimiter().size() > MAX_DELIMITER
                    || (needsDelimiter && processor.getDelimiter().isEmpty())) {
                throw invalid(
                        "processors.delimiter",
                        processor.getDelimiter().size() + " bytes",
                        "have 1 to " + MAX_DELIMITER + " bytes");
            }
        }
    }
}

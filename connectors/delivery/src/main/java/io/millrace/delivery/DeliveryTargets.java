package io.millrace.delivery;

import io.millrace.client.StartPosition;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.common.delivery.KeyTemplate;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.format.RecordStep;
import io.millrace.delivery.format.RecordStep.Kind;
import io.millrace.delivery.http.BulkCalls;
import io.millrace.delivery.http.Endpoint;
import io.millrace.delivery.name.ChannelNames;
import io.millrace.delivery.name.DeliveryStreamNames;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.delivery.name.SearchIndex;
import io.millrace.delivery.name.SearchIndex.Rotation;
import io.millrace.delivery.parquet.ParquetFile;
import io.millrace.delivery.shard.Backup;
import io.millrace.delivery.shard.Target;
import io.millrace.delivery.sink.Sink;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordProcessor;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Reads what users define. */
final class DeliveryTargets {

    /** Dead letters of deliveries that name no place for them: what is not delivered must not be lost either. */
    private static final String DEAD_LETTERS = "kinesis-channel-errors/!{channel-name}";

    /** In whatever order they are written, as at Amazon. What is not here comes first. */
    private static final List<Kind> ORDER = List.of(Kind.CALL_FUNCTION, Kind.EXTRACT_KEYS, Kind.APPEND_DELIMITER);

    private static final long MIB = 1 << 20;
    private static final int MAX_MIB = 128;

    private DeliveryTargets() {}

    /**
     * What a delivery does with records.
     *
     * @param arn name of a delivery in AWS' APIs
     * @param accessKey of a delivery's endpoint; empty: it has none
     * @throws IllegalArgumentException when this version does not know how, or the access key cannot be opened
     */
    static Target of(Delivery delivery, Function<Delivery, String> arn, Function<Delivery, String> accessKey) {
        return switch (delivery.getSpec().getDestinationCase()) {
            case OBJECT -> toBucket(delivery, arn.apply(delivery));
            case HTTP -> toEndpoint(delivery, arn.apply(delivery), accessKey.apply(delivery));
            case DESTINATION_NOT_SET ->
                throw new IllegalArgumentException("this server's version knows no such destination; update it");
        };
    }

    private static Target toEndpoint(Delivery delivery, String arn, String accessKey) {
        HttpDestination http = delivery.getSpec().getHttp();
        ObjectDestination failed = http.getFailed();
        String failure = http.hasIndex() ? FirehosePrefix.SEARCH_FAILED : FirehosePrefix.HTTP_ENDPOINT_FAILED;
        return new Target(
                delivery.getName(),
                delivery.getId(),
                arn,
                failed.getBucket(),
                names(delivery, failed, errors(failed, failure)),
                new Sink.Traits(failed.getExpectedBucketOwner(), failed.getStorageClass()),
                steps(delivery.getSpec()),
                http.hasIndex() ? RecordFormat.DOCUMENT : RecordFormat.REQUEST,
                compression(failed),
                Duration.ofSeconds(Math.max(1, http.getFreshnessSeconds())),
                MIB * http.getSizeMib(),
                Optional.of(endpoint(http, arn, accessKey)),
                http.hasIndex() ? Optional.of(index(http.getIndex())) : Optional.empty(),
                http.getAllRecords() ? Optional.of(backup(delivery, failed)) : Optional.empty(),
                Optional.empty());
    }

    private static Endpoint endpoint(HttpDestination http, String arn, String accessKey) {
        Map<String, String> attributes = new LinkedHashMap<>();
        http.getAttributesList().forEach(it -> attributes.put(it.getName(), it.getValue()));
        return new Endpoint(
                http.hasIndex() ? BulkCalls.url(http.getUrl()) : URI.create(http.getUrl()),
                http.hasIndex()
                        ? Endpoint.credentials(http.getIndex().getUser(), accessKey)
                        : Endpoint.headers(arn, accessKey, attributes),
                http.getGzip() ? Compression.GZIP : Compression.NONE,
                Duration.ofSeconds(http.getRetrySeconds()));
    }

    private static SearchIndex index(io.millrace.proto.api.v1.SearchIndex index) {
        return new SearchIndex(
                index.getName(),
                switch (index.getRotation()) {
                    case INDEX_ROTATION_NONE -> Rotation.NONE;
                    case INDEX_ROTATION_HOUR -> Rotation.HOUR;
                    case INDEX_ROTATION_DAY, INDEX_ROTATION_UNSPECIFIED -> Rotation.DAY;
                    case INDEX_ROTATION_WEEK -> Rotation.WEEK;
                    case INDEX_ROTATION_MONTH -> Rotation.MONTH;
                    case UNRECOGNIZED ->
                        throw new IllegalArgumentException(
                                "this server's version knows no such rotation of an index; update it");
                },
                index.getType(),
                !index.getWithoutIds());
    }

    /** It has records as they came in, also when those of the delivery become rows of a table. */
    private static Backup backup(Delivery delivery, ObjectDestination object) {
        DeliverySpec.Builder plain =
                delivery.getSpec().toBuilder().setFormat(io.millrace.proto.api.v1.RecordFormat.FORMAT_BYTES);
        return new Backup(
                object.getBucket(),
                names(
                        delivery.toBuilder().setSpec(plain).build(),
                        object,
                        FirehosePrefix.ofRecords(object.getNames().getPrefix())),
                compression(object));
    }

    private static Target toBucket(Delivery delivery, String arn) {
        DeliverySpec spec = delivery.getSpec();
        ObjectDestination object = spec.getObject();
        return new Target(
                delivery.getName(),
                delivery.getId(),
                arn,
                object.getBucket(),
                object.hasNames()
                        ? names(
                                delivery,
                                object,
                                FirehosePrefix.ofRecords(object.getNames().getPrefix(), spec.getFirehoseLayout()))
                        : channelNames(delivery, object),
                new Sink.Traits(object.getExpectedBucketOwner(), object.getStorageClass()),
                steps(spec),
                format(spec),
                compression(object),
                Duration.ofSeconds(Math.max(1, object.getFreshnessSeconds())),
                MIB * (object.getSizeMib() == 0 ? MAX_MIB : object.getSizeMib()),
                Optional.empty(),
                Optional.empty(),
                spec.hasBackup() ? Optional.of(backup(delivery, spec.getBackup())) : Optional.empty(),
                schema(delivery));
    }

    /** Of Parquet files; empty: other ones are written. */
    private static Optional<Schema> schema(Delivery delivery) {
        String name = delivery.getSpec().getSchemaName();
        if (!name.isEmpty() && !delivery.hasSchema()) {
            throw new IllegalArgumentException("there is no schema " + name + " any more; write it again with `millrace"
                    + " schema put " + name + " FILE`");
        }
        if (name.isEmpty()) {
            return Optional.empty();
        }
        Schema schema = Schema.parse(delivery.getSchema().getColumns());
        // The files of an earlier delivery have numbers of 64 bits, and readers expect the same types in all of them.
        return Optional.of(delivery.getSpec().getFirehoseLayout() ? schema : schema.widened());
    }

    /** A back-up has the records as they came in. */
    private static boolean isParquet(Delivery delivery, ObjectDestination object) {
        return delivery.getSpec().getFormat() == io.millrace.proto.api.v1.RecordFormat.FORMAT_PARQUET
                && object.equals(delivery.getSpec().getObject());
    }

    private static ObjectNames channelNames(Delivery delivery, ObjectDestination object) {
        return new ChannelNames(
                delivery.getName(),
                delivery.getId(),
                KeyTemplate.parse(object.getKeyTemplate()),
                deadLetters(object.getErrorPrefix()),
                isParquet(delivery, object)
                        ? ParquetFile.EXTENSION
                        : compression(object).extension(),
                isParquet(delivery, object) ? "" : compression(object).extension());
    }

    private static FirehosePrefix errors(ObjectDestination object, String type) {
        FirehoseNames names = object.getNames();
        return FirehosePrefix.ofErrors(names.getErrorOutputPrefix(), names.getPrefix(), type);
    }

    private static ObjectNames names(Delivery delivery, ObjectDestination object, FirehosePrefix records) {
        FirehoseNames names = object.getNames();
        boolean isParquet = isParquet(delivery, object);
        String usual = isParquet ? ParquetFile.EXTENSION : compression(object).extension();
        String extension = names.getFileExtension().isEmpty() ? usual : names.getFileExtension();
        return new DeliveryStreamNames(
                delivery.getName(),
                delivery.getId(),
                delivery.getVersion(),
                records,
                errors(object, isParquet ? FirehosePrefix.FORMAT_CONVERSION_FAILED : FirehosePrefix.PROCESSING_FAILED),
                FirehosePrefix.zone(names.getTimeZone()),
                extension,
                isParquet ? "" : extension);
    }

    private static List<RecordStep> steps(DeliverySpec spec) {
        return spec.getProcessorsList().stream()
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
            case CALL_FUNCTION ->
                RecordStep.function(processor.getFunction(), processor.getRetries(), processor.getBatchBytes());
            case EXTRACT_KEYS ->
                firehoseLayout ? RecordStep.keys(processor.getQuery()) : RecordStep.legacyKeys(processor.getQuery());
            case RECORD_STEP_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("this server's version knows no such processor; update it");
        };
    }

    private static KeyTemplate deadLetters(String prefix) {
        String folder = prefix.isEmpty() ? DEAD_LETTERS : prefix.replaceAll("/+$", "");
        return KeyTemplate.parse(folder + "/!{yyyy}/!{MM}/!{dd}/!{HH}/!{channel-name}!{extension}");
    }

    private static RecordFormat format(DeliverySpec spec) {
        return switch (spec.getFormat()) {
            case FORMAT_JSON, FORMAT_PARQUET -> RecordFormat.JSON;
            case FORMAT_TEXT -> RecordFormat.TEXT;
            case FORMAT_BYTES -> RecordFormat.BYTES;
            case RECORD_FORMAT_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException("this server's version knows no such format; update it");
        };
    }

    private static Compression compression(ObjectDestination object) {
        return switch (object.getCompression()) {
            case COMPRESSION_NONE -> Compression.NONE;
            case COMPRESSION_GZIP -> Compression.GZIP;
            case COMPRESSION_ZSTD -> Compression.ZSTD;
            case COMPRESSION_ZIP -> Compression.ZIP;
            case COMPRESSION_SNAPPY -> Compression.SNAPPY;
            case COMPRESSION_HADOOP_SNAPPY -> Compression.HADOOP_SNAPPY;
            case UNRECOGNIZED ->
                throw new IllegalArgumentException("this server's version knows no such compression; update it");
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

package io.millrace.gateway.operation.firehose;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.gateway.operation.AwsException;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.Failures;
import io.millrace.gateway.operation.backend.Input;
import io.millrace.gateway.operation.resource.StreamRef;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStreamOptions;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.RecordProcessor;
import io.millrace.proto.api.v1.StartType;
import io.millrace.proto.api.v1.StartingPosition;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** What callers ask of a delivery stream, as a delivery. Members have passed the service model. */
final class DeliveryStreamInputs {

    private static final String DIRECT_PUT = "DirectPut";
    private static final String KINESIS = "KinesisStreamAsSource";
    private static final String KINESIS_SOURCE = "KinesisStreamSourceConfiguration";
    private static final String S3 = "ExtendedS3Destination";
    private static final String HTTP = "HttpEndpointDestination";
    private static final String OPENSEARCH = "AmazonopensearchserviceDestination";
    private static final String ELASTICSEARCH = "ElasticsearchDestination";
    private static final String SPLUNK = "SplunkDestination";
    private static final String ICEBERG = "IcebergDestination";
    private static final String REDSHIFT = "RedshiftDestination";
    private static final String HINTS = "BufferingHints";
    private static final String PARTITIONS = "DynamicPartitioningConfiguration";
    static final int DEFAULT_RETRY_SECONDS = 300;
    private static final int DEFAULT_MIB = 5;
    private static final int DEFAULT_COLUMNAR_MIB = 128;
    private static final int DEFAULT_SECONDS = 300;

    private DeliveryStreamInputs() {}

    /**
     * CreateDeliveryStream's members as a specification.
     *
     * @throws AwsException InvalidArgumentException for what does not fit, or is not offered
     */
    static DeliverySpec created(Input input, RequestContext context) {

        DeliverySpec.Builder spec = source(input, context).setFormat(RecordFormat.FORMAT_BYTES);
        String kind = destination(input, "Configuration");
        Input destination = input.structure(kind + "Configuration");
        switch (kind) {
            case HTTP -> {
                spec.getHttpBuilder().setFailed(usualObjects());
                HttpEndpoints.apply(destination, "S3Configuration", spec);
            }
            case SPLUNK -> {
                spec.getHttpBuilder().setFailed(usualObjects());
                SplunkDestinations.apply(destination, "S3Configuration", spec);
            }
            case REDSHIFT -> {
                spec.getHttpBuilder().setFailed(usualObjects());
                RedshiftDestinations.apply(destination, "Configuration", spec);
            }
            case ICEBERG -> {
                spec.getHttpBuilder().setFailed(usualObjects());
                IcebergDestinations.apply(destination, spec);
            }
            case OPENSEARCH, ELASTICSEARCH -> {
                spec.getHttpBuilder()
                        .setFailed(usualObjects())
                        .getIndexBuilder()
                        .setElasticsearch(kind.equals(ELASTICSEARCH));
                SearchDestinations.apply(destination, "S3Configuration", spec);
            }
            default -> {
                spec.setObject(usualObjects());
                apply(destination, "S3BackupConfiguration", spec);
                if (Deliveries.isColumnar(spec.getFormat()) && !destination.has(HINTS)) {
                    spec.getObjectBuilder().setSizeMib(DEFAULT_COLUMNAR_MIB);
                }
            }
        }
        return spec.build();
    }

    private static ObjectDestination usualObjects() {
        return ObjectDestination.newBuilder()
                .setSizeMib(DEFAULT_MIB)
                .setFreshnessSeconds(DEFAULT_SECONDS)
                .setNames(FirehoseNames.getDefaultInstance())
                .build();
    }

    /**
     * The specification with the members of UpdateDestination in place of its own.
     *
     * @throws AwsException InvalidArgumentException for what does not fit, or is not offered
     */
    static DeliverySpec updated(DeliverySpec present, Input input) {
        DeliverySpec.Builder spec = present.toBuilder();
        String kind = destination(input, "Update");
        String own = kind(present);
        if (!kind.equals(own) && !(kind.equals("S3Destination") && own.equals(S3))) {
            throw Failures.invalid("The kind of a destination cannot be changed: specify " + own
                    + "Update, or create another delivery stream.");
        }
        Input destination = input.structure(kind + "Update");
        switch (own) {
            case HTTP -> HttpEndpoints.apply(destination, "S3Update", spec);
            case SPLUNK -> SplunkDestinations.apply(destination, "S3Update", spec);
            case REDSHIFT -> RedshiftDestinations.apply(destination, "Update", spec);
            case ICEBERG -> IcebergDestinations.apply(destination, spec);
            case OPENSEARCH, ELASTICSEARCH -> SearchDestinations.apply(destination, "S3Update", spec);
            default -> apply(destination, "S3BackupUpdate", spec);
        }
        return spec.build();
    }

    /** Beginning of the names of members about the destination. */
    static String kind(DeliverySpec spec) {
        if (!spec.hasHttp()) {
            return S3;
        }
        if (spec.getHttp().hasIceberg()) {
            return ICEBERG;
        }
        if (spec.getHttp().hasRedshift()) {
            return REDSHIFT;
        }
        if (spec.getHttp().hasSplunk()) {
            return SPLUNK;
        }
        if (!spec.getHttp().hasIndex()) {
            return HTTP;
        }
        return spec.getHttp().getIndex().getElasticsearch() ? ELASTICSEARCH : OPENSEARCH;
    }

    private static DeliverySpec.Builder source(Input input, RequestContext context) {
        String type = input.has("DeliveryStreamType") ? input.text("DeliveryStreamType") : DIRECT_PUT;
        boolean hasStream = input.has(KINESIS_SOURCE);
        if (type.equals(DIRECT_PUT) && !hasStream) {
            return DeliverySpec.newBuilder()
                    .setStart(StartingPosition.newBuilder().setType(StartType.TRIM_HORIZON))
                    .setDeliveryStream(DeliveryStreamOptions.newBuilder()
                            .setDirectPut(true)
                            .setThroughputMibps(input.structure("DirectPutSourceConfiguration")
                                    .number("ThroughputHintInMBs", 0)));
        }
        if (type.equals(KINESIS) && hasStream) {
            Input source = input.structure(KINESIS_SOURCE);
            return DeliverySpec.newBuilder()
                    .setStreamName(StreamRef.parse(source.text("KinesisStreamARN"), context)
                            .name())
                    .setStart(StartingPosition.newBuilder().setType(StartType.LATEST))
                    .setDeliveryStream(DeliveryStreamOptions.newBuilder().setSourceRoleArn(source.text("RoleARN")));
        }
        throw Failures.invalid(
                type.equals(DIRECT_PUT) || type.equals(KINESIS)
                        ? KINESIS_SOURCE + " is required with DeliveryStreamType " + KINESIS
                                + ", and is not allowed otherwise."
                        : "DeliveryStreamType " + type + " is not supported: use " + DIRECT_PUT + " or " + KINESIS
                                + ".");
    }

    /** The one destination of a call: the beginning of its member's name. */
    private static String destination(Input input, String end) {
        List<String> offered = List.of(S3, "S3Destination", HTTP, SPLUNK, ICEBERG, REDSHIFT, OPENSEARCH, ELASTICSEARCH);
        List<String> given = Stream.concat(
                        offered.stream(), Stream.of("AmazonOpenSearchServerlessDestination", "SnowflakeDestination"))
                .filter(kind -> input.has(kind + end))
                .toList();
        String advice = String.join(end + ", ", S3, HTTP, SPLUNK, ICEBERG, REDSHIFT, OPENSEARCH) + end + " or "
                + ELASTICSEARCH + end;
        given.stream().filter(kind -> !offered.contains(kind)).findFirst().ifPresent(kind -> {
            throw Failures.invalid(kind + end + " is not supported: this version of Millrace delivers to buckets, HTTP"
                    + " endpoints, Splunk, Iceberg tables, Redshift, OpenSearch and Elasticsearch. Use " + advice
                    + ".");
        });
        if (given.size() != 1) {
            throw Failures.invalid("Exactly one destination " + end.toLowerCase(Locale.ROOT)
                    + " is supported for a Firehose; these are " + given.size() + ". Provide " + advice + ".");
        }
        return given.get(0);
    }

    /** Puts the members that are given into a specification. */
    private static void apply(Input s3, String backup, DeliverySpec.Builder spec) {
        applyObjects(s3, spec, spec.getObjectBuilder());
        applyProcessing(s3, spec);
        FormatConversion.apply(s3, spec);
        applyBackup(s3, backup, spec);
        if (s3.has(PARTITIONS)) {
            Input partitions = s3.structure(PARTITIONS);
            spec.getDeliveryStreamBuilder()
                    .setPartitions(partitions.flag("Enabled"))
                    .setPartitionRetrySeconds(
                            partitions.structure("RetryOptions").number("DurationInSeconds", DEFAULT_RETRY_SECONDS));
        }
        String prefix = spec.getObject().getNames().getPrefix();
        boolean hasKeys = FirehosePrefix.hasKeys(prefix, FirehosePrefix.FROM_QUERY)
                || FirehosePrefix.hasKeys(prefix, FirehosePrefix.FROM_FUNCTION);
        if (hasKeys != spec.getDeliveryStream().getPartitions()) {
            throw Failures.invalid(PARTITIONS + " Enabled is required with a Prefix with partition keys, such as"
                    + " !{partitionKeyFromQuery:customer}, and is not allowed otherwise.");
        }
    }

    static void applyBackup(Input s3, String member, DeliverySpec.Builder spec) {
        boolean isOn = s3.has("S3BackupMode") ? s3.text("S3BackupMode").equals("Enabled") : spec.hasBackup();
        if (!isOn) {
            spec.clearBackup();
            return;
        }
        if (!spec.hasBackup() && !s3.has(member)) {
            throw Failures.invalid("S3BackupMode Enabled needs " + member + ", the bucket for the original records.");
        }
        if (!spec.hasBackup()) {
            spec.setBackup(usualObjects());
            spec.getBackupBuilder()
                    .getNamesBuilder()
                    .setAmazonCompression(spec.getObject().getNames().getAmazonCompression()
                            || spec.getHttp().getFailed().getNames().getAmazonCompression());
        }
        ObjectDestination.Builder backup = spec.getBackupBuilder();
        DeliverySpec.Builder own = DeliverySpec.newBuilder()
                .setRoleArn(backup.getRoleArn())
                .setLoggingConfiguration(backup.getLoggingConfiguration());
        applyObjects(s3.structure(member), own, backup);
        backup.setRoleArn(own.getRoleArn()).setLoggingConfiguration(own.getLoggingConfiguration());
    }

    /** The members of every S3 destination. */
    static void applyObjects(Input s3, DeliverySpec.Builder spec, ObjectDestination.Builder object) {
        if (s3.structure("EncryptionConfiguration").has("KMSEncryptionConfig")) {
            throw Failures.invalid("KMSEncryptionConfig is not supported: set the encryption of the bucket itself.");
        }
        FirehoseNames.Builder names = object.getNamesBuilder();
        if (s3.has("RoleARN")) {
            spec.setRoleArn(s3.text("RoleARN"));
        }
        if (s3.has("BucketARN")) {
            String arn = s3.text("BucketARN");
            object.setBucket(arn.substring(arn.lastIndexOf(':') + 1));
        }
        if (s3.has("Prefix")) {
            names.setPrefix(s3.text("Prefix"));
        }
        if (s3.has("ErrorOutputPrefix")) {
            names.setErrorOutputPrefix(s3.text("ErrorOutputPrefix"));
        }
        if (s3.has("FileExtension")) {
            names.setFileExtension(s3.text("FileExtension"));
        }
        if (s3.has("CustomTimeZone")) {
            names.setTimeZone(s3.text("CustomTimeZone"));
        }
        if (s3.has("CompressionFormat")) {
            object.setCompression(compression(s3.text("CompressionFormat")));
        }
        if (s3.has("CloudWatchLoggingOptions")) {
            spec.setLoggingConfiguration(
                    s3.tree().get("CloudWatchLoggingOptions").toString());
        }
        hints(s3)
                .ifPresent(hints -> object.setSizeMib(hints.number("SizeInMBs", 0))
                        .setFreshnessSeconds(hints.number("IntervalInSeconds", 0)));
    }

    /** Size and time, if they are given. */
    static Optional<Input> hints(Input destination) {
        Input hints = destination.structure(HINTS);
        if (hints.has("SizeInMBs") != hints.has("IntervalInSeconds")) {
            throw Failures.invalid(HINTS + " needs both SizeInMBs and IntervalInSeconds, or neither.");
        }
        return hints.has("SizeInMBs") ? Optional.of(hints) : Optional.empty();
    }

    static void applyProcessing(Input destination, DeliverySpec.Builder spec) {
        if (destination.has("ProcessingConfiguration")) {
            Input processing = destination.structure("ProcessingConfiguration");
            List<RecordProcessor> processors = processing.structures("Processors").stream()
                    .map(Processors::read)
                    .toList();
            spec.clearProcessors();
            spec.getDeliveryStreamBuilder().clearIdleProcessors();
            if (processing.flag("Enabled")) {
                spec.addAllProcessors(processors);
            } else {
                spec.getDeliveryStreamBuilder().addAllIdleProcessors(processors);
            }
        }
    }

    private static ObjectCompression compression(String format) {
        return switch (format) {
            case "GZIP" -> ObjectCompression.COMPRESSION_GZIP;
            case "ZIP" -> ObjectCompression.COMPRESSION_ZIP;
            case "Snappy" -> ObjectCompression.COMPRESSION_SNAPPY;
            case "HADOOP_SNAPPY" -> ObjectCompression.COMPRESSION_HADOOP_SNAPPY;
            default -> ObjectCompression.COMPRESSION_NONE;
        };
    }
}

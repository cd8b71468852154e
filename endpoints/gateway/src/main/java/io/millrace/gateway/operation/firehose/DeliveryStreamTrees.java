package io.millrace.gateway.operation.firehose;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.common.delivery.Deliveries;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.JsonText;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.resource.StreamRef;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.DeliveryStreamOptions;
import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordProcessor;
import java.util.List;

/** Deliveries in the words of the Firehose API. */
final class DeliveryStreamTrees {

    /** There is one. */
    static final String DESTINATION_ID = "destinationId-000000000001";

    static final String NO_LOGGING = "{\"Enabled\":false}";

    private DeliveryStreamTrees() {}

    /** DeliveryStreamDescription, as the only member of an answer. */
    static ObjectNode described(Delivery delivery, RequestContext context) {
        ObjectNode output = NamedOperation.output();
        ObjectNode tree = output.putObject("DeliveryStreamDescription")
                .put("DeliveryStreamName", delivery.getName())
                .put("DeliveryStreamARN", new DeliveryStreamRef(delivery.getName()).arn(context))
                .put("DeliveryStreamStatus", status(delivery.getStatus()));
        if (!reason(delivery).isEmpty()) {
            tree.putObject("FailureDescription").put("Type", "UNKNOWN_ERROR").put("Details", reason(delivery));
        }
        DeliveryStreamEncryption.describe(delivery.getEncryptionKeyId(), tree);
        tree.put("DeliveryStreamType", type(delivery))
                .put("VersionId", Long.toString(delivery.getVersion()))
                .put("CreateTimestamp", delivery.getCreatedMillis())
                .put("LastUpdateTimestamp", delivery.getUpdatedMillis());
        source(tree, delivery, context);
        ObjectNode destination = tree.putArray("Destinations").addObject().put("DestinationId", DESTINATION_ID);
        if (delivery.getSpec().hasHttp()) {
            destination.set(DeliveryStreamInputs.kind(delivery.getSpec()) + "Description", remote(delivery.getSpec()));
        } else {
            // Older clients read the first.
            ObjectDestination object = delivery.getSpec().getObject();
            destination.set("S3DestinationDescription", s3(delivery.getSpec(), object));
            destination.set("ExtendedS3DestinationDescription", extendedS3(delivery.getSpec(), object));
        }
        tree.put("HasMoreDestinations", false);
        return output;
    }

    private static ObjectNode remote(DeliverySpec spec) {
        if (spec.getHttp().hasIceberg()) {
            return IcebergDestinations.tree(spec);
        }
        if (spec.getHttp().hasRedshift()) {
            return RedshiftDestinations.tree(spec);
        }
        if (spec.getHttp().hasSplunk()) {
            return SplunkDestinations.tree(spec);
        }
        return spec.getHttp().hasIndex() ? SearchDestinations.tree(spec) : HttpEndpoints.tree(spec);
    }

    static String type(Delivery delivery) {
        return delivery.getSpec().getDeliveryStream().getDirectPut() ? "DirectPut" : "KinesisStreamAsSource";
    }

    /** While a change is being checked, records are taken as before. */
    private static String status(DeliveryStatus status) {
        return switch (status) {
            case DELIVERY_CREATING -> "CREATING";
            case DELIVERY_ACTIVE, DELIVERY_UPDATING, DELIVERY_PAUSED -> "ACTIVE";
            case DELIVERY_DELETING -> "DELETING";
            case DELIVERY_FAILED, DELIVERY_STATUS_UNSPECIFIED, UNRECOGNIZED -> "CREATING_FAILED";
        };
    }

    private static String reason(Delivery delivery) {
        return delivery.getStatus() == DeliveryStatus.DELIVERY_PAUSED
                ? "It is paused; `millrace delivery resume " + delivery.getName() + "` lets it go on."
                : delivery.getStatusReason();
    }

    private static void source(ObjectNode tree, Delivery delivery, RequestContext context) {
        DeliveryStreamOptions options = delivery.getSpec().getDeliveryStream();
        if (!options.getDirectPut()) {
            tree.putObject("Source")
                    .putObject("KinesisStreamSourceDescription")
                    .put("KinesisStreamARN", new StreamRef(delivery.getSpec().getStreamName()).arn(context))
                    .put("RoleARN", options.getSourceRoleArn())
                    .put("DeliveryStartTimestamp", delivery.getCreatedMillis());
        } else if (options.getThroughputMibps() > 0) {
            tree.putObject("Source")
                    .putObject("DirectPutSourceDescription")
                    .put("ThroughputHintInMBs", options.getThroughputMibps());
        }
    }

    static ObjectNode s3(DeliverySpec spec, ObjectDestination object) {
        ObjectNode tree = NamedOperation.output()
                .put("RoleARN", spec.getRoleArn())
                .put("BucketARN", "arn:aws:s3:::" + object.getBucket())
                .put("Prefix", object.getNames().getPrefix())
                .put("ErrorOutputPrefix", object.getNames().getErrorOutputPrefix());
        tree.putObject("BufferingHints")
                .put("SizeInMBs", object.getSizeMib())
                .put("IntervalInSeconds", object.getFreshnessSeconds());
        ObjectCompression whole = Deliveries.isColumnar(spec.getFormat()) && object.equals(spec.getObject())
                ? ObjectCompression.COMPRESSION_NONE
                : object.getCompression();
        tree.put(
                "CompressionFormat",
                switch (whole) {
                    case COMPRESSION_GZIP -> "GZIP";
                    case COMPRESSION_ZIP -> "ZIP";
                    case COMPRESSION_SNAPPY -> "Snappy";
                    case COMPRESSION_HADOOP_SNAPPY -> "HADOOP_SNAPPY";
                    case COMPRESSION_NONE, COMPRESSION_ZSTD, UNRECOGNIZED -> "UNCOMPRESSED";
                });
        tree.putObject("EncryptionConfiguration").put("NoEncryptionConfig", "NoEncryption");
        tree.set("CloudWatchLoggingOptions", JsonText.read(spec.getLoggingConfiguration(), NO_LOGGING));
        return tree;
    }

    private static ObjectNode extendedS3(DeliverySpec spec, ObjectDestination object) {
        ObjectNode tree = s3(spec, object);
        processing(tree, spec);
        showBackup(tree, spec);
        String conversion = spec.getDeliveryStream().getFormatConversion();
        if (!conversion.isEmpty()) {
            tree.set(FormatConversion.MEMBER, JsonText.read(conversion, FormatConversion.NONE));
        }
        DeliveryStreamOptions options = spec.getDeliveryStream();
        if (options.getPartitions() || options.hasPartitionRetrySeconds()) {
            tree.putObject("DynamicPartitioningConfiguration")
                    .put("Enabled", options.getPartitions())
                    .putObject("RetryOptions")
                    .put(
                            "DurationInSeconds",
                            options.hasPartitionRetrySeconds()
                                    ? options.getPartitionRetrySeconds()
                                    : DeliveryStreamInputs.DEFAULT_RETRY_SECONDS);
        }
        String zone = object.getNames().getTimeZone();
        return tree.put("FileExtension", object.getNames().getFileExtension())
                .put("CustomTimeZone", zone.isEmpty() ? "UTC" : zone);
    }

    static void showBackup(ObjectNode tree, DeliverySpec spec) {
        tree.put("S3BackupMode", spec.hasBackup() ? "Enabled" : "Disabled");
        if (spec.hasBackup()) {
            tree.set("S3BackupDescription", backup(spec));
        }
    }

    /** One from before feature level 6 has the role and the logging options of its delivery. */
    private static ObjectNode backup(DeliverySpec spec) {
        ObjectDestination backup = spec.getBackup();
        return s3(
                backup.getRoleArn().isEmpty()
                        ? spec
                        : spec.toBuilder()
                                .setRoleArn(backup.getRoleArn())
                                .setLoggingConfiguration(backup.getLoggingConfiguration())
                                .build(),
                backup);
    }

    static void processing(ObjectNode tree, DeliverySpec spec) {
        List<RecordProcessor> used = spec.getProcessorsList();
        ObjectNode processing = tree.putObject("ProcessingConfiguration").put("Enabled", !used.isEmpty());
        ArrayNode processors = processing.putArray("Processors");
        (used.isEmpty() ? spec.getDeliveryStream().getIdleProcessorsList() : used)
                .forEach(processor -> processors.add(Processors.tree(processor)));
    }
}

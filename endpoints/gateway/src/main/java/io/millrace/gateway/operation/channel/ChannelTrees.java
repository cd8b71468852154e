package io.millrace.gateway.operation.channel;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.gateway.operation.RequestContext;
import io.millrace.gateway.operation.backend.JsonText;
import io.millrace.gateway.operation.backend.NamedOperation;
import io.millrace.gateway.operation.resource.StreamRef;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.ObjectDestination;
import io.millrace.proto.api.v1.RecordFormat;

/** Deliveries in the words of the Kinesis API. */
final class ChannelTrees {

    private static final String STREAM_CREATED = "StreamCreationTimestamp";

    private ChannelTrees() {}

    /** ChannelDescription, as the only member of an answer. */
    static ObjectNode described(Delivery delivery, RequestContext context) {
        ObjectNode output = NamedOperation.output();
        ObjectNode tree = output.putObject("ChannelDescription");
        tree.setAll(named(delivery, context));
        tree.put("ServiceExecutionRoleARN", delivery.getSpec().getRoleArn());
        ObjectNode stream = tree.putArray("StreamConfigurationList").addObject();
        stream.setAll(stream(delivery, context));
        ObjectNode records = stream.putObject("RecordConfiguration")
                .put("RecordFormatType", format(delivery.getSpec().getFormat()));
        DeliverySpec spec = delivery.getSpec();
        if (!spec.getHttp().getIceberg().getSchemaArn().isEmpty()) {
            records.put("GSRSchemaARN", spec.getHttp().getIceberg().getSchemaArn());
        }
        tree.set(
                ChannelInputs.destinationMember(spec),
                spec.getHttp().hasIceberg() ? ChannelTables.tree(spec, context) : destination(delivery, context));
        tree.set(
                ChannelInputs.LOGGING,
                JsonText.read(delivery.getSpec().getLoggingConfiguration(), ChannelInputs.NO_LOGGING));
        return output;
    }

    /** ChannelSummary. */
    static ObjectNode summary(Delivery delivery, RequestContext context) {
        ObjectNode tree = named(delivery, context);
        tree.put("ChannelDestinationType", delivery.getSpec().getHttp().hasIceberg() ? "S3_TABLES" : "S3");
        tree.putArray("Streams").add(stream(delivery, context));
        return tree;
    }

    private static ObjectNode named(Delivery delivery, RequestContext context) {
        ObjectNode tree = NamedOperation.output()
                .put("ChannelName", delivery.getName())
                .put("ChannelARN", ChannelRef.arn(delivery.getId(), context))
                .put("ChannelId", delivery.getId())
                .put("ChannelStatus", status(delivery.getStatus()))
                .put("ChannelCreationTimestamp", delivery.getCreatedMillis());
        String reason = reason(delivery);
        return reason.isEmpty() ? tree : tree.put("ChannelStatusReason", reason);
    }

    /** Kinesis has no word for a channel that somebody has stopped; nothing is delivered, so it must not look well. */
    private static String status(DeliveryStatus status) {
        return switch (status) {
            case DELIVERY_CREATING -> "CREATING";
            case DELIVERY_ACTIVE -> "ACTIVE";
            case DELIVERY_UPDATING -> "UPDATING";
            case DELIVERY_DELETING -> "DELETING";
            case DELIVERY_PAUSED, DELIVERY_FAILED, DELIVERY_STATUS_UNSPECIFIED, UNRECOGNIZED -> "FAILED";
        };
    }

    private static String reason(Delivery delivery) {
        return delivery.getStatus() == DeliveryStatus.DELIVERY_PAUSED
                ? "It is paused; run `millrace delivery resume " + delivery.getName() + "` to resume it."
                : delivery.getStatusReason();
    }

    private static ObjectNode stream(Delivery delivery, RequestContext context) {
        return NamedOperation.output()
                .put("StreamARN", new StreamRef(delivery.getSpec().getStreamName()).arn(context))
                .put(STREAM_CREATED, delivery.getStreamCreatedMillis());
    }

    private static String format(RecordFormat format) {
        return switch (format) {
            case FORMAT_JSON, FORMAT_PARQUET, FORMAT_ORC -> "JSON";
            case FORMAT_TEXT -> "STRING";
            case FORMAT_BYTES, RECORD_FORMAT_UNSPECIFIED, UNRECOGNIZED -> "BYTE_ARRAY";
        };
    }

    private static ObjectNode destination(Delivery delivery, RequestContext context) {
        ObjectDestination object = delivery.getSpec().getObject();
        // One that was not made over this API may expect no owner in particular; the member is required.
        String owner =
                object.getExpectedBucketOwner().isEmpty() ? context.accountId() : object.getExpectedBucketOwner();
        String bucket = "arn:aws:s3:::" + object.getBucket();
        ObjectNode tree = NamedOperation.output().put(ChannelInputs.FRESHNESS, object.getFreshnessSeconds());
        tree.putObject("DeadLetterQueueS3Configuration")
                .put("BucketARN", bucket)
                .put("ExpectedBucketOwner", owner)
                .put("ErrorOutputPrefix", object.getErrorPrefix());
        tree.putObject("StorageConfiguration")
                .put("BucketARN", bucket)
                .put("ExpectedBucketOwner", owner)
                .put("OutputKeyTemplate", object.getKeyTemplate())
                .put("StorageClass", object.getStorageClass().isEmpty() ? "STANDARD" : object.getStorageClass())
                .put(
                        "CompressionType",
                        switch (object.getCompression()) {
                            case COMPRESSION_GZIP -> "GZIP";
                            case COMPRESSION_ZSTD -> "ZSTD";
                            case COMPRESSION_NONE,
                                    COMPRESSION_ZIP,
                                    COMPRESSION_SNAPPY,
                                    COMPRESSION_HADOOP_SNAPPY,
                                    UNRECOGNIZED -> "NONE";
                        });
        return tree;
    }
}

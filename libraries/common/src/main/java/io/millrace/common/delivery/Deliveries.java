package io.millrace.common.delivery;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.metadata.Definitions;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetryOrBuilder;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.IcebergTable;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.storage.v1.DefinitionStage;
import io.millrace.proto.storage.v1.DefinitionState;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Definitions of deliveries, in the words of the public API. */
public final class Deliveries {

    /** Their kind among the definitions. */
    public static final String KIND = "delivery";

    /** Characters that a server may say of why one cannot begin. */
    public static final int MAX_REASON = 1024;

    /** Beginning of the names of the streams that hold direct puts. */
    public static final String OWN_STREAM_PREFIX = "firehose.";

    private static final Pattern TABLE_BUCKET = Pattern.compile("arn:[^:]*:s3tables:[^:]*:[^:]*:bucket/(.+)");

    private Deliveries() {}

    /** Returns the bucket for a new table, if a caller of Amazon's APIs has named one in place of a catalog. */
    public static Optional<String> tableBucket(IcebergTable table) {
        Matcher arn = TABLE_BUCKET.matcher(table.getCatalogArn());
        return arn.matches() ? Optional.of(arn.group(1)) : Optional.empty();
    }

    /** All of them, by name. */
    public static List<Delivery> in(MetadataImage image) {
        return image.definitions().of(KIND).stream()
                .map(definition -> delivery(definition, image))
                .toList();
    }

    /** Name of the consumer group that a delivery's workers are. */
    public static String group(String delivery) {
        return Definitions.group(KIND, delivery);
    }

    /** Name of the stream that is made for records that are put into a delivery. */
    public static String ownStream(String delivery) {
        return OWN_STREAM_PREFIX + delivery;
    }

    /** Whether a stream holds the direct puts of a delivery; a user's stream can have such a name, too. */
    public static boolean isOwnStream(MetadataImage image, String stream) {
        return owner(image, stream).isPresent();
    }

    /** Throws RESOURCE_NOT_FOUND if a stream holds the direct puts of a delivery that is being deleted. */
    public static void checkAcceptsRecords(MetadataImage image, String stream) {
        Optional<DefinitionState> ending = owner(image, stream)
                .filter(it -> it.getStage() == DefinitionStage.DEFINITION_STAGE_DELETING || isDraining(it));
        if (ending.isPresent()) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "Firehose " + ending.get().getName() + " is being deleted, and accepts no more records.");
        }
    }

    private static Optional<DefinitionState> owner(MetadataImage image, String stream) {
        return stream.startsWith(OWN_STREAM_PREFIX)
                ? image.definitions()
                        .find(KIND, stream.substring(OWN_STREAM_PREFIX.length()))
                        .filter(DefinitionState::getOwnsStream)
                : Optional.empty();
    }

    /** True for a delivery stream of the Firehose API, false for a channel of the Kinesis API. */
    public static boolean isDeliveryStream(DefinitionState definition) {
        return spec(definition.getSpec()).hasDeliveryStream();
    }

    /** Whether a deleted delivery still delivers the records that were put into it. */
    public static boolean isDraining(DefinitionState definition) {
        return definition.getOwnsStream()
                && spec(definition.getSpec()).getDeliveryStream().getDraining();
    }

    /** A delivery as users see it; the image has its stream and its schema. */
    public static Delivery delivery(DefinitionState definition, MetadataImage image) {
        Delivery.Builder delivery = Delivery.newBuilder()
                .setName(definition.getName())
                .setId(definition.getId())
                .setVersion(definition.getVersion())
                .setCreatedMillis(definition.getCreatedMillis())
                .setUpdatedMillis(definition.getUpdatedMillis())
                .setSpec(RetryLimits.given(spec(definition.getSpec())))
                .setStatus(status(definition))
                .setStatusReason(definition.getStageReason())
                .putAllTags(definition.getTagsMap())
                .setStreamCreatedMillis(image.stream(definition.getStreamName())
                        .map(StreamInfo::createdMillis)
                        .orElse(0L));
        image.stream(definition.getStreamName())
                .map(StreamInfo::options)
                .filter(options -> definition.getOwnsStream() && options.isEncrypted())
                .ifPresent(options -> delivery.setEncryptionKeyId(options.encryptionKeyId()));
        Schemas.find(image, delivery.getSpec().getSchemaName())
                .map(Schemas::spec)
                .ifPresent(delivery::setSchema);
        return delivery.build();
    }

    /** Returns whether objects of a format are files with the columns of a schema, which are compressed internally. */
    public static boolean isColumnar(RecordFormat format) {
        return format == RecordFormat.FORMAT_PARQUET || format == RecordFormat.FORMAT_ORC;
    }

    /** What a delivery does. */
    public static DeliverySpec spec(ByteString bytes) {
        try {
            return DeliverySpec.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("not the specification of a delivery", e);
        }
    }

    private static DeliveryStatus status(DefinitionState definition) {
        return switch (definition.getStage()) {
            case DEFINITION_STAGE_CREATING -> DeliveryStatus.DELIVERY_CREATING;
            case DEFINITION_STAGE_ACTIVE -> DeliveryStatus.DELIVERY_ACTIVE;
            case DEFINITION_STAGE_PAUSED -> DeliveryStatus.DELIVERY_PAUSED;
            case DEFINITION_STAGE_UPDATING -> DeliveryStatus.DELIVERY_UPDATING;
            case DEFINITION_STAGE_DELETING -> DeliveryStatus.DELIVERY_DELETING;
            case DEFINITION_STAGE_FAILED -> DeliveryStatus.DELIVERY_FAILED;
            case DEFINITION_STAGE_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "definition stage " + definition.getStageValue() + " is not supported by this version");
        };
    }

    /** Returns whether a retry may still send records. */
    public static boolean isRunning(DeliveryRetryOrBuilder retry) {
        return retry.getState() == DeliveryRetry.State.STATE_RUNNING
                || retry.getState() == DeliveryRetry.State.STATE_STOPPING;
    }
}

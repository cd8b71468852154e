package io.millrace.client.internal.admin;

import io.millrace.client.DeliveryDescription;
import io.millrace.client.DeliveryDescription.Status;
import io.millrace.client.DeliveryFormat;
import io.millrace.client.NewDelivery;
import io.millrace.client.ObjectCompression;
import io.millrace.client.ObjectDestination;
import io.millrace.client.RecordDecoding;
import io.millrace.client.RecordEnvelope;
import io.millrace.client.RemoteDestination;
import io.millrace.client.SearchDestination;
import io.millrace.client.StartPosition;
import io.millrace.client.internal.read.Slices;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.proto.api.v1.CreateDeliveryRequest;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.DeliveryStatus;
import io.millrace.proto.api.v1.EnvelopeKind;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordFormat;
import io.millrace.proto.api.v1.StartingPosition;
import io.millrace.proto.api.v1.UpdateDeliveryRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Deliveries to and from the protocol's messages. Pure. */
public final class DeliveryMessages {

    private DeliveryMessages() {}

    public static CreateDeliveryRequest create(NewDelivery delivery) {
        DeliverySpec.Builder spec = DeliverySpec.newBuilder()
                .setStreamName(delivery.stream())
                .setStart(Slices.toProto(delivery.start()))
                .setFormat(
                        switch (delivery.format()) {
                            case JSON -> RecordFormat.FORMAT_JSON;
                            case TEXT -> RecordFormat.FORMAT_TEXT;
                            case BYTES -> RecordFormat.FORMAT_BYTES;
                            case ORC -> RecordFormat.FORMAT_ORC;
                            case PARQUET -> RecordFormat.FORMAT_PARQUET;
                        })
                .setSchemaName(delivery.schema())
                .setEnvelope(envelope(delivery.envelope()));
        delivery.decoding().map(DecodingMessages::message).ifPresent(spec::setDecoding);
        io.millrace.proto.api.v1.ObjectDestination object = object(delivery.destination());
        delivery.remote().ifPresentOrElse(remote -> spec.setHttp(remote(remote, object)), () -> spec.setObject(object));
        return CreateDeliveryRequest.newBuilder()
                .setName(delivery.name())
                .setSpec(spec)
                .putAllTags(delivery.tags())
                .build();
    }

    private static HttpDestination remote(RemoteDestination remote, io.millrace.proto.api.v1.ObjectDestination failed) {
        HttpDestination.Builder http = HttpDestination.newBuilder()
                .setFailed(failed.toBuilder()
                        .clearKeyTemplate()
                        .clearErrorPrefix()
                        .clearFreshnessSeconds()
                        .setNames(FirehoseNames.newBuilder()
                                .setPrefix(failed.getKeyTemplate())
                                .setErrorOutputPrefix(failed.getErrorPrefix())));
        RemoteMessages.put(remote, http);
        if (failed.hasFreshnessSeconds()) {
            http.setFreshnessSeconds(failed.getFreshnessSeconds());
        }
        return http.build();
    }

    private static io.millrace.proto.api.v1.ObjectDestination object(ObjectDestination destination) {
        io.millrace.proto.api.v1.ObjectDestination.Builder object =
                io.millrace.proto.api.v1.ObjectDestination.newBuilder()
                        .setBucket(destination.bucket())
                        .setKeyTemplate(destination.keyTemplate())
                        .setErrorPrefix(destination.errorPrefix())
                        .setCompression(compression(destination.compression()));
        if (!destination.freshness().isZero()) {
            object.setFreshnessSeconds(seconds(destination.freshness()));
        }
        return object.build();
    }

    private static io.millrace.proto.api.v1.ObjectCompression compression(ObjectCompression compression) {
        return switch (compression) {
            case NONE -> io.millrace.proto.api.v1.ObjectCompression.COMPRESSION_NONE;
            case GZIP -> io.millrace.proto.api.v1.ObjectCompression.COMPRESSION_GZIP;
            case ZSTD -> io.millrace.proto.api.v1.ObjectCompression.COMPRESSION_ZSTD;
            case ZIP -> io.millrace.proto.api.v1.ObjectCompression.COMPRESSION_ZIP;
            case SNAPPY -> io.millrace.proto.api.v1.ObjectCompression.COMPRESSION_SNAPPY;
            case HADOOP_SNAPPY -> io.millrace.proto.api.v1.ObjectCompression.COMPRESSION_HADOOP_SNAPPY;
        };
    }

    private static int seconds(Duration freshness) {
        return (int) Math.min(Integer.MAX_VALUE, freshness.toSeconds());
    }

    /** What the change leaves alone stays, also what this client has no words for. */
    static UpdateDeliveryRequest update(Delivery present, UnaryOperator<ObjectDestination> change) {
        DeliverySpec.Builder spec = present.getSpec().toBuilder();
        ObjectDestination before = destination(present.getSpec());
        ObjectDestination after = change.apply(before);
        io.millrace.proto.api.v1.ObjectDestination.Builder object =
                spec.hasHttp() ? spec.getHttpBuilder().getFailedBuilder() : spec.getObjectBuilder();
        object.setBucket(after.bucket());
        if (object.hasNames()) {
            object.getNamesBuilder().setPrefix(after.keyTemplate()).setErrorOutputPrefix(after.errorPrefix());
        } else {
            object.setKeyTemplate(after.keyTemplate()).setErrorPrefix(after.errorPrefix());
        }
        if (after.compression() != before.compression()) {
            object.setCompression(compression(after.compression()));
        }
        if (!after.freshness().equals(before.freshness())) {
            if (spec.hasHttp()) {
                spec.getHttpBuilder().setFreshnessSeconds(seconds(after.freshness()));
            } else {
                object.setFreshnessSeconds(seconds(after.freshness()));
            }
        }
        return UpdateDeliveryRequest.newBuilder()
                .setName(present.getName())
                .setVersion(present.getVersion())
                .setSpec(spec)
                .build();
    }

    /** The same, with another index. */
    static UpdateDeliveryRequest update(
            Delivery present, UnaryOperator<ObjectDestination> change, UnaryOperator<SearchDestination> searchChange) {
        if (!present.getSpec().getHttp().hasIndex()) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "Delivery " + present.getName()
                            + " does not go to a search index, and that cannot be changed. Create another delivery.");
        }
        return updateRemote(present, change, remote -> searchChange.apply((SearchDestination) remote));
    }

    /** The same, with other settings of any remote destination. */
    static UpdateDeliveryRequest updateRemote(
            Delivery present, UnaryOperator<ObjectDestination> change, UnaryOperator<RemoteDestination> remoteChange) {
        RemoteDestination before = RemoteMessages.of(present.getSpec().getHttp())
                .orElseThrow(() -> new MillraceException(
                        ErrorCode.INVALID_ARGUMENT,
                        "Delivery " + present.getName()
                                + " goes to a bucket, and that cannot be changed. Create another delivery."));
        UpdateDeliveryRequest.Builder update = update(present, change).toBuilder();
        RemoteMessages.put(remoteChange.apply(before), update.getSpecBuilder().getHttpBuilder());
        return update.build();
    }

    static UpdateDeliveryRequest updateDecoding(Delivery present, UnaryOperator<Optional<RecordDecoding>> change) {
        UpdateDeliveryRequest.Builder update = update(present, UnaryOperator.identity()).toBuilder();
        DeliverySpec.Builder spec = update.getSpecBuilder();
        change.apply(DecodingMessages.of(spec.hasDecoding(), spec.getDecoding()))
                .map(DecodingMessages::message)
                .ifPresentOrElse(spec::setDecoding, spec::clearDecoding);
        return update.build();
    }

    static UpdateDeliveryRequest updateEnvelope(Delivery present, RecordEnvelope envelope) {
        UpdateDeliveryRequest.Builder update = update(present, UnaryOperator.identity()).toBuilder();
        update.getSpecBuilder().setEnvelope(envelope(envelope));
        return update.build();
    }

    private static EnvelopeKind envelope(RecordEnvelope envelope) {
        return switch (envelope) {
            case AUTO -> EnvelopeKind.ENVELOPE_AUTO;
            case NONE -> EnvelopeKind.ENVELOPE_NONE;
            case CONNECT -> EnvelopeKind.ENVELOPE_CONNECT;
            case DEBEZIUM -> EnvelopeKind.ENVELOPE_DEBEZIUM;
        };
    }

    private static RecordEnvelope envelope(EnvelopeKind envelope) {
        return switch (envelope) {
            case ENVELOPE_AUTO -> RecordEnvelope.AUTO;
            case ENVELOPE_NONE -> RecordEnvelope.NONE;
            case ENVELOPE_CONNECT -> RecordEnvelope.CONNECT;
            case ENVELOPE_DEBEZIUM -> RecordEnvelope.DEBEZIUM;
            case UNRECOGNIZED -> throw NewerCluster.delivery("envelope " + envelope);
        };
    }

    static DeliveryDescription description(Delivery delivery) {
        DeliverySpec spec = delivery.getSpec();
        return new DeliveryDescription(
                delivery.getName(),
                delivery.getId(),
                delivery.getVersion(),
                Instant.ofEpochMilli(delivery.getCreatedMillis()),
                status(delivery.getStatus()),
                delivery.getStatusReason(),
                spec.getStreamName(),
                start(spec.getStart()),
                format(spec.getFormat()),
                destination(spec),
                endpoint(spec.getHttp()),
                spec.getSchemaName(),
                DecodingMessages.of(spec.hasDecoding(), spec.getDecoding()),
                envelope(spec.getEnvelope()));
    }

    private static String endpoint(HttpDestination http) {
        if (http.hasIceberg()) {
            return "Iceberg table " + http.getIceberg().getName()
                    + (http.getUrl().isEmpty() ? "" : " in " + http.getUrl());
        }
        if (http.hasRedshift()) {
            return http.getUrl() + " table " + http.getRedshift().getName();
        }
        if (http.hasPostgres()) {
            return http.getUrl() + " table " + http.getPostgres().getName();
        }
        return http.hasIndex()
                ? http.getUrl()
                        + (http.getUrl().endsWith("/") ? "" : "/")
                        + http.getIndex().getName()
                : http.getUrl();
    }

    private static Status status(DeliveryStatus status) {
        return switch (status) {
            case DELIVERY_CREATING -> Status.CREATING;
            case DELIVERY_ACTIVE -> Status.ACTIVE;
            case DELIVERY_PAUSED -> Status.PAUSED;
            case DELIVERY_UPDATING -> Status.UPDATING;
            case DELIVERY_DELETING -> Status.DELETING;
            case DELIVERY_FAILED -> Status.FAILED;
            case DELIVERY_STATUS_UNSPECIFIED, UNRECOGNIZED -> throw NewerCluster.delivery("status " + status);
        };
    }

    private static StartPosition start(StartingPosition start) {
        return switch (start.getType()) {
            case LATEST -> StartPosition.latest();
            case AT_TIMESTAMP -> StartPosition.at(Instant.ofEpochMilli(start.getTimestampMillis()));
            default -> StartPosition.trimHorizon();
        };
    }

    private static DeliveryFormat format(RecordFormat format) {
        return switch (format) {
            case FORMAT_JSON -> DeliveryFormat.JSON;
            case FORMAT_TEXT -> DeliveryFormat.TEXT;
            case FORMAT_BYTES -> DeliveryFormat.BYTES;
            case FORMAT_ORC -> DeliveryFormat.ORC;
            case FORMAT_PARQUET -> DeliveryFormat.PARQUET;
            case RECORD_FORMAT_UNSPECIFIED, UNRECOGNIZED -> throw NewerCluster.delivery("format " + format);
        };
    }

    public static ObjectDestination destination(DeliverySpec spec) {
        io.millrace.proto.api.v1.ObjectDestination object =
                spec.hasHttp() ? spec.getHttp().getFailed() : spec.getObject();
        return new ObjectDestination(
                object.getBucket(),
                object.hasNames() ? object.getNames().getPrefix() : object.getKeyTemplate(),
                object.hasNames() ? object.getNames().getErrorOutputPrefix() : object.getErrorPrefix(),
                switch (object.getCompression()) {
                    case COMPRESSION_NONE -> ObjectCompression.NONE;
                    case COMPRESSION_GZIP -> ObjectCompression.GZIP;
                    case COMPRESSION_ZSTD -> ObjectCompression.ZSTD;
                    case COMPRESSION_ZIP -> ObjectCompression.ZIP;
                    case COMPRESSION_SNAPPY -> ObjectCompression.SNAPPY;
                    case COMPRESSION_HADOOP_SNAPPY -> ObjectCompression.HADOOP_SNAPPY;
                    case UNRECOGNIZED -> throw NewerCluster.delivery("compression " + object.getCompressionValue());
                },
                Duration.ofSeconds(
                        spec.hasHttp() ? spec.getHttp().getFreshnessSeconds() : object.getFreshnessSeconds()));
    }
}

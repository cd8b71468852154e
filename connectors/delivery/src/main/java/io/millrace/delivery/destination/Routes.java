package io.millrace.delivery.destination;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.name.DeliveryStreamNames;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.delivery.parquet.OrcFile;
import io.millrace.delivery.parquet.ParquetFile;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.FirehoseNames;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.ObjectDestination;
import java.time.Duration;
import java.util.Optional;

/** Builds the parts of a {@link Route} that destinations share. */
public final class Routes {

    private Routes() {}

    /**
     * Returns the route to a remote system, with the buffering, retries and error bucket of the delivery's {@code http} message.
     *
     * @param errorType names the folder of the records that the recipient does not accept
     */
    public static Route remote(Delivery delivery, Recipient recipient, String errorType) {
        return remote(
                delivery,
                new Output.Remote(recipient, retryDuration(delivery.getSpec().getHttp())),
                errorType);
    }

    /** Returns the user's limit on retries, or {@link Output#UNLIMITED}. */
    public static Duration retryDuration(HttpDestination http) {
        return http.hasRetrySeconds() ? Duration.ofSeconds(http.getRetrySeconds()) : Output.UNLIMITED;
    }

    /** Returns the route for any output, with the buffering and error bucket of the delivery's {@code http} message. */
    public static Route remote(Delivery delivery, Output output, String errorType) {
        HttpDestination http = delivery.getSpec().getHttp();
        ObjectDestination failed = http.getFailed();
        return new Route(
                output,
                failed.getBucket(),
                names(delivery, failed, errors(failed, errorType)),
                new ObjectStore.Traits(failed.getExpectedBucketOwner(), failed.getStorageClass()),
                compression(failed),
                Duration.ofSeconds(Math.max(1, http.getFreshnessSeconds())),
                (long) http.getSizeMib() << 20,
                http.getAllRecords() ? Optional.of(backup(delivery, failed)) : Optional.empty());
    }

    /** Returns the columns of a delivery that names a schema. */
    public static Schema schema(Delivery delivery) {
        String name = delivery.getSpec().getSchemaName();
        if (!delivery.hasSchema()) {
            throw new IllegalArgumentException("schema " + name + " no longer exists; create it again with `millrace"
                    + " schema put " + name + " FILE`");
        }
        return Schema.parseOfAnySize(delivery.getSchema().getColumns());
    }

    /** Returns a backup, which holds the original records even if the delivery converts them to Parquet. */
    public static Backup backup(Delivery delivery, ObjectDestination object) {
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

    /** Whether the objects of this bucket are Parquet or ORC files. */
    public static boolean isColumnar(Delivery delivery, ObjectDestination object) {
        return Deliveries.isColumnar(delivery.getSpec().getFormat())
                && object.equals(delivery.getSpec().getObject());
    }

    public static String columnarExtension(Delivery delivery) {
        return delivery.getSpec().getFormat() == io.millrace.proto.api.v1.RecordFormat.FORMAT_ORC
                ? OrcFile.EXTENSION
                : ParquetFile.EXTENSION;
    }

    private static FirehosePrefix errors(ObjectDestination object, String type) {
        FirehoseNames names = object.getNames();
        return FirehosePrefix.ofErrors(names.getErrorOutputPrefix(), names.getPrefix(), type);
    }

    /** Returns object names in the notation of Amazon Data Firehose. */
    public static ObjectNames names(Delivery delivery, ObjectDestination object, FirehosePrefix records) {
        FirehoseNames names = object.getNames();
        boolean isColumnar = isColumnar(delivery, object);
        String usual =
                isColumnar ? columnarExtension(delivery) : compression(object).extension();
        String extension = names.getFileExtension().isEmpty() ? usual : names.getFileExtension();
        return new DeliveryStreamNames(
                delivery.getName(),
                delivery.getId(),
                delivery.getVersion(),
                records,
                errors(object, isColumnar ? FirehosePrefix.FORMAT_CONVERSION_FAILED : FirehosePrefix.PROCESSING_FAILED),
                FirehosePrefix.zone(names.getTimeZone()),
                extension,
                isColumnar ? "" : extension);
    }

    /** Returns the compression of a bucket's objects. */
    public static Compression compression(ObjectDestination object) {
        Compression codec = codec(object);
        if (!object.getNames().getAmazonCompression()) {
            return codec;
        }
        return switch (codec) {
            case GZIP -> Compression.GZIP_ENCODED;
            case SNAPPY -> Compression.SNAPPY_JAVA;
            default -> codec;
        };
    }

    /** Returns the compression as it is used within Parquet and ORC files. */
    public static Compression codec(ObjectDestination object) {
        return switch (object.getCompression()) {
            case COMPRESSION_NONE -> Compression.NONE;
            case COMPRESSION_GZIP -> Compression.GZIP;
            case COMPRESSION_ZSTD -> Compression.ZSTD;
            case COMPRESSION_ZIP -> Compression.ZIP;
            case COMPRESSION_SNAPPY -> Compression.SNAPPY;
            case COMPRESSION_HADOOP_SNAPPY -> Compression.HADOOP_SNAPPY;
            case UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "this server's version does not support the compression; upgrade the server");
        };
    }
}

package io.millrace.delivery.destination.bucket;

import io.millrace.common.delivery.BucketChecks;
import io.millrace.common.delivery.FirehosePrefix;
import io.millrace.common.delivery.KeyTemplate;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.Destination;
import io.millrace.delivery.destination.Output;
import io.millrace.delivery.destination.Route;
import io.millrace.delivery.destination.Routes;
import io.millrace.delivery.format.RecordFormat;
import io.millrace.delivery.name.ChannelNames;
import io.millrace.delivery.name.ObjectNames;
import io.millrace.delivery.parquet.OrcLayout;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.ObjectDestination;
import java.time.Duration;
import java.util.Optional;

/** Objects in a bucket: the payloads one after the other, or Parquet or ORC files. */
public final class BucketDestination implements Destination {

    /** The error output of deliveries that name none, so that undelivered records are never lost. */
    private static final String DEAD_LETTERS = "kinesis-channel-errors/!{channel-name}";

    @Override
    public String description() {
        return "a bucket";
    }

    @Override
    public boolean handles(DeliverySpec spec) {
        return spec.hasObject();
    }

    @Override
    public DeliverySpec checked(String name, DeliverySpec spec) {
        if (isOrc(spec)) {
            var unused = OrcLayout.of(spec.getOrc());
        }
        return spec.toBuilder()
                .setObject(BucketChecks.checked(name, spec.getObject()))
                .build();
    }

    @Override
    public Route route(Delivery delivery, String arn, String accessKey) {
        DeliverySpec spec = delivery.getSpec();
        ObjectDestination object = spec.getObject();
        return new Route(
                schema(delivery)
                        .<Output>map(columns -> isOrc(spec)
                                ? new Output.Orc(columns, OrcLayout.of(spec.getOrc()))
                                : new Output.Parquet(columns))
                        .orElseGet(() -> new Output.Plain(format(spec))),
                object.getBucket(),
                object.hasNames()
                        ? Routes.names(
                                delivery,
                                object,
                                FirehosePrefix.ofRecords(object.getNames().getPrefix(), spec.getFirehoseLayout()))
                        : channelNames(delivery, object),
                new ObjectStore.Traits(object.getExpectedBucketOwner(), object.getStorageClass()),
                Routes.isColumnar(delivery, object) ? Routes.codec(object) : Routes.compression(object),
                Duration.ofSeconds(Math.max(1, object.getFreshnessSeconds())),
                object.getSizeMib() == 0 ? Output.MAX_OBJECT_BYTES : (long) object.getSizeMib() << 20,
                spec.hasBackup() ? Optional.of(Routes.backup(delivery, spec.getBackup())) : Optional.empty());
    }

    /** Returns the columns of the Parquet or ORC files, or empty if the delivery writes another format. */
    private static Optional<Schema> schema(Delivery delivery) {
        if (delivery.getSpec().getSchemaName().isEmpty()) {
            return Optional.empty();
        }
        Schema schema = Routes.schema(delivery);
        // The files of an earlier delivery have numbers of 64 bits, and readers expect the same types in all of them.
        return Optional.of(delivery.getSpec().getFirehoseLayout() ? schema : schema.widened());
    }

    private static ObjectNames channelNames(Delivery delivery, ObjectDestination object) {
        return new ChannelNames(
                delivery.getName(),
                delivery.getId(),
                KeyTemplate.parse(object.getKeyTemplate()),
                deadLetters(object.getErrorPrefix()),
                Routes.isColumnar(delivery, object)
                        ? Routes.columnarExtension(delivery)
                        : Routes.compression(object).extension(),
                Routes.isColumnar(delivery, object)
                        ? ""
                        : Routes.compression(object).extension());
    }

    private static KeyTemplate deadLetters(String prefix) {
        String folder = prefix.isEmpty() ? DEAD_LETTERS : prefix.replaceAll("/+$", "");
        return KeyTemplate.parse(folder + "/!{yyyy}/!{MM}/!{dd}/!{HH}/!{channel-name}!{extension}");
    }

    private static RecordFormat format(DeliverySpec spec) {
        return switch (spec.getFormat()) {
            case FORMAT_JSON, FORMAT_PARQUET, FORMAT_ORC -> RecordFormat.JSON;
            case FORMAT_TEXT -> RecordFormat.TEXT;
            case FORMAT_BYTES -> RecordFormat.BYTES;
            case RECORD_FORMAT_UNSPECIFIED, UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "this server's version does not support the format; upgrade the server");
        };
    }

    private static boolean isOrc(DeliverySpec spec) {
        return spec.getFormat() == io.millrace.proto.api.v1.RecordFormat.FORMAT_ORC;
    }
}

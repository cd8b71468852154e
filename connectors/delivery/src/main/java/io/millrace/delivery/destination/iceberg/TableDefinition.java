package io.millrace.delivery.destination.iceberg;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.CatalogKind;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.sink.Stores;
import io.millrace.formats.value.Conversions;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.IcebergTable;
import java.util.List;
import java.util.Optional;

/**
 * What a delivery says about its table.
 *
 * @param columns empty if the table's own columns are used, and the table is neither created nor changed
 */
record TableDefinition(Delivery delivery, Optional<Schema> columns, CatalogKind catalog) {

    String deliveryId() {
        return delivery.getId();
    }

    String stream() {
        return delivery.getSpec().getStreamName();
    }

    PrimaryKey key() {
        return PrimaryKey.of(delivery.getSpec());
    }

    IcebergTable options() {
        return delivery.getSpec().getHttp().getIceberg();
    }

    /** Returns the levels of the namespace. */
    List<String> namespace() {
        return List.of(options()
                .getName()
                .substring(0, options().getName().lastIndexOf('.'))
                .split("\\.", -1));
    }

    /** Returns the name of the table within its namespace. */
    String name() {
        return options().getName().substring(options().getName().lastIndexOf('.') + 1);
    }

    /** Returns the location of a new table in a catalog that chooses none. */
    String location(Stores places, String bucket) {
        return options().getLocation().isEmpty()
                ? places.location(Deliveries.tableBucket(options()).orElse(bucket)) + "/"
                        + String.join("/", namespace()) + "/" + name()
                : options().getLocation();
    }

    Conversions conversions() {
        if (!delivery.getSpec().hasDeliveryStream() || columns.isPresent()) {
            return Conversions.FINITE;
        }
        return delivery.getSpec().getTypedTables() ? Conversions.FIREHOSE : Conversions.LEGACY_FIREHOSE;
    }
}

package io.millrace.delivery.destination.iceberg;

import io.millrace.common.schema.Schema;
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
record TableDefinition(Delivery delivery, Optional<Schema> columns) {

    String deliveryId() {
        return delivery.getId();
    }

    String stream() {
        return delivery.getSpec().getStreamName();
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

    Conversions conversions() {
        if (!delivery.getSpec().hasDeliveryStream() || columns.isPresent()) {
            return Conversions.FINITE;
        }
        return delivery.getSpec().getTypedTables() ? Conversions.FIREHOSE : Conversions.LEGACY_FIREHOSE;
    }
}

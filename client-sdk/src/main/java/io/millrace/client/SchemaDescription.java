package io.millrace.client;

import java.time.Instant;
import java.util.List;

/**
 * A schema and the deliveries that use it.
 *
 * @param name the name of the schema
 * @param version the version, which starts at 1 and increases with each change
 * @param updated the time of the last change
 * @param columns the column definitions, such as {@code id integer, total decimal(10,2)}
 * @param deliveries the names of the deliveries that use the schema
 */
public record SchemaDescription(String name, long version, Instant updated, String columns, List<String> deliveries) {

    /**
     * Creates a description, copying the delivery names.
     *
     * @param name the name of the schema
     * @param version the version, which starts at 1
     * @param updated the time of the last change
     * @param columns the column definitions
     * @param deliveries the names of the deliveries that use the schema
     */
    public SchemaDescription {
        deliveries = List.copyOf(deliveries);
    }
}

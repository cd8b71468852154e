package io.millrace.client;

import java.util.List;

/**
 * Manages schemas, which map records to the columns of the files that a delivery writes.
 *
 * <p>Every method blocks until the response arrives or the client's admin timeout expires, and reports failures by
 * throwing {@link io.millrace.common.error.MillraceException}. Instances are thread-safe.
 */
public interface SchemaClient {

    /**
     * Creates a schema, or replaces the schema with the same name. Deliveries use it starting with their next object.
     *
     * @param name the name: 1 to 128 characters from {@code [a-zA-Z0-9_.-]}
     * @param columns the name and type of each column, such as {@code total decimal(10,2)}, separated by line breaks or
     *     commas
     * @return the schema
     * @throws io.millrace.common.error.MillraceException with INVALID_ARGUMENT if a column is invalid; the message
     *     identifies the line
     */
    SchemaDescription put(String name, String columns);

    /** {@return all schemas, sorted by name} */
    List<SchemaDescription> list();

    /**
     * Describes a schema.
     *
     * @param name the name of the schema
     * @return the schema
     * @throws io.millrace.common.error.MillraceException with RESOURCE_NOT_FOUND if no schema has that name
     */
    SchemaDescription describe(String name);

    /**
     * Deletes a schema.
     *
     * @param name the name of the schema
     * @throws io.millrace.common.error.MillraceException with RESOURCE_IN_USE if a delivery uses the schema
     */
    void delete(String name);
}

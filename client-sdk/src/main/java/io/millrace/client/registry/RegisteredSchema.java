package io.millrace.client.registry;

import java.util.UUID;

/**
 * A schema with the identifiers that records carry.
 *
 * @param id the ID, from 1
 * @param guid an identifier that depends only on the schema and its references, or the imported one by which it was requested
 * @param source the schema
 */
public record RegisteredSchema(int id, UUID guid, SchemaSource source) {}

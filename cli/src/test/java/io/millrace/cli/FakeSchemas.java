package io.millrace.cli;

import io.millrace.client.SchemaClient;
import io.millrace.client.SchemaDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Schemas in memory, of which a delivery named {@code lake} has each. For one thread. */
public final class FakeSchemas implements SchemaClient {

    public final Map<String, String> columns = new TreeMap<>();

    @Override
    public SchemaDescription put(String name, String text) {
        columns.put(name, text);
        return describe(name);
    }

    @Override
    public List<SchemaDescription> list() {
        return columns.keySet().stream().map(this::describe).toList();
    }

    @Override
    public SchemaDescription describe(String name) {
        String text = Optional.ofNullable(columns.get(name))
                .orElseThrow(() -> new MillraceException(ErrorCode.RESOURCE_NOT_FOUND, "There is no schema " + name));
        return new SchemaDescription(name, 1, Instant.EPOCH, text, List.of("lake"));
    }

    @Override
    public void delete(String name) {
        describe(name);
        columns.remove(name);
    }
}

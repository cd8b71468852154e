package io.millrace.formats.search;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ReadRecord;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.PlainJson;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.RegistryUnavailableException;
import java.util.Optional;

/**
 * A record's value as JSON, if it names a schema and matches it.
 *
 * @param problem why a record that names a schema has no JSON; otherwise empty
 */
public record Decoded(Optional<byte[]> json, String problem) {

    public static final Decoded NONE = new Decoded(Optional.empty(), "");

    public static Decoded of(ReadRecord record, RecordDecoder decoder) {
        try {
            Optional<JsonNode> value =
                    record.value() == null ? Optional.empty() : decoder.value(record.data(), record.headers());
            return value.isPresent() ? new Decoded(Optional.of(PlainJson.bytes(value.get())), "") : NONE;
        } catch (BadRecordException | RegistryUnavailableException e) {
            return new Decoded(Optional.empty(), String.valueOf(e.getMessage()));
        }
    }
}

package io.millrace.formats.record;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.formats.registry.Registry;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import io.millrace.testkit.SimulatedEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** A registry in memory. The GUID of a schema is its ID in the lower half. In texts, single quotes stand for double quotes. */
final class Schemas implements Registry {

    final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    final RecordDecoder decoder = new RecordDecoder(this, environment.time());
    private final List<Entry> entries = new ArrayList<>();
    int lookups;

    int add(SchemaType type, String text) {
        entries.add(new Entry(entries.size() + 1, type, text.replace('\'', '"'), List.of()));
        return entries.size();
    }

    ParsedSchema parsed(int id) {
        return SchemaParser.parseExisting(
                entries.get(id - 1).type(), entries.get(id - 1).text(), Map.of());
    }

    byte[] encode(int id, String json) throws BadRecordException {
        return new RecordEncoder(id, parsed(id), "")
                .encode(json.replace('\'', '"').getBytes(UTF_8));
    }

    String decode(byte[] data) throws BadRecordException {
        return new String(decoder.json(data, List.of()), UTF_8).replace('"', '\'');
    }

    String decodeAs(int reader, byte[] data) throws BadRecordException {
        RecordDecoder later = new RecordDecoder(this, environment.time(), parsed(reader), "", writer -> {});
        return new String(later.json(data, List.of()), UTF_8).replace('"', '\'');
    }

    @Override
    public Optional<Entry> byId(int id) {
        lookups++;
        return entries.stream().filter(entry -> entry.id() == id).findFirst();
    }

    @Override
    public Optional<Entry> byGuid(UUID guid) {
        return byId((int) guid.getLeastSignificantBits());
    }

    @Override
    public Optional<Entry> version(String subject, int version) {
        return Optional.empty();
    }

    @Override
    public Optional<Entry> latest(String subject) {
        return Optional.empty();
    }
}

package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.Descriptors.Descriptor;
import io.millrace.client.Header;
import io.millrace.common.env.TimeSource;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.InvalidSchemaException;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Converts records that name a schema of a registry to typed values, or to their JSON. It fetches each schema once, and caches a bounded number of them.
 * Every method may block, and throws {@link RegistryUnavailableException} if the registry cannot say what a schema is. Thread-safe.
 */
public final class RecordDecoder {

    public static final String VALUE_HEADER = "__value_schema_id";
    public static final String KEY_HEADER = "__key_schema_id";

    private static final int MAX_CACHED_CHARS = 16 << 20;
    private static final int ENTRY_OVERHEAD_CHARS = 4096;
    private static final int MAX_REMEMBERED_PROBLEMS = 1000;
    private static final Duration PROBLEM_LIFETIME = Duration.ofSeconds(10);

    /** Sees each schema before its first record is decoded. */
    public interface SchemaCheck {
        void check(SchemaLoader.Loaded writer) throws BadRecordException;
    }

    private interface Body {
        JsonNode read(Frame frame) throws BadRecordException;
    }

    /**
     * How a key in Glue's framing is written.
     *
     * @param message the name of a Protobuf message, or else empty
     */
    public record GlueFormat(Framing framing, int schemaId, String message) {}

    /** @param messages those of a Protobuf schema, as Glue counts them */
    private record Prepared(int id, List<Descriptor> messages, Body body, int chars) {}

    private final Registry registry;
    private final @Nullable ParsedSchema reader;
    private final String message;
    private final SchemaCheck beforeNewSchema;
    private final Cache<Object, Prepared> schemas = CacheBuilder.newBuilder()
            .concurrencyLevel(1)
            .maximumWeight(MAX_CACHED_CHARS)
            .<Object, Prepared>weigher((key, value) -> value.chars() + ENTRY_OVERHEAD_CHARS)
            .build();

    /** Keeps a backlog of records with an unknown ID from asking the registry once each. */
    private final Cache<Object, String> problems;

    /** Creates a decoder that shows each record as its own schema describes it. */
    public RecordDecoder(Registry registry, TimeSource time) {
        this(registry, time, null, "", writer -> {});
    }

    /**
     * Creates a decoder for one version of a subject.
     *
     * @param reader gives the records of other versions its names and defaults; null for none
     * @param message the only Protobuf message that records may have, or an empty string for any
     * @param beforeNewSchema runs before a schema is first used; if it throws, the record fails with that exception and the schema
     *     stays new
     */
    public RecordDecoder(
            Registry registry,
            TimeSource time,
            @Nullable ParsedSchema reader,
            String message,
            SchemaCheck beforeNewSchema) {
        this.message = message;
        this.registry = registry;
        this.reader = reader;
        this.beforeNewSchema = beforeNewSchema;
        this.problems = CacheBuilder.newBuilder()
                .maximumSize(MAX_REMEMBERED_PROBLEMS)
                .expireAfterWrite(PROBLEM_LIFETIME)
                .ticker(new Ticker() {
                    @Override
                    public long read() {
                        return time.monotonicNanos();
                    }
                })
                .build();
    }

    /** Returns a record's value as JSON, or empty if it names no schema. */
    public Optional<JsonNode> value(byte[] data, List<Header> headers) throws BadRecordException {
        return decode(Frame.of(data, headers, VALUE_HEADER));
    }

    /** Returns a record's key as JSON, or empty if it names no schema or does not match it, as a binary integer may not. */
    public Optional<JsonNode> key(byte[] key, List<Header> headers) {
        try {
            return decode(Frame.of(key, headers, KEY_HEADER));
        } catch (BadRecordException plainKey) {
            return Optional.empty();
        }
    }

    /** Returns how a key is written, or empty unless it has Glue's framing with a schema of the registry. */
    public Optional<GlueFormat> glueFormat(byte[] key, List<Header> headers) {
        try {
            Frame frame = Frame.of(key, headers, KEY_HEADER);
            if (frame == null || !frame.framing().isGlue()) {
                return Optional.empty();
            }
            Prepared prepared = prepared(frame);
            String name = prepared.messages().isEmpty()
                    ? ""
                    : GlueBody.readMessage(frame.decompressed().position(), prepared.messages())
                            .getFullName();
            return Optional.of(new GlueFormat(frame.framing(), prepared.id(), name));
        } catch (BadRecordException plainKey) {
            return Optional.empty();
        }
    }

    /**
     * Fetches the schema of a key or value, so that decoding it next need not wait for the registry.
     *
     * @param headerName {@link #KEY_HEADER} or {@link #VALUE_HEADER}
     */
    public void prefetch(byte[] data, List<Header> headers, String headerName) {
        try {
            Frame frame = Frame.of(data, headers, headerName);
            if (frame != null) {
                var unused = prepared(frame);
            }
        } catch (BadRecordException reportedByDecoding) {
            // The problem is remembered.
        }
    }

    /** Returns whether a header, and not the key's first bytes, names the key's schema. */
    public static boolean namesKeySchema(List<Header> headers) {
        return headers.stream().anyMatch(header -> header.name().equals(KEY_HEADER));
    }

    /** Returns a record's value as JSON text. A JSON object without a schema is returned as it is, so a stream can change its format. */
    public byte[] json(byte[] data, List<Header> headers) throws BadRecordException {
        Optional<JsonNode> value = value(data, headers);
        return value.isPresent() ? PlainJson.bytes(value.get()) : requireJsonObject(data);
    }

    /** Returns data that names no schema, if it begins like a JSON object. */
    public static byte[] requireJsonObject(byte[] data) throws BadRecordException {
        int at = 0;
        while (at < data.length && Character.isWhitespace(data[at])) {
            at++;
        }
        if (at == data.length || data[at] != '{') {
            throw new BadRecordException("it has no schema ID, neither before its data nor in the header "
                    + VALUE_HEADER + "; write it with a serializer that uses the schema registry");
        }
        return data;
    }

    private Optional<JsonNode> decode(@Nullable Frame frame) throws BadRecordException {
        if (frame == null) {
            return Optional.empty();
        }
        Body body = prepared(frame).body();
        Frame plain = frame.decompressed();
        try {
            return Optional.of(body.read(plain));
        } catch (BadRecordException e) {
            throw new BadRecordException("it does not match schema " + frame.schema() + ": " + e.getMessage());
        }
    }

    private Prepared prepared(Frame frame) throws BadRecordException {
        Prepared prepared = schemas.getIfPresent(frame.schema());
        return prepared == null ? fetch(frame.schema()) : prepared;
    }

    private Prepared fetch(Object id) throws BadRecordException {
        String problem = problems.getIfPresent(id);
        if (problem != null) {
            throw new BadRecordException(problem);
        }
        Optional<Registry.Entry> entry = id instanceof UUID guid
                ? registry.byGuid(guid)
                : (Integer) id > 0 ? registry.byId((Integer) id) : Optional.empty();
        problem = "it names schema " + id + ", which the registry does not have";
        try {
            if (entry.isPresent()) {
                SchemaLoader.Loaded loaded = SchemaLoader.load(registry, entry.get());
                List<Descriptor> messages =
                        loaded.schema() instanceof ProtobufSchema it ? GlueBody.messages(it.file()) : List.of();
                Prepared prepared =
                        new Prepared(loaded.id(), messages, body(loaded.schema(), messages), loaded.chars());
                beforeNewSchema.check(loaded);
                schemas.put(id, prepared);
                return prepared;
            }
        } catch (InvalidSchemaException e) {
            problem = "its schema " + id + " cannot be used. " + e.getMessage();
        } catch (BadRecordException e) {
            problem = String.valueOf(e.getMessage());
        }
        problems.put(id, problem);
        throw new BadRecordException(problem);
    }

    private Body body(ParsedSchema writer, List<Descriptor> messages) {
        if (writer instanceof AvroSchema avro) {
            AvroReader steps = new AvroReader(avro.schema(), (reader instanceof AvroSchema it ? it : avro).schema());
            return frame -> steps.read(frame.data());
        }
        if (writer instanceof ProtobufSchema protobuf) {
            Descriptor expected = protobuf.message(message).orElse(null);
            return frame -> {
                Descriptor written = frame.framing().isGlue()
                        ? GlueBody.readMessage(frame.position(), messages)
                        : frame.message(protobuf.file(), expected);
                if (!message.isEmpty() && !written.equals(expected)) {
                    throw new BadRecordException("it is the message " + written.getFullName() + ", but only " + message
                            + " is read; choose the message with --message, or with 'subject.message' in SQL");
                }
                Descriptor later = reader instanceof ProtobufSchema it
                        ? it.message(written.getFullName()).orElse(written)
                        : written;
                return ProtoReader.read(frame.data(), written, later);
            };
        }
        JsonSchemaValues written = new JsonSchemaValues((JsonSchema) writer);
        if (reader instanceof JsonSchema columns) {
            JsonSchemaValues wanted = new JsonSchemaValues(columns);
            return frame -> wanted.withExactIntegers(written.withTimesAndDecimals(json(frame)));
        }
        return frame -> written.withTimes(json(frame));
    }

    private static JsonNode json(Frame frame) throws BadRecordException {
        return PlainJson.parseAsWritten(frame.data().bytes(frame.data().remaining()));
    }
}

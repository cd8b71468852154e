package io.millrace.formats.record;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.cache.CacheBuilder;
import com.google.common.primitives.Bytes;
import io.millrace.client.Header;
import io.millrace.client.KeyFormat;
import io.millrace.common.env.TimeSource;
import io.millrace.formats.registry.Registry;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the keys of a stream whose records update and delete rows. Eight bytes with a schema ID could also be a binary integer. If
 * the table's key is an integer, a tombstone's key is therefore decoded only if its schema is known to be one of keys: it belongs to the
 * subject {@code STREAM-key}, or an unambiguous key has had it. Thread-safe; calls may wait for the registry.
 */
public final class KeyDecoder {
    private static final int MAX_SCHEMAS = 1000;

    /**
     * How a table reads its keys.
     *
     * @param isInteger whether a plain key would be the value of an integer column
     */
    public record Settings(KeyFormat format, String stream, boolean isInteger) {
        /** Leaves all keys as they are. */
        public static final Settings NONE = new Settings(KeyFormat.TEXT, "", false);

        public boolean decodes() {
            return format == KeyFormat.AUTO || format == KeyFormat.SCHEMA;
        }
    }

    private final Registry registry;
    private final RecordDecoder decoder;
    private final Settings settings;
    private final Map<Object, Boolean> isKeySchema = CacheBuilder.newBuilder()
            .maximumSize(MAX_SCHEMAS)
            .<Object, Boolean>build()
            .asMap();

    public KeyDecoder(Registry registry, TimeSource time, Settings settings) {
        this.registry = registry;
        this.settings = settings;
        decoder = new RecordDecoder(registry, time);
    }

    /**
     * Returns the value of a key, or empty if it stays as it is.
     *
     * @throws BadRecordException if a tombstone's key is declared to have a schema, but has none
     */
    public Optional<JsonNode> decode(byte @Nullable [] key, List<Header> headers, boolean isTombstone)
            throws BadRecordException {
        if (key == null || !settings.decodes()) {
            return Optional.empty();
        }
        Optional<JsonNode> value = decoder.key(key, headers);
        if (value.isEmpty()
                && isTombstone
                && (settings.format() == KeyFormat.SCHEMA || RecordDecoder.namesKeySchema(headers))) {
            throw new BadRecordException(
                    "its key does not match a schema of the registry; import the schema, or correct the key format");
        }
        if (value.isEmpty() || settings.format() == KeyFormat.SCHEMA || !settings.isInteger()) {
            return value;
        }
        Object schema = Objects.requireNonNull(Frame.of(key, headers, RecordDecoder.KEY_HEADER))
                .schema();
        if (key.length != Long.BYTES || RecordDecoder.namesKeySchema(headers)) {
            isKeySchema.put(schema, true);
        } else if (isTombstone
                && !isKeySchema.computeIfAbsent(
                        schema, id -> registry.isVersion(settings.stream() + "-key", (Integer) id))) {
            return Optional.empty();
        }
        return value;
    }

    /** As {@link RecordDecoder#prefetch}. */
    public void prefetch(byte @Nullable [] key, List<Header> headers) {
        if (key != null && settings.decodes()) {
            decoder.prefetch(key, headers, RecordDecoder.KEY_HEADER);
        }
    }

    /** Returns the JSON of a decoded key with trailing spaces if it would otherwise have the length of a binary integer. */
    public byte[] unambiguous(byte[] json, boolean isTombstone) {
        return isTombstone && settings.isInteger() && json.length <= Long.BYTES
                ? Bytes.concat(json, " ".repeat(Long.BYTES).getBytes(StandardCharsets.UTF_8))
                : json;
    }
}

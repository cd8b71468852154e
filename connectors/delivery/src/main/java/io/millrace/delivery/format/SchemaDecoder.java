package io.millrace.delivery.format;

import com.fasterxml.jackson.databind.JsonNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordDetails;
import io.millrace.common.env.TimeSource;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.record.BadRecordException;
import io.millrace.formats.record.Framing;
import io.millrace.formats.record.KeyDecoder;
import io.millrace.formats.record.PlainJson;
import io.millrace.formats.record.RecordDecoder;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.RegistryUnavailableException;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.ParsedSchema;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Decodes the records of one worker with the schemas of a registry. */
public final class SchemaDecoder implements Decoder {

    private final Registry registry;
    private final TimeSource time;
    private final Reader reader;
    private final boolean decodesKeys;
    private final KeyDecoder keys;
    private final RecordStep ownStep;
    private final RecordDecoder own;

    /** For interrupted ranges that began without a subject. */
    private final RecordDecoder plain;

    /** For interrupted ranges, which are written again with the version that they began with. There is at most one a shard. */
    private final Map<String, RecordDecoder> earlier = new ConcurrentHashMap<>();

    /**
     * How a delivery reads its records.
     *
     * @param version the version that defines the delivery's columns, if a subject does
     * @param message the only Protobuf message that records may have, or an empty string for any
     * @param beforeNewSchema throws {@link NotYetException} if the delivery needs other columns first
     * @param beforePlainJson the same for each record without a schema
     */
    public record Reader(
            Optional<SchemaLoader.Loaded> version,
            String message,
            SubjectColumns.Rules rules,
            RecordDecoder.SchemaCheck beforeNewSchema,
            Consumer<ConsumerRecord> beforePlainJson) {

        /** Returns a reader whose columns do not change. */
        public static Reader fixed(Optional<SchemaLoader.Loaded> version, String message, SubjectColumns.Rules rules) {
            return new Reader(version, message, rules, writer -> {}, record -> {});
        }
    }

    public SchemaDecoder(Registry registry, TimeSource time, Reader reader, KeyDecoder.Settings keySettings) {
        this.reader = reader;
        this.registry = registry;
        this.time = time;
        decodesKeys = keySettings.decodes();
        keys = new KeyDecoder(registry, time, keySettings);
        ownStep = RecordStep.decode(
                reader.version().map(it -> Integer.toString(it.id())).orElse(""));
        own = new RecordDecoder(
                registry,
                time,
                reader.version().map(SchemaLoader.Loaded::schema).orElse(null),
                reader.message(),
                reader.beforeNewSchema());
        plain = new RecordDecoder(registry, time);
    }

    /** The step for new ranges. */
    public RecordStep step() {
        return ownStep;
    }

    @Override
    public Decoded decode(ConsumerRecord record, RecordStep step) throws UnprocessableException {
        try {
            if (record.value() == null) {
                return new Decoded(withPlainDetails(record), null);
            }
            JsonNode value =
                    decoder(step).value(record.data(), record.headers()).orElse(null);
            if (value == null) {
                var unused = RecordDecoder.requireJsonObject(record.data());
                reader.beforePlainJson().accept(record);
            }
            return new Decoded(withPlainDetails(record), value);
        } catch (BadRecordException e) {
            throw undecodable(e);
        } catch (RegistryUnavailableException e) {
            throw new NotYetException(e.getMessage());
        }
    }

    @Override
    public int prepareCompressed(ConsumerRecord record, RecordStep step) {
        byte[] key = decodesKeys ? record.key() : null;
        int bytes = compressedBytes(record.data()) + compressedBytes(key);
        try {
            if (bytes > 0) {
                decoder(step).prefetch(record.data(), record.headers(), RecordDecoder.VALUE_HEADER);
                keys.prefetch(key, record.headers());
            }
        } catch (RegistryUnavailableException e) {
            throw new NotYetException(e.getMessage());
        } catch (NotYetException e) {
            throw e;
        } catch (RuntimeException | StackOverflowError ignored) {
            // Decoding fails in the same way, and sends only this record to the error output.
        }
        return bytes;
    }

    private static int compressedBytes(byte @Nullable [] data) {
        return data != null && Framing.of(data).filter(Framing::isCompressed).isPresent() ? data.length : 0;
    }

    @Override
    public byte[] jsonForColumns(JsonNode value) throws BadRecordException {
        return reader.rules().hasTypedTimes() ? PlainJson.bytesWithUnits(value) : PlainJson.bytes(value);
    }

    static UnprocessableException undecodable(BadRecordException e) {
        return new UnprocessableException("the record cannot be decoded: " + e.getMessage());
    }

    private RecordDecoder decoder(RecordStep step) {
        if (step.equals(ownStep)) {
            return own;
        }
        return step.text().isEmpty() ? plain : earlier.computeIfAbsent(step.text(), this::forVersion);
    }

    private RecordDecoder forVersion(String id) {
        ParsedSchema version = registry.byId(Integer.parseInt(id))
                .map(entry -> SchemaLoader.load(registry, entry).schema())
                .orElse(null);
        return new RecordDecoder(registry, time, version, reader.message(), writer -> {});
    }

    /** A later step may put the JSON into the error output, and a retry must not take it for binary data. */
    private ConsumerRecord withPlainDetails(ConsumerRecord record) throws BadRecordException {
        RecordDetails details = record.details();
        if (details == null || (!decodesKeys && details.headerCount() == 0)) {
            return record;
        }
        byte[] key = details.key();
        Optional<JsonNode> decodedKey = keys.decode(key, details.headers(), details.hasNullValue());
        return RecordOrigin.with(
                record,
                decodedKey.isPresent()
                        ? keys.unambiguous(jsonForColumns(decodedKey.get()), details.hasNullValue())
                        : key,
                header -> !header.name().equals(RecordDecoder.VALUE_HEADER)
                        && !(decodedKey.isPresent() && header.name().equals(RecordDecoder.KEY_HEADER)));
    }
}

package io.millrace.delivery.destination;

import static io.millrace.common.delivery.FieldChecks.invalid;

import io.millrace.client.KeyFormat;
import io.millrace.delivery.row.KeyColumns;
import io.millrace.formats.record.KeyDecoder;
import io.millrace.formats.value.TombstoneKeys;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.HttpDestination;
import io.millrace.proto.api.v1.RecordKeyFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a delivery says about the primary key of its table.
 *
 * @param columns empty if rows are only added
 */
public record PrimaryKey(DeliverySpec spec, List<String> columns, RecordKeyFormat format) {

    public static final String FORMAT_OPTION = "--key-format";

    /** ADR 0080. */
    public static final String NO_RETRIES =
            "a delivery with --primary-key does not retry changes, because they could overwrite newer ones;"
                    + " change the rows again at their source, or replay the stream with a new delivery";

    /** An index of PostgreSQL has no more. */
    private static final int MAX_COLUMNS = 32;

    /** Accepts a delivery to any destination. */
    public static PrimaryKey of(DeliverySpec spec) {
        HttpDestination http = spec.getHttp();
        return http.hasIceberg()
                ? new PrimaryKey(
                        spec,
                        http.getIceberg().getKeyColumnsList(),
                        http.getIceberg().getKeyFormat())
                : new PrimaryKey(
                        spec,
                        http.getPostgres().getKeyColumnsList(),
                        http.getPostgres().getKeyFormat());
    }

    public boolean isPresent() {
        return !columns.isEmpty();
    }

    /**
     * Rejects a key that no table of the destination can have.
     *
     * @param table the field of the request that has the key
     * @param isName accepts the names that {@code nameRule} describes
     */
    public void check(String table, Predicate<String> isName, String nameRule) {
        if (columns.size() > MAX_COLUMNS
                || Set.copyOf(columns).size() < columns.size()
                || !columns.stream().allMatch(isName)) {
            throw invalid(
                    table + ".key_columns",
                    String.join(",", columns),
                    "be at most " + MAX_COLUMNS + " different names, each with " + nameRule);
        }
        String field = table + ".key_format";
        if (format == RecordKeyFormat.UNRECOGNIZED) {
            throw invalid(field, format, "be a value that this version supports");
        }
        if (format != RecordKeyFormat.KEY_FORMAT_AUTO && !isPresent()) {
            throw invalid(field, format, "be set only together with a primary key");
        }
        if (format == RecordKeyFormat.KEY_FORMAT_SCHEMA && !spec.hasDecoding()) {
            throw invalid(field, format, "be used only by a delivery that decodes its records");
        }
    }

    /** Returns a reader that knows nothing about the stream's keys yet. */
    public TombstoneKeys newTombstoneKeys() {
        return new TombstoneKeys(keyFormat(), !spec.getTypedTables(), FORMAT_OPTION);
    }

    /** Returns how the keys of any delivery are decoded. It must have its columns, if it names a schema. */
    public static KeyDecoder.Settings decoding(Delivery delivery) {
        PrimaryKey key = of(delivery.getSpec());
        if (!key.isPresent()) {
            return KeyDecoder.Settings.NONE;
        }
        // Only the table knows the type then, and the keys of integers are read with more care.
        boolean isInteger = key.spec().getSchemaName().isEmpty()
                ? key.columns().size() == 1
                : KeyColumns.of(Routes.schema(delivery), key.columns())
                        .integerKey()
                        .isPresent();
        return new KeyDecoder.Settings(key.keyFormat(), key.spec().getStreamName(), isInteger);
    }

    private KeyFormat keyFormat() {
        return switch (format) {
            case KEY_FORMAT_AUTO -> KeyFormat.AUTO;
            case KEY_FORMAT_TEXT -> KeyFormat.TEXT;
            case KEY_FORMAT_INTEGER -> KeyFormat.INTEGER;
            case KEY_FORMAT_SCHEMA -> KeyFormat.SCHEMA;
            case UNRECOGNIZED ->
                throw new IllegalArgumentException(
                        "this server's version does not support the key format; upgrade the server");
        };
    }
}

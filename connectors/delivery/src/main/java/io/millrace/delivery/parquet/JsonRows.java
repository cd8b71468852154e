package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.delivery.row.ChangeRule;
import io.millrace.delivery.row.KeyColumns;
import io.millrace.delivery.row.KeyedChanges;
import io.millrace.delivery.row.RowMapper;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.Envelopes;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RowConversion;
import io.millrace.formats.value.TombstoneKeys;
import io.millrace.formats.value.ValueBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Payloads with a JSON object each, or several, as rows: four bytes for the length, then the columns. A payload gives all of its rows or none. Any
 * thread.
 */
public final class JsonRows implements PayloadFormat.OfTrees {

    /** Of one payload. An empty object takes a byte for each column, so rows can be hundreds of times as large as their JSON. */
    static final int MAX_ROW_BYTES = 32 << 20;

    private final Schema schema;
    private final Conversions conversions;
    private final RowOptions options;
    private final ObjectCell columns;
    private final Envelopes envelopes;
    private final RowMapper mapper;

    private final RowConversion conversion;
    private final ColumnType.@Nullable Group orcType;
    private final ChangeRule rule;
    private final Optional<Key> key;
    private final Optional<KeyedChanges> changes;
    private final List<ColumnDefault> defaults;
    /** The default or a missing node for each column. */
    private final JsonNode[] fallbacks;

    /** With a key, each row ends with a {@link ChangedRow}, which its length does not count. */
    public record Key(KeyColumns columns, TombstoneKeys tombstones) {}

    public JsonRows(Schema schema) {
        this(schema, ChangeRule.NONE, Optional.empty(), Conversions.FINITE, List.of());
    }

    JsonRows(Schema schema, ChangeRule rule, Optional<Key> key, Conversions conversions, List<ColumnDefault> defaults) {
        this(schema, rule, key, conversions, defaults, false, RowOptions.DEFAULT);
    }

    /** Returns a format that also rejects the values which ORC files cannot hold. */
    public static JsonRows forOrc(Schema schema) {
        return new JsonRows(
                schema, ChangeRule.NONE, Optional.empty(), Conversions.FINITE, List.of(), true, RowOptions.DEFAULT);
    }

    private JsonRows(
            Schema schema,
            ChangeRule rule,
            Optional<Key> key,
            Conversions conversions,
            List<ColumnDefault> defaults,
            boolean isForOrc,
            RowOptions options) {
        this.schema = schema;
        this.conversions = conversions;
        this.options = options;
        orcType = isForOrc ? new ColumnType.Group(schema.columns()) : null;
        this.rule = rule;
        this.defaults = defaults;
        List<Column> all = columns(schema, defaults);
        fallbacks = all.stream()
                .map(column -> defaults.stream()
                        .filter(it -> it.column().name().equals(column.name()))
                        .map(ColumnDefault::value)
                        .findAny()
                        .orElse(MissingNode.getInstance()))
                .toArray(JsonNode[]::new);
        conversion = conversions.row(all);
        columns = new ObjectCell(all);
        envelopes = new Envelopes(schema, options.envelope());
        mapper = new RowMapper(schema);
        this.key = key;
        changes = key.map(it -> new KeyedChanges(it.columns(), it.tombstones(), options.envelope(), this::convert));
    }

    /** Returns the columns of a row: those of the schema, and then the other ones that have a default. */
    static List<Column> columns(Schema schema, List<ColumnDefault> defaults) {
        Map<String, Column> all = new LinkedHashMap<>();
        schema.columns().forEach(column -> all.put(column.name(), column));
        defaults.forEach(it -> all.putIfAbsent(it.column().name(), it.column()));
        return List.copyOf(all.values());
    }

    @Override
    public JsonRows with(RowOptions other) {
        return new JsonRows(schema, rule, key, conversions, defaults, orcType != null, other);
    }

    @Override
    public boolean readsTombstones() {
        return true;
    }

    /** Returns a row for each object of the payload. */
    @Override
    public List<byte[]> pieces(byte[] payload, ConsumerRecord record, int number) throws UnprocessableException {
        List<byte[]> rows = new ArrayList<>(1);
        RowBuffer buffer = new RowBuffer();
        try {
            if (RowMapper.isTombstone(payload, record)) {
                add(Envelopes.TOMBSTONE, record, buffer, rows);
            } else {
                JsonTrees.each(payload, value -> add(envelopes.open(value), record, buffer, rows));
            }
        } catch (MisfitException e) {
            throw UnprocessableException.of(e);
        }
        return rows;
    }

    @Override
    public List<byte[]> pieces(JsonNode value, ConsumerRecord record, ConsumerRecord stored)
            throws UnprocessableException {
        List<byte[]> rows = new ArrayList<>(1);
        try {
            add(envelopes.open(value), record, new RowBuffer(), rows);
        } catch (MisfitException e) {
            throw UnprocessableException.of(e);
        }
        return rows;
    }

    private void add(Change change, ConsumerRecord record, RowBuffer buffer, List<byte[]> rows) throws MisfitException {
        ValueBudget budget = options.newBudget();
        if (changes.isPresent()) {
            rows.add(changed(changes.get().of(rule.apply(change, record), record, budget), buffer));
            options.report(budget);
            return;
        }
        Optional<JsonNode[]> values = mapper.appended(rule.apply(change, record), record, budget);
        if (values.isEmpty()) {
            return;
        }
        List<?> row = convert(values.get(), budget);
        if (orcType != null) {
            OrcFile.check(row, orcType);
        }
        columns.take(row, buffer);
        rows.add(buffer.finishRow());
        options.report(budget);
    }

    private byte[] changed(KeyedChanges.RowChange change, RowBuffer buffer) throws MisfitException {
        byte[] former = {};
        if (change.former().isPresent()) {
            columns.take(change.former().get(), buffer);
            byte[] row = buffer.finishRow();
            former = Arrays.copyOfRange(row, Integer.BYTES, row.length);
        }
        columns.take(change.values(), buffer);
        return new ChangedRow(change.isDelete(), former, change.unchanged()).appendedTo(buffer.finishRow());
    }

    private List<@Nullable Object> convert(JsonNode[] values, ValueBudget budget) throws MisfitException {
        return conversion.convert(defaults.isEmpty() ? values : withDefaults(values), budget);
    }

    /** An explicit null is a value, and stays. */
    private JsonNode[] withDefaults(JsonNode[] values) {
        JsonNode[] row = fallbacks.clone();
        for (int i = 0; i < values.length; i++) {
            if (!values[i].isMissingNode()) {
                row[i] = values[i];
            }
        }
        return row;
    }
}

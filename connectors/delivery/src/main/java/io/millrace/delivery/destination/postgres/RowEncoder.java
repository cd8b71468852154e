package io.millrace.delivery.destination.postgres;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.schema.ColumnType;
import io.millrace.delivery.destination.postgres.Row.Kind;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.delivery.row.KeyColumns;
import io.millrace.delivery.row.KeyedChanges;
import io.millrace.delivery.row.RowMapper;
import io.millrace.formats.value.Bits;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.Envelopes;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RowConversion;
import io.millrace.formats.value.Symbol;
import io.millrace.formats.value.TombstoneKeys;
import io.millrace.formats.value.ValueBudget;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Converts each payload to a {@link Row} as it is read. A JSON object that does not match the schema becomes a rejected
 * row, not a dead letter, so that the {@link Ledger} knows about it. Thread-safe.
 */
final class RowEncoder implements PayloadFormat.OfTrees {

    private static final JsonNode NONE = MissingNode.getInstance();

    private record Encoded(Kind kind, byte[] states, String text) {}

    private final Layout layout;
    private final RowOptions options;
    private final Envelopes envelopes;
    private final RowMapper mapper;
    private final RowConversion converter;
    private final KeyedChanges changes;
    private final TombstoneKeys tombstones;

    RowEncoder(Layout layout, TombstoneKeys tombstones) {
        this(layout, tombstones, RowOptions.DEFAULT);
    }

    private RowEncoder(Layout layout, TombstoneKeys tombstones, RowOptions options) {
        this.options = options;
        this.tombstones = tombstones;

        this.layout = layout;
        envelopes = new Envelopes(layout.schema(), options.envelope());
        mapper = new RowMapper(layout.schema());
        converter = Conversions.WITH_INFINITY.row(layout.schema().columns());
        changes = new KeyedChanges(
                new KeyColumns(layout.schema(), layout.key()), tombstones, options.envelope(), converter::convert);
    }

    @Override
    public RowEncoder with(RowOptions other) {
        return new RowEncoder(layout, tombstones, other);
    }

    @Override
    public boolean isForRequests() {
        return true;
    }

    @Override
    public boolean readsTombstones() {
        return true;
    }

    @Override
    public List<byte[]> pieces(byte[] payload, ConsumerRecord record, int number) throws UnprocessableException {
        try {
            return rows(
                    RowMapper.isTombstone(payload, record) ? NONE : JsonTrees.single(payload),
                    record,
                    payload,
                    new Row.Origin(record, number));
        } catch (MisfitException e) {
            throw UnprocessableException.of(e);
        }
    }

    @Override
    public List<byte[]> pieces(JsonNode value, ConsumerRecord record, ConsumerRecord stored)
            throws UnprocessableException {
        return rows(value, record, stored.data(), new Row.Origin(stored, 0));
    }

    private List<byte[]> rows(JsonNode value, ConsumerRecord record, byte[] payload, Row.Origin origin)
            throws UnprocessableException {
        if (!value.isObject() && !value.isMissingNode()) {
            throw new UnprocessableException(
                    "DESERIALIZATION_ERROR", "the payload is not a JSON object, so it cannot be a row");
        }
        Optional<Encoded> row;
        try {
            Change change = value.isMissingNode() ? Envelopes.TOMBSTONE : envelopes.open(value);
            ValueBudget budget = options.newBudget();
            row = layout.isKeyed() ? Optional.of(keyed(change, record, budget)) : appended(change, record, budget);
            options.report(budget);
        } catch (MisfitException e) {
            row = Optional.of(new Encoded(Kind.REJECTED, Row.ALL_PRESENT, String.valueOf(e.getMessage())));
        }
        return row.map(it -> List.of(
                        Row.encode(it.kind(), it.states(), it.text(), payload, origin.record(), origin.number())))
                .orElse(List.of());
    }

    private Optional<Encoded> appended(Change change, ConsumerRecord record, ValueBudget budget)
            throws MisfitException {
        Optional<JsonNode[]> members = mapper.appended(change, record, budget);
        if (members.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Encoded(
                Kind.WRITE,
                states(members.get(), new BitSet(0)),
                CopyText.line(literals(converter.convert(members.get(), budget)))));
    }

    private Encoded keyed(Change change, ConsumerRecord record, ValueBudget budget) throws MisfitException {
        KeyedChanges.RowChange row = changes.of(change, record, budget);
        List<@Nullable String> values = literals(row.values());
        if (row.isDelete()) {
            return new Encoded(Kind.DELETE, Row.ALL_PRESENT, CopyText.line(key(values)));
        }
        if (row.former().isPresent()) {
            values.addAll(key(literals(row.former().get())));
        }
        return new Encoded(
                row.former().isPresent() ? Kind.MOVE : Kind.WRITE,
                states(row.members(), row.unchanged()),
                CopyText.line(values));
    }

    private byte[] states(JsonNode[] members, BitSet unchanged) {
        byte[] states = Row.ALL_PRESENT;
        for (int i = 0; i < members.length; i++) {
            if (members[i].isMissingNode()) {
                states = states.length == 0 ? new byte[members.length] : states;
                states[i] = unchanged.get(i) ? Row.UNCHANGED : Row.MISSING;
            } else if (members[i] instanceof Symbol) {
                states = states.length == 0 ? new byte[members.length] : states;
                states[i] = Row.SYMBOL;
            } else if (members[i] instanceof Bits && layout.column(i).type() == ColumnType.Plain.BINARY) {
                states = states.length == 0 ? new byte[members.length] : states;
                states[i] = Row.BITS;
            }
        }
        return states;
    }

    private List<@Nullable String> literals(List<@Nullable Object> values) throws MisfitException {
        List<@Nullable String> literals = new ArrayList<>(values.size());
        for (int i = 0; i < values.size(); i++) {
            literals.add(Literals.of(values.get(i), layout.column(i).type()));
        }
        return literals;
    }

    private List<@Nullable String> key(List<@Nullable String> values) {
        List<@Nullable String> key = new ArrayList<>(layout.key().size());
        layout.key().forEach(column -> key.add(values.get(column)));
        return key;
    }
}

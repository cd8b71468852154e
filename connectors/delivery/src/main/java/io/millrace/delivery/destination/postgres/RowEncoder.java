package io.millrace.delivery.destination.postgres;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.delivery.destination.postgres.Row.Kind;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.delivery.row.RowMapper;
import io.millrace.formats.value.Bits;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.Conversions;
import io.millrace.formats.value.Envelopes;
import io.millrace.formats.value.JsonTrees;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RecordKeys;
import io.millrace.formats.value.RowConversion;
import io.millrace.formats.value.Symbol;
import io.millrace.formats.value.TombstoneKeys;
import io.millrace.formats.value.ValueBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Converts each payload to a {@link Row} as it is read. A JSON object that does not match the schema becomes a rejected
 * row, not a dead letter, so that the {@link Ledger} knows about it. Thread-safe.
 */
final class RowEncoder implements PayloadFormat.OfTrees {

    /** Debezium's transformation ExtractNewRecordState marks deletes with this member. */
    private static final String DELETED = "__deleted";

    private static final JsonNode NONE = MissingNode.getInstance();

    private record Encoded(Kind kind, byte[] states, String text) {}

    private final Layout layout;
    private final RowOptions options;
    private final Envelopes envelopes;
    private final RowMapper mapper;
    private final RowConversion converter;
    private final boolean readsDeletedMember;
    private final TombstoneKeys tombstones;
    private final OptionalInt integerKey;

    RowEncoder(Layout layout, TombstoneKeys tombstones) {
        this(layout, tombstones, RowOptions.DEFAULT);
    }

    private RowEncoder(Layout layout, TombstoneKeys tombstones, RowOptions options) {
        this.options = options;
        this.tombstones = tombstones;
        integerKey = layout.integerKey();
        this.layout = layout;
        envelopes = new Envelopes(layout.schema(), options.envelope());
        mapper = new RowMapper(layout.schema());
        converter = Conversions.WITH_INFINITY.row(layout.schema().columns());
        readsDeletedMember = options.envelope() != RecordEnvelope.NONE
                && layout.schema().columns().stream().noneMatch(it -> it.name().equals(DELETED));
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
        return Optional.of(
                new Encoded(Kind.WRITE, states(members.get()), CopyText.line(literals(members.get(), budget))));
    }

    private Encoded keyed(Change change, ConsumerRecord record, ValueBudget budget) throws MisfitException {
        boolean isDelete = change.kind() != Change.Kind.WRITE
                || (readsDeletedMember && change.row().path(DELETED).asBoolean());
        JsonNode[] members = change.kind() == Change.Kind.TOMBSTONE
                ? mapper.values(NONE, record)
                : mapper.row(change, record, budget);
        completeKey(members, record, change.kind() == Change.Kind.TOMBSTONE);
        if (isDelete) {
            return new Encoded(Kind.DELETE, Row.ALL_PRESENT, CopyText.line(required(key(literalsOfKey(members)))));
        }
        byte[] states = states(members);
        List<@Nullable String> values = literals(members, budget);
        List<@Nullable String> key = required(key(values));
        if (integerKey.isPresent()) {
            tombstones.written(record.key(), Long.parseLong(Objects.requireNonNull(values.get(integerKey.getAsInt()))));
        }
        if (change.before().isObject()) {
            List<@Nullable String> old = key(literalsOfKey(mapper.values(change.before(), record)));
            if (!old.contains(null) && !old.equals(key)) {
                values.addAll(old);
                return new Encoded(Kind.MOVE, states, CopyText.line(values));
            }
        }
        return new Encoded(Kind.WRITE, states, CopyText.line(values));
    }

    /** Takes the key's columns that the data lacks from the record's key. Only for a tombstone may that be a plain value. */
    private void completeKey(JsonNode[] members, ConsumerRecord record, boolean isTombstone) throws MisfitException {
        List<Integer> lacking = new ArrayList<>(0);
        for (int column : layout.key()) {
            if (members[column].isMissingNode()) {
                lacking.add(column);
            }
        }
        byte[] bytes = lacking.isEmpty() ? null : record.key();
        if (bytes == null) {
            return;
        }
        Column first = layout.column(lacking.get(0));
        JsonNode key = isTombstone && lacking.size() == 1
                ? tombstones.members(bytes, first.name(), integerKey.isPresent())
                : RecordKeys.members(bytes);
        JsonNode[] ofKey = mapper.values(key, record);
        lacking.forEach(column -> members[column] = ofKey[column]);
    }

    /** Returns the state of each column, and removes the placeholders of unchanged values from the members. */
    private byte[] states(JsonNode[] members) {
        byte[] states = Row.ALL_PRESENT;
        for (int i = 0; i < members.length; i++) {
            boolean isUnchanged = layout.isKeyed() && UnchangedValues.isPlaceholder(members[i]);
            if (isUnchanged || members[i].isMissingNode()) {
                states = states.length == 0 ? new byte[members.length] : states;
                states[i] = isUnchanged ? Row.UNCHANGED : Row.MISSING;
                members[i] = NONE;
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

    private List<@Nullable String> literals(JsonNode[] members, ValueBudget budget) throws MisfitException {
        List<@Nullable Object> values = converter.convert(members, budget);
        List<@Nullable String> literals = new ArrayList<>(values.size());
        for (int i = 0; i < values.size(); i++) {
            literals.add(Literals.of(values.get(i), layout.column(i).type()));
        }
        return literals;
    }

    /** The other columns of a deleted row are often dummies, and must not get it rejected. */
    private List<@Nullable String> literalsOfKey(JsonNode[] members) throws MisfitException {
        JsonNode[] onlyKey = new JsonNode[members.length];
        Arrays.setAll(onlyKey, i -> layout.key().contains(i) ? members[i] : NONE);
        return literals(onlyKey, new ValueBudget());
    }

    private List<@Nullable String> key(List<@Nullable String> values) {
        List<@Nullable String> key = new ArrayList<>(layout.key().size());
        layout.key().forEach(column -> key.add(values.get(column)));
        return key;
    }

    private List<@Nullable String> required(List<@Nullable String> key) throws MisfitException {
        int absent = key.indexOf(null);
        if (absent >= 0) {
            throw new MisfitException("the record has no value for the key column '"
                    + layout.column(layout.key().get(absent)).name() + "', in its data or in its key");
        }
        return key;
    }
}

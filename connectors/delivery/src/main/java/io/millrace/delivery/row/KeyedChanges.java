package io.millrace.delivery.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.RecordEnvelope;
import io.millrace.formats.value.Change;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RecordKeys;
import io.millrace.formats.value.TombstoneKeys;
import io.millrace.formats.value.ValueBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Decides what a record does to a table with a primary key, in the same way for all kinds of table. Thread-safe. */
public final class KeyedChanges {

    /** Debezium's transformation ExtractNewRecordState marks deletes with this member. */
    private static final String DELETED = "__deleted";

    private static final JsonNode NONE = MissingNode.getInstance();

    /** Converts a value or a missing node for each column. */
    public interface Converter {
        List<@Nullable Object> convert(JsonNode[] members, ValueBudget budget) throws MisfitException;
    }

    /**
     * The change of one row.
     *
     * @param members the unconverted values, without placeholders
     * @param values the converted ones; of a delete, only those of the key count
     * @param unchanged the columns that keep their values
     * @param former a row with the key that an update has replaced with another one
     */
    @SuppressWarnings("ArrayRecordComponent") // Changes are never compared.
    public record RowChange(
            boolean isDelete,
            JsonNode[] members,
            List<@Nullable Object> values,
            BitSet unchanged,
            Optional<List<@Nullable Object>> former) {}

    private final KeyColumns key;
    private final TombstoneKeys tombstones;
    private final Converter converter;
    private final RowMapper mapper;
    private final OptionalInt integerKey;
    private final boolean readsDeletedMember;

    public KeyedChanges(KeyColumns key, TombstoneKeys tombstones, RecordEnvelope envelope, Converter converter) {
        this.key = key;
        this.tombstones = tombstones;
        this.converter = converter;
        mapper = new RowMapper(key.schema());
        integerKey = key.integerKey();
        readsDeletedMember = envelope != RecordEnvelope.NONE
                && key.schema().columns().stream().noneMatch(it -> it.name().equals(DELETED));
    }

    /** @throws MisfitException if a value does not fit its column, or the record has no whole key */
    public RowChange of(Change change, ConsumerRecord record, ValueBudget budget) throws MisfitException {
        boolean isTombstone = change.kind() == Change.Kind.TOMBSTONE;
        boolean isDelete = change.kind() != Change.Kind.WRITE
                || (readsDeletedMember && change.row().path(DELETED).asBoolean());
        JsonNode[] members = isTombstone ? mapper.values(NONE, record) : mapper.row(change, record, budget);
        completeKey(members, record, isTombstone);
        BitSet unchanged = isDelete ? new BitSet(0) : removePlaceholders(members);
        List<@Nullable Object> values = isDelete ? onlyKey(members) : converter.convert(members, budget);
        int absent = absentColumn(members, values);
        if (absent >= 0) {
            throw new MisfitException("the record has no value for the key column '"
                    + key.column(absent).name() + "', in its data or in its key");
        }
        if (isDelete) {
            return new RowChange(true, members, values, unchanged, Optional.empty());
        }
        if (integerKey.isPresent() && values.get(integerKey.getAsInt()) instanceof Number id) {
            tombstones.written(record.key(), id.longValue());
        }
        return new RowChange(false, members, values, unchanged, former(change, record, values));
    }

    private Optional<List<@Nullable Object>> former(Change change, ConsumerRecord record, List<@Nullable Object> values)
            throws MisfitException {
        if (!change.before().isObject()) {
            return Optional.empty();
        }
        JsonNode[] members = mapper.values(change.before(), record);
        List<@Nullable Object> old = onlyKey(members);
        boolean isOther = absentColumn(members, old) < 0
                && key.positions().stream().anyMatch(column -> !Objects.equals(old.get(column), values.get(column)));
        return isOther ? Optional.of(old) : Optional.empty();
    }

    /** Takes the key's columns that the data lacks from the record's key. Only for a tombstone may that be a plain value. */
    private void completeKey(JsonNode[] members, ConsumerRecord record, boolean isTombstone) throws MisfitException {
        List<Integer> lacking = new ArrayList<>(0);
        for (int column : key.positions()) {
            if (members[column].isMissingNode()) {
                lacking.add(column);
            }
        }
        byte[] bytes = lacking.isEmpty() ? null : record.key();
        if (bytes == null) {
            return;
        }
        JsonNode value = isTombstone && lacking.size() == 1
                ? tombstones.members(bytes, key.column(lacking.get(0)).name(), integerKey.isPresent())
                : RecordKeys.members(bytes);
        JsonNode[] ofKey = mapper.values(value, record);
        lacking.forEach(column -> members[column] = ofKey[column]);
    }

    private static BitSet removePlaceholders(JsonNode[] members) {
        BitSet unchanged = new BitSet(0);
        for (int i = 0; i < members.length; i++) {
            if (UnchangedValues.isPlaceholder(members[i])) {
                unchanged.set(i);
                members[i] = NONE;
            }
        }
        return unchanged;
    }

    /** The other columns of a deleted row are often dummies, and must not get it rejected. */
    private List<@Nullable Object> onlyKey(JsonNode[] members) throws MisfitException {
        JsonNode[] onlyKey = new JsonNode[members.length];
        Arrays.setAll(onlyKey, i -> key.positions().contains(i) ? members[i] : NONE);
        return converter.convert(onlyKey, new ValueBudget());
    }

    /** Returns the first column of the key that has no value, or -1. A column's default names no row. */
    private int absentColumn(JsonNode[] members, List<@Nullable Object> values) {
        for (int column : key.positions()) {
            if (members[column].isMissingNode() || values.get(column) == null) {
                return column;
            }
        }
        return -1;
    }
}

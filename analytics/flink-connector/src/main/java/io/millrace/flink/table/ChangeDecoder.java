package io.millrace.flink.table;

import io.millrace.common.schema.RecordMetadata;
import io.millrace.flink.Failures;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.json.JsonRowReader;
import io.millrace.flink.json.JsonRowWriter;
import io.millrace.flink.json.JsonTimes;
import io.millrace.flink.json.RowChange;
import io.millrace.flink.json.RowChange.Kind;
import io.millrace.flink.source.RecordDecoder;
import io.millrace.flink.source.StreamRecord;
import io.millrace.formats.value.MisfitException;
import io.millrace.formats.value.RecordKeys;
import io.millrace.formats.value.TombstoneKeys;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.utils.ProjectedRowData;
import org.apache.flink.table.types.logical.RowType;
import org.apache.flink.types.RowKind;
import org.jspecify.annotations.Nullable;

/**
 * Converts Debezium events and keyed rows to the input of {@link LatestRows}. A row is identified by the table's
 * primary key, or else by the record's key. A Debezium event's key counts only if it is a JSON object.
 */
final class ChangeDecoder implements RecordDecoder<RowData> {
    private static final long serialVersionUID = 2L;

    private final Payload payload;
    private final Metadata metadata;
    private final TypeInformation<RowData> type;
    private final int width;
    private transient Converters converters;

    private record Converters(
            JsonRowReader rows, JsonRowReader keys, JsonRowWriter identities, TombstoneKeys tombstones) {}

    ChangeDecoder(Payload payload, List<RecordMetadata> metadata, TypeInformation<RowData> type) {
        this.payload = payload;
        this.metadata = new Metadata(metadata);
        this.type = type;
        width = payload.columns().getFieldCount() + metadata.size();
        converters = newConverters(); // Rejects unsupported types while the query is planned.
    }

    private Converters newConverters() {
        RowType key = payload.keyType();
        var units = new HashMap<>(payload.times().units());
        units.keySet().retainAll(key.getFieldNames());
        return new Converters(
                new JsonRowReader(payload.columns(), metadata.size() + 1, payload.times(), payload.envelope()),
                new JsonRowReader(key, 0, new JsonTimes(payload.times().zone(), units)),
                new JsonRowWriter(key, payload.times().zone()),
                new TombstoneKeys(payload.keyFormat(), true, "'" + MillraceOptions.KEY_FORMAT.key() + "'"));
    }

    @Override
    public void open(DeserializationSchema.InitializationContext context) {
        converters = newConverters();
    }

    @Override
    public void decode(StreamRecord record, List<RowData> rows) throws IOException {
        for (RowChange change : DecodedRecord.isEmpty(record)
                ? List.of(RowChange.TOMBSTONE)
                : DecodedRecord.changes(record, converters.rows)) {
            if (payload.format() == Format.DEBEZIUM && change.kind() == Kind.TOMBSTONE) {
                continue; // It follows the event that has deleted the row.
            }
            if (payload.format() == Format.DEBEZIUM && change.kind() == Kind.PLAIN) {
                throw new IOException("it is not a Debezium event; for rows without 'before', 'after' and 'op', set"
                        + " 'format' to '" + Format.UPSERT.key + "'");
            }
            if (!payload.primaryKey().isEmpty()) {
                byPrimaryKey(change, record, rows);
                continue;
            }
            Optional<String> key = recordKey(record);
            if (key.isPresent()) {
                rows.add(tracked(change, key.get(), record));
            } else {
                withoutKey(change, record, rows);
            }
        }
    }

    private Optional<String> recordKey(StreamRecord record) {
        byte[] key = record.key();
        Optional<String> object = key == null ? Optional.empty() : RecordKeys.identity(key);
        return object.isPresent() || key == null || payload.format() == Format.DEBEZIUM
                ? object
                : Optional.of(new String(key, StandardCharsets.ISO_8859_1));
    }

    private void byPrimaryKey(RowChange change, StreamRecord record, List<RowData> rows) throws IOException {
        String earlier = identity(change.before());
        String later = identity(change.after());
        if (later == null) {
            rows.add(tracked(change, earlier != null ? earlier : identityInKey(record), record));
            return;
        }
        GenericRowData written = change.after();
        if (written != null
                && payload.hasIntegerKey()
                && written.getField(payload.primaryKey().get(0)) instanceof Number id) {
            converters.tombstones.written(record.key(), id.longValue());
        }
        if (earlier != null && !earlier.equals(later)) {
            rows.add(tracked(RowChange.TOMBSTONE, earlier, record));
        }
        rows.add(tracked(change, later, record));
    }

    private @Nullable String identity(@Nullable RowData row) throws IOException {
        return row == null
                ? null
                : text(ProjectedRowData.from(payload.keyIndexes()).replaceRow(row));
    }

    private String identityInKey(StreamRecord record) throws IOException {
        byte[] key = record.key();
        if (key == null) {
            throw new IOException("it deletes a row but has no key");
        }
        String column = payload.keyType().getFieldNames().get(0);
        try {
            RowData values = converters
                    .keys
                    .read(converters.tombstones.members(key, column, payload.hasIntegerKey()))
                    .after();
            return text(Objects.requireNonNull(values));
        } catch (MisfitException e) {
            throw new IOException(e.getMessage());
        } catch (IOException e) {
            throw new IOException("it deletes a row, but its key is not the primary key: " + e.getMessage());
        }
    }

    private String text(RowData key) throws IOException {
        return new String(converters.identities.write(key), StandardCharsets.UTF_8);
    }

    private RowData tracked(RowChange change, String identity, StreamRecord record) {
        String key = LatestRows.TRACKED + identity;
        if (change.after() != null) {
            return completed(change.after(), RowKind.UPDATE_AFTER, key, record);
        }
        return change.before() != null && !change.isFromDatabase()
                ? completed(change.before(), RowKind.UPDATE_BEFORE, key, record)
                : completed(new GenericRowData(width + 1), RowKind.DELETE, key, record);
    }

    /** Without a key, each event must contain the whole row that it replaces. */
    private void withoutKey(RowChange change, StreamRecord record, List<RowData> rows) throws IOException {
        GenericRowData before = change.before();
        GenericRowData after = change.after();
        if (change.kind() == Kind.PLAIN || change.kind() == Kind.TOMBSTONE) {
            throw new IOException("it has no key; declare the table's PRIMARY KEY");
        }
        String key = LatestRows.UNTRACKED + record.partitionKey();
        if (change.kind() != Kind.INSERT) {
            // Debezium writes no key for a table without a primary key, whose events always have the whole row.
            boolean mayBePartial = change.isFromDatabase() && record.key() != null;
            if (change.isFromDatabase()
                    ? before == null || (after == null && mayBePartial && hasNulls(before))
                    : before == null && after != null) {
                throw Failures.permanent("record " + record.sequenceNumber() + " in " + record.shardId()
                        + " is a Debezium event without the whole earlier row, and its key is not a JSON object."
                        + " Declare the table's PRIMARY KEY, or give the source table REPLICA IDENTITY FULL.");
            }
            if (before == null) {
                throw new IOException("the row that it deletes is missing or does not fit the columns");
            }
            rows.add(completed(before, after == null ? RowKind.DELETE : RowKind.UPDATE_BEFORE, key, record));
        }
        if (after != null) {
            rows.add(completed(
                    after, change.kind() == Kind.INSERT ? RowKind.INSERT : RowKind.UPDATE_AFTER, key, record));
        }
    }

    private boolean hasNulls(RowData row) {
        return IntStream.range(0, payload.columns().getFieldCount()).anyMatch(row::isNullAt);
    }

    private RowData completed(GenericRowData row, RowKind kind, String key, StreamRecord record) {
        row.setRowKind(kind);
        metadata.fill(row, payload.columns().getFieldCount(), record);
        row.setField(width, StringData.fromString(key));
        return row;
    }

    @Override
    public TypeInformation<RowData> getProducedType() {
        return type;
    }
}

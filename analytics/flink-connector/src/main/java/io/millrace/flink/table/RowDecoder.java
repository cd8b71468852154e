package io.millrace.flink.table;

import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.RecordMetadata;
import io.millrace.flink.Failures;
import io.millrace.flink.MillraceOptions;
import io.millrace.flink.json.JsonRowReader;
import io.millrace.flink.json.RowChange;
import io.millrace.flink.source.RecordDecoder;
import io.millrace.flink.source.StreamRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.apache.flink.api.common.functions.util.ListCollector;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.table.data.GenericRowData;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.data.StringData;
import org.apache.flink.table.data.utils.JoinedRowData;
import org.jspecify.annotations.Nullable;

/** Converts records to rows: the columns of the payload, followed by the metadata that the query uses. */
final class RowDecoder implements RecordDecoder<RowData> {
    private static final long serialVersionUID = 4L;

    private final Payload payload;
    private final @Nullable DeserializationSchema<RowData> format;
    private final boolean isLossy;
    private final Metadata metadata;
    private final TypeInformation<RowData> type;
    private transient @Nullable JsonRowReader json;

    /** @param format one of Flink's formats, or null for a built-in one */
    RowDecoder(
            Payload payload,
            @Nullable DeserializationSchema<RowData> format,
            boolean isLossy,
            List<RecordMetadata> metadata,
            TypeInformation<RowData> type) {
        this.payload = payload;
        this.format = format;
        this.isLossy = isLossy;
        this.metadata = new Metadata(metadata);
        this.type = type;
        json = newJsonReader(); // Rejects unsupported types while the query is planned.
    }

    private @Nullable JsonRowReader newJsonReader() {
        return payload.format() == Format.JSON
                ? new JsonRowReader(payload.columns(), metadata.size(), payload.times(), payload.envelope())
                : null;
    }

    @Override
    public void open(DeserializationSchema.InitializationContext context) throws Exception {
        json = newJsonReader();
        if (format != null) {
            format.open(context);
        }
    }

    @Override
    public void decode(StreamRecord record, List<RowData> rows) throws IOException {
        if (format != null) {
            format.deserialize(record.data(), new ListCollector<>(rows));
            if (metadata.size() > 0) {
                GenericRowData extra = new GenericRowData(metadata.size());
                metadata.fill(extra, 0, record);
                rows.replaceAll(row -> new JoinedRowData(row.getRowKind(), row, extra));
            }
            return;
        }
        if (json != null) {
            for (RowChange change :
                    record.isTombstone() ? List.of(RowChange.TOMBSTONE) : DecodedRecord.changes(record, json)) {
                rows.add(appended(change));
            }
        } else {
            GenericRowData row = new GenericRowData(1 + metadata.size());
            row.setField(0, text(record));
            rows.add(row);
        }
        for (int i = 0; i < rows.size(); i++) {
            metadata.fill((GenericRowData) rows.get(i), payload.columns().getFieldCount(), record);
        }
    }

    /** String functions rely on valid text, so other bytes cannot stay as they are. */
    private StringData text(StreamRecord record) throws IOException {
        String text = new String(record.data(), StandardCharsets.UTF_8);
        boolean isReplaced =
                text.indexOf('\uFFFD') >= 0 && !Arrays.equals(text.getBytes(StandardCharsets.UTF_8), record.data());
        if (!isLossy && (record.isTombstone() || isReplaced)) {
            throw new IOException((record.isTombstone()
                            ? "it is a tombstone, which would become an empty text; to apply deletes, set 'format' to '"
                                    + Format.UPSERT.key + "'"
                            : "it is not UTF-8 text; to keep its bytes, use a table with one BYTES column and the 'format' 'raw'")
                    + ". To accept the change, set '" + MillraceOptions.LOSSY_TEXT.key() + "' to 'true'");
        }
        return StringData.fromString(text);
    }

    /** Returns whether the format reads the text of a decoded record, and not its typed value. */
    boolean needsJson() {
        return payload.format() != Format.JSON;
    }

    private RowData appended(RowChange change) throws IOException {
        RowData row = change.after();
        if (row == null) {
            throw new IOException("it deletes a row, and this table only adds rows; to apply deletes, set 'format' to '"
                    + Format.DEBEZIUM.key + "' for Debezium events, or to '" + Format.UPSERT.key + "' for keyed rows");
        }
        // This is no bad record: the result would be just as wrong if it were skipped.
        if (change.kind() == RowChange.Kind.UPDATE && payload.envelope() == RecordEnvelope.AUTO) {
            throw Failures.permanent(
                    "a stream has Debezium updates, and its table only adds rows, so each would count as another row. To replace the earlier row, set 'format' to '"
                            + Format.DEBEZIUM.key + "', as in FROM name /*+ OPTIONS('format' = '" + Format.DEBEZIUM.key
                            + "') */. To read every version of a row, set 'scan.envelope' to 'debezium'.");
        }
        return row;
    }

    @Override
    public TypeInformation<RowData> getProducedType() {
        return type;
    }
}

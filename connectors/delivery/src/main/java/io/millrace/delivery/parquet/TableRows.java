package io.millrace.delivery.parquet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.primitives.Bytes;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.PayloadFormat;
import io.millrace.delivery.format.RowOptions;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.delivery.row.ChangeRule;
import io.millrace.formats.value.Conversions;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.parquet.io.InvalidRecordException;
import org.apache.parquet.io.ValidatingRecordConsumer;
import org.apache.parquet.io.api.RecordConsumer;
import org.apache.parquet.schema.GroupType;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.Type;
import org.jspecify.annotations.Nullable;

/**
 * Converts payloads to the rows of a table that prescribes the types and field IDs of its files. A row may begin with the
 * metadata of its record. Thread-safe.
 */
public final class TableRows implements PayloadFormat.OfTrees {

    /** The column with a record's metadata. */
    public static final Column METADATA = new Column(
            "_millrace",
            new ColumnType.Group(List.of(
                    new Column("shard", Plain.TEXT),
                    new Column("offset", Plain.INTEGER),
                    new Column("sub_offset", Plain.INT),
                    new Column("arrival", Plain.TIMESTAMP),
                    new Column("timestamp", Plain.TIMESTAMP),
                    new Column("key", Plain.BINARY),
                    new Column("headers", new ColumnType.Mapping(Plain.TEXT, Plain.BINARY)))));

    private static final byte PRESENT = 1;
    private static final byte ABSENT = 0;
    private static final long MICROS_PER_MILLI = 1000;
    /** The end of the year 9999. Kafka producers can set any timestamp, and many readers fail on later ones. */
    private static final long MAX_MILLIS = 253_402_300_799_999L;
    /** The metadata without the bytes of the shard ID, the key and the headers. */
    private static final int FIXED_METADATA_BYTES = 48;

    private final JsonRows data;
    private final boolean isKeyed;
    private final boolean hasMetadata;
    private final boolean omitsColumns;
    private final ObjectCell columns;
    private final MessageType type;
    private final boolean hasRequiredValues;

    /**
     * Creates the format.
     *
     * @param schema the columns that payloads fill
     * @param defaults for columns of the schema, and for further ones
     * @param omitsColumns whether the user has dropped columns, so that members without one are no loss
     * @param typeInTable adds the table's field IDs and constraints to the type of a file
     */
    public TableRows(
            Schema schema,
            List<ColumnDefault> defaults,
            boolean hasMetadata,
            boolean omitsColumns,
            ChangeRule rule,
            Optional<JsonRows.Key> key,
            Conversions conversions,
            UnaryOperator<MessageType> typeInTable) {
        data = new JsonRows(schema, rule, key, conversions, defaults);
        isKeyed = key.isPresent();
        this.hasMetadata = hasMetadata;
        this.omitsColumns = omitsColumns;
        columns = new ObjectCell(Stream.concat(
                        hasMetadata ? Stream.of(METADATA) : Stream.empty(), JsonRows.columns(schema, defaults).stream())
                .toList());
        MessageType plain = columns.message();
        type = typeInTable.apply(plain);
        hasRequiredValues = requiredFields(type) > requiredFields(plain);
    }

    private TableRows(TableRows rows, JsonRows data) {
        this.data = data;
        isKeyed = rows.isKeyed;
        hasMetadata = rows.hasMetadata;
        omitsColumns = rows.omitsColumns;
        columns = rows.columns;
        type = rows.type;
        hasRequiredValues = rows.hasRequiredValues;
    }

    @Override
    public TableRows with(RowOptions options) {
        return new TableRows(
                this, data.with(omitsColumns ? new RowOptions(options.envelope(), false, options.losses()) : options));
    }

    private static long requiredFields(GroupType group) {
        return group.getFields().stream()
                .mapToLong(field -> (field.isRepetition(Type.Repetition.REQUIRED) ? 1 : 0)
                        + (field.isPrimitive() ? 0 : requiredFields(field.asGroupType())))
                .sum();
    }

    /** Returns the type of the files. */
    public MessageType type() {
        return type;
    }

    @Override
    public boolean readsTombstones() {
        return true;
    }

    @Override
    public List<byte[]> pieces(byte[] payload, ConsumerRecord record, int number) throws UnprocessableException {
        return completed(data.pieces(payload, record, number), record);
    }

    @Override
    public List<byte[]> pieces(JsonNode value, ConsumerRecord record, ConsumerRecord stored)
            throws UnprocessableException {
        return completed(data.pieces(value, record, stored), record);
    }

    private List<byte[]> completed(List<byte[]> converted, ConsumerRecord record) throws UnprocessableException {
        List<byte[]> rows = new ArrayList<>(converted.size());
        ByteBuffer metadata = hasMetadata ? metadata(record) : ByteBuffer.allocate(0);
        // Every row repeats the key and the headers, so a record with many rows can grow a lot.
        if ((long) metadata.position() * converted.size() > JsonRows.MAX_ROW_BYTES) {
            throw UnprocessableException.misfit("the key and headers of the record's " + converted.size()
                    + " rows take more than " + (JsonRows.MAX_ROW_BYTES >> 20) + " MiB; send smaller records");
        }
        for (byte[] values : converted) {
            int length = values.length - Integer.BYTES;
            byte[] row = Arrays.copyOf(metadata.array(), metadata.position() + length);
            System.arraycopy(values, Integer.BYTES, row, metadata.position(), length);
            if (hasRequiredValues) {
                checkRequiredValues(row);
            }
            rows.add(row);
        }
        return rows;
    }

    /** Encodes {@link #METADATA} as its cells do, but without building JSON for every record. */
    private static ByteBuffer metadata(ConsumerRecord record) {
        byte[] shard = record.shardId().getBytes(StandardCharsets.UTF_8);
        byte[] key = record.key();
        Map<ByteBuffer, byte @Nullable []> headers = new LinkedHashMap<>();
        int size = FIXED_METADATA_BYTES + shard.length + (key == null ? 0 : key.length);
        for (Header header : record.headers()) {
            byte[] name = header.name().getBytes(StandardCharsets.UTF_8);
            byte[] value = header.value();
            headers.put(ByteBuffer.wrap(name), value);
            size += 2 * Integer.BYTES + 1 + name.length + (value == null ? 0 : value.length);
        }
        ByteBuffer out = ByteBuffer.allocate(size).put(PRESENT);
        putBytes(out, shard);
        out.put(PRESENT).putLong(record.sequenceNumber().offset());
        out.put(PRESENT).putInt(record.subSequenceNumber());
        putTime(out, record.arrivalMillis());
        putTime(out, record.timestampMillis());
        putBytes(out, key);
        out.put(PRESENT).putInt(headers.size());
        headers.forEach((name, value) -> putBytes(out.putInt(name.capacity()).put(name.array()), value));
        return out;
    }

    private static void putBytes(ByteBuffer out, byte @Nullable [] bytes) {
        if (bytes == null) {
            out.put(ABSENT);
        } else {
            out.put(PRESENT).putInt(bytes.length).put(bytes);
        }
    }

    private static void putTime(ByteBuffer out, long millis) {
        if (millis > MAX_MILLIS) {
            out.put(ABSENT);
        } else {
            out.put(PRESENT).putLong(millis * MICROS_PER_MILLI);
        }
    }

    private void checkRequiredValues(byte[] row) throws UnprocessableException {
        MessageType required = type;
        if (isKeyed) {
            ChangedRow change = ChangedRow.of(row);
            if (change.isDelete()) {
                return;
            }
            required = keptValues().typeWithout(change.unchanged());
        }
        RecordConsumer check = new ValidatingRecordConsumer(new FieldValues(type, new int[0]), required);
        try {
            check.startMessage();
            columns.giveMembers(ByteBuffer.wrap(row), check);
            check.endMessage();
        } catch (InvalidRecordException e) {
            throw UnprocessableException.misfit("the record has no value for a column that the table requires ("
                    + e.getMessage() + "); send a value, or make the column optional");
        }
    }

    /**
     * Returns a function for one thread that reads some fields of a row. It returns their values as Parquet stores them,
     * and null for those that the row does not have.
     *
     * @param fieldIds primitive fields outside lists and maps
     */
    public Function<byte[], @Nullable Object[]> reader(int[] fieldIds) {
        int needed = 0;
        for (int column = 0; column < type.getFieldCount(); column++) {
            needed = hasAny(type.getType(column), fieldIds) ? column + 1 : needed;
        }
        int count = needed;
        FieldValues values = new FieldValues(type, fieldIds);
        return row -> {
            values.startMessage();
            columns.giveMembers(ByteBuffer.wrap(row), values, count);
            return values.values();
        };
    }

    private static boolean hasAny(Type field, int[] fieldIds) {
        return field.isPrimitive()
                ? IntStream.of(fieldIds).anyMatch(id -> id == field.getId().intValue())
                : field.asGroupType().getFields().stream().anyMatch(member -> hasAny(member, fieldIds));
    }

    /** Returns the row with the key that a change replaces, if it has one. */
    public Optional<byte[]> former(ChangedRow change) {
        return change.former().length == 0
                ? Optional.empty()
                : Optional.of(hasMetadata ? Bytes.concat(new byte[] {ABSENT}, change.former()) : change.former());
    }

    public KeptValues keptValues() {
        return new KeptValues(columns, type, hasMetadata ? 1 : 0);
    }

    @Override
    public Optional<String> lateRejection(byte[] row) {
        return isKeyed && !ChangedRow.of(row).unchanged().isEmpty()
                ? Optional.of(
                        "the update leaves out an unchanged value, but the table has no row to take it from; set REPLICA IDENTITY FULL at the source, and change the row again")
                : Optional.empty();
    }

    /** Returns a file of rows that {@link #pieces} has returned. */
    public ParquetFile.Written file(List<byte[]> rows, Compression compression) {
        return ParquetFile.of(rows, columns, type, compression);
    }
}

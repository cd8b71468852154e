package io.millrace.delivery;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.Schema;
import io.millrace.delivery.destination.PrimaryKey;
import io.millrace.delivery.format.RowOptions;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.AvroResolution;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.proto.api.v1.DeliverySpec;
import java.util.List;
import java.util.Optional;

/**
 * The columns that one version of a subject gives a delivery. Immutable.
 *
 * @param message the full name of the Protobuf message that fills them, or an empty string for another format
 * @param notice what the user should know about a choice that was made for the delivery, or an empty string
 */
record SubjectTable(DeliverySpec spec, SchemaLoader.Loaded version, String message, Schema columns, String notice) {

    /** Marks the deletes in a table to which Debezium's events are only appended. */
    private static final Column OPERATION = new Column("op", ColumnType.Plain.TEXT);

    /** @throws IllegalArgumentException with the cause and the fix, if the version gives no columns */
    static SubjectTable of(DeliverySpec spec, SchemaLoader.Loaded version, Registry registry) {
        List<String> messages = messages(spec, version.schema(), registry);
        String message = messages.isEmpty() ? "" : messages.get(0);
        String notice = messages.size() < 2
                ? ""
                : "The subject has the messages " + String.join(", ", messages)
                        + ". The first one is delivered, and the others go to the error output; choose another with --message.";
        try {
            return new SubjectTable(
                    spec, version, message, columns(spec, version.schema(), version.schema(), message), notice);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    e.getMessage() + ". Use a delivery with --decode and a column list instead", e);
        }
    }

    /** Returns the messages that could be the rows, of which the first one is. */
    private static List<String> messages(DeliverySpec spec, ParsedSchema schema, Registry registry) {
        String named = spec.getDecoding().getMessage();
        if (!named.isEmpty()) {
            if (!(schema instanceof ProtobufSchema protobuf)) {
                throw new IllegalArgumentException("only Protobuf has messages; leave out --message " + named);
            }
            return List.of(protobuf.message(named)
                    .orElseThrow(
                            () -> new IllegalArgumentException("it has no message " + named + "; correct --message"))
                    .getFullName());
        }
        return SubjectColumns.messages(registry, spec.getSchemaName(), schema);
    }

    static SubjectColumns.Rules rules(DeliverySpec spec) {
        if (spec.getKeepsNanoseconds()) {
            return SubjectColumns.Rules.NANOS;
        }
        if (spec.getExactColumns()) {
            return SubjectColumns.Rules.EXACT;
        }
        return spec.getTypedTables() ? SubjectColumns.Rules.TYPED : SubjectColumns.Rules.LEGACY;
    }

    private static Schema columns(DeliverySpec spec, ParsedSchema schema, ParsedSchema reader, String message) {
        List<Column> fields = SubjectColumns.of(schema, reader, message, rules(spec));
        Optional<List<Column>> row = SubjectColumns.rowOfEvent(fields, RowOptions.envelope(spec), rules(spec));
        List<Column> columns = row.isPresent() && !PrimaryKey.of(spec).isPresent()
                ? SubjectColumns.merged(row.get(), List.of(OPERATION))
                : row.orElse(fields);
        return Schema.parseOfAnySize(new Schema(columns).toString());
    }

    /** Returns the table with the fields that only an earlier version has, or empty if there are none. */
    Optional<SubjectTable> withFieldsOf(ParsedSchema earlier) {
        try {
            List<Column> all = SubjectColumns.merged(
                    columns.columns(),
                    columns(spec, earlier, version.schema(), message).columns());
            return all.equals(columns.columns())
                    ? Optional.empty()
                    : Optional.of(new SubjectTable(spec, version, message, new Schema(all), notice));
        } catch (IllegalArgumentException noTable) {
            return Optional.empty();
        }
    }

    /** Returns whether a schema is an Avro record that Avro would not read as the subject's. */
    boolean isOtherRecord(ParsedSchema writer) {
        return writer instanceof AvroSchema written
                && version.schema() instanceof AvroSchema wanted
                && AvroResolution.branches(written.schema()).stream()
                        .allMatch(branch ->
                                AvroResolution.type(branch, wanted.schema()).isEmpty());
    }
}

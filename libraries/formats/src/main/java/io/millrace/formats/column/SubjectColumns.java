package io.millrace.formats.column;

import com.google.protobuf.Descriptors.Descriptor;
import io.millrace.client.RecordEnvelope;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.EpochUnit;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.formats.value.Envelopes;
import java.util.List;
import java.util.Optional;

/** The columns that hold the decoded records of a schema. Values that no column type describes are text, which holds their JSON. */
public final class SubjectColumns {

    /** Which columns a schema gives. Tables keep the rules with which they began. */
    public enum Rules {
        /**
         * Those of a stream's own table in SQL, on whose row type queries and their saved state depend. They are like {@link #LEGACY}, but add
         * no member for the branch of a union or for the alternatives of a JSON Schema.
         */
        SQL,
        /** Those of deliveries from before feature level 8, in which Debezium's durations are integers and its zoned timestamps text. */
        LEGACY,
        /** Those of deliveries from before feature level 9, in which a JSON Schema's decimals are doubles. */
        TYPED,
        /** They also have a column for the additional properties of a JSON Schema. */
        EXACT,
        /** Those of deliveries from feature level 11 on, in which a time that is declared in nanoseconds is text. */
        NANOS;

        public boolean hasTypedTimes() {
            return this == TYPED || isExact();
        }

        boolean isExact() {
            return this == EXACT || this == NANOS;
        }

        /** Returns the column of a time since 1970. A timestamp has microseconds. */
        ColumnType time(ColumnType.Plain type, EpochUnit unit) {
            return this == NANOS && unit == EpochUnit.NANOS
                    ? ColumnType.Plain.TEXT
                    : new ColumnType.NumericTime(type, unit);
        }
    }

    private SubjectColumns() {}

    /**
     * Returns the full names of the Protobuf messages that could be the rows of a subject, or none for another format. They are the
     * outer messages of its first version, so that a message that is added later does not change a table.
     */
    public static List<String> messages(Registry registry, String subject, ParsedSchema latest) {
        if (!(latest instanceof ProtobufSchema protobuf)) {
            return List.of();
        }
        ParsedSchema first = protobuf.file().getMessageTypes().size() == 1
                ? latest
                : registry.version(subject, 1)
                        .map(entry -> SchemaLoader.load(registry, entry).schema())
                        .orElse(latest);
        List<Descriptor> original = (first instanceof ProtobufSchema it ? it : protobuf)
                .outerMessages().stream()
                        .flatMap(type -> protobuf.message(type.getFullName()).stream())
                        .toList();
        return (original.isEmpty() ? protobuf.outerMessages() : original)
                .stream().map(Descriptor::getFullName).toList();
    }

    /** Returns columns together with the fields that only an earlier version has, at any depth. */
    public static List<Column> merged(List<Column> columns, List<Column> earlier) {
        return ((ColumnType.Group) Nesting.merged(new ColumnType.Group(columns), new ColumnType.Group(earlier)))
                .members();
    }

    /**
     * Returns a column for each field of the schema's record, message or object.
     *
     * @throws IllegalArgumentException with a clause that names the cause, if the schema does not describe a table
     */
    public static List<Column> of(ParsedSchema schema) {
        return of(schema, schema, "", Rules.EXACT);
    }

    /**
     * Returns the same under the names that a reader's version gives the fields.
     *
     * @param message the Protobuf message, or an empty string for the file's main message
     */
    public static List<Column> of(ParsedSchema schema, ParsedSchema reader, String message, Rules rules) {
        Nesting nesting = new Nesting();
        ColumnType type;
        if (schema instanceof AvroSchema avro) {
            type = new AvroColumns(nesting, rules)
                    .type(avro.schema(), (reader instanceof AvroSchema it ? it : avro).schema());
        } else if (schema instanceof ProtobufSchema protobuf) {
            Descriptor written = (message.isEmpty() ? protobuf.mainMessage() : protobuf.message(message))
                    .orElseThrow(() -> new IllegalArgumentException(("its schema has no message " + message).strip()));
            type = new ProtoColumns(nesting)
                    .type(
                            written,
                            reader instanceof ProtobufSchema it
                                    ? it.message(written.getFullName()).orElse(written)
                                    : written);
        } else {
            JsonSchema json = (JsonSchema) schema;
            type = new JsonColumns(nesting, rules).row(new JsonSchema.Target(json, json.root()));
        }
        if (!(type instanceof ColumnType.Group group)) {
            throw new IllegalArgumentException("its schema is not a single record, message or object with fields");
        }
        if (rules == Rules.SQL && Column.haveSimilarNames(group.members())) {
            throw new IllegalArgumentException("the names of some of its fields differ only in case");
        }
        return group.members();
    }

    /**
     * Returns the columns of the changed row if these are the columns of a Debezium event.
     *
     * @throws IllegalArgumentException if they must be, but are not
     */
    public static Optional<List<Column>> rowOfEvent(List<Column> columns, RecordEnvelope envelope, Rules rules) {
        List<String> names = names(columns);
        Optional<List<Column>> row = members(columns, "after").filter(it -> names.contains("op"));
        Optional<List<Column>> source = members(columns, "source");
        // Deliveries have opened such records whatever else they had, so their tables have the columns of the row.
        boolean wasOpened = source.isPresent() && (rules == Rules.LEGACY || rules == Rules.TYPED);
        return switch (envelope) {
            case NONE, CONNECT -> Optional.empty();
            case DEBEZIUM ->
                Optional.of(row.orElseThrow(() -> new IllegalArgumentException(
                        "it is not a Debezium event with 'op' and a row in 'after', as --envelope says")));
            case AUTO ->
                row.filter(it -> names.containsAll(List.of("before", "source"))
                        && (wasOpened || Envelopes.isDebeziums(names, names(source.orElse(List.of())))));
        };
    }

    private static List<String> names(List<Column> columns) {
        return columns.stream().map(Column::name).toList();
    }

    private static Optional<List<Column>> members(List<Column> columns, String name) {
        return columns.stream()
                .filter(column -> column.name().equals(name) && column.type() instanceof ColumnType.Group)
                .findFirst()
                .map(column -> ((ColumnType.Group) column.type()).members());
    }
}

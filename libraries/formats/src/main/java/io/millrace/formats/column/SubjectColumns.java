package io.millrace.formats.column;

import com.google.protobuf.Descriptors.Descriptor;
import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.formats.registry.Registry;
import io.millrace.formats.registry.SchemaLoader;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The columns that hold the decoded records of a schema. Values that no column type describes are text, which holds their JSON. */
public final class SubjectColumns {

    private static final Set<String> EVENT_MEMBERS = Set.of("before", "after", "op", "source");

    /** Which columns a schema gives. Tables keep the rules with which they began. */
    public enum Rules {
        /**
         * Those of a stream's own table in SQL, on whose row type queries and their saved state depend. They are like {@link #LEGACY}, but add
         * no member for the branch of a union or for the alternatives of a JSON Schema.
         */
        SQL,
        /** Those of deliveries from before feature level 8, in which Debezium's durations are integers and its zoned timestamps text. */
        LEGACY,
        TYPED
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
        return of(schema, schema, "", Rules.TYPED);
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
        Map<String, String> names = new HashMap<>();
        for (Column column : group.members()) {
            String other = names.put(Column.key(column.name()), column.name());
            if (other != null) {
                throw new IllegalArgumentException(
                        "its fields '" + other + "' and '" + column.name() + "' would be the same column");
            }
        }
        return group.members();
    }

    /** Returns the columns of the changed row if these are the columns of a Debezium event. */
    public static Optional<List<Column>> rowOfEvent(List<Column> columns) {
        if (!columns.stream().map(Column::name).toList().containsAll(EVENT_MEMBERS)) {
            return Optional.empty();
        }
        return columns.stream()
                .filter(column -> column.name().equals("after") && column.type() instanceof ColumnType.Group)
                .findFirst()
                .map(column -> ((ColumnType.Group) column.type()).members());
    }
}

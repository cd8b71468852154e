package io.millrace.formats.column;

import io.millrace.common.schema.Column;
import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.TimeType;
import io.millrace.formats.schema.AvroMeaning;
import io.millrace.formats.schema.AvroResolution;
import java.util.List;
import java.util.Objects;
import org.apache.avro.Schema;

/** The column types of Avro's types. Fields have the names that a reader's version gives them. */
record AvroColumns(Nesting nesting, SubjectColumns.Rules rules) {

    ColumnType type(Schema type, Schema reader) {
        return Nesting.common(AvroResolution.branches(type).stream()
                .filter(branch -> branch.getType() != Schema.Type.NULL)
                .map(branch -> {
                    ColumnType column =
                            single(branch, AvroResolution.type(branch, reader).orElse(branch));
                    return AvroResolution.branchMember(branch, type)
                            .filter(name -> rules != SubjectColumns.Rules.SQL)
                            .map(name -> Nesting.merged(column, Nesting.group(List.of(new Column(name, Plain.TEXT)))))
                            .orElse(column);
                })
                .toList());
    }

    private ColumnType single(Schema type, Schema reader) {
        nesting.count();
        AvroMeaning meaning = AvroMeaning.of(type);
        return switch (meaning.kind()) {
            case TIME -> time(Objects.requireNonNull(meaning.time()));
            case ZONED_TIMESTAMP -> rules.hasTypedTimes() ? Plain.TIMESTAMP : Plain.TEXT;
            case DECIMAL -> Nesting.decimal(meaning.precision(), meaning.scale());
            case JSON, UUID, VARIABLE_DECIMAL -> Plain.TEXT;
            case PLAIN -> plain(type, reader);
        };
    }

    /** The unit of a timestamp's column applies to the numbers of plain JSON records. */
    private ColumnType time(TimeType time) {
        boolean isTyped = rules.hasTypedTimes();
        return switch (time.kind()) {
            case DATE -> Plain.DATE;
            case TIME -> Plain.TEXT;
            case DURATION -> isTyped ? Plain.TEXT : Plain.INTEGER;
            case TIMESTAMP, LOCAL_TIMESTAMP, DATABASE_TIMESTAMP ->
                isTyped ? rules.time(Plain.TIMESTAMP, time.unit()) : Plain.TIMESTAMP;
        };
    }

    private ColumnType plain(Schema type, Schema reader) {
        return switch (type.getType()) {
            case BOOLEAN -> Plain.BOOLEAN;
            case INT -> Plain.INT;
            case LONG -> Plain.INTEGER;
            case FLOAT -> Plain.FLOAT;
            case DOUBLE -> Plain.DOUBLE;
            case BYTES, FIXED -> Plain.BINARY;
            case STRING, ENUM, NULL -> Plain.TEXT;
            case ARRAY ->
                nesting.inside(
                        type, () -> new ColumnType.Sequence(type(type.getElementType(), reader.getElementType())));
            case MAP ->
                nesting.inside(
                        type,
                        () -> new ColumnType.Mapping(Plain.TEXT, type(type.getValueType(), reader.getValueType())));
            case UNION -> type(type, reader);
            case RECORD -> nesting.inside(type, () -> record(type, AvroResolution.fields(type, reader)));
        };
    }

    private ColumnType record(Schema type, List<Schema.Field> later) {
        return Nesting.group(type.getFields().stream()
                .map(field -> new Column(
                        later.get(field.pos()).name(),
                        type(field.schema(), later.get(field.pos()).schema())))
                .toList());
    }
}

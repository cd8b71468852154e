package io.millrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import org.apache.avro.Schema;

/** Checks that the defaults of one Avro schema have the types of their fields, within a limit of steps. */
final class AvroDefaults {

    private static final int MAX_STEPS = 2_000_000;

    private int steps;

    void check(Schema record) {
        for (Schema.Field field : record.getFields()) {
            JsonNode value = AvroSchema.defaultOf(field);
            // Many existing schemas have the default null for a type without it, which Confluent accepts.
            if (value != null && !value.isNull() && !fits(field.schema(), value, 0)) {
                throw new InvalidSchemaException("The default " + value + " of the field '" + record.getName() + "."
                        + field.name() + "' does not have the field's type, "
                        + field.schema().getName() + ".");
            }
        }
    }

    private boolean fits(Schema type, JsonNode value, int depth) {
        if (++steps > MAX_STEPS || depth > 2 * SchemaParser.MAX_DEPTH) {
            throw new InvalidSchemaException("The defaults of the schema expand to values that are too large.");
        }
        return switch (type.getType()) {
            case NULL -> value.isNull();
            case BOOLEAN -> value.isBoolean();
            case INT -> value.isIntegralNumber() && value.canConvertToInt();
            case LONG -> value.isIntegralNumber() && value.canConvertToLong();
            case FLOAT, DOUBLE -> value.isNumber();
            case STRING, BYTES, FIXED -> value.isTextual();
            case ENUM -> value.isTextual() && type.hasEnumSymbol(value.asText());
            case ARRAY ->
                value.isArray() && value.valueStream().allMatch(v -> fits(type.getElementType(), v, depth + 1));
            case MAP -> value.isObject() && value.valueStream().allMatch(v -> fits(type.getValueType(), v, depth + 1));
            case UNION -> type.getTypes().stream().anyMatch(branch -> fits(branch, value, depth + 1));
            case RECORD ->
                value.isObject()
                        && type.getFields().stream().allMatch(field -> {
                            JsonNode member =
                                    value.has(field.name()) ? value.get(field.name()) : AvroSchema.defaultOf(field);
                            return member != null && fits(field.schema(), member, depth + 1);
                        });
        };
    }
}

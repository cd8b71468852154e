package io.millrace.formats.schema;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;
import org.apache.avro.util.internal.Accessor;
import org.jspecify.annotations.Nullable;

/** An Avro schema. */
public final class AvroSchema implements ParsedSchema {

    private static final List<String> TYPE_NAMES = List.of(
            "null", "boolean", "int", "long", "float", "double", "bytes", "string", "record", "error", "enum", "array",
            "map", "fixed");
    private static final List<String> FIRST_KEYS =
            List.of("name", "type", "namespace", "doc", "fields", "symbols", "items", "values", "size", "default");
    private static final Comparator<String> KEY_ORDER = Comparator.<String>comparingInt(
                    key -> FIRST_KEYS.contains(key) ? FIRST_KEYS.indexOf(key) : FIRST_KEYS.size())
            .thenComparing(Comparator.naturalOrder());

    /** Debezium derives namespaces from the names of topics, which may have hyphens. */
    private static final NameValidator NAMES = new NameValidator() {
        @Override
        public Result validate(@Nullable String name) {
            return UTF_VALIDATOR.validate(name == null ? null : name.replace('-', '_'));
        }
    };

    private final Schema schema;
    private final String text;

    /** The named types of this schema and of those that it refers to. */
    private final Map<String, Schema> named;

    private AvroSchema(Schema schema, String text, Map<String, Schema> named) {
        this.schema = schema;
        this.text = text;
        this.named = named;
    }

    @SuppressWarnings("deprecation") // No other method of Avro prints a schema without the types that it refers to.
    static AvroSchema parse(String text, Map<String, AvroSchema> references, boolean strict) {
        JsonNode root = SchemaJson.read(text);
        Map<String, Schema> known = new LinkedHashMap<>();
        references.values().forEach(reference -> known.putAll(reference.named));
        String rootType = (root.isObject() ? root.path("type") : root).asText();
        if (!rootType.isEmpty() && !known.containsKey(rootType) && !TYPE_NAMES.contains(rootType)) {
            throw new InvalidSchemaException("Avro has no type '" + rootType + "', and no reference defines it.");
        }
        if (strict) {
            AvroChains.check(root);
        }
        // Avro's own check of defaults can take exponential time.
        Schema schema = new Schema.Parser(strict ? NAMES : NameValidator.NO_VALIDATION)
                .setValidateDefaults(false)
                .addTypes(known.values())
                .parse(text);
        Map<String, Schema> named = new LinkedHashMap<>(known);
        depth(schema, 0, new IdentityHashMap<>(), named);
        if (strict) {
            AvroDefaults defaults = new AvroDefaults();
            named.forEach((name, type) -> {
                if (type.getType() == Schema.Type.RECORD && !known.containsKey(name)) {
                    defaults.check(type);
                }
            });
        }
        return new AvroSchema(schema, schema.toString(known.values(), false), named);
    }

    /** Measures the nesting below a type, in which recursion counts once, and collects the named types. */
    private static int depth(Schema type, int above, IdentityHashMap<Schema, Integer> seen, Map<String, Schema> named) {
        Integer depth = seen.putIfAbsent(type, 0);
        if (above + (depth == null ? 0 : depth) > SchemaParser.MAX_DEPTH) {
            throw SchemaParser.tooDeep();
        }
        if (depth != null) {
            return depth;
        }
        List<Schema> children = switch (type.getType()) {
            case RECORD -> type.getFields().stream().map(Schema.Field::schema).toList();
            case UNION -> type.getTypes();
            case ARRAY -> List.of(type.getElementType());
            case MAP -> List.of(type.getValueType());
            default -> List.of();
        };
        switch (type.getType()) {
            case RECORD, ENUM, FIXED -> named.putIfAbsent(type.getFullName(), type);
            default -> {}
        }
        int step = type.isUnion() ? 0 : 1;
        int deepest = 0;
        for (Schema child : children) {
            deepest = Math.max(deepest, step + depth(child, above + step, seen, named));
        }
        seen.put(type, deepest);
        return deepest;
    }

    /** The default of a field as the schema spells it, or null if it has none. */
    public static @Nullable JsonNode defaultOf(Schema.Field field) {
        return Accessor.defaultValue(field);
    }

    public Schema schema() {
        return schema;
    }

    @Override
    public SchemaType type() {
        return SchemaType.AVRO;
    }

    @Override
    public String text() {
        return text;
    }

    @Override
    public String normalizedText() {
        return SchemaJson.sorted(SchemaJson.read(text), KEY_ORDER).toString();
    }
}

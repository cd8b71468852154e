package io.millrace.formats.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.common.schema.ConnectTypes;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.SchemaType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

/** Rounding to a floating-point type and an enum's default are what the reader asks for, so they do no harm. */
final class AvroEvolution implements Evolution<Object> {

    private static final String DECIMAL = "{'type':'bytes','logicalType':'decimal','precision':%d,'scale':%d}";
    private static final String[][] SCALARS = {
        {"'int'", "'long'", "'float'", "'double'"},
        {"'string'", "'bytes'", DECIMAL.formatted(4, 2), DECIMAL.formatted(6, 2), DECIMAL.formatted(4, 3)},
        {
            "'long'",
            "{'type':'int','logicalType':'date'}",
            "{'type':'long','logicalType':'timestamp-millis'}",
            "{'type':'long','logicalType':'timestamp-micros'}",
            "{'type':'long','connect.name':'io.debezium.time.Timestamp'}",
            "{'type':'long','connect.name':'io.debezium.time.MicroTimestamp'}"
        }
    };

    @Override
    public SchemaType type() {
        return SchemaType.AVRO;
    }

    @Override
    public String schema(Choices choices) {
        return record(choices, "R", "'name':'R'", 1);
    }

    private static String record(Choices choices, String key, String name, int depth) {
        List<String> fields = new ArrayList<>();
        for (String field : List.of("a", "b")) {
            String at = key + field;
            if (choices.number(at + "present", 4) > 0) {
                String names = choices.pick(
                        at + "name",
                        "'%1$s'",
                        "'%1$s'",
                        "'%1$s'",
                        "'%1$s2','aliases':['%1$s']",
                        "'%1$s','aliases':['a']");
                String type = choices.pick(at + "optional", "%s", "['null',%s],'default':null");
                fields.add("{'name':%s,'type':%s}"
                        .formatted(names.formatted(field), type.formatted(type(choices, at, depth))));
            }
        }
        return "{'type':'record',%s,'fields':%s}".formatted(name, fields);
    }

    private static String type(Choices choices, String key, int depth) {
        return switch (choices.number(key + "kind", depth > 0 ? 9 : 5)) {
            case 3 ->
                "{'type':'enum',%s,'symbols':%s%s}"
                        .formatted(
                                name(choices, key),
                                choices.pick(key + "symbols", "['A']", "['A','B']", "['B','A']"),
                                choices.pick(key + "default", "", ",'default':'A'"));
            case 4 ->
                "{'type':'fixed',%s,'size':%s}".formatted(name(choices, key), choices.pick(key + "size", "1", "2"));
            case 5 -> record(choices, key, name(choices, key), depth - 1);
            case 6 -> "{'type':'map','values':%s}".formatted(type(choices, key + "v", depth - 1));
            case 7, 8 ->
                "{'type':'array','items':[%s,%s]}"
                        .formatted(
                                record(choices, key + "x", name(choices, key + "x"), 0),
                                record(
                                        choices,
                                        key + "y",
                                        "'name':'%sy'%s"
                                                .formatted(
                                                        key,
                                                        choices.pick(key + "alias", "", ",'aliases':['" + key + "x']")),
                                        0));
            default -> choices.pick(key + "scalar", SCALARS[choices.number(key + "family", SCALARS.length)]);
        };
    }

    private static String name(Choices choices, String key) {
        return choices.pick(
                        key + "called",
                        "'name':'%s'",
                        "'name':'%s'",
                        "'name':'moved.%s'",
                        "'name':'%1$s2','aliases':['%1$s']")
                .formatted(key);
    }

    @Override
    public List<Object> records(ParsedSchema writer, Random random) {
        return Stream.generate(() -> value(((AvroSchema) writer).schema(), random))
                .limit(10)
                .toList();
    }

    @SuppressWarnings("NullAway") // Avro's value of the type null is null.
    private static Object value(Schema type, Random random) {
        return switch (type.getType()) {
            case NULL -> null;
            case BOOLEAN -> random.nextBoolean();
            case INT -> random.nextInt();
            case LONG -> random.nextLong();
            case FLOAT -> random.nextFloat();
            case DOUBLE -> random.nextDouble();
            case STRING -> "t" + random.nextInt(9);
            case BYTES -> ByteBuffer.wrap(new byte[] {(byte) random.nextInt()});
            case FIXED -> new GenericData.Fixed(type, new byte[type.getFixedSize()]);
            case ENUM -> new GenericData.EnumSymbol(type, any(type.getEnumSymbols(), random));
            case UNION -> value(any(type.getTypes(), random), random);
            case ARRAY -> List.of(value(type.getElementType(), random));
            case MAP -> Map.of("k", value(type.getValueType(), random));
            case RECORD -> {
                GenericRecord record = new GenericData.Record(type);
                type.getFields().forEach(field -> record.put(field.pos(), value(field.schema(), random)));
                yield record;
            }
        };
    }

    private static <T> T any(List<T> options, Random random) {
        return options.get(random.nextInt(options.size()));
    }

    @Override
    public Optional<String> harm(Object record, ParsedSchema writer, ParsedSchema reader) {
        Schema written = ((AvroSchema) writer).schema();
        Schema wanted = ((AvroSchema) reader).schema();
        // The fast reader would be compiled anew for each record.
        GenericData data = new GenericData().setFastReaderEnabled(false);
        try {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            new GenericDatumWriter<>(written).write(record, EncoderFactory.get().directBinaryEncoder(out, null));
            // Avro 1.12.2 expects enough bytes for the reader's items, which may be wider than the writer's.
            out.write(new byte[256]);
            Object read = new GenericDatumReader<>(written, wanted, data)
                    .read(null, DecoderFactory.get().binaryDecoder(out.toByteArray(), null));
            return keeps(written, record, wanted, read)
                    ? Optional.empty()
                    : Optional.of(record + " is read as " + read);
        } catch (IOException | AvroRuntimeException e) {
            return Optional.of(e.toString());
        }
    }

    private static boolean keeps(Schema writer, Object before, Schema reader, Object after) {
        if (before == null || after == null) {
            return Objects.equals(before, after);
        }
        Schema written = branch(writer, before);
        Schema read = branch(reader, after);
        if (!unit(written).isEmpty() && !unit(read).isEmpty() && !unit(written).equals(unit(read))) {
            return false;
        }
        return switch (after) {
            case GenericRecord record ->
                (read.getFullName().equals(written.getFullName())
                                || !reader.isUnion()
                                || reader.getIndexNamed(written.getFullName()) == null)
                        && written.getFields().stream().allMatch(field -> keeps((GenericRecord) before, field, record));
            case List<?> list ->
                keeps(written.getElementType(), ((List<?>) before).getFirst(), read.getElementType(), list.getFirst());
            case Map<?, ?> map ->
                keeps(
                        written.getValueType(),
                        ((Map<?, ?>) before).values().iterator().next(),
                        read.getValueType(),
                        map.values().iterator().next());
            case Float number -> number == ((Number) before).floatValue();
            case Double number -> number == ((Number) before).doubleValue();
            case Number number -> number.longValue() == ((Number) before).longValue();
            case GenericData.EnumSymbol symbol ->
                symbol.toString().equals(before.toString()) || !read.hasEnumSymbol(before.toString());
            default ->
                bytes(before).equals(bytes(after))
                        && !(before instanceof String && !unit(read).isEmpty());
        };
    }

    private static boolean keeps(GenericRecord before, Schema.Field field, GenericRecord after) {
        return Stream.concat(
                        Stream.ofNullable(after.getSchema().getField(field.name())),
                        after.getSchema().getFields().stream()
                                .filter(later -> later.aliases().contains(field.name())))
                .limit(1)
                .allMatch(later ->
                        keeps(field.schema(), before.get(field.pos()), later.schema(), after.get(later.pos())));
    }

    private static Schema branch(Schema type, Object value) {
        return type.isUnion() ? type.getTypes().get(GenericData.get().resolveUnion(type, value)) : type;
    }

    /** Returns what one step of a number is worth, or an empty string if the schema does not say. */
    private static String unit(Schema type) {
        String logical = Objects.requireNonNullElse(type.getProp("logicalType"), "");
        if (logical.equals("decimal")) {
            return "scale " + type.getObjectProp("scale");
        }
        return ConnectTypes.time(Objects.requireNonNullElse(type.getProp("connect.name"), ""))
                .map(time -> "timestamp-" + time.unit().name().toLowerCase(Locale.ROOT))
                .orElse(logical);
    }

    private static Object bytes(Object value) {
        return switch (value) {
            case CharSequence text -> UTF_8.encode(text.toString());
            case GenericData.Fixed fixed -> ByteBuffer.wrap(fixed.bytes());
            default -> value;
        };
    }
}

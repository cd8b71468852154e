package io.millrace.flink.values;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/** Writes and reads logical records with the official library of each format. Values are those of {@link ValueKind#value}. */
enum SampleFormat {
    AVRO {
        @Override
        ParsedSchema schema(List<SampleField> fields) {
            return parse(
                    SchemaType.AVRO,
                    "{'type':'record','name':'Row','fields':["
                            + joined(
                                    fields,
                                    ",",
                                    field -> "{'name':'" + field.name() + "','aliases':['f" + field.number()
                                            + "'],'default':null,'type':['null',"
                                            + (field.shape() == SampleField.Shape.UNION
                                                    ? "{'type':'record','name':'Other" + field.number()
                                                            + "','fields':[{'name':'v','type':"
                                                            + field.kind().avro.formatted(1000 + field.number())
                                                            + "}]},"
                                                    : "")
                                            + field.shaped(
                                                    field.kind().avro.formatted(field.number()),
                                                    "{'type':'array','items':?}",
                                                    "{'type':'record','name':'O" + field.number()
                                                            + "','fields':[{'name':'v','type':?}]}",
                                                    "{'type':'map','values':?}")
                                            + "]}")
                            + "]}");
        }

        @Override
        byte[] write(ParsedSchema schema, List<SampleField> fields, List<Object> values) throws IOException {
            GenericRecord row = new GenericData.Record(((AvroSchema) schema).schema());
            for (int i = 0; i < fields.size(); i++) {
                row.put(
                        i,
                        values.get(i) == null
                                ? null
                                : toAvro(
                                        row.getSchema()
                                                .getFields()
                                                .get(i)
                                                .schema()
                                                .getTypes()
                                                .get(fields.get(i).shape() == SampleField.Shape.UNION ? 2 : 1),
                                        values.get(i)));
            }
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            Encoder encoder = EncoderFactory.get().directBinaryEncoder(out, null);
            new GenericDatumWriter<>(row.getSchema()).write(row, encoder);
            return out.toByteArray();
        }

        @Override
        List<Object> read(ParsedSchema writer, ParsedSchema reader, byte[] data, List<Object> written)
                throws IOException {
            GenericRecord row = new GenericDatumReader<GenericRecord>(
                            ((AvroSchema) writer).schema(),
                            ((AvroSchema) reader).schema(),
                            new GenericData().setFastReaderEnabled(false))
                    .read(null, DecoderFactory.get().binaryDecoder(data, null));
            return row.getSchema().getFields().stream()
                    .map(field -> {
                        Object value = row.get(field.pos());
                        value = value instanceof List<?> list
                                ? list.get(0)
                                : value instanceof GenericRecord object
                                        ? object.get(0)
                                        : value instanceof Map<?, ?> map
                                                ? map.values().iterator().next()
                                                : value;
                        if (value instanceof Long micros
                                && field.schema().toString().contains("MicroDuration")) {
                            return Duration.of(micros, ChronoUnit.MICROS);
                        }
                        return value instanceof ByteBuffer bytes
                                        && field.schema().toString().contains("decimal")
                                ? new BigInteger(bytes.array())
                                : value;
                    })
                    .toList();
        }
    },
    PROTOBUF {
        @Override
        ParsedSchema schema(List<SampleField> fields) {
            return parse(
                    SchemaType.PROTOBUF,
                    "syntax='proto3'; import 'google/protobuf/timestamp.proto'; import 'google/type/date.proto';"
                            + " import 'confluent/type/decimal.proto'; import 'confluent/meta.proto'; import 'google/protobuf/duration.proto';"
                            + " enum State { S0 = 0; S1 = 1; S2 = 2; } message Row {"
                            + joined(fields, "\n", field -> {
                                String end = " = " + field.number()
                                        + (field.kind() == ValueKind.DECIMAL
                                                ? " [(confluent.field_meta) = {params: [{key: 'precision', value: '18'}, {key: 'scale', value: '3'}]}];"
                                                : ";");
                                String pattern = switch (field.shape()) {
                                    case PLAIN -> "optional %2$s %4$s%3$s";
                                    case LIST -> "repeated %2$s %4$s%3$s";
                                    case MAP -> "map<string, %2$s> %4$s%3$s";
                                    case OBJECT -> "message O%1$d { %2$s v%3$s } O%1$d %4$s = %1$d;";
                                    case UNION -> "message O%1$d { %2$s v%3$s } oneof u%1$d { O%1$d %4$s = %1$d; }";
                                };
                                return pattern.formatted(field.number(), field.kind().protobuf, end, field.name());
                            })
                            + "}");
        }

        @Override
        byte[] write(ParsedSchema schema, List<SampleField> fields, List<Object> values) {
            return Bytes.concat(
                    new byte[] {0},
                    message(((ProtobufSchema) schema).message("Row").orElseThrow(), values)
                            .toByteArray());
        }

        @Override
        List<Object> read(ParsedSchema writer, ParsedSchema reader, byte[] data, List<Object> written)
                throws IOException {
            return fieldValues(DynamicMessage.parseFrom(
                    ((ProtobufSchema) reader).message("Row").orElseThrow(), Arrays.copyOfRange(data, 1, data.length)));
        }
    },
    JSON,
    CONNECT;

    private static final ObjectMapper MAPPER = new ObjectMapper();

    /** Whether the columns come from a subject with two versions, and not from a column list. */
    boolean evolves() {
        return this == AVRO || this == PROTOBUF;
    }

    ParsedSchema schema(List<SampleField> fields) {
        return parse(SchemaType.JSON, "{'type':'object'}");
    }

    byte[] write(ParsedSchema schema, List<SampleField> fields, List<Object> values) throws IOException {
        StringJoiner row = new StringJoiner(",", "{", "}");
        for (int i = 0; i < fields.size(); i++) {
            SampleField field = fields.get(i);
            row.add("'" + field.name() + "':"
                    + (values.get(i) == null
                            ? "null"
                            : field.shaped(
                                    MAPPER.writeValueAsString(toJson(field.kind(), values.get(i))),
                                    "[?]",
                                    "{'v':?}",
                                    "{'v':?}")));
        }
        String json = this == JSON
                ? row.toString()
                : "{'payload':" + row + ",'schema':{'type':'struct','fields':["
                        + joined(
                                fields,
                                ",",
                                field -> "{'field':'" + field.name() + "',"
                                        + field.shaped(
                                                "'name':'" + field.kind().connect + "','parameters':{'scale':'3'}",
                                                "'items':{?}",
                                                "'fields':[{'field':'v',?}]",
                                                "'values':{?}")
                                        + "}")
                        + "]}}";
        return json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
    }

    List<Object> read(ParsedSchema writer, ParsedSchema reader, byte[] data, List<Object> written) throws IOException {
        return written;
    }

    private Object toJson(ValueKind kind, Object value) {
        return switch (kind) {
            case DECIMAL ->
                this == JSON
                        ? BigDecimal.valueOf((Long) value, 3)
                        : BigInteger.valueOf((Long) value).toByteArray();
            case DURATION -> this == JSON ? value.toString() : TimeUnit.MICROSECONDS.convert((Duration) value);
            case DATE -> this == JSON ? LocalDate.ofEpochDay((Integer) value).toString() : value;
            case TIMESTAMP -> this == JSON ? Instant.ofEpochMilli((Long) value).toString() : value;
            default -> value;
        };
    }

    private static Object toAvro(Schema type, Object value) {
        return switch (type.getType()) {
            case LONG -> value instanceof Duration length ? TimeUnit.MICROSECONDS.convert(length) : value;
            case MAP -> Map.of("v", toAvro(type.getValueType(), value));
            case ARRAY -> List.of(toAvro(type.getElementType(), value));
            case RECORD -> {
                GenericRecord object = new GenericData.Record(type);
                object.put(0, toAvro(type.getField("v").schema(), value));
                yield object;
            }
            case ENUM -> new GenericData.EnumSymbol(type, value);
            case BYTES ->
                value instanceof Long unscaled
                        ? ByteBuffer.wrap(BigInteger.valueOf(unscaled).toByteArray())
                        : value;
            default -> value;
        };
    }

    private static Message message(Descriptor type, List<?> values) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            Object value = values.get(field.getIndex());
            if (value != null) {
                Object single = switch (field.getJavaType()) {
                    case BYTE_STRING -> ByteString.copyFrom(((ByteBuffer) value).array());
                    case ENUM -> field.getEnumType().findValueByName((String) value);
                    case MESSAGE -> message(field.getMessageType(), parts(field.getMessageType(), value));
                    default -> value;
                };
                message.setField(field, field.isRepeated() ? List.of(single) : single);
            }
        }
        return message.build();
    }

    private static List<?> parts(Descriptor type, Object value) {
        return switch (type.getName()) {
            case "Timestamp" ->
                List.<Object>of(Math.floorDiv((Long) value, 1000), Math.floorMod((Long) value, 1000) * 1_000_000);
            case "Decimal" ->
                List.of(ByteBuffer.wrap(BigInteger.valueOf((Long) value).toByteArray()), 18, 3);
            case "Date" -> {
                LocalDate day = LocalDate.ofEpochDay((Integer) value);
                yield List.of(day.getYear(), day.getMonthValue(), day.getDayOfMonth());
            }
            case "Duration" -> {
                long micros = TimeUnit.MICROSECONDS.convert((Duration) value);
                yield List.<Object>of(micros / 1_000_000, (int) (micros % 1_000_000) * 1000);
            }
            default -> type.getOptions().getMapEntry() ? List.of("v", value) : List.of(value);
        };
    }

    private static List<Object> fieldValues(Message message) {
        return message.getDescriptorForType().getFields().stream()
                .map(field ->
                        field.hasPresence() && !message.hasField(field) ? null : fromProtobuf(message.getField(field)))
                .toList();
    }

    private static Object fromProtobuf(Object value) {
        if (value instanceof List<?> list) {
            return fromProtobuf(list.get(0));
        } else if (value instanceof ByteString bytes) {
            return ByteBuffer.wrap(bytes.toByteArray());
        } else if (value instanceof EnumValueDescriptor symbol) {
            return symbol.getIndex() < 0 ? Integer.toString(symbol.getNumber()) : symbol.getName();
        } else if (value instanceof Message message) {
            List<Object> parts = fieldValues(message);
            return switch (message.getDescriptorForType().getName()) {
                case "Timestamp" -> (Long) parts.get(0) * 1000 + (Integer) parts.get(1) / 1_000_000;
                case "Decimal" -> new BigInteger(((ByteBuffer) parts.get(0)).array());
                case "Date" ->
                    LocalDate.of((Integer) parts.get(0), (Integer) parts.get(1), (Integer) parts.get(2))
                            .toEpochDay();
                case "Duration" ->
                    BigDecimal.valueOf((Long) parts.get(0))
                                    .add(BigDecimal.valueOf((Integer) parts.get(1), 9))
                                    .stripTrailingZeros()
                                    .toPlainString()
                            + "s";
                default -> parts.get(parts.size() - 1);
            };
        }
        return value;
    }

    static String joined(List<SampleField> fields, String separator, Function<SampleField, String> text) {
        return fields.stream().map(text).collect(Collectors.joining(separator));
    }

    private static ParsedSchema parse(SchemaType type, String text) {
        return SchemaParser.parse(type, text.replace('\'', '"'), Map.of());
    }
}

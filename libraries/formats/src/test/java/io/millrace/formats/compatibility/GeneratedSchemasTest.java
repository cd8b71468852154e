package io.millrace.formats.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.JsonSchema;
import io.millrace.formats.schema.ParsedSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.formats.schema.SchemaParser;
import io.millrace.formats.schema.SchemaType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.avro.AvroRuntimeException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;
import org.junit.jupiter.api.Test;

/** Checks the decisions about generated schemas by writing values with one schema and reading them with the other. */
class GeneratedSchemasTest {

    private final Random random = new Random(66);

    @Test
    void avroIsCompatibleExactlyIfItsValuesCanBeRead() throws IOException {
        List<ParsedSchema> schemas = generate(SchemaType.AVRO, 60, () -> avroRecord("R", 1));
        int compatible = 0;
        for (ParsedSchema writer : schemas) {
            Schema written = ((AvroSchema) writer).schema();
            List<byte[]> records = new ArrayList<>();
            for (Object value : new RandomData(written, 60, 1)) {
                ByteArrayOutputStream out = new ByteArrayOutputStream();
                new GenericDatumWriter<>(written)
                        .write(value, EncoderFactory.get().directBinaryEncoder(out, null));
                // Avro 1.12.2 expects enough bytes for the reader's items, which may be wider than the writer's.
                out.write(new byte[256]);
                records.add(out.toByteArray());
            }
            for (ParsedSchema reader : schemas) {
                Schema read = ((AvroSchema) reader).schema();
                boolean decision = isCompatible(reader, writer);
                assertThat(decision)
                        .as("%s reads %s", read, written)
                        .isEqualTo(reads(read, written, records))
                        .isEqualTo(SchemaCompatibility.checkReaderWriterCompatibility(read, written)
                                .getResult()
                                .getIncompatibilities()
                                .isEmpty());
                compatible += decision ? 1 : 0;
            }
        }
        assertThat(compatible).isBetween(300, 3_300);
    }

    private static boolean reads(Schema reader, Schema writer, List<byte[]> records) {
        try {
            GenericDatumReader<Object> decoder = new GenericDatumReader<>(writer, reader);
            for (byte[] bytes : records) {
                decoder.read(null, DecoderFactory.get().binaryDecoder(bytes, null));
            }
            return true;
        } catch (IOException | AvroRuntimeException e) {
            return false;
        }
    }

    private String avroRecord(String name, int depth) {
        List<String> fields = new ArrayList<>();
        for (String field : List.of("a", "b")) {
            if (random.nextInt(3) > 0) {
                fields.add(
                        random.nextInt(3) == 0
                                ? "{'name':'%s','type':['null',%s],'default':null}"
                                        .formatted(field, avroType(name + field, depth))
                                : "{'name':'%s','type':%s}".formatted(field, avroType(name + field, depth)));
            }
        }
        return "{'type':'record','name':'%s','fields':%s}".formatted(name, fields);
    }

    private String avroType(String name, int depth) {
        return switch (random.nextInt(depth > 0 ? 7 : 3)) {
            case 3 -> avroRecord(name, depth - 1);
            case 4 ->
                pick("{'type':'array','items':%s}", "{'type':'map','values':%s}")
                        .formatted(avroType(name, depth - 1));
            case 5 ->
                "{'type':'enum','name':'E%s','symbols':%s%s}"
                        .formatted(name, pick("['A']", "['B','A']"), pick("", ",'default':'A'"));
            default -> pick("'int'", "'int'", "'long'", "'double'", "'string'");
        };
    }

    @Test
    void compatibleProtobufKeepsEveryFieldThatBothSidesHave() {
        List<ParsedSchema> schemas = generate(
                SchemaType.PROTOBUF,
                100,
                () -> "syntax = 'proto2'; enum E { Z = 0; O = 1; } message M { %s } message N { %s }"
                        .formatted(
                                protobufFields(),
                                pick("optional int32 x = 1;", "optional int64 x = 1;", "optional string x = 1;")));
        int compatible = 0;
        for (ParsedSchema writer : schemas) {
            List<DynamicMessage> messages =
                    Stream.generate(() -> message(first(writer))).limit(12).toList();
            for (ParsedSchema reader : schemas) {
                if (isCompatible(reader, writer)) {
                    compatible++;
                    assertThat(messages)
                            .as("%s reads %s", reader.text(), writer.text())
                            .allMatch(message -> keeps(first(reader), message));
                }
            }
        }
        assertThat(compatible).isBetween(500, 9_000);
    }

    private String protobufFields() {
        StringBuilder plain = new StringBuilder();
        StringBuilder oneof = new StringBuilder();
        for (int number = 1; number <= 3; number++) {
            String type = pick("int32", "int64", "bool", "E", "sint32", "fixed32", "string", "bytes", "N");
            String field = "%s f%d = %d".formatted(type, number, number);
            boolean packable = !List.of("string", "bytes", "N").contains(type);
            switch (random.nextInt(9)) {
                case 0, 1 -> oneof.append(field).append("; ");
                case 2 -> plain.append("repeated ").append(field).append(packable ? " [packed = true]; " : "; ");
                case 3, 4 ->
                    plain.append(pick("optional ", "optional ", "required "))
                            .append(field)
                            .append("; ");
                default -> {}
            }
        }
        return plain + (oneof.isEmpty() ? "" : "oneof o { " + oneof + "}");
    }

    private static Descriptor first(ParsedSchema schema) {
        return ((ProtobufSchema) schema).file().getMessageTypes().get(0);
    }

    /** Every number is 1 and every text is "1", because values that fit all types of one encoding must survive. */
    private DynamicMessage message(Descriptor type) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        for (FieldDescriptor field : type.getFields()) {
            if (field.isRequired() || random.nextInt(3) > 0) {
                Object value = field.getJavaType() == FieldDescriptor.JavaType.MESSAGE
                        ? message(field.getMessageType())
                        : one(field);
                message.setField(field, field.isRepeated() ? List.of(value) : value);
            }
        }
        return message.build();
    }

    private static Object one(FieldDescriptor field) {
        return switch (field.getJavaType()) {
            case INT -> 1;
            case LONG -> 1L;
            case BOOLEAN -> true;
            case ENUM -> field.getEnumType().findValueByNumber(1);
            case STRING -> "1";
            default -> ByteString.copyFromUtf8("1");
        };
    }

    private static boolean keeps(Descriptor reader, DynamicMessage written) {
        try {
            return keeps(DynamicMessage.parseFrom(reader, written.toByteString()), written);
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
    }

    private static boolean keeps(DynamicMessage read, DynamicMessage written) {
        return written.getAllFields().entrySet().stream().allMatch(entry -> {
            FieldDescriptor field =
                    read.getDescriptorForType().findFieldByNumber(entry.getKey().getNumber());
            if (field == null || !read.getAllFields().containsKey(field)) {
                return field == null;
            }
            Object value = single(read.getField(field));
            return value instanceof DynamicMessage inner
                    ? single(entry.getValue()) instanceof DynamicMessage source && keeps(inner, source)
                    : value.equals(one(field));
        });
    }

    private static Object single(Object value) {
        return value instanceof List<?> list ? list.get(0) : value;
    }

    @Test
    void aCompatibleJsonSchemaAcceptsEveryValueOfTheWriter() throws IOException {
        List<JsonNode> values = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            values.add(new ObjectMapper().readTree(jsonValue(2).replace('\'', '"')));
        }
        List<ParsedSchema> schemas = generate(SchemaType.JSON, 150, () -> jsonSchema(2, false));
        List<BitSet> valid = new ArrayList<>();
        for (ParsedSchema schema : schemas) {
            BitSet bits = new BitSet();
            for (int i = 0; i < values.size(); i++) {
                bits.set(i, ((JsonSchema) schema).validate(values.get(i)).isEmpty());
            }
            valid.add(bits);
        }
        int proved = 0;
        for (int writer = 0; writer < schemas.size(); writer++) {
            for (int reader = 0; reader < schemas.size(); reader++) {
                if (isCompatible(schemas.get(reader), schemas.get(writer))) {
                    BitSet lost = (BitSet) valid.get(writer).clone();
                    lost.andNot(valid.get(reader));
                    assertThat(lost.stream().mapToObj(values::get).toList())
                            .as(
                                    "%s reads %s",
                                    schemas.get(reader).text(),
                                    schemas.get(writer).text())
                            .isEmpty();
                    proved += (valid.get(writer).isEmpty() || valid.get(reader).cardinality() == values.size()) ? 0 : 1;
                }
            }
        }
        assertThat(proved).isGreaterThan(900);
    }

    /** @param nested whether a reference to the root can follow without making an endless loop */
    private String jsonSchema(int depth, boolean nested) {
        if (depth == 0 || random.nextInt(5) == 0) {
            return pick(
                    "{}",
                    "{'type':'integer'}",
                    "{'type':['number','null']}",
                    "{'type':'string'}",
                    "{'enum':[1,'a',null]}",
                    "{'const':1}",
                    "{'type':'integer','minimum':1}",
                    "{'exclusiveMinimum':1}",
                    "{'maximum':1.5}",
                    "{'multipleOf':2}",
                    "{'maxLength':1}",
                    "{'type':'string','pattern':'^a'}",
                    "{'type':'boolean'}",
                    nested ? "{'$ref':'#'}" : "{'type':'object'}",
                    nested ? "false" : "{'type':'array'}");
        }
        Supplier<String> child = () -> jsonSchema(depth - 1, true);
        return switch (random.nextInt(7)) {
            case 0, 1 ->
                "{'%s':[%s,%s]}"
                        .formatted(
                                pick("anyOf", "oneOf", "oneOf", "allOf"),
                                jsonSchema(depth - 1, nested),
                                jsonSchema(depth - 1, nested));
            case 2 ->
                "{'type':'array','items':%s%s}"
                        .formatted(
                                pick("%s", "[%s]").formatted(child.get()),
                                pick("", ",'maxItems':1", ",'uniqueItems':true", ",'additionalItems':" + child.get()));
            case 3 -> pick("{'not':%s}", "{'if':{'type':'string'},'then':%s}").formatted(jsonSchema(0, false));
            default ->
                "{%s'properties':{'%s':%s}%s%s%s}"
                        .formatted(
                                pick("", "'type':'object',", "'type':'object',"),
                                pick("a", "b"),
                                child.get(),
                                pick("", "", ",'required':['a']"),
                                pick("", ",'additionalProperties':false", ",'additionalProperties':" + child.get()),
                                pick("", "", ",'patternProperties':{'%s':%s}".formatted(pick("^a", "b"), child.get())));
        };
    }

    private String jsonValue(int depth) {
        return switch (random.nextInt(depth > 0 ? 7 : 1)) {
            case 1 -> pick("[%s]", "[1,%s]", "[%s,'a']").formatted(jsonValue(depth - 1));
            case 2, 3, 4 -> "{'%s':%s}".formatted(pick("a", "b", "ab", "c"), jsonValue(depth - 1));
            case 5 -> "{'a':%s,'%s':%s}".formatted(jsonValue(depth - 1), pick("b", "ab", "c"), jsonValue(depth - 1));
            default -> pick("null", "true", "0", "1", "2", "1.5", "'a'", "'ab'", "'b'", "[]", "{}");
        };
    }

    private List<ParsedSchema> generate(SchemaType type, int count, Supplier<String> texts) {
        return Stream.generate(texts)
                .distinct()
                .limit(count)
                .map(text -> SchemaParser.parse(type, text.replace('\'', '"'), Map.of()))
                .toList();
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    private static boolean isCompatible(ParsedSchema reader, ParsedSchema writer) {
        return Compatibility.problems(new Side("the reader", reader), new Side("the writer", writer))
                .isEmpty();
    }
}

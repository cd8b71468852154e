package io.millrace.formats.schema;

import static io.millrace.formats.schema.SchemaType.AVRO;
import static io.millrace.formats.schema.SchemaType.JSON;
import static io.millrace.formats.schema.SchemaType.PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import io.millrace.proto.api.v1.DeliverySpec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SchemaParserTest {

    private static final String PROTO2 = """
            package shop; // no syntax means proto2
            import "confluent/meta.proto";
            option java_package = "com." 'example';
            message Order {
              message Before { optional sint64 n = 1 [default = -5]; }
              map<string, Before> by_name = 2;
              message After { optional bytes b = 1 [default = "\\001\\"", json_name = "B"]; }
              required string id = 0x1 [(confluent.field_meta) = { tags: ["PII"] params: [{key: "a", value: "b"}] }];
              repeated group Line = 3 { optional double price = 1 [default = 1e-3, deprecated = true]; }
              oneof pay { Kind kind = 5; After after = 4; }
              reserved 6, 10 to 20; reserved "old";
              extensions 100 to max;
              enum Kind { option allow_alias = true; A = -1; B = -1; reserved 5 to max; }
            }
            extend Order { optional int32 extra = 100; }
            service Orders { rpc Watch(stream Order) returns (stream .shop.Order) { option deprecated = true; } }
            """;
    private static final String RECORD = """
            {"type": "record", "name": "Order", "namespace": "shop", "fields": [
              {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}, "b": 1, "a": 2},
              {"name": "next", "type": ["null", "Order"], "default": null}]}""";
    private static final String OBJECT = """
            {"$id": "https://example.com/order.json", "type": "object", "required": ["id"],
             "properties": {"id": {"$ref": "#/definitions/an%20id"}, "next": {"$ref": "order.json"}},
             "definitions": {"an id": {"type": "string", "pattern": "^(?!x)"}}, "default": {"$ref": "data"}}""";

    private static ParsedSchema parse(SchemaType type, String text) {
        return SchemaParser.parse(type, text, Map.of());
    }

    @Test
    void equalSchemasHaveOneText() {
        assertThat(parse(AVRO, "\uFEFF{ \"type\": \"string\" }").text()).isEqualTo("\"string\"");
        assertThat(parse(AVRO, RECORD).text()).contains("timestamp-millis", "\"default\":null");
        ParsedSchema reordered = parse(AVRO, RECORD.replace("\"b\": 1, \"a\": 2", "\"a\": 2, \"b\": 1"));
        assertThat(reordered.normalizedText()).isEqualTo(parse(AVRO, RECORD).normalizedText());
        assertThat(parse(JSON, "{\"type\": \"number\", \"maximum\": 1.10}").normalizedText())
                .isEqualTo("{\"maximum\":1.10,\"type\":\"number\"}");
        assertThat(parse(PROTOBUF, "syntax='proto3'; package p; message M { .p.M b = 2; optional M a = 1; }")
                        .normalizedText())
                .isEqualTo("syntax = \"proto3\";\npackage p;\n\nmessage M {\n  optional M a = 1;\n  M b = 2;\n}\n");
    }

    @Test
    void protobufSurvivesPrintingAndBase64WithThePositionsOfItsMessages() {
        ProtobufSchema schema = (ProtobufSchema) parse(PROTOBUF, PROTO2);
        for (String form : List.of(schema.text(), schema.base64())) {
            assertThat(((ProtobufSchema) parse(PROTOBUF, form)).file().toProto())
                    .isEqualTo(schema.file().toProto());
        }
        FileDescriptor normalized = ((ProtobufSchema) parse(PROTOBUF, schema.normalizedText())).file();
        assertThat(normalized.getMessageTypes().get(0).getNestedTypes())
                .extracting(Descriptor::getName)
                .containsExactly("Before", "ByNameEntry", "After", "Line");
    }

    @Test
    void theParserAgreesWithProtoc() throws IOException {
        for (FileDescriptor compiled : List.of(
                DeliverySpec.getDescriptor().getFile(),
                com.google.api.AnnotationsProto.getDescriptor(),
                com.google.longrunning.OperationsProto.getDescriptor(),
                com.google.protobuf.StructProto.getDescriptor())) {
            ProtobufSchema parsed = parseSourceOf(compiled);
            assertThat(parsed.file().getMessageTypes()).hasSameSizeAs(compiled.getMessageTypes());
            ParsedSchema fromDescriptor = SchemaParser.parse(PROTOBUF, base64(compiled), importsOf(compiled));
            // Custom options are spelled as their author wrote them.
            assertThat(parsed.text().replaceAll("(?m)^ *option \\(.*\n| \\[\\(.*]", ""))
                    .isEqualTo(fromDescriptor.text().replaceAll("(?m)^ *option \\(.*\n| \\[\\(.*]", ""));
        }
        assertThat(parse(PROTOBUF, base64(DescriptorProtos.getDescriptor())).text())
                .contains("message FileDescriptorProto {");
    }

    private static String base64(FileDescriptor file) {
        return Base64.getEncoder().encodeToString(file.toProto().toByteArray());
    }

    private static ProtobufSchema parseSourceOf(FileDescriptor file) throws IOException {
        try (InputStream in = SchemaParserTest.class.getResourceAsStream("/" + file.getName())) {
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            return (ProtobufSchema) SchemaParser.parse(PROTOBUF, text, importsOf(file));
        }
    }

    private static Map<String, ParsedSchema> importsOf(FileDescriptor file) throws IOException {
        Map<String, ParsedSchema> imports = new HashMap<>();
        for (FileDescriptor other : file.getDependencies()) {
            imports.put(other.getName(), parseSourceOf(other));
        }
        return imports;
    }

    @Test
    void editionsAndWellKnownImportsNeedNoReferences() {
        ProtobufSchema schema = (ProtobufSchema) parse(PROTOBUF, """
                edition = "2023";
                import "google/type/money.proto"; import "confluent/type/decimal.proto";
                message M { google.type.Money a = 1; confluent.type.Decimal b = 2; int32 c = 3;
                  int32 d = 4 [features.field_presence = IMPLICIT]; }""");
        Descriptor message = ((ProtobufSchema) parse(PROTOBUF, schema.text()))
                .file()
                .getMessageTypes()
                .get(0);
        assertThat(message.findFieldByName("c").hasPresence()).isTrue();
        assertThat(message.findFieldByName("d").hasPresence()).isFalse();
    }

    @Test
    void referencedTypesAreNamedButNotRepeated() {
        Map<String, ParsedSchema> order = Map.of("shop.Order", parse(AVRO, RECORD));
        String batch = "{\"type\":\"record\",\"name\":\"Batch\",\"fields\":[{\"name\":\"o\",\"type\":\"shop.Order\"}]}";
        AvroSchema schema = (AvroSchema) SchemaParser.parse(AVRO, batch, order);
        assertThat(schema.text()).isEqualTo(batch);
        assertThat(schema.schema().getField("o").schema().getFields()).hasSize(2);
        assertThat(SchemaParser.parse(AVRO, "[\"Batch\", \"shop.Order\"]", Map.of("Batch", schema))
                        .text())
                .isEqualTo("[\"Batch\",\"shop.Order\"]");
    }

    @Test
    void jsonSchemasValidateThroughReferences() {
        JsonSchema list = (JsonSchema)
                SchemaParser.parse(JSON, "{\"items\": {\"$ref\": \"o.json\"}}", Map.of("o.json", parse(JSON, OBJECT)));
        assertThat(list.validate(SchemaJson.read("[{\"id\": \"a\", \"next\": {\"id\": \"b\"}}]")))
                .isEmpty();
        assertThat(list.validate(SchemaJson.read("[{\"id\": \"a\", \"next\": {\"id\": \"x\"}}]")))
                .singleElement()
                .asString()
                .startsWith("/0/next/id: ");
        JsonSchema slow = (JsonSchema) parse(JSON, "{\"pattern\": \"^(.*a){20}$\"}");
        assertThat(slow.validate(SchemaJson.read('"' + "a".repeat(60) + "b\"")))
                .containsExactly("the pattern ^(.*a){20}$ takes too long to match");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            AVRO | {"type": "record" | not valid JSON at line 1
            AVRO | "strng" | strng
            AVRO | {"type":"record","name":"R","fields":[{"name":"a","type":"Missing"}]} | Missing
            AVRO | {"type":"record","name":"R","fields":[{"name":"a","type":"int","default":"x"}]} | field 'R.a'
            JSON | {"type": "strng"} | /type
            JSON | {"$ref": "https://schemas.invalid/a.json"} | never loaded
            JSON | {"not": {"$ref": "classpath:draft-07/schema"}} | never loaded
            JSON | {"$ref": "#/definitions/none"} | does not lead to a schema
            PROTOBUF | syntax = "proto3"; message M { int32 a = 1 } | line 1, column 44: expected ';'
            PROTOBUF | syntax = "proto3"; message M { int32 a = 1; int32 b = 1; } | already been used
            PROTOBUF | syntax = "proto3"; message M { reserved 1; int32 a = 1; } | reserved
            PROTOBUF | syntax = "proto3"; import "a.proto"; | imports 'a.proto'
            PROTOBUF | message M { int32 a = 1; } | syntax = "proto3"
            PROTOBUF | hello | neither the text
            """)
    void mistakesAreNamed(SchemaType type, String text, String message) {
        assertThatThrownBy(() -> parse(type, text))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContaining(message);
    }

    @Test
    void anExistingSchemaMayHaveMistakesThatDoNotAffectReading() {
        String text = "{\"type\":\"record\",\"name\":\"R\",\"namespace\":\"my-db\",\"fields\":"
                + "[{\"name\":\"a\",\"type\":\"int\",\"default\":null}]}";
        assertThat(SchemaParser.parseExisting(AVRO, text, Map.of()).text()).isEqualTo(text);
    }

    @Test
    void sizeDepthAndExpansionAreLimited() {
        assertThatThrownBy(() -> parse(JSON, "{\"title\":\"" + "é".repeat(600_000) + "\"}"))
                .hasMessageContaining("1 MiB");
        assertThatThrownBy(() -> parse(JSON, "{\"not\":".repeat(50_000))).hasMessageContaining("levels deep");
        assertThatThrownBy(() -> parse(PROTOBUF, "message M {".repeat(50_000))).hasMessageContaining("levels deep");
        assertThatThrownBy(() -> parse(AVRO, chain(5_000, ""))).hasMessageContaining("levels deep");
        assertThatThrownBy(() -> parse(AVRO, chain(60, ",\"default\":{}"))).hasMessageContaining("too large");
        assertThat(parse(AVRO, chain(60, "")).text()).contains("R59");
    }

    /** Avro would report the last branch, which is not a type. */
    @Test
    void aLongChainIsRejectedBeforeAvroParsesIt() {
        assertThat(parse(AVRO, chain(SchemaParser.MAX_DEPTH + 1, "")).text()).contains("R64");
        assertThatThrownBy(() -> parse(AVRO, chain(SchemaParser.MAX_DEPTH + 2, "")))
                .hasMessageContaining("levels deep");
        assertThatThrownBy(() -> parse(AVRO, chain(600, "").replaceFirst("]$", ",17]")))
                .hasMessageContaining("levels deep");
    }

    @Test
    void aLongChainIsRejectedHoweverItsNamesAreResolved() {
        String link = "{\"type\":\"record\",\"name\":\"%s\",\"fields\":[{\"name\":\"a\",\"type\":\"%s\"}]},";
        StringBuilder forward = new StringBuilder("[");
        StringBuilder withoutNamespace = new StringBuilder("[");
        for (int i = 0; i < 600; i++) {
            forward.append(link.formatted("R" + i, "R" + (i + 1)));
            withoutNamespace
                    .append(link.formatted("n.S" + i, "R" + i))
                    .append(link.formatted("R" + (i + 1), "n.S" + i));
        }
        assertThatThrownBy(() -> parse(AVRO, forward + "17]")).hasMessageContaining("levels deep");
        assertThatThrownBy(() -> parse(AVRO, withoutNamespace + "17]")).hasMessageContaining("levels deep");
    }

    /** Records of which each has two fields of the one before. */
    private static String chain(int length, String suffix) {
        StringBuilder text = new StringBuilder("[{\"type\":\"record\",\"name\":\"R0\",\"fields\":[]}");
        for (int i = 1; i < length; i++) {
            String type = "\"type\":\"R" + (i - 1) + "\"" + suffix;
            text.append(",{\"type\":\"record\",\"name\":\"R" + i + "\",\"fields\":[{\"name\":\"a\"," + type
                    + "},{\"name\":\"b\"," + type + "}]}");
        }
        return text + "]";
    }

    @Test
    void aMutatedSchemaIsRejectedOrHasAStableText() {
        Random random = new Random(1);
        Map<SchemaType, String> seeds = Map.of(AVRO, RECORD, JSON, OBJECT, PROTOBUF, PROTO2);
        int accepted = 0;
        for (int i = 0; i < 3_000; i++) {
            SchemaType type = SchemaType.values()[i % 3];
            StringBuilder text = new StringBuilder(seeds.get(type));
            int at = random.nextInt(text.length());
            int from = random.nextInt(text.length() - 8);
            text.replace(at, at + random.nextInt(8), text.substring(from, from + random.nextInt(8)));
            ParsedSchema schema;
            try {
                schema = parse(type, text.toString());
            } catch (InvalidSchemaException e) {
                continue;
            }
            accepted++;
            assertThat(parse(type, schema.text()).text()).as(text.toString()).isEqualTo(schema.text());
        }
        assertThat(accepted).isBetween(300, 2_700);
    }
}

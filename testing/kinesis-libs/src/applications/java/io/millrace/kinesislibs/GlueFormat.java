package io.millrace.kinesislibs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.amazonaws.services.schemaregistry.common.Schema;
import com.amazonaws.services.schemaregistry.common.configs.GlueSchemaRegistryConfiguration;
import com.amazonaws.services.schemaregistry.deserializers.protobuf.ProtobufSchemaParser;
import com.amazonaws.services.schemaregistry.deserializers.protobuf.ProtobufWireFormatDecoder;
import com.amazonaws.services.schemaregistry.serializers.json.JsonDataWithSchema;
import com.amazonaws.services.schemaregistry.serializers.protobuf.MessageIndexFinder;
import com.amazonaws.services.schemaregistry.serializers.protobuf.ProtobufSerializer;
import com.amazonaws.services.schemaregistry.utils.ProtobufMessageType;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import java.io.ByteArrayOutputStream;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;

/** An order with a number and an item, in each format of Glue's serializers. A reader uses only the definition that the registry returns. */
enum GlueFormat {
    AVRO {
        private static final String DEFINITION = """
                {"type": "record", "name": "Order", "namespace": "shop", "fields": [
                  {"name": "id", "type": "long"}, {"name": "item", "type": "string"}]}""";

        @Override
        GenericRecord order(long id) {
            return new GenericRecordBuilder(new org.apache.avro.Schema.Parser().parse(DEFINITION))
                    .set("id", id)
                    .set("item", "item-" + id)
                    .build();
        }

        @Override
        String definition() {
            return DEFINITION;
        }

        @Override
        byte[] bytes(long id) throws Exception {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            GenericRecord order = order(id);
            new GenericDatumWriter<>(order.getSchema())
                    .write(order, EncoderFactory.get().directBinaryEncoder(bytes, null));
            return bytes.toByteArray();
        }

        @Override
        Object read(Schema schema, byte[] data) throws Exception {
            return new GenericDatumReader<>(new org.apache.avro.Schema.Parser().parse(schema.getSchemaDefinition()))
                    .read(null, DecoderFactory.get().binaryDecoder(data, null));
        }
    },
    JSON {
        @Override
        JsonDataWithSchema order(long id) {
            return JsonDataWithSchema.builder(definition(), "{\"id\":" + id + ",\"item\":\"item-" + id + "\"}")
                    .build();
        }

        @Override
        String definition() {
            return """
                    {"$schema": "http://json-schema.org/draft-07/schema#", "type": "object", "additionalProperties": false,
                     "properties": {"id": {"type": "integer"}, "item": {"type": "string"}}}""";
        }

        @Override
        byte[] bytes(long id) {
            return order(id).getPayload().getBytes(UTF_8);
        }

        @Override
        Object read(Schema schema, byte[] data) {
            return new String(data, UTF_8);
        }
    },
    PROTOBUF {
        /** The index of Order depends on the messages whose names sort before it, which include a nested one and a map's entry. */
        private static final String FILE = """
                syntax = "proto3";
                package shop;
                import "google/protobuf/timestamp.proto";
                option java_package = "com.example.shop";
                message Order {
                  int64 id = 1;
                  string item = 2;
                  Customer customer = 3;
                  google.protobuf.Timestamp placed = 4;
                  optional string note = 5;
                  oneof payment { string card = 6; string voucher = 7; }
                }
                message Customer {
                  message Address { string city = 1; }
                  enum Tier { BASIC = 0; GOLD = 1; }
                  map<string, string> extra_labels = 1;
                  repeated Address addresses = 2;
                  Tier tier = 3;
                }""";

        @Override
        Message order(long id) throws Exception {
            Descriptor type = ProtobufSchemaParser.parse(FILE, "orders.proto").findMessageTypeByName("Order");
            DynamicMessage.Builder order = DynamicMessage.newBuilder(type);
            TextFormat.merge(
                    "id: %d item: 'item-%d' customer { extra_labels { key: 'a' value: 'b' } tier: GOLD }"
                            .formatted(id, id),
                    order);
            return order.build();
        }

        @Override
        String definition() {
            return FILE;
        }

        @Override
        byte[] bytes(long id) throws Exception {
            return serializer().serialize(order(id));
        }

        @Override
        Object read(Schema schema, byte[] data) throws Exception {
            return new ProtobufWireFormatDecoder(new MessageIndexFinder())
                    .decode(
                            data,
                            ProtobufSchemaParser.parse(schema.getSchemaDefinition(), schema.getSchemaName() + ".proto"),
                            ProtobufMessageType.DYNAMIC_MESSAGE);
        }

        private static ProtobufSerializer serializer() {
            return new ProtobufSerializer(new GlueSchemaRegistryConfiguration("us-east-1"));
        }
    };

    /** Returns what Kafka's serializer takes. */
    abstract Object order(long id) throws Exception;

    abstract String definition();

    /** Returns what the KPL takes. */
    abstract byte[] bytes(long id) throws Exception;

    /** Reads what the KCL passes on. */
    abstract Object read(Schema schema, byte[] data) throws Exception;

    /** Returns an order as one line without spaces. */
    static String text(Object order) {
        Object shown = order instanceof JsonDataWithSchema json ? json.getPayload() : order;
        return shown.toString().replaceAll("\\s", "");
    }
}

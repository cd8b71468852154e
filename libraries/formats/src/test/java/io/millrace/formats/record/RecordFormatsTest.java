package io.millrace.formats.record;

import static io.millrace.formats.schema.SchemaType.AVRO;
import static io.millrace.formats.schema.SchemaType.JSON;
import static io.millrace.formats.schema.SchemaType.PROTOBUF;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Bytes;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.TextFormat;
import io.millrace.client.Header;
import io.millrace.common.schema.Schema;
import io.millrace.formats.column.SubjectColumns;
import io.millrace.formats.schema.AvroSchema;
import io.millrace.formats.schema.ProtobufSchema;
import io.millrace.testkit.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;
import org.junit.jupiter.api.Test;

class RecordFormatsTest {

    private static final String ORDER = """
            {'type':'record','name':'Order','fields':[
              {'name':'id','type':{'type':'fixed','name':'Id','size':16,'logicalType':'uuid'}},
              {'name':'total','type':['null',{'type':'bytes','logicalType':'decimal','precision':10,'scale':2}]},
              {'name':'rate','type':{'type':'bytes','logicalType':'decimal','precision':64,'scale':4}},
              {'name':'at','type':{'type':'long','logicalType':'timestamp-micros'}},
              {'name':'local','type':{'type':'long','logicalType':'local-timestamp-millis'}},
              {'name':'day','type':{'type':'int','logicalType':'date'}},
              {'name':'time','type':{'type':'int','logicalType':'time-millis'}},
              {'name':'changed','type':{'type':'long','connect.name':'io.debezium.time.MicroTimestamp'}},
              {'name':'weight','type':'float'},
              {'name':'state','type':{'type':'enum','name':'State','symbols':['NEW','PAID']}},
              {'name':'tags','type':{'type':'map','values':{'type':'array','items':['int','long']}}},
              {'name':'either','type':['int','string']},
              {'name':'next','type':['null','Order'],'default':null}]}""";
    private static final String ORDER_JSON =
            "{'id':'00000000-0000-0001-8000-000000000002','total':-12.50,'rate':0.0001,"
                    + "'at':'1969-12-31T23:59:59.999999Z','local':'2026-05-17T10:05:00','day':'2026-05-17','time':'10:05:00.5',"
                    + "'changed':'2026-05-17T10:05:00Z','weight':0.1,'state':'PAID','tags':{'größe 😀':[1,5000000000]},"
                    + "'either':'7','next':null}";
    private static final String SALE = """
            syntax = 'proto3'; package shop;
            import 'google/protobuf/timestamp.proto'; import 'google/protobuf/wrappers.proto';
            import 'google/protobuf/struct.proto'; import 'google/protobuf/duration.proto';
            import 'google/type/date.proto'; import 'confluent/type/decimal.proto'; import 'confluent/meta.proto';
            message Line { sint32 count = 1; }
            message Sale {
              uint64 big = 1; fixed32 small = 2; int32 zero = 3; optional int32 unset = 4; repeated sint64 deltas = 5;
              map<int32, Line> lines = 6; State state = 7; google.protobuf.Timestamp at = 8;
              google.protobuf.StringValue note = 9; google.protobuf.Struct extra = 10; google.protobuf.Duration took = 11;
              google.type.Date day = 12;
              confluent.type.Decimal total = 13 [(confluent.field_meta) = {
                params: [{ value: '8', key: 'precision' }, { key: 'scale' value: '2' }] }];
              oneof paid { bytes token = 14; Sale parent = 15; }
              enum State { NEW = 0; PAID = 1; }
            }""";
    private static final String SALE_JSON = "{'big':18446744073709551615,'small':4294967295,'zero':0,'unset':null,"
            + "'deltas':[-1,2],'lines':{'0':{'count':-3}},'state':'PAID','at':'2026-05-17T10:05:00.000000001Z','note':'',"
            + "'extra':{'a':[1.5,null,true,{'b':'c'}]},'took':'-1.5s','day':'2026-05-17','total':12.50,'token':'AQI=',"
            + "'parent':null}";
    private static final String CLICK = """
            {'type':'object','required':['id'],'allOf':[{'$ref':'#/definitions/timed'}],
             'properties':{'id':{'type':'integer'},'path':{'oneOf':[{'type':'null'},{'type':'string'}]},
               'scores':{'type':'array','items':{'type':['number','null']}},'parent':{'$ref':'#'}},
             'definitions':{'timed':{'properties':{'at':{'type':'string','format':'date-time'}}}}}""";
    private static final String CLICK_JSON = "{'id':1,'scores':[1.10]}";

    private final Schemas schemas = new Schemas();
    private final int order = schemas.add(AVRO, ORDER);
    private final int sale = schemas.add(PROTOBUF, SALE);
    private final int click = schemas.add(JSON, CLICK);

    private static byte[] framed(int id, String hex) {
        return Bytes.concat(Frame.prefix(id, null), HexFormat.of().parseHex(hex));
    }

    private String columns(int id) {
        return new Schema(SubjectColumns.of(schemas.parsed(id))).toString();
    }

    @Test
    void logicalTypesArePlainJsonInBothDirections() throws BadRecordException {
        assertThat(schemas.decode(schemas.encode(order, ORDER_JSON))).isEqualTo(ORDER_JSON);
        assertThat(schemas.decode(schemas.encode(sale, SALE_JSON))).isEqualTo(SALE_JSON);
        assertThat(schemas.decode(schemas.encode(click, CLICK_JSON))).isEqualTo(CLICK_JSON);
    }

    @Test
    void columnsHaveLogicalTypes() {
        assertThat(columns(order))
                .isEqualTo(
                        "id text, total decimal(10,2), rate decimal(38,4), at timestamp(micros), local timestamp(millis), day date,"
                                + " time text, changed timestamp(micros), weight float, state text, tags map<text,[integer]>,"
                                + " either text, next text");
        assertThat(columns(sale))
                .isEqualTo("big decimal(20,0), small integer, zero int, unset int, deltas [integer],"
                        + " lines map<int,{count int}>, state text, at timestamp, note text, extra text, took text,"
                        + " day date, total decimal(8,2), token binary, parent text");
        assertThat(columns(click)).isEqualTo("id integer, path text, scores [double], parent text, at timestamp");
        assertThatThrownBy(() -> columns(schemas.add(AVRO, "'string'"))).hasMessageContaining("not a single record");
    }

    @Test
    void avroAgreesWithTheReferenceImplementation() throws IOException, BadRecordException {
        int id = schemas.add(AVRO, """
                {'type':'record','name':'R','fields':[{'name':'a','type':'long'},{'name':'b','type':'double'},
                 {'name':'c','type':{'type':'array','items':{'type':'map','values':['null','boolean','string']}}},
                 {'name':'d','type':'bytes'},{'name':'e','type':'float'},{'name':'f','type':['null','R']},
                 {'name':'g','type':{'type':'fixed','name':'F','size':3}},{'name':'h','type':'int'}]}""");
        org.apache.avro.Schema schema = ((AvroSchema) schemas.parsed(id)).schema();
        for (Object datum : new RandomData(schema, 200, 1L)) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            out.writeBytes(Frame.prefix(id, null));
            // This encoder writes blocks with negative counts and their sizes.
            Encoder encoder = EncoderFactory.get().blockingBinaryEncoder(out, null);
            new GenericDatumWriter<>(schema).write(datum, encoder);
            encoder.flush();

            byte[] again = schemas.encode(id, schemas.decode(out.toByteArray()));

            Object read = new GenericDatumReader<>(schema)
                    .read(null, DecoderFactory.get().binaryDecoder(again, 5, again.length - 5, null));
            assertThat(read).isEqualTo(datum);
        }
    }

    @Test
    void protobufAgreesWithTheReferenceImplementation() throws IOException, BadRecordException {
        int id = schemas.add(PROTOBUF, """
                message M { repeated int32 a = 1; optional M b = 2; optional string c = 3 [default = 'x'];
                  oneof o { int32 d = 4; int32 e = 5; } repeated group G = 6 { optional sfixed64 f = 1; } }""");
        Descriptor type = ((ProtobufSchema) schemas.parsed(id)).mainMessage().orElseThrow();
        // Concatenated messages merge. Then come a packed field and unknown ones, of which the last is a group.
        byte[] data = Bytes.concat(
                message(type, "a: -1 b { a: 2 } d: 7 G { f: -9 }"),
                message(type, "b { c: 'y' } e: 8"),
                HexFormat.of().parseHex("0a020304" + "7801" + "7b08017c"));

        String json = schemas.decode(Bytes.concat(Frame.prefix(id, type), data));

        assertThat(json)
                .isEqualTo("{'a':[-1,3,4],'b':{'a':[2],'b':null,'c':'y','d':null,'e':null,'g':[]},'c':'x','d':null,"
                        + "'e':8,'g':[{'f':-9}]}");
        byte[] again = schemas.encode(id, json);
        assertThat(Arrays.copyOfRange(again, 6, again.length))
                .isEqualTo(message(type, "a: [-1, 3, 4] b { a: 2 c: 'y' } c: 'x' e: 8 G { f: -9 }"));
    }

    private static byte[] message(Descriptor type, String text) throws IOException {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        TextFormat.merge(text, message);
        return message.build().toByteArray();
    }

    @Test
    void aHeaderTakesPrecedenceOverThePrefix() throws BadRecordException {
        byte[] guid = HexFormat.of().parseHex("01" + "00".repeat(15) + "02");
        List<Header> headers = List.of(new Header(RecordDecoder.VALUE_HEADER, Bytes.concat(guid, new byte[] {0})));
        assertThat(schemas.decoder.json(HexFormat.of().parseHex("0805"), headers))
                .asString(UTF_8)
                .isEqualTo("{\"count\":-3}");
        assertThat(schemas.decode(framed(sale, "0200" + "0805"))).isEqualTo("{'count':-3}");
        assertThat(Frame.prefix(
                        sale,
                        ((ProtobufSchema) schemas.parsed(sale))
                                .message("shop.Sale")
                                .orElseThrow()))
                .isEqualTo(framed(sale, "0202"));
    }

    @Test
    void oldRecordsGetTheNamesAndDefaultsOfTheReader() throws BadRecordException {
        int first = schemas.add(
                AVRO, "{'type':'record','name':'R','fields':[{'name':'n','type':'int'},{'name':'b','type':'bytes'}]}");
        int second = schemas.add(AVRO, """
                {'type':'record','name':'R','fields':[{'name':'count','aliases':['n'],'type':'long'},{'name':'b','type':'string'},
                 {'name':'fee','type':{'type':'bytes','logicalType':'decimal','precision':4,'scale':2},'default':'\\u0000\\u00fa'},
                 {'name':'since','type':{'type':'int','logicalType':'date'},'default':1}]}""");
        assertThat(schemas.decodeAs(second, schemas.encode(first, "{'n':1,'b':'aGk='}")))
                .isEqualTo("{'count':1,'b':'hi','fee':2.50,'since':'1970-01-02'}");

        int old = schemas.add(PROTOBUF, "syntax='proto3'; message M { int32 n = 1; string tag = 2; }");
        int renamed = schemas.add(
                PROTOBUF, "syntax='proto3'; message M { int64 count = 1; repeated string tags = 2; bool ok = 3; }");
        assertThat(schemas.decodeAs(renamed, schemas.encode(old, "{'n':1,'tag':'a'}")))
                .isEqualTo("{'count':1,'tags':['a'],'ok':false}");
    }

    @Test
    void dataWithoutASchemaIsRejectedUnlessItIsAJsonObject() throws BadRecordException {
        assertThat(schemas.decode(" {\"a\":1}".getBytes(UTF_8))).isEqualTo(" {'a':1}");
        assertThatThrownBy(() -> schemas.decode("text".getBytes(UTF_8))).hasMessageContaining("it has no schema ID");
        assertThat(schemas.decoder.key(new byte[] {0, 0, 0, 0, 1, 2, 3, 4}, List.of()))
                .isEmpty();
    }

    @Test
    void anUnknownIdIsLookedUpOnceInAWhile() throws BadRecordException {
        for (int i = 0; i < 100; i++) {
            assertThatThrownBy(() -> schemas.decode(framed(4, "02"))).hasMessageContaining("names schema 4, which");
        }
        assertThat(schemas.lookups).isEqualTo(1);
        schemas.add(AVRO, "'int'");
        schemas.environment.runFor(Duration.ofSeconds(11));
        assertThat(schemas.decode(framed(4, "02"))).isEqualTo("1");
    }

    @Test
    void valuesThatDoNotFitAreNamed() throws BadRecordException {
        assertThatThrownBy(() -> schemas.encode(order, ORDER_JSON.replace("-12.50", "1.005")))
                .hasMessage("field 'total': 1.005 is not a decimal(10,2)");
        assertThatThrownBy(() -> schemas.encode(order, "{'di':1}")).hasMessage("the record Order has no field 'di'");
        assertThatThrownBy(() -> schemas.encode(sale, "{'lines':{'1':{'count':3000000000}}}"))
                .hasMessage("field 'lines.value.count': 3000000000 is not an integer of 32 bits");
        assertThatThrownBy(() -> schemas.encode(click, "{}")).hasMessageContaining("'id'");
        assertThat(schemas.decode(schemas.encode(order, ORDER_JSON.replace("'7'", "{'int':7}"))))
                .contains("'either':7");
    }

    @Test
    void hugeClaimsAndDeepNestingAreRejectedWithBoundedMemory() {
        String huge = "feffffffffffffff7f";
        int nulls = schemas.add(AVRO, "{'type':'array','items':'null'}");
        int chain = schemas.add(AVRO, "{'type':'record','name':'C','fields':[{'name':'c','type':['null','C']}]}");
        int endless = schemas.add(AVRO, "{'type':'record','name':'E','fields':[{'name':'e','type':'E'}]}");
        int wide = schemas.add(PROTOBUF, "syntax='proto3'; message W { repeated W w = 1; }");
        assertRejected(framed(schemas.add(AVRO, "'string'"), huge), "claims", 1);
        assertRejected(framed(schemas.add(AVRO, "{'type':'fixed','name':'F','size':2000000000}"), "00"), "claims", 1);
        assertRejected(framed(nulls, huge), "more than 500000 values", 1);
        assertRejected(framed(nulls, "80b518".repeat(100_000)), "more than 500000 values", 16);
        assertRejected(framed(chain, "02".repeat(500_000)), "levels deep", 1);
        assertRejected(framed(endless, ""), "levels deep", 1);
        assertRejected(framed(wide, "000a" + huge), "claims", 1);
        assertRejected(framed(wide, "00" + "7b".repeat(500_000)), "levels deep", 1);
        assertRejected(framed(wide, "00" + "0a00".repeat(3_000_000)), "more than 500000 values", 80);
        assertRejected(framed(wide, huge), "no message", 1);
        assertRejected(framed(click, "5b".repeat(500_000)), "nesting depth", 2);
    }

    private void assertRejected(byte[] data, String message, int maxMebibytes) {
        // The first call parses the schema and loads classes.
        assertThatThrownBy(() -> schemas.decode(data))
                .isInstanceOf(BadRecordException.class)
                .hasMessageContaining(message);
        var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        assertThatThrownBy(() -> schemas.decode(data));
        assertThat(threads.getCurrentThreadAllocatedBytes() - before)
                .as(message)
                .isLessThan((long) maxMebibytes << 20);
    }

    @Test
    void mutatedRecordsGiveJsonOrABadRecord() throws BadRecordException {
        List<byte[]> seeds = List.of(
                schemas.encode(order, ORDER_JSON), schemas.encode(sale, SALE_JSON), schemas.encode(click, CLICK_JSON));
        Random random = new Random(Long.getLong("fuzz.seed", Seeds.shifted(1)));
        int rounds = Integer.getInteger("fuzz.rounds", 30_000);
        int decoded = 0;
        for (int i = 0; i < rounds; i++) {
            byte[] data = mutated(seeds.get(i % 3), random);
            byte[] json;
            try {
                json = schemas.decoder.json(data, List.of());
            } catch (BadRecordException expected) {
                continue;
            }
            decoded++;
            assertThat(PlainJson.parse(json)).isNotNull();
        }
        assertThat(decoded).isBetween(rounds / 20, rounds * 9 / 10);
    }

    @Test
    void mutatedJsonGivesARecordThatDecodesOrABadRecord() throws BadRecordException {
        Random random = new Random(Long.getLong("fuzz.seed", Seeds.shifted(1)));
        List<RecordEncoder> encoders = List.of(
                new RecordEncoder(order, schemas.parsed(order), ""), new RecordEncoder(sale, schemas.parsed(sale), ""));
        int encoded = 0;
        for (int i = 0; i < Integer.getInteger("fuzz.rounds", 30_000) / 3; i++) {
            byte[] json =
                    (i % 2 == 0 ? ORDER_JSON : SALE_JSON).replace('\'', '"').getBytes(UTF_8);
            json[random.nextInt(json.length)] = (byte) "0123456789e.-Z".charAt(random.nextInt(14));
            byte[] data;
            try {
                data = encoders.get(i % 2).encode(json);
            } catch (BadRecordException expected) {
                continue;
            }
            encoded++;
            assertThat(schemas.decode(data)).startsWith("{");
        }
        assertThat(encoded).isGreaterThan(100);
    }

    private static byte[] mutated(byte[] seed, Random random) {
        byte[] data = seed.clone();
        for (int changes = 1 + random.nextInt(3); changes > 0; changes--) {
            int at = 5 + random.nextInt(data.length - 5);
            byte[] run = new byte[1 + random.nextInt(9)];
            Arrays.fill(run, (byte) (random.nextBoolean() ? 0xff : random.nextInt()));
            switch (random.nextInt(4)) {
                case 0 -> data = Arrays.copyOf(data, at + 1);
                case 1 -> data = Bytes.concat(Arrays.copyOf(data, at), run, Arrays.copyOfRange(data, at, data.length));
                default -> data[at] ^= (byte) (1 << random.nextInt(8));
            }
        }
        return data;
    }
}

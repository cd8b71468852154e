package io.millrace.formats.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.Header;
import io.millrace.formats.schema.SchemaType;
import io.millrace.testkit.GlueSample;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GlueFramingTest {

    private static final int HEADER_BYTES = 18;

    private final Schemas schemas = new Schemas();

    private GlueSample registered(String name) {
        GlueSample sample = GlueSample.named(name);
        return sample.withId(schemas.add(SchemaType.valueOf(sample.type()), sample.schema()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            avro            | {'id':7,'note':'gift'}
            avro-union      | {'what':{'at':'2026-05-17T10:05:00Z','_type':'Sent'}}
            json            | {'id':9,'note':'café'}
            protobuf-nested | {'percent':19}
            protobuf-last   | {'reason':'late'}
            protobuf        | {'id':7,'counts':{'a':2},'lines':[{'sku':'x','Tags':{'k':'v'}}],'placed':'2026-05-17T10:05:00Z','note':'gift','due':'2026-05-18','coupon':null,'card':null,'account':{'id':3}}
            """)
    void theRecordsOfGluesSerializersAreDecoded(String name, String json) throws BadRecordException {
        GlueSample sample = registered(name);

        assertThat(schemas.decode(sample.plain())).isEqualTo(json);
        assertThat(schemas.decode(sample.zlib())).isEqualTo(json);
        assertThat(schemas.decoder.key(sample.zlib(), List.of())).isPresent();
        assertThat(schemas.lookups).isOne();
    }

    /** Glue's library prints these options without parentheses. */
    @Test
    void aSchemaMayImportGluesOwnFiles() throws BadRecordException {
        int id = schemas.add(SchemaType.PROTOBUF, """
                syntax = "proto3";
                import "additionalTypes/decimal.proto";
                import "metadata/metadata.proto";
                message Row {
                  additionalTypes.Decimal price = 1 [metadata.metadata_key = "connect.decimal.scale", metadata.metadata_value = "2"];
                  int32 small = 2 [(metadata.metadata_key) = "CONNECT_SCHEMA_TYPE", (metadata.metadata_value) = "INT8"];
                }""");
        Framing framing =
                Framing.of(GlueSample.named("json").withId(id).plain()).orElseThrow();
        byte[] body = HexFormat.of().parseHex("00" + "0a0c" + "080c" + "1080cab5ee01" + "1804" + "2002" + "1003");

        assertThat(schemas.decode(GlueBody.write(framing, null, body)))
                .isEqualTo("{'price':{'units':12,'fraction':500000000,'precision':4,'scale':2},'small':3}");
    }

    @Test
    void anOlderRecordGetsTheDefaultsOfTheReader() throws BadRecordException {
        GlueSample older = registered("avro");
        registered("avro-2");

        assertThat(schemas.decodeAs(2, older.zlib())).isEqualTo("{'id':7,'note':'gift','city':'Oslo'}");
    }

    @Test
    void decompressionEndsAtItsLimit() throws BadRecordException {
        Framing framing = Framing.of(registered("json").zlib()).orElseThrow();
        String padded = "{}" + " ".repeat(GlueBody.MAX_BYTES - 2);
        byte[] bomb = GlueBody.write(framing, null, (padded + " ").getBytes(UTF_8));

        assertThat(schemas.decode(GlueBody.write(framing, null, padded.getBytes(UTF_8))))
                .isEqualTo("{}");
        assertThatThrownBy(() -> schemas.decode(bomb)).hasMessage("it has more than 10 MiB once it is decompressed");
        bomb[HEADER_BYTES - 1]++;
        assertThatThrownBy(() -> schemas.decode(bomb)).hasMessageContaining("which the registry does not have");
    }

    @Test
    void corruptOrTruncatedDataIsABadRecord() {
        byte[] whole = registered("protobuf").zlib();
        for (int length = HEADER_BYTES; length < whole.length; length++) {
            byte[] truncated = Arrays.copyOf(whole, length);
            assertThatThrownBy(() -> schemas.decode(truncated)).hasMessageContaining("its zlib data is corrupt");
        }
        whole[whole.length - 1]++;
        assertThatThrownBy(() -> schemas.decode(whole)).hasMessageContaining("its zlib data is corrupt");
    }

    /** Index 2 is the entry type of a map. */
    @ParameterizedTest
    @ValueSource(ints = {2, 8})
    void anIndexMustNameAMessage(int index) {
        byte[] record = registered("protobuf-nested").plain();
        record[HEADER_BYTES] = (byte) index;

        assertThatThrownBy(() -> schemas.decode(record)).hasMessageContaining("index " + index + " names no message");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "03",
                "0300000000000000400080000000000001",
                "0300000000000000000000000000000000010e00",
                "0305000000000000400000000000000000010e00",
                "0300000000000000300080000000000000010e00",
                "0301000000000000400080000000000000010e00",
                "0205000000000000400080000000000000010e00"
            })
    void otherBinaryDataNamesNoSchema(String hex) throws BadRecordException {
        byte[] data = HexFormat.of().parseHex(hex);

        assertThat(Framing.isLikely(data)).isFalse();
        assertThat(schemas.decoder.value(data, List.of())).isEmpty();
        assertThat(schemas.lookups).isZero();
    }

    @Test
    void aHeaderCannotHaveGluesFraming() {
        List<Header> headers = List.of(
                new Header(RecordDecoder.VALUE_HEADER, registered("json").plain()));

        assertThatThrownBy(() -> schemas.decoder.value("{}".getBytes(UTF_8), headers))
                .hasMessageContaining("holds no schema ID");
    }
}

package io.millrace.delivery.format;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.airlift.compress.v3.snappy.SnappyFramedInputStream;
import io.airlift.compress.v3.snappy.SnappyHadoopStreams;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.airlift.compress.v3.zstd.ZstdJavaInputStream;
import io.millrace.client.ConsumerRecord;
import io.millrace.common.record.SequenceNumber;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ObjectFormatsTest {

    @ParameterizedTest
    @ValueSource(
            strings = {"{\"a\": [1, {\"b\": null}]}", "[]", "17", "\"text\"", " {\n} \n", "\"\u00e4\ud83d\ude00\""})
    void takesEachJsonDocument(String json) {
        assertThat(RecordFormat.JSON.problem(utf8(json))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''        | the payload is empty, not a JSON document
            {} {}     | the payload has extra data after its JSON document
            {"a":     | the payload is not JSON:
            {'a': 1}  | the payload is not JSON:
            GET / 200 | the payload is not JSON:
            """)
    void saysWhatIsNoJson(String text, String problem) {
        assertThat(RecordFormat.JSON.problem(utf8(text)).orElseThrow()).startsWith(problem);
    }

    @Test
    void jsonMayBeAsDeepAsARecordIsLong() {
        assertThat(RecordFormat.JSON.problem(utf8("[".repeat(50_000) + "]".repeat(50_000))))
                .isEmpty();
        assertThat(RecordFormat.JSON.problem(utf8("9".repeat(5_000)))).isEmpty();
    }

    @Test
    void textIsUtf8AndBytesAreAnything() {
        byte[] latin = "K\u00f6ln".getBytes(StandardCharsets.ISO_8859_1);
        assertThat(RecordFormat.TEXT.problem(latin)).contains("the payload is not UTF-8");
        assertThat(RecordFormat.JSON.problem(latin)).contains("the payload is not UTF-8");
        assertThat(RecordFormat.TEXT.problem(utf8("K\u00f6ln"))).isEmpty();
        assertThat(RecordFormat.TEXT.problem(utf8("a character that somebody else has lost: \ufffd")))
                .isEmpty();
        assertThat(RecordFormat.BYTES.problem(latin)).isEmpty();
        // Read by its bytes alone this would pass for JSON, and a line feed behind it would break the file.
        assertThat(RecordFormat.JSON.problem("{}".getBytes(StandardCharsets.UTF_16LE)))
                .isPresent();
    }

    private static ConsumerRecord record(long arrival) {
        return new ConsumerRecord(
                "s", "shardId-000000000000", new SequenceNumber(1, 0, 5), 2, "k", Optional.empty(), utf8(""), arrival);
    }

    /** Line feeds in a document would end its line; between tokens a blank does the same. */
    @Test
    void documentsAreObjectsOnALineOfTheirOwn() throws UnprocessableException {
        assertThat(RecordFormat.DOCUMENT.pieces(utf8("{\"a\":\n 1}\r\n"), record(7), 3))
                .containsExactly(utf8("7,1,0,5,2,3,aw== s-" + new SequenceNumber(1, 0, 5) + "-2-3 {\"a\":  1}  \n"));
        assertThat(RecordFormat.DOCUMENT.problem(utf8(" {}"))).isEmpty();
        assertThat(RecordFormat.DOCUMENT.problem(utf8("[{}]")).orElseThrow()).contains("documents must be objects");
        assertThat(RecordFormat.DOCUMENT.problem(utf8("{")).orElseThrow()).startsWith("the payload is not JSON");
    }

    @Test
    void linesEndOnce() throws UnprocessableException {
        assertThat(RecordFormat.TEXT.pieces(utf8("a"), record(0), 0)).containsExactly(utf8("a"), utf8("\n"));
        assertThat(RecordFormat.TEXT.pieces(utf8(""), record(0), 0)).containsExactly(utf8(""), utf8("\n"));
        assertThat(RecordFormat.JSON.pieces(utf8("{}\n"), record(0), 0)).containsExactly(utf8("{}\n"));
        assertThat(RecordFormat.BYTES.pieces(utf8("a"), record(0), 0)).containsExactly(utf8("a"));
        assertThat(RecordFormat.REQUEST.pieces(utf8("a"), record(7), 0))
                .containsExactly(utf8("7,1,0,5,2,0,aw== YQ==\n"));
    }

    /** What a delivery counts as taken is what it gives back later. */
    @Test
    void severalPiecesTakeTheMemoryThatWasFoundForThemTogether() throws IOException {
        Random random = new Random(7);
        ObjectBytes bytes = new ObjectBytes();
        ByteArrayOutputStream written = new ByteArrayOutputStream();
        for (int i = 0; i < 300; i++) {
            List<byte[]> parts = random.ints(random.nextInt(5), 0, 6_000)
                    .mapToObj(length -> utf8("x".repeat(length)))
                    .toList();
            int all = parts.stream().mapToInt(part -> part.length).sum();
            long expected = bytes.allocated() + bytes.growth(all);
            bytes.write(parts);
            parts.forEach(written::writeBytes);
            assertThat(bytes.allocated()).isEqualTo(expected);
        }
        assertThat(bytes.open().readAllBytes()).isEqualTo(written.toByteArray());
    }

    @ParameterizedTest
    @EnumSource
    void compressesToTheSameBytesEachTime(Compression compression) throws IOException {
        byte[] contents = utf8("GET /index.html HTTP/1.1 200\n".repeat(200_000));
        byte[] first = compress(compression, contents);

        assertThat(compress(compression, contents)).isEqualTo(first);
        try (InputStream in = plain(compression, new ByteArrayInputStream(first))) {
            assertThat(in.readAllBytes()).isEqualTo(contents);
        }
        if (compression != Compression.NONE) {
            assertThat(first.length).isLessThan(contents.length / 10);
        }
    }

    private static byte[] compress(Compression compression, byte[] contents) throws IOException {
        ObjectBytes bytes = new ObjectBytes();
        for (int at = 0; at < contents.length; at += 29) {
            bytes.write(contents, at, 29);
        }
        return compression.compress(bytes, "a/b.c-1.zip").open().readAllBytes();
    }

    private static InputStream plain(Compression compression, InputStream in) throws IOException {
        return switch (compression) {
            case NONE -> in;
            case GZIP, GZIP_ENCODED -> new GZIPInputStream(in);
            case ZSTD -> new ZstdJavaInputStream(in);
            case ZIP -> {
                ZipInputStream zip = new ZipInputStream(in);
                assertThat(Objects.requireNonNull(zip.getNextEntry()).getName()).isEqualTo("b.c-1");
                yield zip;
            }
            case SNAPPY -> new SnappyFramedInputStream(new SnappyJavaDecompressor(), in);
            case SNAPPY_JAVA -> compression.plain(in);
            case HADOOP_SNAPPY -> new SnappyHadoopStreams(/* useNative= */ false, 256 << 10).createInputStream(in);
        };
    }

    @Test
    void bytesAreReadAsTheyWereWrittenWhateverThePieces() throws IOException {
        Random random = new Random(7);
        ByteArrayOutputStream expected = new ByteArrayOutputStream();
        ObjectBytes bytes = new ObjectBytes();
        for (int i = 0; i < 400; i++) {
            byte[] more = new byte[random.nextInt(20_000)];
            random.nextBytes(more);
            long grown = bytes.allocated() + bytes.growth(more.length);
            bytes.write(more);
            expected.write(more);
            assertThat(bytes.allocated()).isEqualTo(grown);
        }
        byte[] all = expected.toByteArray();
        assertThat(bytes.length()).isEqualTo(all.length);
        assertThat(bytes.allocated()).isBetween((long) all.length, all.length + (1L << 20));
        assertThat(bytes.open().readAllBytes()).isEqualTo(all);
        assertThat(bytes.open(1_500_000, 1_000_000).readAllBytes())
                .isEqualTo(Arrays.copyOfRange(all, 1_500_000, 2_500_000));
    }

    @Test
    void aFailedConversionOfADeliveryStreamHasTheMembersOfFirehose() throws IOException {
        ConsumerRecord record = new ConsumerRecord(
                "clicks",
                "shardId-000000000003",
                new SequenceNumber(1, 3, 9),
                0,
                "key",
                Optional.empty(),
                utf8("x"),
                1234);

        JsonNode json = new ObjectMapper()
                .readTree(new DeadLetterLine("arn:aws:firehose:eu-west-1:123456789012:deliverystream/d", "shop.clicks")
                        .of(record, new UnprocessableException("not JSON")));

        assertThat(json.path("attemptsMade").asInt()).isOne();
        assertThat(json.path("attemptEndingTimestamp").asLong()).isEqualTo(1234);
        assertThat(json.path("lastErrorMessage").asText()).isEqualTo("not JSON");
        assertThat(json.path("dataCatalogTable"))
                .extracting(JsonNode::asText)
                .containsExactly("123456789012", "shop", "clicks", "eu-west-1", "LATEST");
    }

    @Test
    void aDeadLetterHasThePayload() throws IOException {
        byte[] line = new DeadLetterLine("arn:aws:kinesis:us-east-1:000000000000:channel/d-1", "")
                .of(
                        new ConsumerRecord(
                                "clicks",
                                "shardId-000000000003",
                                new SequenceNumber(1_700_000_000, 3, 9),
                                2,
                                "key",
                                Optional.empty(),
                                utf8("no json"),
                                1234),
                        new UnprocessableException("the payload is not JSON"));

        assertThat(line[line.length - 1]).isEqualTo((byte) '\n');
        JsonNode json = new ObjectMapper().readTree(line);
        assertThat(json.get("channelArn").asText()).endsWith("channel/d-1");
        assertThat(json.get("streamName").asText()).isEqualTo("clicks");
        assertThat(json.get("shardId").asText()).isEqualTo("shardId-000000000003");
        assertThat(json.get("sequenceNumber").asText()).isEqualTo(new SequenceNumber(1_700_000_000, 3, 9).toString());
        assertThat(json.get("subSequenceNumber").asInt()).isEqualTo(2);
        assertThat(json.get("arrivalTimestamp").asLong()).isEqualTo(1234);
        assertThat(json.get("errorCode").asText()).isEqualTo("DESERIALIZATION_ERROR");
        assertThat(json.get("errorMessage").asText()).isEqualTo("the payload is not JSON");
        assertThat(json.get("rawData").binaryValue()).isEqualTo(utf8("no json"));
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}

package io.millrace.delivery.parquet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.TestRecords;
import io.millrace.delivery.format.UnprocessableException;
import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.TimeZone;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.orc.OrcProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs with the packaged library, so it also shows that no class of Hadoop is missing. */
class OrcFileTest {
    private static OrcProto.Footer footer(byte[] uncompressed) throws IOException {
        int end = uncompressed.length - 1 - uncompressed[uncompressed.length - 1];
        int length = (int) OrcProto.PostScript.parseFrom(Arrays.copyOfRange(uncompressed, end, uncompressed.length - 1))
                .getFooterLength();
        return OrcProto.Footer.parseFrom(Arrays.copyOfRange(uncompressed, end - length, end));
    }

    private static ColumnarSample one(String columns, String json) {
        return new ColumnarSample(
                Schema.parseOfAnySize(columns), List.of(TestRecords.plain(0, json.replace('\'', '"'))));
    }

    @ParameterizedTest
    @EnumSource(names = {"NONE", "GZIP", "SNAPPY", "ZSTD"})
    void theSameRowsGiveTheSameFileInAnyTimeZone(Compression compression) throws UnprocessableException {
        ColumnarSample sample = ColumnarSample.everyType(300);
        byte[] file = sample.orc(compression, ColumnarSample.DEFAULTS);
        TimeZone before = TimeZone.getDefault();
        TimeZone.setDefault(TimeZone.getTimeZone("Asia/Kathmandu"));
        try {
            assertThat(sample.orc(compression, ColumnarSample.DEFAULTS)).isEqualTo(file);
        } finally {
            TimeZone.setDefault(before);
        }
    }

    @Test
    void theLayoutIsApplied() throws Exception {
        ColumnarSample sample = ColumnarSample.everyType(7000);
        ColumnarSample.TUNED.check(sample.schema());
        OrcProto.Footer footer = footer(sample.orc(Compression.NONE, ColumnarSample.TUNED));
        assertThat(footer.getNumberOfRows()).isEqualTo(7000);
        assertThat(footer.getStripesCount()).isGreaterThan(1);
        assertThat(footer.getRowIndexStride()).isEqualTo(1000);
        assertThatThrownBy(() -> ColumnarSample.TUNED.check(Schema.parse("t text")))
                .hasMessageContaining("no column 'o.day'");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"0001-01-01T00:00:00Z", "1582-10-10T12:00:00Z", "1969-12-31T23:59:58.5Z", "9999-12-31T23:59:59Z"
            })
    void oldTimesAreNotShifted(Instant time) throws Exception {
        OrcProto.Footer footer =
                footer(one("at timestamp", "{'at':'" + time + "'}").orc(Compression.NONE, ColumnarSample.DEFAULTS));
        assertThat(footer.getStatistics(1).getTimestampStatistics().getMinimumUtc())
                .isEqualTo(time.toEpochMilli());
    }

    @Test
    void aTimeThatWouldBeReadASecondLateIsRejected() {
        assertThatThrownBy(() -> one("v map<text,[timestamp]>", "{'v':{'a':['1969-12-31T23:59:59.5Z']}}")
                        .orc(Compression.NONE, ColumnarSample.DEFAULTS))
                .hasMessageContaining("last second before 1970");
    }

    @Test
    void aWideTableFitsTheHeap() throws Exception {
        assertThat(footer(one(textColumns(2000), "{'c7':'x'}").orc(Compression.NONE, ColumnarSample.DEFAULTS))
                        .getTypesCount())
                .isEqualTo(2001);
    }

    @Test
    void aSmallRecordCannotFillTheHeapWithVectors() {
        ColumnarSample sample = one("v [{" + textColumns(1000) + "}]", "{'v':[" + "null,".repeat(100_000) + "null]}");
        assertThatThrownBy(() -> sample.orc(Compression.NONE, ColumnarSample.DEFAULTS))
                .hasMessageContaining("send smaller records");
    }

    /** Each record is within the limit, but together their vectors would take more than 2 GB. */
    @Test
    void longListsInDifferentColumnsDoNotAddUp() throws Exception {
        String element = textColumns(10).replace("text", "decimal(9,2)");
        ColumnarSample sample = new ColumnarSample(
                Schema.parseOfAnySize(textColumns(90).replace("text", "[{" + element + "}]")),
                IntStream.range(0, 90)
                        .mapToObj(i -> TestRecords.plain(i, "{\"c" + i + "\":[" + "null,".repeat(44_000) + "null]}"))
                        .toList());
        assertThat(footer(sample.orc(Compression.NONE, ColumnarSample.DEFAULTS)).getNumberOfRows())
                .isEqualTo(90);
    }

    @Test
    void aStripeEndsBeforeItsBloomFiltersFillTheHeap() throws Exception {
        ColumnarSample sample = new ColumnarSample(
                Schema.parse("n int, o {" + textColumns(100) + "}"),
                Collections.nCopies(160_000, TestRecords.plain(0, "{\"n\":1}")));
        List<String> members = IntStream.range(0, 100).mapToObj(i -> "o.c" + i).toList();
        byte[] file = sample.orc(Compression.NONE, new OrcLayout(1 << 30, 10_000, members, 0.0001, 0.8, false));
        assertThat(footer(file).getStripesCount()).isEqualTo(2);
    }

    private static String textColumns(int count) {
        return IntStream.range(0, count).mapToObj(i -> "c" + i + " text").collect(Collectors.joining(","));
    }
}

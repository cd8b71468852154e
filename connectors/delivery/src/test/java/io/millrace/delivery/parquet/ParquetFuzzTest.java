package io.millrace.delivery.parquet;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.schema.Schema;
import io.millrace.delivery.format.Compression;
import io.millrace.delivery.format.HostileJson;
import io.millrace.delivery.format.ObjectBytes;
import io.millrace.delivery.format.TestRecords;
import io.millrace.delivery.format.UnprocessableException;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Any payload gives whole rows or a short reason, under any schema. {@code -Dfuzz.seed} and {@code -Dfuzz.rounds} try more. */
class ParquetFuzzTest {

    private static final long SEED = Long.getLong("fuzz.seed", Seeds.shifted(1));
    private static final int ROUNDS = Integer.getInteger("fuzz.rounds", 150);
    private static final int RECORDS = 100;
    private static final List<String> PLAIN = List.of(
            "text integer int smallint tinyint double float decimal(4,1) decimal(18,0) decimal(38,10) boolean timestamp date binary"
                    .split(" ", -1));

    private final Random random = new Random(SEED);
    private final HostileJson hostile = new HostileJson(random);

    private String type(int depth) {
        return switch (depth == 0 ? 0 : random.nextInt(5)) {
            case 0, 1 -> hostile.pick(PLAIN);
            case 2 -> "[" + type(depth - 1) + "]";
            case 3 -> "map<" + type(0) + "," + type(depth - 1) + ">";
            default -> "{a " + type(depth - 1) + ", c " + type(0) + "}";
        };
    }

    /** A row that was written in part would shift the values of the good row that follows it. */
    @Test
    void goodRecordsArriveWhateverIsBetweenThem() throws IOException, UnprocessableException {
        int accepted = 0;
        for (int round = 0; round < ROUNDS; round++) {
            Schema schema = Schema.parse("b text, a " + type(2) + ", marker integer");
            JsonRows rows = new JsonRows(schema);
            ObjectBytes gathered = new ObjectBytes();
            List<String> expected = new ArrayList<>();
            for (int i = 0; i < RECORDS; i++) {
                try {
                    List<byte[]> taken = TestRecords.pieces(rows, hostile.payload());
                    gathered.write(taken);
                    taken.forEach(row -> expected.add("other"));
                    accepted++;
                } catch (UnprocessableException e) {
                    assertThat(e.getMessage()).hasSizeLessThan(400);
                }
                gathered.write(TestRecords.pieces(rows, ("{\"marker\":" + i + "}").getBytes(StandardCharsets.UTF_8)));
                expected.add("marker: " + i);
            }
            byte[] file =
                    ParquetFile.of(gathered, schema, Compression.SNAPPY).open().readAllBytes();
            assertThat(ParquetContents.rows(file))
                    .as(schema.toString())
                    .map(row -> row.getFieldRepetitionCount("marker") == 0
                            ? "other"
                            : row.toString().strip())
                    .isEqualTo(expected);
        }
        assertThat(accepted).isBetween(ROUNDS * RECORDS / 20, ROUNDS * RECORDS * 9 / 10);
    }
}

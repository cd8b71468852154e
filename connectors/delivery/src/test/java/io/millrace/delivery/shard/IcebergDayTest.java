package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.millrace.common.env.RandomSource;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import org.apache.iceberg.TableMetadataParser;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A day of one-minute commits with Debezium's changes to 8,000 rows leaves a table that is cheap to keep and to read. */
class IcebergDayTest {

    private static final int ROWS = 8000;
    private static final int COMMITS = 1440;
    private static final int CHANGES_PER_COMMIT = 17;

    @ParameterizedTest
    @CsvSource({"false, 2", "true, 2", "true, 3"})
    void theDayEndsWithFewFilesAndLessMetadataThanData(boolean isKeyed, int version) {
        TestLake lake = new TestLake("id integer, customer text, status text, total decimal(10,2), placed timestamp"
                + (isKeyed ? "" : ", op text"));
        LakeDelivery it = new LakeDelivery(isKeyed ? lake.keyedBy("id") : lake, version);
        RandomSource random = it.environment.random("source");
        Map<String, String> source = new HashMap<>();
        for (int commit = 0; commit < COMMITS; commit++) {
            for (int i = 0; i < (commit == 0 ? ROWS : CHANGES_PER_COMMIT); i++) {
                int id = commit == 0 ? i : random.nextInt(ROWS);
                String customer = "customer-" + random.nextInt(100_000);
                source.put(Integer.toString(id), customer);
                it.take(
                        "{'op': 'u', 'source': {}, 'before': null, 'after': {'id': %d, 'customer': '%s', 'status': 'paid', 'total': %d.5, 'placed': '%s'}}"
                                .formatted(
                                        id,
                                        customer,
                                        random.nextInt(1000),
                                        Instant.ofEpochSecond(1_700_000_000 + id * 977L)));
            }
            it.environment.runFor(Duration.ofMinutes(1));
        }

        // Everything in the bucket counts, including what waits for the next cleanup.
        long data = bytes(lake, "/data/");
        int metadataFiles = lake.metadata().previousFiles().size() + 1;
        long metadata = bytes(lake, "/metadata/")
                + (long) metadataFiles
                        * TableMetadataParser.toJson(lake.metadata()).length();
        System.out.printf(
                "key %s, version %d: %d data files, %d bytes of data, %d of metadata%n",
                isKeyed, version, it.engine.tasks().size(), data, metadata);
        assertThat(it.engine.tasks()).hasSizeLessThan(60);
        assertThat(metadata).isLessThan(data);
        if (isKeyed) {
            assertThat(it.engine.map("id", "customer")).isEqualTo(source);
        } else {
            assertThat(lake.rows()).hasSize(ROWS + (COMMITS - 1) * CHANGES_PER_COMMIT);
        }
    }

    private static long bytes(TestLake lake, String folder) {
        return Maps.filterKeys(lake.objects, key -> key.contains(folder)).values().stream()
                .mapToLong(file -> file.length)
                .sum();
    }
}

package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.millrace.common.env.RandomSource;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.io.FileIO;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A day of one-minute commits with Debezium's changes to 8,000 rows leaves a table that is cheap to keep and to read. */
class IcebergDayTest {

    private static final int ROWS = 8000;

    private static final int CHANGES_PER_COMMIT = 17;

    @Test
    @Tag("long")
    void aDayOfAppends() {
        play(false, 2, 1440);
    }

    @Test
    @Tag("long")
    void aDayOfPositionDeletes() {
        play(true, 2, 1440);
    }

    @Test
    @Tag("long")
    void aDayOfDeletionVectors() {
        play(true, 3, 1440);
    }

    /** Snapshots expire from the second hour on, so the metadata grows no further. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void theFirstHours(int version) {
        play(true, version, 90);
    }

    /** The rows give files of about 5 KB. */
    private static void play(boolean isKeyed, int version, int commits) {
        TestLake lake =
                new TestLake("id integer, customer text, status text, token text, total decimal(10,2), placed timestamp"
                        + (isKeyed ? "" : ", op text"));
        LakeDelivery it = new LakeDelivery(isKeyed ? lake.keyedBy("id") : lake, version);
        RandomSource random = it.environment.random("source");
        Map<String, String> source = new HashMap<>();
        for (int commit = 0; commit < commits; commit++) {
            for (int i = 0; i < (commit == 0 ? ROWS : CHANGES_PER_COMMIT); i++) {
                int id = commit == 0 ? i : random.nextInt(ROWS);
                String customer = "customer-" + random.nextInt(100_000);
                source.put(Integer.toString(id), customer);
                it.take(
                        "{'op': 'u', 'source': {}, 'before': null, 'after': {'id': %d, 'customer': '%s', 'status': 'paid', 'token': '%s', 'total': %d.5, 'placed': '%s'}}"
                                .formatted(
                                        id,
                                        customer,
                                        new UUID(random.nextLong(), random.nextLong()),
                                        random.nextInt(1000),
                                        Instant.ofEpochSecond(1_700_000_000 + id * 977L)));
            }
            it.environment.runFor(Duration.ofMinutes(1));
        }

        it.server.sink().deleteOrphans();
        assertThat(it.engine.tasks()).hasSizeLessThan(60);
        assertThat(metadataPerData(lake, "after the last commit")).isLessThan(1);
        it.environment.runFor(Duration.ofHours(3));
        assertThat(metadataPerData(lake, "after the last merge")).isLessThan(1);
        if (isKeyed) {
            assertThat(it.engine.map("id", "customer")).isEqualTo(source);
        } else {
            assertThat(lake.rows()).hasSize(ROWS + (commits - 1) * CHANGES_PER_COMMIT);
        }
    }

    /** Everything that is stored counts, including the unused files that wait for the cleanup. */
    private static double metadataPerData(TestLake lake, String when) {
        TableMetadata table = lake.metadata();
        FileIO catalog = lake.catalog.tables.loadTable(TestLake.NAME).io();
        long data = bytes(lake, "/data/");
        long metadata = bytes(lake, "/metadata/")
                + Stream.concat(
                                Stream.of(table.metadataFileLocation()),
                                table.previousFiles().stream().map(entry -> entry.file()))
                        .mapToLong(file -> catalog.newInputFile(file).getLength())
                        .sum();
        System.out.printf(
                "%s: %d data files, %d bytes of data, %d of metadata%n",
                when, new OtherEngine(lake).tasks().size(), data, metadata);
        return (double) metadata / data;
    }

    private static long bytes(TestLake lake, String folder) {
        return Maps.filterKeys(lake.objects, key -> key.contains(folder)).values().stream()
                .mapToLong(file -> file.length)
                .sum();
    }
}

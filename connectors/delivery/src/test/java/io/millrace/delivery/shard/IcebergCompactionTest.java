package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.destination.TableException;
import io.millrace.objectstore.ObjectStoreException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.expressions.Expressions;
import org.apache.parquet.example.data.Group;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deliveries merge the files of their Iceberg tables. */
class IcebergCompactionTest {

    private static final String COLUMNS = "id integer, v text";

    private static LakeDelivery appending(int version) {
        return new LakeDelivery(new TestLake(COLUMNS, "none"), version);
    }

    /** Makes a file with two rows for each number. */
    private static void deliverFiles(LakeDelivery it, int from, int to) {
        IntStream.range(from, to)
                .forEach(i -> it.deliver("{'id': " + 2 * i + ", 'v': 'a'}", "{'id': " + (2 * i + 1) + ", 'v': 'a'}"));
    }

    /** Merges ten files, and runs a task once the merged file is ready to be written. */
    private static void mergeWith(LakeDelivery it, Runnable meanwhile) {
        it.allowsCompaction = false;
        deliverFiles(it, 0, 10);
        it.engine.delete(row -> row.text("id").equals("0"));
        it.beforeNextWrite(meanwhile);
        var unused = it.server.sink().compact(it.server.parts().memory());
    }

    @Test
    void theTenthFileOfAPartitionIsMergedWithAllValues() {
        LakeDelivery it = new LakeDelivery(
                new TestLake(
                        "id integer, part int, tags [text], doc {price decimal(30,2), m map<text,double>}", "part"),
                2);
        IntFunction<String> row = id ->
                "{'id': " + id + ", 'part': 1, 'tags': ['a', null], 'doc': {'price': 1.5, 'm': {'k': 2, 'l': null}}}";
        IntStream.range(0, 9)
                .forEach(id ->
                        it.deliver(row.apply(id), "{'id': " + id + ", 'part': " + (id % 2 + 2) + ", 'tags': []}"));
        List<String> before = it.lake.rows().stream().map(Group::toString).toList();
        assertThat(it.engine.tasks()).hasSize(18);

        it.deliver(row.apply(9));

        assertThat(it.lake.rows().stream().map(Group::toString)).hasSize(19).containsAll(before);
        assertThat(it.lake.files(Expressions.equal("part", 1))).hasSize(1);
        assertThat(it.lake.files(Expressions.greaterThan("id", 9))).isEmpty();
        assertThat(it.writer.report().orElseThrow().getDataFiles()).isEqualTo(10);
        assertThat(it.server.parts().memory().held()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theFilesOfLostCommitsStayWhileTheDeliveryAsksForALaterState(boolean hasShardMoved) {
        LakeDelivery it = appending(2);
        deliverFiles(it, 0, 3);
        TableMetadata earlier = it.lake.metadata();
        deliverFiles(it, 3, 4);
        TableMetadata later = it.lake.metadata();
        it.lake.goBackTo(earlier);
        assertThat(it.lake.rows()).hasSize(6);
        it.continuity = () -> {
            throw new TableException("the table has lost what retry-errors has delivered");
        };
        if (hasShardMoved) {
            it.shard.abandon();
        }

        it.environment.runFor(Duration.ofHours(5));
        it.lake.goBackTo(later);

        assertThat(it.lake.rows()).hasSize(8);
    }

    @Test
    void anIdlePartitionIsMergedOnceMore() {
        LakeDelivery it = appending(2);
        deliverFiles(it, 0, 3);
        it.environment.runFor(Duration.ofHours(5));
        assertThat(it.engine.tasks()).hasSize(1);
        assertThat(it.snapshots("replace")).isOne();
    }

    @Test
    void aQueryHasAnHourAfterAMergeHoweverOldItsSnapshotIs() {
        LakeDelivery it = appending(2);
        it.allowsCompaction = false;
        deliverFiles(it, 0, 3);
        it.environment.runFor(Duration.ofHours(5));
        List<String> planned = it.engine.tasks().stream()
                .map(task -> task.file().location().substring(TestLake.BUCKET.length()))
                .toList();
        assertThat(it.server.sink().compact(it.server.parts().memory())).isTrue();

        it.environment.runFor(Duration.ofMinutes(55));
        deliverFiles(it, 3, 4);
        it.server.sink().deleteOrphans();
        assertThat(it.lake.objects.keySet()).containsAll(planned);

        it.environment.runFor(Duration.ofMinutes(10));
        deliverFiles(it, 4, 5);
        it.server.sink().deleteOrphans();
        assertThat(it.lake.objects.keySet()).doesNotContainAnyElementsOf(planned);
    }

    /** Readers look for the end of a manifest where its list says. */
    @Test
    void theListHasTheLengthsOfTheShortenedManifests() {
        LakeDelivery it = new LakeDelivery(new TestLake("id integer, doc text", "doc").keyedBy("id"), 3);
        it.deliver("{'id': 1, 'doc': 'a'}", "{'id': 2, 'doc': 'a'}");
        it.deliver("{'id': 1, 'doc': 'b'}");

        assertThat(it.lake
                        .table()
                        .currentSnapshot()
                        .allManifests(it.lake.table().io()))
                .hasSize(2)
                .allSatisfy(manifest -> assertThat(it.lake.bytes(manifest.path()))
                        .hasSize((int) manifest.length())
                        .asString(StandardCharsets.ISO_8859_1)
                        .doesNotContain("iceberg.schema", "\"doc\":"));
        assertThat(it.engine.map("id", "doc")).isEqualTo(Map.of("1", "b", "2", "a"));
    }

    @Test
    void nothingIsMergedWithoutThePropertyOrTheFeatureLevel() {
        LakeDelivery it = appending(2);
        it.allowsCompaction = false;
        deliverFiles(it, 0, 11);
        it.allowsCompaction = true;
        it.set("millrace.compaction", false);
        deliverFiles(it, 11, 12);
        assertThat(it.engine.tasks()).hasSize(12);

        it.set("millrace.compaction", true);
        deliverFiles(it, 12, 13);
        assertThat(it.engine.tasks()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void rowsThatAnotherEngineHasDeletedStayDeleted(int version) {
        LakeDelivery it = appending(version);
        mergeWith(it, () -> it.engine.delete(row -> row.text("id").equals("7")));
        // A rewrite cannot take over a delete file for several data files, so version 2 needs a second attempt.
        assertThat(it.server.sink().compact(it.server.parts().memory())).isEqualTo(version == 2);
        assertThat(it.engine.map("id", "v")).hasSize(18).doesNotContainKeys("0", "7");
        assertThat(it.engine.tasks()).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void changesThatArriveDuringAMergeApplyToItsFile(int version) {
        LakeDelivery it = new LakeDelivery(new TestLake(COLUMNS).keyedBy("id"), version);
        mergeWith(it, () -> it.deliver("{'id': 1, 'v': 'b'}", "{'id': 12, 'v': 'b'}", "{'id': 19}="));
        assertThat(it.engine.map("id", "v"))
                .hasSize(18)
                .containsEntry("1", "b")
                .containsEntry("12", "b")
                .doesNotContainKeys("0", "19");
        assertThat(it.engine.tasks()).hasSize(2);
    }

    @Test
    void aMergeGivesUpIfAnInputIsReplaced() {
        LakeDelivery it = appending(2);
        mergeWith(it, () -> it.engine.rewrite(it.engine.tasks().getFirst()));
        assertThat(it.engine.map("id", "v")).hasSize(19);
        assertThat(it.snapshots("replace")).isOne();
        assertThat(it.writer.report().orElseThrow().getCompactionFailure()).isEmpty();
    }

    @Test
    void aMergeGivesUpIfADeleteIsRolledBack() {
        LakeDelivery it = appending(2);
        mergeWith(
                it,
                () -> it.lake
                        .table()
                        .manageSnapshots()
                        .rollbackTo(it.lake.table().currentSnapshot().parentId())
                        .commit());
        assertThat(it.engine.map("id", "v")).hasSize(20);
    }

    @Test
    void aMergeGivesUpIfACleanerMayHaveDeletedItsFile() {
        LakeDelivery it = appending(2);
        mergeWith(it, () -> it.environment.skip(Duration.ofHours(2)));
        assertThat(it.snapshots("replace")).isZero();
    }

    @Test
    void filesWithEqualityDeletesAreLeftAlone() {
        LakeDelivery it = appending(2);
        mergeWith(it, it.engine::deleteByEquality);
        it.allowsCompaction = true;
        deliverFiles(it, 10, 20);
        assertThat(it.engine.tasks()).hasSize(11);
    }

    @Test
    void rowsKeepTheirIdsInVersion3() {
        LakeDelivery it = appending(3);
        Map<String, List<Long>> seen = new HashMap<>();
        for (int i = 0; i < 30; i++) {
            it.allowsCompaction = false;
            deliverFiles(it, i, i + 1);
            it.engine.rows().forEach(row -> seen.putIfAbsent(row.text("id"), row.lineage()));
            String deleted = Integer.toString(2 * i);
            it.engine.delete(row -> row.text("id").equals(deleted));
            var unused = it.server.sink().compact(it.server.parts().memory());
        }
        assertThat(it.snapshots("replace")).isGreaterThan(1);
        assertThat(it.engine.rows()).hasSize(30).allMatch(row -> row.lineage().equals(seen.get(row.text("id"))));
    }

    @Test
    void filesFromBeforeAChangeOfColumnsAreMergedAmongThemselves() {
        TestLake lake = new TestLake("id int, v text, gone text", "none");
        deliverFiles(new LakeDelivery(lake, 2), 0, 3);
        lake.table().updateSchema().deleteColumn("gone").commit();
        lake.columns("id integer, v text, more text");
        LakeDelivery it = new LakeDelivery(lake, 2);
        IntStream.range(0, 3).forEach(i -> it.take("{'id': -1}", "{'id': -1}")); // The table has these positions.
        deliverFiles(it, 3, 6);
        it.environment.runFor(Duration.ofHours(3));
        assertThat(it.engine.tasks()).hasSize(2);
        assertThat(it.engine.map("id", "v")).hasSize(12);
        assertThat(lake.files(Expressions.lessThan("id", 2))).hasSize(1);
    }

    @Test
    void aCorruptFileIsReportedAndStopsNeitherAppendsNorOtherMerges() {
        LakeDelivery it = appending(2);
        deliverFiles(it, 0, 1);
        String location = it.engine.tasks().getFirst().file().location();
        byte[] good = it.lake.bytes(location).clone();
        Arrays.fill(it.lake.bytes(location), (byte) 0);
        deliverFiles(it, 1, 11);
        assertThat(it.stall()).isEmpty();
        assertThat(it.engine.tasks()).hasSize(2);
        assertThat(it.writer.report().orElseThrow().getCompactionFailure()).contains(location);

        System.arraycopy(good, 0, it.lake.bytes(location), 0, good.length);
        it.environment.runFor(Duration.ofHours(3));
        assertThat(it.engine.tasks()).hasSize(1);
        assertThat(it.writer.report().orElseThrow().getCompactionFailure()).isEmpty();
    }

    @Test
    void aStoreThatRefusesReadsFailsOnlyTheCompaction() {
        LakeDelivery it = appending(2);
        it.lake.beforeRead = key -> {
            if (key.endsWith(".parquet")) {
                throw new ObjectStoreException("access denied");
            }
        };
        deliverFiles(it, 0, 12);
        assertThat(it.lake.rows()).hasSize(24);
        assertThat(it.writer.report().orElseThrow().getCompactionFailure()).contains("access denied");
    }
}

package io.millrace.delivery.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.iceberg.DeleteFile;
import org.apache.iceberg.FileFormat;
import org.apache.iceberg.TableProperties;
import org.apache.parquet.example.data.Group;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deliveries to Iceberg tables with a primary key. */
class IcebergKeysTest {

    private static final String UNCHANGED = "'__debezium_unavailable_value'";

    private static LakeDelivery keyed(String columns, int version) {
        return new LakeDelivery(new TestLake(columns).keyedBy("id"), version);
    }

    private static String event(String op, String before, String after) {
        return "{'op': '" + op + "', 'source': {}, 'before': " + before + ", 'after': " + after + "}";
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void changesGiveTheCurrentRows(int version) {
        LakeDelivery it = keyed("id integer, v text", version);
        it.deliver(IntStream.range(1, 9)
                .mapToObj(id -> "{'id': " + id + ", 'v': 'a'}")
                .toArray(String[]::new));
        it.deliver(
                "{'id': 1, 'v': 'b'}",
                "{'id': 1, 'v': 'c'}",
                event("d", "{'id': 2, 'v': {}}", "null"),
                "{'id': 2}=",
                "3=");
        it.deliver(
                event("u", "{'id': 4}", "{'id': 40, 'v': 'd'}"),
                "{'id': 5, '__deleted': 'true'}",
                "6=",
                "{'id': 6, 'v': 'e'}",
                "{'id': 9, 'v': 'f'}",
                "9=",
                "{'v': 'no key'}");
        it.deliver("7=");

        assertThat(it.engine.map("id", "v")).isEqualTo(Map.of("1", "c", "40", "d", "6", "e", "8", "a"));
        assertThat(it.errors()).singleElement().asString().contains("no value for the key column 'id'");
        assertThat(it.engine.tasks().stream().flatMap(task -> task.deletes().stream()))
                .singleElement()
                .extracting(DeleteFile::format, DeleteFile::recordCount)
                .containsExactly(version == 2 ? FileFormat.PARQUET : FileFormat.PUFFIN, 7L);
        assertThat(it.lake.table().schema().identifierFieldNames()).containsExactly("id");
        assertThat(it.lake.table().spec().isUnpartitioned()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void theCleanupKeepsLiveDeleteFiles(int version) {
        LakeDelivery it = keyed("id integer, v text", version);
        it.set("millrace.compaction", false);
        it.deliver("{'id': 1, 'v': 'a'}", "{'id': 2, 'v': 'a'}", "{'id': 3, 'v': 'a'}");
        it.deliver("1=");
        it.deliver("2=");
        it.environment.runFor(Duration.ofDays(2));
        it.deliver("{'id': 4, 'v': 'a'}");
        it.server.sink().deleteOrphans();

        assertThat(it.lake.objects.keySet())
                .filteredOn(key -> key.contains("-deletes."))
                .hasSize(1);
        assertThat(it.engine.map("id", "v")).containsOnlyKeys("3", "4");
    }

    @Test
    void aFileWithoutRowsGoesAtOnceIfNothingMergesIt() {
        LakeDelivery it = keyed("id integer, v text", 2);
        it.set("millrace.compaction", false);
        it.deliver("{'id': 1, 'v': 'a'}", "{'id': 2, 'v': 'a'}");
        it.deliver("1=");
        it.deliver("{'id': 2, 'v': 'b'}");
        assertThat(it.lake.table().currentSnapshot().summary())
                .containsEntry("total-data-files", "1")
                .containsEntry("total-delete-files", "0");
        assertThat(it.engine.map("id", "v")).isEqualTo(Map.of("2", "b"));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void anotherEnginesFileGoesWithItsLastRow(int version) {
        LakeDelivery it = keyed("id integer, v text", version);
        it.deliver("{'id': 1, 'v': 'a'}");
        it.engine.rewrite(it.engine.tasks().getFirst());
        it.deliver("{'id': 1, 'v': 'b'}");
        assertThat(it.engine.tasks()).hasSize(1);
        assertThat(it.engine.map("id", "v")).isEqualTo(Map.of("1", "b"));
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void aReplayByANewDeliveryLeavesNoFileOfTheOldOne(int version) {
        LakeDelivery first = keyed("id integer, v text", version);
        String[] changes = {"{'id': 1, 'v': 'a'}", "{'id': 2, 'v': 'a'}", "{'id': 1, 'v': 'b'}", "2="};
        first.deliver(changes[0], changes[1]);
        first.deliver(changes[2]);
        first.writer.close();
        first.lake.delivery.setId("d-2");
        LakeDelivery it = new LakeDelivery(first.lake, version);

        it.deliver(changes);

        assertThat(it.engine.map("id", "v")).isEqualTo(Map.of("1", "b"));
        assertThat(it.lake.table().currentSnapshot().summary())
                .containsEntry("total-data-files", "1")
                .containsEntry("total-delete-files", "0");
    }

    @Test
    void keysOfSeveralColumnsMoveBetweenPartitions() {
        LakeDelivery it = new LakeDelivery(
                new TestLake(
                                "name text, price decimal(30,2), at timestamp, day date, raw binary, region text",
                                "region")
                        .keyedBy("raw", "name", "price", "at", "day"),
                2);
        String key =
                "'name': 'a long name that bounds cut %s', 'price': -1.5, 'at': '2020-01-01T00:00:00Z', 'day': '2020-01-01', 'raw': '/w=='";
        it.deliver(
                "{" + key.formatted("x") + ", 'region': 'eu'}",
                "{" + key.formatted("y") + ", 'region': 'eu'}",
                "{" + key.formatted("z") + "}");
        it.deliver("{" + key.formatted("y") + ", 'region': 'us'}", "{" + key.formatted("z") + "}=");
        assertThat(it.engine.map("region", "name"))
                .isEqualTo(Map.of("eu", "a long name that bounds cut x", "us", "a long name that bounds cut y"));
    }

    @Test
    void onlyFilesWhoseBoundsAllowAKeyAreRead() {
        LakeDelivery it = keyed("id integer, v text", 2);
        it.deliver("{'id': 10, 'v': 'a'}", "{'id': 19, 'v': 'a'}");
        it.deliver("{'id': 20, 'v': 'a'}", "{'id': 29, 'v': 'a'}");
        it.deliver("{'id': 30, 'v': 'a'}", "{'id': 39, 'v': 'a'}");
        List<String> read = new ArrayList<>();
        it.lake.beforeRead = read::add;
        it.deliver("{'id': 19, 'v': 'b'}", "{'id': 30, 'v': 'b'}");
        assertThat(read).filteredOn(key -> key.endsWith(".parquet")).hasSize(2);
        assertThat(it.engine.map("id", "v")).hasSize(6).containsEntry("19", "b").containsEntry("30", "b");
    }

    @Test
    void aKeyIsFoundAfterItsColumnIsWidenedAndRenamed() {
        TestLake lake = new TestLake("id int, v text").keyedBy("id");
        new LakeDelivery(lake, 2).deliver("{'id': 1, 'v': 'a'}", "{'id': 2, 'v': 'a'}");
        lake.table().updateSchema().renameColumn("id", "number").commit();
        lake.columns("id integer, v text");
        lake.delivery.setId("d-2");
        LakeDelivery it = new LakeDelivery(lake, 2);
        it.deliver("{'id': 1, 'v': 'b'}");
        assertThat(lake.table().schema().findType("number")).hasToString("long");
        assertThat(lake.values("v")).containsExactlyInAnyOrder("a", "b");
    }

    @Test
    void aKeyThatTheTableCannotHaveIsRefused() {
        assertThatThrownBy(() -> keyed("id double", 2)).hasMessageContaining("does not allow in a key");
        assertThatThrownBy(() -> keyed("ID integer", 2)).hasMessageContaining("no column 'id'");
        TestLake lake = new TestLake("id integer, v text").keyedBy("id");
        var unused = new LakeDelivery(lake, 2);
        assertThatThrownBy(() -> new LakeDelivery(lake.keyedBy("v"), 2))
                .hasMessageContaining("identifier fields are id");
        lake.delivery
                .getSpecBuilder()
                .getHttpBuilder()
                .getIcebergBuilder()
                .clearKeyColumns()
                .addKeyColumns("id");
        lake.table().updateSchema().setIdentifierFields().deleteColumn("id").commit();
        assertThatThrownBy(() -> new LakeDelivery(lake, 2)).hasMessageContaining("the table has no column 'id'");
    }

    @Test
    void unchangedValuesComeFromThePreviousRow() {
        LakeDelivery it = keyed(
                "id integer, n int, big text, list [text], doc {a text, at timestamp, m map<text,decimal(5,2)>}", 2);
        String doc = "'doc': {'a': 'x', 'at': '1960-01-01T00:00:00.5Z', 'm': {'k': 1.5}}";
        it.deliver(
                "{'id': 1, 'n': 0, 'big': 'one', 'list': ['a', null], " + doc + "}",
                "{'id': 2, 'n': 0, 'big': 'two'}",
                "{'id': 5, 'n': 0, 'big': 'five'}");
        Group before = it.lake.rows().getFirst();
        it.engine.rewrite(it.engine.tasks().getFirst());
        it.deliver(
                "{'id': 1, 'n': 1, 'big': " + UNCHANGED + ", 'list': [" + UNCHANGED + "], 'doc': " + UNCHANGED + "}",
                event("u", "{'id': 2}", "{'id': 20, 'n': 1, 'big': " + UNCHANGED + "}"),
                "{'id': 3, 'n': 0, 'big': 'three'}",
                "{'id': 3, 'n': 1, 'big': " + UNCHANGED + "}",
                "{'id': 4, 'n': 1, 'big': " + UNCHANGED + "}",
                "5=",
                "{'id': 5, 'n': 1, 'big': " + UNCHANGED + "}");

        assertThat(it.engine.map("id", "big")).isEqualTo(Map.of("1", "one", "20", "two", "3", "three"));
        assertThat(it.lake.values("n")).containsOnly("1");
        Group after = it.lake.rows().stream()
                .filter(row -> row.getLong("id", 0) == 1)
                .findAny()
                .orElseThrow();
        assertThat(after.getGroup("doc", 0))
                .hasToString(before.getGroup("doc", 0).toString());
        assertThat(after.getGroup("list", 0))
                .hasToString(before.getGroup("list", 0).toString());
        assertThat(it.errors()).hasSize(2).allMatch(error -> error.contains("no row to take it from"));
    }

    @Test
    void anUnchangedValueDoesNotSurviveADeleteBeforeTheCommit() {
        LakeDelivery it = keyed("id integer, big text", 2);
        it.deliver("{'id': 1, 'big': 'secret'}");
        it.beforeNextWrite(() -> it.engine.delete(row -> true));
        it.deliver("{'id': 1, 'big': " + UNCHANGED + "}");
        assertThat(it.lake.rows()).isEmpty();
        assertThat(it.errors()).hasSize(1);
    }

    @Test
    void manyLargeUnchangedValuesTakeSeveralCommits() {
        LakeDelivery it = keyed("id integer, n int, big text", 2);
        it.set("millrace.compaction", false);
        String big = "x".repeat(900_000);
        IntStream.range(0, 24).forEach(id -> it.deliver("{'id': " + id + ", 'big': '" + big + "'}"));
        long commits = it.lake.metadata().lastSequenceNumber();
        it.deliver(IntStream.range(0, 24)
                .mapToObj(id -> "{'id': " + id + ", 'n': 1, 'big': " + UNCHANGED + "}")
                .toArray(String[]::new));
        assertThat(it.lake.metadata().lastSequenceNumber()).isEqualTo(commits + 2);
        assertThat(it.lake.rows())
                .hasSize(24)
                .allMatch(row ->
                        row.getInteger("n", 0) == 1 && row.getBinary("big", 0).length() == big.length());
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void anotherEngineDeletesAndRewritesWhileACommitIsPrepared(int version) {
        LakeDelivery it = keyed("id integer, v text", 2);
        it.deliver(IntStream.range(0, 1000)
                .mapToObj(id -> "{'id': " + id + ", 'v': 'a'}")
                .toArray(String[]::new));
        it.beforeNextWrite(() -> it.engine.rewrite(it.engine.tasks().getFirst()));
        it.deliver("{'id': 1, 'v': 'b'}");
        it.engine.delete(row -> row.text("id").equals("2"));
        it.set(TableProperties.FORMAT_VERSION, version);
        it.beforeNextWrite(() -> it.engine.delete(row -> row.text("id").equals("3")));
        it.deliver("{'id': 999, 'v': 'b'}");

        assertThat(it.engine.map("id", "v"))
                .hasSize(998)
                .doesNotContainKeys("2", "3")
                .containsEntry("1", "b")
                .containsEntry("999", "b");
    }

    @Test
    void equalityDeletesStallTheDeliveryUntilTheyAreApplied() {
        LakeDelivery it = keyed("id integer, v text", 2);
        it.deliver("{'id': 1, 'v': 'a'}");
        it.engine.deleteByEquality();
        it.deliver("{'id': 1, 'v': 'b'}");
        assertThat(it.stall()).get().asString().contains("equality deletes", "rewrite_data_files");

        it.engine.rewrite(it.engine.tasks().getFirst());
        it.environment.runFor(Duration.ofMinutes(1));
        assertThat(it.engine.map("id", "v")).isEqualTo(Map.of("1", "b"));
    }

    @Test
    void anUnreadableFileStallsTheDelivery() {
        LakeDelivery it = keyed("id integer, v text", 2);
        it.deliver("{'id': 1, 'v': 'a'}");
        String location = it.engine.tasks().getFirst().file().location();
        Arrays.fill(it.lake.bytes(location), (byte) 0);
        it.deliver("{'id': 1, 'v': 'b'}");
        assertThat(it.stall()).get().asString().contains(location, "cannot be read");
    }

    @Test
    void rejectedChangesAreNotRetried() {
        LakeDelivery it = keyed("id integer, v int", 2);
        it.deliver("{'id': 1, 'v': 3000000000}", "{'id': 1, 'v': 1}");
        it.lake.columns("id integer, v integer");
        assertThat(new LakeDelivery(it.lake, 2).server.retryErrors()).isOne();
        assertThat(it.engine.map("id", "v")).isEqualTo(Map.of("1", "1"));
    }

    @Test
    void aSlowLookupGivesAWarning() {
        LakeDelivery it = keyed("id integer, v text", 2);
        it.deliver("{'id': 1, 'v': 'a'}");
        assertThat(it.writer.report().orElseThrow().getWarning()).isEmpty();
        it.lake.beforeRead = key -> it.environment.skip(Duration.ofSeconds(key.endsWith(".parquet") ? 11 : 0));
        it.deliver("{'id': 1, 'v': 'b'}");
        assertThat(it.writer.report().orElseThrow().getWarning()).contains("11 seconds", "--freshness");
    }
}

package io.millrace.cli.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.millrace.cli.CommandLineHarness;
import io.millrace.client.ShardDescription;
import io.millrace.testkit.Await;
import io.millrace.testkit.LocalPostgres;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A database, which has a delivery's table or the catalog of its Iceberg table, goes back to an earlier state. */
@Needs(Tool.POSTGRESQL)
class LostCommitsIT {

    enum Kind {
        POSTGRESQL,
        ICEBERG
    }

    private static Path directory;
    private static TestCluster cluster;
    private static LocalPostgres postgres;
    private static int deliveries;

    /** That of the stream, the delivery and the table. */
    private final String name = "t" + ++deliveries;

    private Kind kind;

    @BeforeAll
    static void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        Files.writeString(directory.resolve("password"), LocalPostgres.PASSWORD);
        postgres = new LocalPostgres();
        cluster = TestCluster.builder(directory.resolve("data"))
                .settings(Map.of(
                        "roles", "controller, node, gateway, delivery",
                        "retention.interval", "200ms",
                        "delivery.allowed-hosts", "http://127.0.0.1:*",
                        "delivery.places", "lake=" + Files.createDirectory(directory.resolve("lake"))))
                .start();
        run("schema put numbers " + Files.writeString(directory.resolve("numbers"), "id int\nn int\n"));
    }

    @AfterAll
    static void stop() {
        cluster.close();
        postgres.close();
    }

    @AfterEach
    void delete() {
        run("delivery delete " + name);
    }

    private static String run(String command) {
        return run(command, true);
    }

    private static String run(String command, boolean succeeds) {
        List<String> arguments = new ArrayList<>(List.of(command.split(" ")));
        arguments.addAll(List.of("--endpoint", cluster.endpoint()));
        try (CommandLineHarness cli = CommandLineHarness.connected()) {
            assertThat(cli.run(arguments.toArray(String[]::new)) == 0)
                    .as(() -> cli.out + cli.err)
                    .isEqualTo(succeeds);
            return cli.out + cli.err;
        }
    }

    private void create(Kind destination, String options) {
        create(destination, "numbers", options);
    }

    private void create(Kind destination, String schema, String options) {
        kind = destination;
        run("stream create " + name + " --shards 1");
        run("delivery create " + name + " --stream " + name + " --schema " + schema + " --bucket lake --freshness 1s"
                + (kind == Kind.ICEBERG ? " --iceberg shop." + name + " --catalog " : " --postgres ") + postgres.url()
                + " --user " + LocalPostgres.USER + " --access-key-file " + directory.resolve("password") + options);
    }

    private void put(String payload) {
        cluster.client().put(name, "key", payload.replace('\'', '"').getBytes(StandardCharsets.UTF_8));
    }

    /** Puts records, and waits until the table has a number of rows. */
    private void deliver(int records, int rows) {
        IntStream.range(0, records).forEach(i -> put("{'id':" + i + "}"));
        Await.until(rows + " rows", () -> rows() == rows, () -> rows() + run("delivery describe " + name));
    }

    private long rows() {
        if (kind == Kind.POSTGRESQL) {
            return Long.parseLong(postgres.sql("SELECT count(*) FROM " + name));
        }
        String location = postgres.sql("SELECT metadata_location FROM iceberg_tables" + ofTable());
        try (InputStream file = new GZIPInputStream(Files.newInputStream(Path.of(URI.create(location))))) {
            JsonNode snapshots = new JsonMapper().readTree(file).path("snapshots");
            JsonNode summary = snapshots.path(snapshots.size() - 1).path("summary");
            return summary.path("total-records").asLong()
                    - summary.path("total-position-deletes").asLong();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String ofTable() {
        return " WHERE table_name = '" + name + "'";
    }

    private List<String> tables() {
        return kind == Kind.ICEBERG ? List.of("iceberg_tables") : List.of("millrace_batches", name);
    }

    private void backUp() {
        tables().forEach(it ->
                postgres.sql("DROP TABLE IF EXISTS old_%1$s; CREATE TABLE old_%1$s AS TABLE %1$s".formatted(it)));
    }

    private void restore() {
        StringBuilder statements = new StringBuilder("BEGIN;");
        tables().forEach(it -> statements.append("TRUNCATE %1$s; INSERT INTO %1$s TABLE old_%1$s;".formatted(it)));
        postgres.sql(statements + "COMMIT");
    }

    /** Pauses the delivery, and waits until it has stored its checkpoints and left its shards. */
    private void pause() {
        run("delivery pause " + name);
        Await.until(
                "no worker",
                () -> cluster.client().groups().listGroups().stream().allMatch(it -> it.workerCount() == 0));
    }

    private void resume() {
        run("delivery resume " + name);
    }

    @ParameterizedTest
    @EnumSource
    void lostCommitsAreSentAgainBeforeTheNextOne(Kind destination) {
        create(destination, "");
        deliver(2, 2);
        backUp();
        put("no JSON");
        deliver(3, 5);
        restore();
        deliver(1, 6);
        pause();
        assertThat(rows()).isEqualTo(6);
    }

    /** A key's row would remain if its lost insert came after its delete. */
    @Test
    void lostChangesOfAnIcebergTableKeepTheirOrderAcrossASplit() {
        create(Kind.ICEBERG, " --primary-key id");
        deliver(2, 2);
        backUp();
        deliver(4, 4);
        run("stream split " + name + " 0");
        pause();
        restore();
        put("{'op':'d','source':{},'before':{'id':3}}");
        resume();
        deliver(0, 3);
        pause();
        assertThat(rows()).isEqualTo(3);
    }

    /** A description keeps the last report for a minute, so it says nothing about the metrics of a resumed delivery. */
    @Test
    void theFilesOfAnIcebergTableAreShownAgainAfterAPause() {
        create(Kind.ICEBERG, " --primary-key id");
        deliver(2, 2);
        deliver(3, 3);
        Pattern files = Pattern.compile("(?s)dataFiles +[1-9].*deleteFiles +[1-9]");
        Await.until(
                "the files in the description",
                () -> files.matcher(run("delivery describe " + name)).find(),
                () -> run("delivery describe " + name));
        pause();
        Await.until("no metrics of the table", () -> !hasMetric("table_data_files", ""));

        resume();
        deliver(4, 4);
        Await.until(
                "the files in the metrics",
                () -> hasMetric("table_data_files", "[1-9]")
                        && hasMetric("table_delete_files", "[1-9]")
                        && hasMetric("compaction_failing", "0"),
                () -> cluster.metrics(0));
    }

    private boolean hasMetric(String metric, String valuePattern) {
        return Pattern.compile("delivery_" + metric + "\\{delivery=\"" + name + "\".*} " + valuePattern)
                .matcher(cluster.metrics(0))
                .find();
    }

    @Test
    void aNewColumnGetsTheValuesThatFollowAtOnce() throws IOException {
        create(Kind.POSTGRESQL, "");
        deliver(1, 1);
        postgres.sql("ALTER TABLE " + name + " ADD added int");
        run("schema put numbers " + Files.writeString(directory.resolve("numbers"), "id int\nn int\nadded int\n"));
        put("{'id':1,'added':7}");
        deliver(0, 2);
        assertThat(postgres.sql("SELECT to_jsonb(t) ->> 'added' FROM " + name + " t WHERE id = 1"))
                .isEqualTo("7");
    }

    @ParameterizedTest
    @EnumSource
    void aQuietShardGetsItsOnlyCommitBack(Kind destination) {
        create(destination, "");
        backUpBeforeTheFirstCommit();
        deliver(3, 3);
        restore();
        deliver(0, 3);
    }

    private void backUpBeforeTheFirstCommit() {
        if (kind == Kind.POSTGRESQL) {
            String id = cluster.client().deliveries().describe(name).id();
            String query = "SELECT count(*) FROM millrace_batches WHERE id = 'position/" + id + "'";
            Await.until("the first comparison", () -> postgres.sql(query).equals("1"));
        }
        backUp();
    }

    @ParameterizedTest
    @CsvSource({"POSTGRESQL,false", "ICEBERG,false", "POSTGRESQL,true"})
    void aTakeoverSendsAllCommitsOfAShardAgain(Kind destination, boolean isSplit) {
        create(destination, "");
        backUpBeforeTheFirstCommit();
        deliver(3, 3);
        if (isSplit) {
            run("stream split " + name + " 0");
        }
        deliver(1, 4);
        pause();
        restore();
        assertThat(rows()).isZero();
        resume();
        deliver(1, 5);
    }

    @ParameterizedTest
    @EnumSource
    void theExpiredEndOfAParentStallsTheDeliveryUntilItIsResumed(Kind destination) throws Exception {
        create(destination, "");
        deliver(1, 1);
        backUp();
        deliver(2, 3);
        run("stream split " + name + " 0");
        deliver(1, 4);
        pause();
        deleteBefore(3);
        restore();
        resume();
        awaitLossOfTwoRecords();
        assertThat(rows()).isEqualTo(1);
        pause();
        resume();
        deliver(0, 2);
    }

    private void deleteBefore(long offset) throws Exception {
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            admin.deleteRecords(Map.of(new TopicPartition(name, 0), RecordsToDelete.beforeOffset(offset)))
                    .all()
                    .get();
        }
    }

    private void awaitLossOfTwoRecords() {
        awaitStall("up to 2 of their records, from offset 1 of");
    }

    private void awaitStall(String reason) {
        Await.until(
                "the stall",
                () -> run("delivery describe " + name).contains(reason),
                () -> run("delivery describe " + name));
    }

    @ParameterizedTest
    @EnumSource
    void aTakeoverSendsTheLostEndOfAParentOnce(Kind destination) {
        create(destination, "");
        deliver(1, 1);
        backUp();
        deliver(2, 3);
        run("stream split " + name + " 0");
        deliver(4, 7);
        pause();
        restore();
        assertThat(rows()).isEqualTo(1);
        resume();
        deliver(0, 7);
        deliver(1, 8);
    }

    @ParameterizedTest
    @EnumSource
    void recordsThatHaveLeftTheStreamStallTheDeliveryUntilItIsResumed(Kind destination) throws Exception {
        create(destination, "");
        deliver(1, 1);
        backUp();
        deliver(2, 3);
        pause();
        deleteBefore(3);
        restore();
        put("{'id':9}");
        resume();
        awaitLossOfTwoRecords();
        assertThat(rows()).isEqualTo(1);
        pause();
        resume();
        deliver(0, 2);
    }

    @ParameterizedTest
    @EnumSource
    void aTableThatItsUserHasEmptiedGetsOnlyNewRecords(Kind destination) {
        create(destination, "");
        deliver(3, 3);
        if (kind == Kind.POSTGRESQL) {
            postgres.sql("TRUNCATE millrace_batches, " + name);
        } else {
            pause();
            postgres.sql("DELETE FROM iceberg_tables" + ofTable());
            resume();
        }
        deliver(1, 1);
        pause();
        assertThat(rows()).isEqualTo(1);
    }

    /** Waits until all closed shards have left the stream. A short retention also hides those that have not. */
    private void expireClosedShards() {
        run("stream hold " + name + " delivery." + name + " off --yes");
        Await.until("only open shards", () -> {
            retain("3600000");
            if (cluster.client().admin().listShards(name).stream().allMatch(ShardDescription::isOpen)) {
                return true;
            }
            retain("1000");
            return false;
        });
    }

    private void retain(String millis) {
        cluster.client().topics().configure(name, Map.of("retention.ms", millis), List.of());
    }

    enum Reshard {
        WHILE_RUNNING,
        /** No shard that is left has the first one as its parent. */
        TWICE_WHILE_PAUSED
    }

    /** Leaves the delivery paused, and its first shard expired. */
    private void expireFirstShard(Reshard when) {
        if (when == Reshard.WHILE_RUNNING) {
            run("stream split " + name + " 0");
            String id = cluster.client().deliveries().describe(name).id();
            Await.until("the notes of both children", () -> countObjects(".start-" + id) == 3);
            pause();
        } else {
            pause();
            run("stream split " + name + " 0");
            run("stream merge " + name + " 1 2");
        }
        expireClosedShards();
    }

    private static long countObjects(String beginning) {
        try (Stream<Path> files = Files.walk(directory.resolve("lake"))) {
            return files.filter(it -> it.getFileName().toString().startsWith(beginning))
                    .count();
        } catch (IOException | UncheckedIOException vanished) {
            return 0;
        }
    }

    @ParameterizedTest
    @CsvSource({"POSTGRESQL,WHILE_RUNNING", "ICEBERG,TWICE_WHILE_PAUSED"})
    void anExpiredShardWhoseCommitsAreAllLostStallsTheDelivery(Kind destination, Reshard when) {
        create(destination, "");
        backUpBeforeTheFirstCommit();
        deliver(3, 3);
        expireFirstShard(when);
        restore();
        resume();
        awaitStall("up to 3 of their records, from offset 0 of shardId-000000000000");
        pause();
        resume();
        deliver(1, 1);
    }

    @ParameterizedTest
    @CsvSource({"false,4", "true,1"})
    void anExpiredShardIsOwedNeitherToItsTableNorToANewOne(boolean isReplaced, int rows) {
        create(Kind.POSTGRESQL, "");
        deliver(3, 3);
        expireFirstShard(Reshard.TWICE_WHILE_PAUSED);
        if (isReplaced) {
            postgres.sql("TRUNCATE millrace_batches, " + name);
        }
        resume();
        deliver(1, rows);
    }

    private void putColumn(String type) throws IOException {
        run("schema put " + name + " " + Files.writeString(directory.resolve(name), "id " + type + "\n"));
    }

    /** Leaves one row in the table, and two records in the error output that would fit now. */
    private void createWithErrors(Kind destination) throws IOException {
        putColumn("smallint");
        create(destination, name, "");
        put("{'id':100000}");
        put("{'id':200000}");
        deliver(1, 1);
        pause();
        putColumn("int");
        if (kind == Kind.POSTGRESQL) {
            postgres.sql("ALTER TABLE " + name + " ALTER id TYPE int");
        }
        resume();
    }

    @ParameterizedTest
    @EnumSource
    void aLostRetryOfErrorsStallsTheDeliveryUntilItIsResumed(Kind destination) throws IOException {
        createWithErrors(destination);
        backUp();
        run("delivery retry-errors " + name);
        deliver(1, 4);
        restore();
        awaitStall("the table has lost what retry-errors has delivered: ");
        assertThat(run("delivery describe " + name)).containsPattern("delivered: . records? of \\S+ at 2");
        assertThat(rows()).isEqualTo(2);
        pause();
        resume();
        deliver(1, 3);
    }

    @Test
    void lostChangesAreAppliedBeforeLaterOnes() {
        create(Kind.POSTGRESQL, " --primary-key id");
        deliver(1, 1);
        backUp();
        put("{'id':0,'n':1}");
        put("{'id':1,'n':1}");
        deliver(0, 2);
        restore();
        put("{'id':0,'n':2}");
        String query = "SELECT id, n FROM " + name + " ORDER BY id";
        Await.until("both rows", () -> postgres.sql(query).equals("0|2\n1|1"), () -> postgres.sql(query));
    }
}

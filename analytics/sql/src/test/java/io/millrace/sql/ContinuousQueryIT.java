package io.millrace.sql;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ShardFilter;
import io.millrace.testkit.Await;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.SharedCluster;
import io.millrace.testkit.cluster.TestCluster;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Queries with a state directory, which are stopped, changed and watched. */
class ContinuousQueryIT {

    @SharedCluster
    private static TestCluster server;

    @TempDir
    Path state;

    private Sql start(String statements, String... options) {
        return new Sql(
                server,
                statements,
                Stream.concat(Stream.of("--state", state.toString()), Stream.of(options))
                        .toArray(String[]::new));
    }

    /** Returns the values of the column n that a stream of changes has gained. */
    private static List<String> totals(String stream) {
        return server.streams().texts(stream).stream()
                .filter(event -> event.contains("\"op\":\"c\""))
                .map(event -> event.replaceFirst(".*\"n\":(\\d+).*", "$1"))
                .toList();
    }

    @Test
    void aChangedQueryKeepsItsPositionsAndTheStateThatStillFits() {
        server.streams().create("sizes", 2);
        server.streams().create("total", 1, "n integer");
        String insert = "INSERT INTO total /*+ OPTIONS('format' = 'debezium-json') */ SELECT %s FROM sizes %s";
        server.streams().put("sizes", "k", "5");
        try (Sql query = start(insert.formatted("SUM(CAST(data AS BIGINT))", ""))) {
            query.await("the first total is written", () -> totals("total").contains("5"));
            server.streams().put("sizes", "k", "-", "7");
            query.fails();
        }
        String corrected = insert.formatted("SUM(TRY_CAST(data AS BIGINT))", "WHERE data <> '-'");
        try (Sql query = start(corrected, "-p", "2")) {
            query.await("the total continues", () -> totals("total").contains("12"));
        }

        String different = insert.formatted("MAX(TRY_CAST(data AS BIGINT))", "");
        for (String changed : List.of(
                different,
                "SET 'table.exec.mini-batch.enabled' = 'true'; SET 'table.exec.mini-batch.size' = '10';"
                        + "SET 'table.exec.mini-batch.allow-latency' = '1 s';" + corrected)) {
            try (Sql query = start(changed)) {
                assertThat(query.fails())
                        .contains("GroupAggregate", "--discard-unmatched-state")
                        .doesNotContain("allowNonRestoredState");
            }
        }
        server.streams().put("sizes", "k", "3");
        try (Sql query = start(different, "--discard-unmatched-state")) {
            query.await("the maximum starts anew", () -> totals("total").contains("3"));
        }
        assertThat(totals("total")).containsExactly("5", "12", "3");
    }

    @Test
    void anAddedInsertDoesNotTakeTheTotalOfAnEqualAggregate() throws IOException {
        server.streams().create("letters", 1);
        server.streams().create("count_a", 1, "n integer");
        server.streams().create("count_b", 1, "n integer");
        String insert = "INSERT INTO count_%1$s /*+ OPTIONS('format' = 'debezium-json') */"
                + " SELECT COUNT(*) FROM letters WHERE data = '%1$s';";
        server.streams().put("letters", "k", "a", "a");
        try (Sql query = start("EXECUTE STATEMENT SET BEGIN " + insert.formatted("a") + " END")) {
            query.await("both are counted", () -> totals("count_a").contains("2"));
        }
        server.streams().put("letters", "k", "a", "b");
        try (Sql query =
                start("EXECUTE STATEMENT SET BEGIN " + insert.formatted("b") + insert.formatted("a") + " END")) {
            query.await(
                    "each has a new total",
                    () -> totals("count_a").size() == 3 && !totals("count_b").isEmpty());
        }
        // Earlier versions know nothing of these files, and must find the same state after a rollback.
        try (Stream<Path> files = Files.walk(state)) {
            List<Path> numbers =
                    files.filter(file -> file.endsWith("operators")).toList();
            assertThat(numbers).isNotEmpty().allSatisfy(Files::delete);
        }
        server.streams().put("letters", "k", "a", "b");
        try (Sql query =
                start("EXECUTE STATEMENT SET BEGIN " + insert.formatted("b") + insert.formatted("a") + " END")) {
            query.await(
                    "each has another total",
                    () -> totals("count_a").size() == 4 && totals("count_b").size() == 2);
        }
        assertThat(totals("count_a")).containsExactly("1", "2", "3", "4");
        assertThat(totals("count_b")).containsExactly("1", "2");
    }

    @Test
    void theRestPortServesNobody() throws IOException {
        server.streams().create("private", 1);
        server.streams().create("kept", 1);
        server.streams().put("private", "k", "1");
        int port = TestPorts.next();
        try (Sql query = start("INSERT INTO kept SELECT * FROM `private`", "--set", "rest.bind-port=" + port)) {
            query.await("the query runs", () -> !server.streams().texts("kept").isEmpty());
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.setSoTimeout((int) Await.LIMIT.toMillis());
                socket.getOutputStream()
                        .write("GET /jobs HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.UTF_8));

                assertThat(socket.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    @Test
    void onceReadsTheShardsThatWereCreatedSinceTheCheckpoint() {
        server.streams().create("divided", 1);
        server.streams().create("drained", 1);
        String insert = "INSERT INTO drained SELECT * FROM divided";
        server.streams().put("divided", "k", "1");
        try (Sql query = start(insert)) {
            query.await(
                    "the first record is copied",
                    () -> !server.streams().texts("drained").isEmpty());
        }
        server.streams().put("divided", "k", "2");
        server.client().admin().updateShardCount("divided", 2);
        server.client().admin().awaitActive("divided", Await.LIMIT);
        server.streams().put("divided", "k", "3");
        try (Sql query = start(insert, "--once")) {
            query.succeeds();
        }
        assertThat(server.streams().texts("drained")).containsExactly("1", "2", "3");
    }

    @Test
    void aShardThatWaitsForItsParentKeepsTheStartOfTheFirstRun() {
        server.streams().create("generations", 1);
        server.streams().create("descendants", 1);
        String insert = "INSERT INTO descendants SELECT * FROM generations";
        List<String> all = List.of("0", "1", "2", "3", "4", "5", "6");
        for (String generation : all) {
            server.streams().put("generations", "k", generation);
            server.client().admin().updateShardCount("generations", 2 - Integer.parseInt(generation) % 2);
            server.client().admin().awaitActive("generations", Await.LIMIT);
        }
        // Each generation waits for a checkpoint.
        try (Sql query = start(insert)) {
            query.await(
                    "the first record is copied",
                    () -> !server.streams().texts("descendants").isEmpty());
        }
        try (Sql query = start(
                insert,
                "--once",
                "--set",
                "millrace.scan.start=latest",
                "--set",
                "execution.checkpointing.interval=100ms")) {
            query.succeeds();
        }
        assertThat(server.streams().texts("descendants")).isEqualTo(all);
    }

    @Test
    void aContinuousRunReadsOnInTheShardsThatAnInterruptedOnceHasFinished() {
        server.streams().create("uneven", 2);
        server.streams().create("evened", 1);
        String insert = "INSERT INTO evened SELECT * FROM uneven";
        // The keys are in different halves of the key space, and each generation of the second waits for a checkpoint.
        server.streams().put("uneven", "a", "a1");
        for (int generation = 0; generation < 6; generation++) {
            server.streams().put("uneven", "b", "b" + generation);
            var admin = server.client().admin();
            var last = admin.listShards("uneven", ShardFilter.all()).stream()
                    .filter(shard -> shard.isOpen())
                    .reduce((older, newer) -> newer)
                    .orElseThrow();
            admin.splitShard(
                    "uneven", last.shardId(), last.range().start().next().next());
            admin.awaitActive("uneven", Await.LIMIT);
        }
        try (Sql query = start(insert, "--once", "-p", "2")) {
            query.await(
                    "the first shard is finished",
                    () -> server.streams().texts("evened").containsAll(List.of("a1", "b1")));
        }
        assertThat(state.resolve("finished")).doesNotExist();
        server.streams().put("uneven", "a", "a2");
        server.streams().put("uneven", "b", "b6");
        try (Sql query = start(insert, "-p", "3", "--set", "execution.checkpointing.interval=100ms")) {
            query.await(
                    "the later records are copied",
                    () -> server.streams().texts("evened").containsAll(List.of("a2", "b6")));
        }
        assertThat(server.streams().texts("evened").stream().sorted(Comparator.comparing(text -> text.charAt(0))))
                .containsExactly("a1", "a2", "b0", "b1", "b2", "b3", "b4", "b5", "b6");
    }

    @Test
    void aStreamThatWasReadOnceDoesNotSilentlyStayEnded() {
        server.streams().create("ended", 1);
        server.streams().create("endless", 1);
        server.streams().create("both_streams", 1);
        String insert = "INSERT INTO both_streams SELECT * FROM ended /*+ OPTIONS('scan.bounded' = '%s') */"
                + " UNION ALL SELECT * FROM endless";
        server.streams().put("ended", "k", "1");
        try (Sql query = start(insert.formatted(true))) {
            // The later checkpoints no longer have a position in the first stream.
            for (int count = 2; count < 5; count++) {
                int expected = count;
                server.streams().put("endless", "k", "x");
                query.await(
                        "the record is copied",
                        () -> server.streams().texts("both_streams").size() == expected);
            }
        }
        try (Sql query = start(insert.formatted(false))) {
            assertThat(query.fails()).contains("'scan.bounded'", "new state directory");
        }
    }

    @Test
    void aPowerLossAtTheEndOfAQueryFindsItsCheckpointOrItsMark(@TempDir Path temporary) throws IOException {
        server.streams().create("short", 1);
        server.streams().create("short_copy", 1);
        server.streams().put("short", "k", "1");
        Path syncs = temporary.resolve("syncs.jfr");
        try (Recording recording = new Recording()) {
            recording.enable("jdk.FileForce").withThreshold(Duration.ZERO).withStackTrace();
            recording.start();
            try (Sql query = start("INSERT INTO short_copy SELECT * FROM short", "--once")) {
                query.succeeds();
            }
            recording.dump(syncs);
        }
        List<RecordedEvent> events = RecordingFile.readAllEvents(syncs).stream()
                .filter(event -> String.valueOf(event.getString("path")).startsWith(state.toString()))
                .toList();
        assertThat(events)
                .as("syncs of a checkpoint's directory")
                .anyMatch(event -> event.getString("path").matches(".*/chk-\\d+"));
        // Flink deletes the checkpoints only after it has called its hooks.
        assertThat(events)
                .filteredOn(event -> event.getString("path").contains("finished"))
                .as("syncs of the mark")
                .anyMatch(event -> event.getStackTrace().getFrames().stream()
                        .anyMatch(frame -> frame.getMethod().getName().equals("onFinished")));
    }

    @Test
    void joinsWindowsAndForestsAreRecognizedAfterARestart() {
        server.streams().create("readings", 1, "sensor text, v double");
        server.streams().create("scores", 1, "v double");
        String script = """
                CREATE TABLE nowhere (n BIGINT) WITH ('connector' = 'blackhole');
                EXECUTE STATEMENT SET BEGIN
                  INSERT INTO scores SELECT v FROM RANDOM_CUT_FOREST(input => TABLE readings PARTITION BY sensor);
                  INSERT INTO nowhere SELECT COUNT(DISTINCT v)
                    FROM HOP(TABLE readings, DESCRIPTOR(arrival), INTERVAL '1' SECOND, INTERVAL '2' SECOND)
                    GROUP BY window_start, window_end;
                  INSERT INTO nowhere SELECT COUNT(*) FROM readings JOIN (VALUES ('a'), ('b')) AS known (sensor) USING (sensor);
                END""";
        for (int run = 1; run <= 2; run++) {
            int count = run;
            server.streams().put("readings", "k", "{\"sensor\":\"a\",\"v\":" + run + "}");
            try (Sql query = start(script)) {
                query.await(
                        "the reading is scored",
                        () -> server.streams().read("scores").size() >= count);
                assertThat(query.err()).doesNotContain("without state");
            }
        }
        assertThat(server.streams().texts("scores")).containsExactly("{\"v\":1.0}", "{\"v\":2.0}");
    }

    private static String page(int port, String path) {
        try (InputStream in =
                URI.create("http://127.0.0.1:" + port + path).toURL().openStream()) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException notListeningOrNotReady) {
            return "";
        }
    }

    private static long lag(String group) {
        return server.client().groups().groupLag(group).records();
    }

    @Test
    void aQueryReportsItsLagItsMetricsAndItsHealth() throws IOException {
        server.streams().create("watched", 2, "n integer");
        server.streams().create("mirror", 1, "n integer");
        server.streams().put("watched", "k", "{\"n\":1}", "bad");
        server.client().admin().updateShardCount("watched", 1);
        server.client().admin().awaitActive("watched", Await.LIMIT);
        server.streams().put("watched", "k", "{\"n\":2}");
        int port = TestPorts.next();
        try (Sql query = start(
                "INSERT INTO mirror SELECT * FROM watched /*+ OPTIONS('on-bad-record' = 'skip') */",
                "--group",
                "copier",
                "--admin",
                "127.0.0.1:" + port)) {
            query.await("the query is ready", () -> !page(port, "/health/ready").isEmpty());
            query.await(
                    "the group has no lag",
                    () -> !server.client().groups().listGroups().isEmpty() && lag("copier") == 0);
            String metrics = page(port, "/metrics");
            assertThat(metrics)
                    .contains(
                            "millrace_sql_records_read_total 3\n",
                            "millrace_sql_records_written_total 2\n",
                            "millrace_sql_records_skipped_total 1\n",
                            "millrace_sql_lag_seconds{stream=\"watched\"} 0");
            String monitoring = Files.readString(Path.of("../../deploy/prometheus/rules.yml"))
                    + Files.readString(Path.of("../../deploy/grafana/millrace-sql.json"))
                    + Files.readString(Path.of("../../docs/reference/sql.md"));
            assertThat(Pattern.compile("millrace_sql_\\w+").matcher(monitoring).results())
                    .isNotEmpty()
                    .allSatisfy(name -> assertThat(metrics).contains("# TYPE " + name.group() + " "));
        }
        server.streams().put("watched", "k", "{\"n\":3}", "{\"n\":4}");
        assertThat(lag("copier")).isEqualTo(2);
    }

    /** The query needs a process of its own, because Flink's RocksDB has the class names of the server's. */
    @Test
    void stateOnDiskSurvivesACrash(@TempDir Path temporary) throws Exception {
        server.streams().create("many", 1);
        server.streams().create("counted", 1, "n integer");
        String insert = "INSERT INTO counted /*+ OPTIONS('format' = 'debezium-json') */ SELECT COUNT(*) FROM many";
        // Flink's RocksDB must precede that of the servers, which the manifest of the command line's jar also names.
        String classPath = "target/lib/frocksdbjni.jar" + File.pathSeparator + System.getProperty("java.class.path");
        File log = temporary.resolve("log").toFile();
        for (String total : List.of("1", "2")) {
            server.streams().put("many", "k", "x");
            Process query = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-Djava.io.tmpdir=" + temporary,
                            "-cp",
                            classPath,
                            SqlMain.class.getName(),
                            "--endpoint=" + server.endpoint(),
                            "--state=" + state,
                            "--state-on-disk",
                            "--execute=" + insert)
                    .redirectErrorStream(true)
                    .redirectOutput(log)
                    .start();
            try {
                Await.until(
                        "the count is " + total,
                        () -> !query.isAlive() || totals("counted").contains(total));
                assertThat(query.isAlive()).as(Files.readString(log.toPath())).isTrue();
            } finally {
                query.destroyForcibly().waitFor();
            }
        }
        assertThat(totals("counted")).containsExactly("1", "2");
        try (Stream<Path> files = Files.walk(state.resolve("work"))) {
            assertThat(files).anyMatch(file -> file.toString().endsWith(".sst"));
        }
        try (Sql query = start(insert)) {
            assertThat(query.fails()).contains("--state-on-disk");
        }
    }
}

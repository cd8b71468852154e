package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.connection.SdkCluster;
import io.millrace.cli.live.LogLevelCommand;
import io.millrace.cli.live.ReloadCommand;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.client.MillraceClient;
import io.millrace.local.LocalCluster;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.ProductJvm;
import io.millrace.testkit.cluster.ServerProcesses;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands against a real server in a JVM of its own. Each test has its own streams. */
class ClientCommandsIT {

    private static LocalCluster server;

    private final CommandLineHarness cli = new CommandLineHarness();

    @BeforeAll
    static void start() {
        server = ServerProcesses.builder("client-commands")
                .servers(1)
                .shortLived()
                .start();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void livesThroughAStreamsLife() {
        assertThat(run("stream", "create", "life", "--shards", "2", "--tag", "team=shop"))
                .isZero();
        assertThat(cli.out).isEqualTo("stream 'life' is ACTIVE with 2 open shards, keeps records for 1 d\n");
        assertThat(run("stream", "create", "life")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).startsWith("millrace: ").contains("life");

        assertThat(run("stream", "split", "life", "0")).isZero();
        assertThat(cli.out).contains("with 3 open shards").contains("shard 2").contains("shard 3");
        assertThat(run("stream", "shards", "life")).isZero();
        assertThat(cli.out).containsPattern("shardId-000000000000 +closed.* 2\\+3 ");
        assertThat(run("stream", "merge", "life", "2", "3")).isZero();
        assertThat(run("stream", "scale", "life", "4")).isZero();
        assertThat(cli.out).contains("with 4 open shards");

        assertThat(run("stream", "retention", "life", "36h")).isZero();
        assertThat(cli.out).contains("keeps records for 1 d 12 h");
        assertThat(run("stream", "retention", "life", "1h")).isEqualTo(ExitCode.REFUSED);
        assertThat(run("stream", "tag", "add", "life", "env=test")).isZero();
        assertThat(run("stream", "describe", "life")).isZero();
        assertThat(cli.out).contains("env=test").contains("4 open");

        assertThat(run("stream", "delete", "life")).isZero();
        assertThat(run("stream", "describe", "life")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("there is no stream 'life'");
    }

    @Test
    void putsAndGetsTheSameLines(@TempDir Path directory) throws IOException {
        run("stream", "create", "retail", "--shards", "4");
        Path file = directory.resolve("orders.csv");
        try (InputStream in =
                ClientCommandsIT.class.getResourceAsStream("/io/millrace/examples/online-retail-10k.csv")) {
            List<String> lines = new String(in.readAllBytes(), java.nio.charset.StandardCharsets.UTF_8)
                    .lines()
                    .limit(2_001)
                    .filter(line -> !line.contains(",,"))
                    .toList();
            Files.write(file, lines);
        }

        assertThat(run("put", "retail", "--file", file.toString(), "--skip", "1", "--key-field", "7"))
                .as(cli.err)
                .isZero();
        assertThat(run("get", "retail", "-o", "raw")).isZero();
        assertThat(cli.outLines())
                .containsExactlyInAnyOrderElementsOf(
                        Files.readAllLines(file).stream().skip(1).toList());
        assertThat(run("get", "retail", "--limit", "3", "-o", "json")).isZero();
        assertThat(cli.outLines()).hasSize(3);
    }

    @Test
    void managesATopic() {
        String name = "t".repeat(249);
        assertThat(run(
                        "topic",
                        "create",
                        name,
                        "-p",
                        "2",
                        "-c",
                        "retention.ms=-1",
                        "-c",
                        "cleanup.policy=compact,delete"))
                .as(cli.err)
                .isZero();
        assertThat(cli.out).endsWith("' has 2 partitions; retention: forever; compaction: on\n");
        assertThat(run("topic", "create", name)).isEqualTo(ExitCode.REFUSED);
        assertThat(run("topic", "create", name, "--if-not-exists")).isZero();
        assertThat(cli.out).contains("has 2 partitions");
        assertThat(run("topic", "list")).isZero();
        assertThat(cli.out).containsPattern(name + " +2  fixed +compact,delete +forever");

        assertThat(run("topic", "configure", name, "--reset", "retention.ms", "-c", "segment.ms=5000"))
                .isZero();
        assertThat(run("topic", "describe", name, "--all-configs")).isZero();
        assertThat(cli.out)
                .containsPattern("retention +7 d")
                .containsPattern("segment.ms +5000 +topic")
                .containsPattern("retention.ms +604800000 +default")
                .containsPattern("1  open +\\S+ +0 +0  1");
        assertThat(run("put", name, "long", "-k", "k")).as(cli.err).isZero();
        assertThat(run("get", name, "-o", "raw")).as(cli.err).isZero();
        assertThat(cli.out).isEqualTo("long\n");
        assertThat(run("topic", "configure", name, "-c", "retention.ms=7d")).isNotZero();
        assertThat(cli.err).contains("Invalid value '7d'");
        assertThat(run("topic", "configure", name)).isEqualTo(ExitCode.USAGE);
        assertThat(run("topic", "add-partitions", name, "--total", "2")).isNotZero();
        assertThat(cli.err).contains("already has 2 partitions");
        assertThat(run("topic", "add-partitions", name, "--total", "2", "--if-not-exists"))
                .isZero();

        assertThat(run("topic", "delete", name)).as(cli.err).isZero();
        assertThat(run("topic", "describe", name)).isEqualTo(ExitCode.REFUSED);
    }

    @Test
    void showsAndSetsTheOffsetsOfAKafkaGroup() {
        run("topic", "create", "skipped");
        run("put", "skipped", "good", "poison", "good", "-k", "k");
        try (MillraceClient client =
                MillraceClient.builder().endpoints(server.endpoints()).build()) {
            client.groups().commitOffset("stuck", "skipped", 0, 1);
        }
        assertThat(run("group", "describe", "stuck")).isZero();
        assertThat(cli.out).containsPattern("skipped +0 +1 +3 +2 ");

        assertThat(run("group", "set-offset", "stuck", "--topic", "skipped", "-p", "0", "--offset", "4"))
                .isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("from 0 to 3");
        assertThat(run("group", "set-offset", "typo", "--topic", "skipped", "-p", "0", "--offset", "2"))
                .isEqualTo(ExitCode.REFUSED);
        assertThat(run("group", "set-offset", "stuck", "--topic", "skipped", "-p", "0", "--offset", "2"))
                .isZero();
        assertThat(run("group", "lag", "stuck")).isZero();
        assertThat(cli.out).startsWith("1 record behind").containsPattern("skipped +0 +2 +3 +1 ");
    }

    @Test
    void turnsCompactionOnAndOffAfterAWarning() {
        assertThat(run("stream", "create", "latest", "--compact")).as(cli.err).isZero();
        assertThat(cli.out).contains("keeps records forever, and is compacted");
        assertThat(run("stream", "describe", "latest")).isZero();
        assertThat(cli.out).containsPattern("compaction +on").containsPattern("partitioning +undecided");
        assertThat(run("stream", "create", "recent", "--compact", "--retention", "2d"))
                .isZero();
        assertThat(run("stream", "describe", "recent", "-o", "json")).isZero();
        assertThat(cli.out).contains("\"cleanupPolicy\" : \"compact,delete\"", "\"retentionSeconds\" : 172800");

        cli.traits = new TerminalTraits(true, false, false, false, 80);
        cli.input = "n\n";
        assertThat(run("stream", "compaction", "latest", "off")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("retention limit (1 d) expire after a grace period", "nothing was changed");
        assertThat(run("stream", "compaction", "latest")).isZero();
        assertThat(cli.out).containsPattern("compaction +on");
        assertThat(run("stream", "compaction", "latest", "off", "--yes")).isZero();
        assertThat(cli.out).containsPattern("compaction +off").containsPattern("retention +1 d");

        cli.input = "y\n";
        assertThat(run("stream", "compaction", "latest", "on", "--expire")).isZero();
        assertThat(cli.err).contains("deletes the older records of each key");
        assertThat(cli.out).contains("until it expires");
        assertThat(run("stream", "retention", "latest", "forever")).isZero();
        assertThat(cli.out).contains("keeps records forever");
    }

    @Test
    void getsAPartitionFromAnOffsetAcrossItsShards() {
        assertThat(run("topic", "create", "chain")).isZero();
        assertThat(run("put", "chain", "r0", "r1", "r2", "-k", "a")).isZero();
        assertThat(run("get", "chain", "--offset", "2", "-o", "raw")).isZero();
        assertThat(cli.out).isEqualTo("r2\n");
        assertThat(run("topic", "add-partitions", "chain", "--total", "2")).isZero();
        // A topic places keys as Kafka's Java producer does: "a" in partition 0, and "d" in partition 1.
        assertThat(run("put", "chain", "r3", "r4", "-k", "a")).isZero();
        assertThat(run("put", "chain", "other", "-k", "d")).isZero();

        Map<String, String> fromOffset = Map.of(
                "0",
                "r0 r1 r2 r3 r4",
                "2",
                "r2 r3 r4",
                "3",
                "r3 r4",
                "4",
                "r4",
                "5",
                "",
                "-3",
                "r2 r3 r4",
                "-9",
                "r0 r1 r2 r3 r4");
        fromOffset.forEach((offset, records) -> {
            assertThat(run("get", "chain", "-p", "0", "--offset", offset, "-o", "raw"))
                    .as(cli.err)
                    .isZero();
            assertThat(String.join(" ", cli.outLines())).as(offset).isEqualTo(records);
        });
        assertThat(run("get", "chain", "-p", "0", "--offset", "2", "-n", "2")).isZero();
        assertThat(cli.outLines()).hasSize(3);
        assertThat(cli.out).containsPattern("PARTITION +OFFSET").containsPattern(" 0 +3  a +r3");
        assertThat(run("get", "chain", "-p", "1", "--from", "1h", "-o", "json")).isZero();
        assertThat(cli.outLines()).singleElement().asString().contains("\"partition\":1,\"offset\":0", "other");
        assertThat(run("topic", "describe", "chain")).isZero();
        assertThat(cli.out).containsPattern("0  open +\\S+ +0 +5  0 1\n").containsPattern("1  open +\\S+ +0 +1  2\n");
        assertThat(run("tail", "chain", "-n", "9")).isZero();
        assertThat(cli.out).containsPattern(" 0 +4  a +r4");

        assertThat(run("get", "chain", "-p", "0", "--offset", "6")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("whose next offset is 5");
        assertThat(run("get", "chain", "-p", "2")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("no partition 2");
        assertThat(run("get", "chain", "--offset", "1")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("Choose one with --partition");
        assertThat(run("get", "chain", "-p", "0", "--offset", "1", "--from", "1h"))
                .isEqualTo(ExitCode.USAGE);
        assertThat(run("get", "chain", "-p", "0", "--shard", "1")).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void putsAndTailsAsAConsumer() {
        run("stream", "create", "tailed");
        assertThat(run("consumer", "register", "tailed", "billing")).isZero();
        assertThat(run("consumer", "list", "tailed")).isZero();
        assertThat(cli.out).containsPattern("billing +ACTIVE");
        assertThat(run("put", "tailed", "one", "two", "three", "--key", "k")).isZero();

        assertThat(run("tail", "tailed", "-n", "2", "--consumer", "billing", "-o", "raw"))
                .isZero();
        assertThat(cli.out).isEqualTo("two\nthree\n");
        assertThat(run("tail", "tailed", "--consumer", "nobody")).isEqualTo(ExitCode.REFUSED);
        assertThat(run("stream", "delete", "tailed")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("1 registered consumer").contains("--with-consumers");
        assertThat(run("stream", "delete", "tailed", "--with-consumers")).isZero();
    }

    @Test
    void aStreamIsKeptForItsDelivery() {
        run("stream", "create", "lake");
        assertThat(run("delivery", "create", "lake", "--stream", "lake", "--bucket", "nowhere", "--no-wait"))
                .as(cli.err)
                .isZero();
        assertThat(run("delivery", "list")).isZero();
        assertThat(cli.out).containsPattern("lake +lake +nowhere");
        assertThat(run("stream", "delete", "lake")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("is read by delivery lake");
        assertThat(run("delivery", "delete", "lake")).as(cli.err).isZero();
        assertThat(run("stream", "delete", "lake")).as(cli.err).isZero();
    }

    @Test
    void showsTheClusterAndItsLimits() {
        assertThat(run("limits")).isZero();
        assertThat(cli.out).contains("profile aws-2026");
        assertThat(run("cluster", "status")).as(cli.out).isZero();
        assertThat(cli.out).contains("server-1").contains("✓ the cluster is healthy");
    }

    @Test
    void reloadsTheSettingsOfARunningServer() throws IOException {
        Path file = settings();
        String before = Files.readString(file);
        try {
            Files.writeString(file, before + "limits.shards-per-stream: 7\nraft.keep-log: 77MiB\n");
            assertThat(cli.runAsServer(ReloadCommand::new, "--config", file.toString()))
                    .as(cli.err)
                    .isZero();
            assertThat(cli.out)
                    .isEqualTo("server-1: applied limits.shards-per-stream; a restart is required for raft.keep-log\n");
            assertThat(run("stream", "create", "wide", "--shards", "8")).isEqualTo(ExitCode.REFUSED);
            assertThat(cli.err).contains("7");

            Files.writeString(file, before + "limits.shards-per-stream: many\n");
            assertThat(cli.runAsServer(ReloadCommand::new, "--config", file.toString()))
                    .as("its own settings are not right either")
                    .isNotZero();
            assertThat(cli.err).contains("limits.shards-per-stream");
        } finally {
            Files.writeString(file, before);
        }
        assertThat(cli.runAsServer(ReloadCommand::new, "--node", "server-1", "--config", file.toString()))
                .isZero();
        assertThat(cli.out).isEqualTo("server-1: applied limits.shards-per-stream\n");
        assertThat(run("stream", "create", "wide", "--shards", "8")).as(cli.err).isZero();
        assertThat(cli.runAsServer(ReloadCommand::new, "--node", "nobody", "--config", file.toString()))
                .isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("there is no server [nobody]; the servers are [server-1]");
    }

    @Test
    void changesTheLogLevelOfARunningServer() throws IOException {
        String file = settings().toString();
        assertThat(cli.runAsServer(LogLevelCommand::new, "debug", "--logger", "io.millrace.raft", "--config", file))
                .as(cli.err)
                .isZero();
        assertThat(cli.out).isEqualTo("server-1: debug, previously info\n");
        assertThat(cli.runAsServer(LogLevelCommand::new, "info", "--logger", "io.millrace.raft", "--config", file))
                .isZero();
        assertThat(cli.out).isEqualTo("server-1: info, previously debug\n");
        assertThat(Files.readString(server.server(0).logFile()))
                .contains("The log level of io.millrace.raft is now debug (previously info)");
        assertThat(cli.runAsServer(LogLevelCommand::new, "loud", "--config", file))
                .isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("loud");
    }

    /** The settings give the secret; where their controllers are nobody answers. */
    @Test
    void findsTheServersByTheVariableThatAllCommandsGoBy(@TempDir Path directory) throws Exception {
        int nowhere = TestPorts.next();
        File output = directory.resolve("output").toFile();
        ProcessBuilder command = new ProcessBuilder(
                        ProductJvm.command(ProductJvm.MAIN_CLASS, "cluster", "log-level", "info"))
                .redirectErrorStream(true)
                .redirectOutput(output);
        command.environment()
                .putAll(Map.of(
                        "MILLRACE_ENDPOINT",
                        server.server(0).endpoint(),
                        "MILLRACE_CLUSTER_SECRET",
                        secret(),
                        "MILLRACE_NODE_ID",
                        "nobody",
                        "MILLRACE_CLUSTER_CONTROLLERS",
                        "nobody@127.0.0.1:" + nowhere + ":" + nowhere));
        assertThat(command.start().waitFor())
                .as(Files.readString(output.toPath()))
                .isZero();
        assertThat(Files.readString(output.toPath())).contains("server-1: info, previously info");
    }

    private static String secret() throws IOException {
        return Files.readAllLines(settings()).stream()
                .filter(line -> line.startsWith("cluster.secret:"))
                .map(line -> line.replaceFirst("cluster.secret: *", "").replace("\"", ""))
                .findFirst()
                .orElseThrow();
    }

    /** The file that the server was started with. */
    private static Path settings() {
        return server.server(0).dataDir().resolveSibling("config.yaml");
    }

    private int run(String... args) {
        String[] all = java.util.Arrays.copyOf(args, args.length + 2);
        all[args.length] = "--endpoint";
        all[args.length + 1] = server.server(0).endpoint();
        cli.connector = SdkCluster::connect;
        return cli.run(all);
    }

    @Test
    void tailFollowsAStreamThatIsNeverQuiet(@TempDir Path directory) {
        run("stream", "create", "busy", "--shards", "1");
        String endpoint = server.endpoints().get(0);
        AtomicInteger next = new AtomicInteger();
        try (MillraceClient client = MillraceClient.builder().endpoint(endpoint).build();
                Program tail = Program.start(
                        directory.resolve("tail.log"),
                        directory,
                        ProductJvm.command(
                                ProductJvm.MAIN_CLASS, "tail", "-f", "busy", "-o", "raw", "--endpoint", endpoint))) {
            Await.until(
                    "new records are printed",
                    () -> {
                        client.put(
                                "busy",
                                "key",
                                String.valueOf(next.getAndIncrement()).getBytes(StandardCharsets.UTF_8));
                        return tail.output().lines().count() > 50;
                    },
                    tail::logTail);

            List<Integer> printed =
                    tail.output().lines().limit(50).map(Integer::valueOf).toList();
            assertThat(printed)
                    .isEqualTo(IntStream.range(printed.get(0), printed.get(0) + 50)
                            .boxed()
                            .toList());
        }
    }
}

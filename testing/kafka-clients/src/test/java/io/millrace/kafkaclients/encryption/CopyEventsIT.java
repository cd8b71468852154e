package io.millrace.kafkaclients.encryption;

import static io.millrace.cli.Commands.millrace;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.NewAccessKey;
import io.millrace.client.ReaderOptions;
import io.millrace.common.error.MillraceException;
import io.millrace.kafkaclients.CommandProcess;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.Imports;
import io.millrace.proto.api.v1.ImportState;
import io.millrace.testkit.Await;
import io.millrace.testkit.FakeVault;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestSettings;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Puts a mirror and a migration through the events that concern every feature. The migration reads the source's Kafka port.
 *
 * <p>The events are restarts, a key outage, a Deny, a restore and a small heap. Its regular counterpart is {@code MirrorIT}.
 */
@Tag("long")
class CopyEventsIT {
    private static final Duration LIMIT = Duration.ofMinutes(5);
    private static final Map<String, String> SETTINGS =
            TestSettings.withStableLeaders(Map.of("cluster.secret", TestCluster.SECRET));

    enum Copier {
        MIRROR,
        MIGRATION
    }

    @TempDir
    Path directory;

    private TestCluster source;
    private final List<String> written = new ArrayList<>();

    @BeforeEach
    void start() {
        source = TestCluster.builder(directory.resolve("source"))
                .unlimited()
                .settings(SETTINGS)
                .start();
        source.streams().create("orders");
    }

    @AfterEach
    void stop() {
        source.close();
    }

    @ParameterizedTest
    @EnumSource(Copier.class)
    void waitsForAKeyAndStoresNoPlainText(Copier copier) throws Exception {
        source.kinesis().startEncryption("orders", "alias/aws/kinesis");
        try (FakeVault vault = new FakeVault("millrace")) {
            Map<String, String> settings = new HashMap<>(vault.settings(directory.resolve("token")));
            settings.put("encryption.encrypt-new-streams", String.valueOf(copier == Copier.MIGRATION));
            try (TestCluster copy = TestCluster.builder(directory.resolve("copy"))
                            .unlimited()
                            .settings(settings)
                            .start();
                    Program program = follow(copier, copy)) {
                write(1, 0);
                awaitEqual(copy, program);
                vault.sealed = true;
                restart(copy, 0);
                write(1, 0);
                Await.until(
                        "the copier names the cause",
                        LIMIT,
                        () -> program.output().matches("(?s).*stalled[^\\n]* key.*"),
                        program::logTail);
                vault.sealed = false;
                awaitEqual(copy, program);
                assertThat(copy.kinesis().get("orders")).containsExactly("secret-0*", "secret-1*");
            }
        }
        assertThat(FileSearch.filesWith(directory.resolve("copy"), "secret-")).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(Copier.class)
    void copiesMoreThanItsHeapWhileEveryServerRestarts(Copier copier) {
        write(300, 500_000);
        try (TestCluster copy = TestCluster.builder(directory.resolve("copy"))
                        .servers(3)
                        .unlimited()
                        .failover()
                        .start();
                Program program = follow(copier, copy)) {
            Await.until("the copy begins", LIMIT, () -> end(copy) > 0, program::logTail);
            for (int server = 0; server < 3; server++) {
                write(10, 500_000);
                restart(copy, server);
            }
            restart(source, 0);
            write(1, 0);
            awaitEqual(copy, program);
        }
    }

    @ParameterizedTest
    @EnumSource(Copier.class)
    void stopsAtADenyAndAfterARestore(Copier copier) throws Exception {
        write(1, 0);
        Path restored = directory.resolve("restored");
        try (TestCluster copy = TestCluster.builder(directory.resolve("copy"))
                .unlimited()
                .settings(SETTINGS)
                .start()) {
            copy.client().access().putPolicy("no-imports", """
                    {"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "*", "Resource": "*"},
                      {"Effect": "Deny", "Action": "millrace:ImportRecords", "Resource": "*"}]}""");
            assertThat(millrace(copy, "user", "create", "copier", "--policy", "no-imports"))
                    .startsWith("0:");
            NewAccessKey key = copy.client().access().createAccessKey("copier", "");
            assertThat(once(copier, copy, "--access-key", key.key().id() + ":" + key.secret()))
                    .startsWith("1:")
                    .contains("millrace:ImportRecords");
            assertThat(end(copy)).isZero();
            assertThat(once(copier, copy)).startsWith("0:");

            String config = copy.serverSettings(directory.resolve("server.yaml"), 1, restored);
            String backups = directory.resolve("backups").toString();
            assertThat(Commands.run("cluster", "backup", "--config", config, "--to", backups))
                    .startsWith("0:");
            assertThat(Commands.run("cluster", "restore", "--config", config, "--from", backups))
                    .startsWith("0:");
        }
        try (TestCluster copy =
                TestCluster.builder(restored).unlimited().settings(SETTINGS).start()) {
            Await.until(
                    "the restore is finished",
                    LIMIT,
                    () -> once(copier, copy).matches("(?s)1:.*is not a copy.*"),
                    () -> once(copier, copy));
            assertThat(copy.streams().texts("orders", ReaderOptions.polling())).isEqualTo(written);
        }
    }

    private List<String> command(Copier copier, TestCluster copy) {
        List<String> command = new ArrayList<>(
                copier == Copier.MIRROR
                        ? List.of("mirror", "run", "dr", "--from", source.endpoint())
                        : List.of("migrate", "--from", "kafka://" + source.bootstrap()));
        command.addAll(List.of("--timeout", "30s", "--endpoint", String.join(",", copy.endpoints())));
        return command;
    }

    private Program follow(Copier copier, TestCluster copy) {
        return CommandProcess.start(directory, "96m", command(copier, copy));
    }

    private String once(Copier copier, TestCluster copy, String... more) {
        return Commands.run(Stream.of(command(copier, copy), List.of("--once"), List.of(more))
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    private void write(int records, int padding) {
        try (var producer = source.client().producer("orders")) {
            for (int i = 0; i < records; i++) {
                String value = "secret-" + written.size();
                producer.send("key", (value + " ".repeat(padding)).getBytes(UTF_8))
                        .join();
                written.add(value);
            }
        }
    }

    private static long end(TestCluster copy) {
        try {
            return new Imports(ClusterCalls.of(copy.client()))
                    .describe("orders", 0).values().stream()
                            .mapToLong(ImportState::getEndOffset)
                            .sum();
        } catch (MillraceException notYet) {
            return -1;
        }
    }

    private void awaitEqual(TestCluster copy, Program program) {
        Await.until(
                "the copy has caught up",
                LIMIT,
                () -> end(copy) == written.size() || !program.isAlive(),
                program::logTail);
        assertThat(program.isAlive()).as(program::logTail).isTrue();
        assertThat(copy.streams().texts("orders", ReaderOptions.polling()))
                .map(String::strip)
                .isEqualTo(written);
    }

    private static void restart(TestCluster cluster, int server) {
        cluster.stop(server);
        cluster.restart(server);
        cluster.awaitReady();
    }
}

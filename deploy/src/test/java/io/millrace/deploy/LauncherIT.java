package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.millrace.cli.dev.DevSettings;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.KafkaClients;
import io.millrace.testkit.cluster.ProductJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Starts the launcher under the conditions of other machines, which {@code conditions.sh} creates. With {@code -Dlauncher=FILE}, it
 * tests that of an unpacked archive instead.
 *
 * <p>The launcher lies in a path with a space. Conditions that need root privileges are skipped without them.
 *
 * <p>A command must run without a warning on a stand-in for a JVM without Linux's options, on a kernel that reports huge pages as
 * {@code never}, and with only BusyBox's tools. Standard output must have only the command's result when the JVM prints messages,
 * {@code JAVA_TOOL_OPTIONS} has another collector, or the locale cannot name the home directory.
 *
 * <p>{@code millrace dev} must take every codec over TLS and write its access log with a {@code noexec} temporary directory or as
 * another user, with an Arabic or Turkish locale and {@code %} in the data directory. If no directory allows executable files, the
 * process must end, and name the cause and the fix. With a limit of 1,024 open files, the start must log a warning.
 */
class LauncherIT {

    private static final Path CONDITIONS = Path.of("src/test/launcher/conditions.sh");
    private static final int UNAVAILABLE = 77;
    private static final Duration LIMIT = Duration.ofMinutes(3);
    private static final String READY = "Ctrl-C stops it";
    private static final List<String> CODECS = List.of("none", "gzip", "snappy", "lz4", "zstd");

    private static String launcher;

    @TempDir
    private Path directory;

    private final int port = TestPorts.row(DevSettings.PORT_STEP);
    private String condition;

    static Stream<Arguments> conditions() {
        return Stream.of(
                row("not_linux", test -> assertThat(test.warningsOfACommand()).isEmpty()),
                row(
                        "no_huge_pages",
                        test -> assertThat(test.warningsOfACommand()).isEmpty()),
                row(
                        "busybox_only",
                        test -> assertThat(test.warningsOfACommand()).isEmpty()),
                row(
                        "jvm_messages",
                        test -> assertThat(test.warningsOfACommand()).contains("[warning]", "MaxHeapSize")),
                row(
                        "unencodable_home",
                        test -> assertThat(test.warningsOfACommand()).doesNotContain("Exception")),
                row(
                        "another_collector",
                        test -> assertThat(test.warningsOfACommand()).contains("UseG1GC")),
                row("noexec_tmp", test -> test.serves("my data, 100%")),
                row("another_user", test -> test.serves("my%20data")),
                row(
                        "noexec_tmp_and_cache",
                        test -> assertThat(test.failedStart())
                                .containsPattern(
                                        "millrace: stopped: .*cannot load RocksDB's library.*set CACHE_DIRECTORY")),
                row("few_files", LauncherIT::warnsOfTheLimit));
    }

    private static Arguments row(String condition, ThrowingConsumer<LauncherIT> expectation) {
        return argumentSet(condition, condition, expectation);
    }

    /** The main jar is copied last, so that the launcher does not start a build. The libraries keep their modes. */
    @BeforeAll
    static void copyTheCheckout(@TempDir Path parent) throws IOException {
        Path checkout = parent.resolve("a checkout");
        Command.run("sh", "-euc", """
                umask 022
                chmod 755 "${1%/*}"
                for file in millrace deploy/dist/class-archive.sh deploy/dist/compiler.sh tools/support/src/main/resources/io/millrace/local/jvm.options; do
                    mkdir -p "$(dirname "$1/$file")"
                    cp "../$file" "$1/$file"
                done
                mkdir -p "$1/cli/target/lib"
                ln "${2%/*}"/lib/* "$1/cli/target/lib" 2>/dev/null || cp -p "${2%/*}"/lib/* "$1/cli/target/lib"
                cp "$2" "$1/cli/target"
                """, "sh", checkout.toString(), ProductJvm.classPath());
        launcher = System.getProperty("launcher", checkout.resolve("millrace").toString());
    }

    @ParameterizedTest
    @MethodSource("conditions")
    void starts(String condition, ThrowingConsumer<LauncherIT> expectation) throws Throwable {
        this.condition = condition;
        try (Program probe = start("probe", List.of("/bin/sh", "-c", ":"))) {
            assumeTrue(probe.exitCode(LIMIT) != UNAVAILABLE, probe::output);
        }
        expectation.accept(this);
    }

    private String warningsOfACommand() {
        assertThat(run("--version")).matches("millrace .*\nJava .*\n");
        return errors("command");
    }

    private void serves(String data) throws Exception {
        TestAuthority authority = new TestAuthority("authority");
        Files.writeString(directory.resolve("ca.crt"), authority.certificate());
        authority
                .certify("server", Instant.parse("2100-01-01T00:00:00Z"))
                .write(directory.resolve("server.crt"), directory.resolve("server.key"));
        try (Program dev = dev(
                "--data=" + data,
                "--set=tls.certificate=server.crt",
                "--set=tls.private-key=server.key",
                "--set=tls.trusted-certificates=ca.crt")) {
            Await.until(
                    "the start has ended",
                    LIMIT,
                    () -> !dev.isAlive() || dev.output().contains(READY),
                    () -> errors("dev"));
            assertThat(dev.output()).as(errors("dev")).contains(READY);
            for (String codec : CODECS) {
                try (var producer = new KafkaClients("127.0.0.1:" + (port + 6))
                        .producer(Map.of(
                                "compression.type",
                                codec,
                                "security.protocol",
                                "SSL",
                                "ssl.truststore.type",
                                "PEM",
                                "ssl.truststore.certificates",
                                authority.certificate()))) {
                    producer.send(new ProducerRecord<>("orders", codec)).get();
                }
            }

            assertThat(run(
                                    "tail",
                                    "orders",
                                    "--output=raw",
                                    "--endpoint=127.0.0.1:" + port,
                                    "--tls",
                                    "--tls-ca=ca.crt",
                                    "--timeout=2m")
                            .lines())
                    .isEqualTo(CODECS);
            Path log = directory.resolve(data).resolve("dev-1/access-log/access.log");
            Await.until("the access log has a line", () -> log.toFile().length() > 0);
        }
    }

    private void warnsOfTheLimit() {
        try (Program dev = dev()) {
            Await.until(
                    "it has warned",
                    LIMIT,
                    () -> dev.output().contains("The limit of open files is only 1024; raise it"),
                    dev::logTail);
        }
    }

    private String failedStart() {
        try (Program dev = dev()) {
            assertThat(dev.exitCode(LIMIT)).isNotZero();
            return dev.output() + errors("dev");
        }
    }

    private Program dev(String... options) {
        return start(
                "dev",
                List.of(launcher, "dev", "--replicas=1", "--port=" + port, "--kinesis-port=" + (port + 3)),
                options);
    }

    /** Returns the standard output of a command that must succeed. */
    private String run(String... arguments) {
        try (Program command = start("command", List.of(launcher), arguments)) {
            assertThat(command.exitCode(LIMIT)).as(() -> errors("command")).isZero();
            return command.output();
        }
    }

    private Program start(String name, List<String> words, String... more) {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "-i",
                "PATH=" + System.getenv("PATH"),
                "JAVA_HOME=" + System.getProperty("java.home"),
                "sh",
                CONDITIONS.toAbsolutePath().toString(),
                condition,
                name + ".err"));
        command.addAll(words);
        command.addAll(List.of(more));
        return Program.start(directory.resolve(name + ".out"), directory, command);
    }

    private String errors(String name) {
        return contentOf(directory.resolve(name + ".err").toFile());
    }
}

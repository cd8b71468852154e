package io.millrace.cli.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.dev.DevSettings;
import io.millrace.server.MillraceMain;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.Program;
import io.millrace.testkit.TestPorts;
import io.millrace.testkit.cluster.ProductJvm;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.kinesis.KinesisClient;

/** {@code millrace dev} as a newcomer sees it. */
class DevCommandIT {

    private static final Path JVM_OPTIONS =
            Path.of("../../tools/support/src/main/resources/io/millrace/local/jvm.options");

    @TempDir
    private Path directory;

    @Test
    void saysNothingBeforeItIsReadyAndThenWhatToType() throws Exception {
        BackgroundFailures.watchLogs(directory);
        Path program = launcher();
        int port = TestPorts.row(DevSettings.PORTS);
        List<String> command = List.of(
                program.toString(),
                "dev",
                "--port",
                String.valueOf(port),
                "--kinesis-port",
                String.valueOf(port + 3),
                "--data",
                directory.resolve("data").toString());
        try (Program dev = Program.start(directory.resolve("dev.log"), directory, command)) {
            Await.until("it is ready", () -> dev.output().contains("Ctrl-C stops it"), dev::logTail);
            assertThat(dev.output()).startsWith("Millrace is ready");
            List<String> examples = dev.output()
                    .lines()
                    .dropWhile(line -> !line.equals("Try it:"))
                    .skip(1)
                    .takeWhile(line -> line.startsWith("  "))
                    .toList();
            assertThat(examples).hasSize(3);
            String last = "";
            for (String example : examples) {
                last = typed(example);
            }
            assertThat(last).contains("world");
        }
    }

    @Test
    void keepsTheNumberOfServersOfItsDataAndFollowsTheCallersRegion() throws Exception {
        int port = TestPorts.row(DevSettings.PORTS);
        List<String> command = List.of(
                launcher().toString(),
                "dev",
                "--port=" + port,
                "--kinesis-port=" + (port + 3),
                "--data=" + directory.resolve("data"));
        // This is all that tells a cluster of one server.
        Files.createDirectories(directory.resolve("data/dev-1"));
        List<String> three =
                Stream.concat(command.stream(), Stream.of("--replicas=3")).toList();
        try (Program dev = Program.start(directory.resolve("three.log"), directory, three)) {
            assertThat(dev.exitCode(Await.LIMIT)).isNotZero();
            assertThat(dev.output()).contains("was created with --replicas 1");
        }
        try (Program dev = Program.start(directory.resolve("dev.log"), directory, command);
                KinesisClient kinesis = KinesisClient.builder()
                        .endpointOverride(URI.create("http://127.0.0.1:" + (port + 3)))
                        .region(Region.EU_WEST_1)
                        .credentialsProvider(() -> AwsBasicCredentials.create("any", "any"))
                        .httpClientBuilder(UrlConnectionHttpClient.builder())
                        .build()) {
            Await.until("it is ready", () -> dev.output().contains("Ctrl-C stops it"), dev::logTail);
            assertThat(dev.output()).contains("one server");
            kinesis.createStream(create -> create.streamName("orders").shardCount(1));
            assertThat(kinesis.listStreams().streamSummaries().get(0).streamARN())
                    .contains(":eu-west-1:");
        }
    }

    private String typed(String line) throws IOException, InterruptedException {
        Process shell =
                new ProcessBuilder("sh", "-c", line).redirectErrorStream(true).start();
        String output = new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(shell.waitFor()).as(output).isZero();
        return output;
    }

    /** Says like the real ones how it was called. */
    private Path launcher() throws IOException {
        Path program = Files.writeString(directory.resolve("millrace"), """
                #!/bin/sh
                exec '%s' -Xss512k '@%s' -Dmillrace.program="$0" %s "$@"
                """.formatted(
                String.join("' '", ProductJvm.command()), JVM_OPTIONS.toAbsolutePath(), MillraceMain.class.getName()));

        assertThat(program.toFile().setExecutable(true)).isTrue();
        return program;
    }
}

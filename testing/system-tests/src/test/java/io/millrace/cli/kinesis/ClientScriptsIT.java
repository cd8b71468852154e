package io.millrace.cli.kinesis;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.NewAccessKey;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.services.firehose.FirehoseClient;
import software.amazon.awssdk.services.firehose.model.CompressionFormat;
import software.amazon.awssdk.services.firehose.model.PutRecordBatchResponse;
import software.amazon.awssdk.services.firehose.model.Record;

/**
 * Real clients, all at the same time: the AWS CLI and the AWS SDK for JavaScript as scripts, and Firehose's client for Java. The servers
 * ask everybody for a key.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.CONCURRENT)
@Needs({Tool.AWS_CLI, Tool.NODE})
class ClientScriptsIT {

    private static final Path SCRIPTS = Path.of("../..", "endpoints/gateway", "src", "it", "clients");
    private static final int TIMEOUT_MINUTES = 20;

    private TestCluster cluster;
    private Path delivered;
    private NewAccessKey mighty;
    private NewAccessKey powerless;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        cluster = TestCluster.builder(directory)
                .setting("limits.profile", "aws-2026")
                .setting("gateway.authentication", "required")
                .start();
        delivered = directory.resolve("delivered");
        mighty = cluster.key("mighty", "Administrator");
        powerless = cluster.key("powerless");
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** The script starts the AWS CLI about 40 times. ManualIT runs the manual's calls of it. */
    @Test
    @Tag("long")
    void awsCli(@TempDir Path directory) throws Exception {
        run("aws-cli.sh", directory);
    }

    @Test
    void javaScript(@TempDir Path directory) throws Exception {
        run("node.sh", directory);
    }

    private void run(String script, Path directory) throws Exception {
        File output = directory.resolve("output").toFile();
        ProcessBuilder command = new ProcessBuilder(
                        "bash",
                        SCRIPTS.resolve(script).toString(),
                        cluster.gateway(0).toString())
                .redirectErrorStream(true)
                .redirectOutput(output);
        command.environment()
                .putAll(Map.of(
                        "AWS_ACCESS_KEY_ID", mighty.key().id(),
                        "AWS_SECRET_ACCESS_KEY", mighty.secret(),
                        "POWERLESS_KEY", powerless.key().id() + ":" + powerless.secret(),
                        "DELIVERED", delivered.toString()));
        Process process = command.start();
        boolean ended = process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES);
        process.descendants().forEach(ProcessHandle::destroyForcibly);
        process.destroyForcibly();
        assertThat(ended).as(Files.readString(output.toPath())).isTrue();
        assertThat(process.exitValue()).as(Files.readString(output.toPath())).isZero();
    }

    /** More than a shard takes at a time, so that records come to several shards, and objects end by size too. */
    @Test
    void firehoseOfJavaDeliversEachRecordOnce() throws Exception {
        List<String> lines = IntStream.range(0, 4_000)
                .mapToObj(i -> i + " ".repeat(1_000) + "end")
                .toList();
        try (FirehoseClient firehose =
                KinesisConnections.firehose(cluster.gateway(0), mighty.key().id(), mighty.secret())) {
            firehose.createDeliveryStream(r -> r.deliveryStreamName("java")
                    .extendedS3DestinationConfiguration(s3 -> s3.roleARN("arn:aws:iam::000000000000:role/any")
                            .bucketARN("arn:aws:s3:::java-bucket")
                            .bufferingHints(hints -> hints.sizeInMBs(1).intervalInSeconds(1))
                            .compressionFormat(CompressionFormat.GZIP)));
            for (int i = 0; i < lines.size(); i += 500) {
                put(firehose, lines.subList(i, i + 500));
            }
            Path bucket = delivered.resolve("java-bucket");
            Await.until("all are delivered", () -> read(bucket).size() >= lines.size());
            assertThat(read(bucket)).containsExactlyInAnyOrderElementsOf(lines);
            firehose.deleteDeliveryStream(r -> r.deliveryStreamName("java"));
        }
    }

    /** As producers do it: what was refused is put again. */
    private static void put(FirehoseClient firehose, List<String> lines) {
        List<String> left = lines;
        while (!left.isEmpty()) {
            List<String> sent = left;
            PutRecordBatchResponse answer = firehose.putRecordBatch(r -> r.deliveryStreamName("java")
                    .records(sent.stream()
                            .map(line -> Record.builder()
                                    .data(SdkBytes.fromUtf8String(line + "\n"))
                                    .build())
                            .toList()));
            left = IntStream.range(0, sent.size())
                    .filter(i -> answer.requestResponses().get(i).errorCode() != null)
                    .mapToObj(sent::get)
                    .toList();
        }
    }

    /** While objects come: what is not yet one may go at any time. */
    private static List<String> read(Path bucket) {
        List<String> lines = new ArrayList<>();
        try {
            Files.walkFileTree(bucket, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                    if (file.toString().endsWith(".gz")) {
                        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
                            lines.addAll(new String(in.readAllBytes(), StandardCharsets.UTF_8)
                                    .lines()
                                    .toList());
                        }
                    }
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path gone, IOException e) {
                    return FileVisitResult.CONTINUE;
                }
            });
            return lines;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

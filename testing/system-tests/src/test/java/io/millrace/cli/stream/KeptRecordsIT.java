package io.millrace.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.client.MillraceClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What keeps records beyond the limits of their stream. */
class KeptRecordsIT {
    private static final Map<String, String> BRIEF = Map.of("retention.ms", "1000");

    private static TestCluster cluster;
    private static MillraceClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        cluster = TestCluster.builder(directory)
                .defaultRetentionGrace()
                .setting("retention.interval", "200ms")
                .start();
        client = cluster.client();
        create("witness", BRIEF);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void aMistakenRetentionCanBeUndoneOrAppliedAtOnce() {
        create("typo", Map.of("retention.ms", "-1"));
        put("typo", 25);
        put("typo", 25);

        assertThat(millrace("topic", "configure", "typo", "-c", "retention.ms=1000", "-c", "retention.bytes=1"))
                .contains("The new limits delete records from ");
        awaitExpiry();
        assertThat(millrace("stream", "describe", "typo")).contains("millrace stream retention typo --now");
        assertThat(millrace("cluster", "status")).contains("The new limits of stream typo");
        client.topics().configure("typo", Map.of("retention.ms", "-1"), List.of("retention.bytes"));
        assertThat(cluster.streams().texts("typo")).hasSize(50);
        assertThat(client.admin().describeRetention("typo").graceEnd()).isEmpty();

        client.topics().configure("typo", BRIEF, List.of());
        assertThat(millrace("stream", "retention", "typo", "--now"))
                .startsWith("0")
                .doesNotContain("new limits");
        awaitEmpty("typo");
    }

    private static void create(String topic, Map<String, String> configs) {
        client.topics().create(topic, 1, configs);
        client.admin().awaitActive(topic, Await.LIMIT);
    }

    private static void put(String stream, int count) {
        cluster.streams()
                .put(
                        stream,
                        "key",
                        IntStream.range(0, count)
                                .mapToObj(i -> "{\"n\":" + i + "}")
                                .toArray(String[]::new));
    }

    /** Returns when a whole run has looked at the records so far, after they became older than a second. */
    private static void awaitExpiry() {
        for (int run = 0; run < 2; run++) {
            put("witness", 1);
            awaitEmpty("witness");
        }
    }

    private static void awaitEmpty(String stream) {
        Await.until(stream + " is empty", () -> cluster.streams().texts(stream).isEmpty());
    }

    private static String millrace(String... arguments) {
        return Commands.millrace(cluster, arguments);
    }
}

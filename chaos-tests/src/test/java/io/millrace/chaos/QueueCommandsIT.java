package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.cli.Commands;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueMessage;
import io.millrace.client.ReceiveOptions;
import io.millrace.proto.internal.v1.DigestShardsResponse;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code millrace queue} against one server, and queues in its backup. */
class QueueCommandsIT {

    private static final Duration PAUSE = Duration.ofMillis(100);

    @TempDir
    Path directory;

    @Test
    void queuesAreManagedAndSurviveARestore() throws IOException {
        Path backups = directory.resolve("backups");
        String handle;
        try (SmallCluster cluster = new SmallCluster(directory.resolve("first"), 1, "1h")) {
            cluster.servers().start();
            cluster.createStream();
            spaceIsFreed(cluster);
            standaloneQueues(cluster);
            handle = aQueueOverAStream(cluster);
            assertThat(Commands.run("cluster", "backup", "--config", cluster.settings(), "--to", backups.toString()))
                    .startsWith("0: ")
                    .as("the backup's number is the version of the metadata")
                    .containsPattern("Z\\.\\d{2,}-");
        }

        try (SmallCluster cluster = new SmallCluster(directory.resolve("second"), 1, "1h")) {
            assertThat(Commands.run("cluster", "restore", "--config", cluster.settings(), "--from", backups.toString()))
                    .startsWith("0: ");
            cluster.servers().start();

            assertThat(queue(cluster, "list"))
                    .containsPattern("billing +stream orders, ordered +1 +1 +0 +1 ")
                    .containsPattern("jobs.fifo +standalone, ordered +2 +0 +0 +0 ");
            assertThat(queue(cluster, "send", "jobs.fifo", "again", "--group", "g", "--deduplication-id", "job"))
                    .contains("1 duplicate ignored");
            assertThat(queue(cluster, "ack", "billing", handle)).contains("1 message deleted");
            assertThat(queue(cluster, "redrive", "billing")).contains("1 dead letter restored");
            assertThat(queue(cluster, "receive", "billing", "--delete")).containsPattern("(?s)third.*first");
            assertThat(queue(cluster, "purge", "jobs.fifo")).contains("is purged");
            assertThat(queue(cluster, "receive", "jobs.fifo")).contains("no message is available");
            assertThat(queue(cluster, "delete", "billing")).contains("is deleted");
            assertThat(queue(cluster, "describe", "billing")).startsWith("1: ");
            BackgroundFailures.assertNone();
        }
    }

    /** The rows of a group's queues are part of the hash of its first shard. */
    private static void spaceIsFreed(SmallCluster cluster) {
        ByteString withoutQueues = cluster.digest(0);
        queue(cluster, "create", "brief");
        queue(cluster, "send", "brief", "done");
        queue(cluster, "send", "brief", "waiting");
        queue(cluster, "receive", "brief", "-n", "1", "--delete");
        assertThat(cluster.digest(0)).isNotEqualTo(withoutQueues);
        Await.until(
                "the deleted message is trimmed",
                Await.LIMIT,
                PAUSE,
                () -> digestsMatch(cluster, digests -> digests.getShards(1).getFirstOffset() == 1),
                () -> "");
        assertThat(queue(cluster, "receive", "brief")).contains("waiting");

        queue(cluster, "delete", "brief");
        Await.until(
                "the rows are deleted",
                Await.LIMIT,
                PAUSE,
                () -> digestsMatch(
                        cluster, digests -> digests.getShards(0).getSha256().equals(withoutQueues)),
                () -> "");
    }

    /** The call fails if a shard is trimmed or deleted while it is hashed, which is what the callers wait for. */
    private static boolean digestsMatch(SmallCluster cluster, Predicate<DigestShardsResponse> condition) {
        try {
            return condition.test(cluster.at(0, probe -> probe.digests(1, List.of(), 0)));
        } catch (StatusRuntimeException e) {
            Status.Code code = e.getStatus().getCode();
            if (code == Status.Code.NOT_FOUND || code == Status.Code.UNAVAILABLE) {
                return false;
            }
            throw e;
        }
    }

    private static void standaloneQueues(SmallCluster cluster) {
        queue(cluster, "create", "failed");
        assertThat(queue(cluster, "create", "mail", "--max-receives", "1", "--dead-letter-queue", "failed"))
                .contains("is created");
        assertThat(queue(cluster, "update", "mail", "--visibility-timeout", "0s", "--retention", "1h"))
                .contains("is updated");
        assertThat(queue(cluster, "send", "mail", "a\u001b[2Jb", "", "--attribute", "to=ada"))
                .startsWith("1: ")
                .contains("message 2: The message body is empty", "1 message sent, 1 rejected");
        assertThat(queue(cluster, "receive", "mail")).contains("a·[2Jb");
        assertThat(queue(cluster, "receive", "mail")).contains("no message is available");
        assertThat(queue(cluster, "receive", "failed", "--peek", "-o", "json"))
                .contains("\"ada\"")
                .containsPattern("deadLetterSource\" ?: \"mail\"");
        assertThat(queue(cluster, "redrive", "mail")).contains("move to queue failed");
        assertThat(queue(cluster, "redrive", "failed")).contains("1 of 1 message moved; the task is COMPLETED");
        assertThat(queue(cluster, "describe", "mail"))
                .containsPattern("available +1")
                .containsPattern("dead-letter queue +failed");
        queue(cluster, "create", "spare");
        assertThat(queue(cluster, "redrive", "spare")).contains("name their destination with --to");
        queue(cluster, "create", "source", "--max-receives", "1", "--dead-letter-queue", "spare");
        assertThat(queue(cluster, "delete", "spare")).contains("is the dead-letter queue of source", "is deleted");
        queue(cluster, "delete", "source");

        queue(cluster, "create", "jobs.fifo", "--ordered");
        assertThat(queue(cluster, "send", "jobs.fifo", "x")).contains("needs a group ID");
        assertThat(queue(cluster, "send", "jobs.fifo", "one", "two", "--group", "g", "--deduplication-id", "job"))
                .contains("2 messages sent");
    }

    /** Leaves a dead letter, a message in flight and one behind it. Returns the handle of the one in flight. */
    private static String aQueueOverAStream(SmallCluster cluster) {
        assertThat(queue(cluster, "create", "billing", "--from", "oldest")).contains("--from needs --stream");
        queue(
                cluster,
                "create",
                "billing",
                "--stream",
                "orders",
                "--from",
                "oldest",
                "--ordered",
                "--max-receives",
                "1");
        assertThat(queue(cluster, "send", "billing", "x")).contains("Put records into that stream");
        try (MillraceClient client = cluster.client()) {
            Stream.of("first", "second", "third")
                    .forEach(data -> client.put("orders", "key", data.getBytes(StandardCharsets.UTF_8)));
            assertThat(queue(cluster, "receive", "billing", "-n", "1", "--visibility-timeout", "0s"))
                    .contains("first");
            QueueMessage second = client.queues()
                    .receive("billing", ReceiveOptions.upTo(1).withVisibilityTimeout(Duration.ofHours(1)))
                    .get(0);
            assertThat(second.text()).isEqualTo("second");
            return second.receiptHandle();
        }
    }

    private static String queue(SmallCluster cluster, String... arguments) {
        return Commands.run(Stream.of(
                        List.of("queue"),
                        List.of(arguments),
                        List.of("--endpoint", cluster.servers().endpoints().get(0)))
                .flatMap(List::stream)
                .toArray(String[]::new));
    }
}

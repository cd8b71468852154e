package io.millrace.cli.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.CommandLineHarness;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.client.StartPosition;
import io.millrace.common.record.SequenceNumber;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class GroupCommandsTest {

    private static final String OURS = new SequenceNumber(1_700_000_000, 1, 41).toString();

    /** As Amazon writes them: the record's second is in it. */
    private static final String AMAZONS = new BigInteger(
                    "2" + "06553f100" + "1" + "0000000000000029" + "00" + "06553f100" + "00000001" + "2", 16)
            .toString();

    private final CommandLineHarness cli = new CommandLineHarness();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void marksKafkaGroups() {
        cli.cluster.groups.kafkaProtocol = Optional.of("classic");
        assertThat(cli.run("group", "list")).isZero();
        assertThat(cli.outLines())
                .containsExactly(
                        "GROUP    STATE      WORKERS  HELD  UNHELD  STREAMS  KIND",
                        "billing  BALANCING        1     1       1  orders   kafka");
        assertThat(cli.run("group", "describe", "billing")).isZero();
        assertThat(cli.out)
                .startsWith("Kafka group billing, BALANCING")
                .contains("classic protocol")
                .containsPattern("orders +0 +4712 +5912 +1,200 ")
                .containsPattern("orders +1 +none +\\? +\\? +\\? +never")
                .doesNotContain("shardId");
        assertThat(cli.run("group", "describe", "billing", "-o", "json")).isZero();
        assertThat(cli.out).contains("kafkaProtocol", "\"offset\" : 4712", "\"leases\"");
    }

    @Test
    void listsGroups() {
        assertThat(cli.run("group", "list")).isZero();
        assertThat(cli.outLines())
                .containsExactly(
                        "GROUP    STATE      WORKERS  HELD  UNHELD  STREAMS",
                        "billing  BALANCING        1     1       1  orders");
        assertThat(cli.run("group", "list", "-o", "json")).isZero();
        assertThat(cli.out).contains("\"name\"", "\"billing\"", "\"unheldLeases\"");
        cli.cluster.groups.exists = false;
        assertThat(cli.run("group", "list")).isZero();
        assertThat(cli.err).contains("is created when its first worker starts");
    }

    @Test
    void describesAGroup() {
        assertThat(cli.run("group", "describe", "billing")).isZero();
        assertThat(cli.out)
                .contains(
                        "group billing, BALANCING", "reads orders from TRIM_HORIZON", "w1", "host-1", "4711", "START");
        assertThat(cli.run("group", "describe", "none")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("Consumer group none not found.");
    }

    @Test
    void showsTheLag() {
        assertThat(cli.run("group", "lag", "billing")).isZero();
        assertThat(cli.out).contains("1,200 records behind", "300 records/s processed", "?");
        assertThat(cli.err).contains("no server that knows the end of shardId-000000000001");
        assertThat(cli.run("group", "lag", "billing", "-o", "json")).isZero();
        assertThat(cli.out).contains("\"drainMillis\"", "6000", "\"known\"");
    }

    @Test
    void explains() {
        assertThat(cli.run("group", "explain", "billing")).isZero();
        assertThat(cli.out).contains("HELD", "w1 holds it", "NO_WORKER", "the group has no workers");
        assertThat(cli.run("group", "explain", "billing", "--unheld")).isZero();
        assertThat(cli.out).contains("NO_WORKER").doesNotContain("HELD ");
    }

    @Test
    void resetsAStoppedGroup() {
        assertThat(cli.run("group", "reset", "billing", "--to", "2026-05-17T10:05:00Z"))
                .isZero();
        assertThat(cli.cluster.groups.resetTo)
                .containsEntry("orders", StartPosition.at(Instant.parse("2026-05-17T10:05:00Z")));
        assertThat(cli.out).contains("2 checkpoints forgotten");
        assertThat(cli.run("group", "reset", "billing", "--to", "LATEST", "--stream", "other"))
                .isZero();
        assertThat(cli.cluster.groups.resetTo).containsOnlyKeys("other");
        assertThat(cli.run("group", "reset", "billing")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("--to");
        cli.cluster.groups.running = true;
        assertThat(cli.run("group", "reset", "billing", "--to", "LATEST")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.err).contains("stop them first");
    }

    @Test
    void aResetWithConflictingOptionsChangesNothing() {
        assertThat(cli.run("group", "reset", "billing", "--to", "earliest", "--by", "timestamp"))
                .isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("group", "reset", "billing", "--to", "earliest", "--to-file", "-"))
                .isEqualTo(ExitCode.USAGE);
        assertThat(cli.cluster.groups.resetTo).isEmpty();
    }

    @Test
    void importsWhatAwsPrintsOfALeaseTable() throws IOException {
        Path file = directory.resolve("billing.json");
        Files.writeString(
                file,
                "{ \"Items\": [" + item("shardId-000000000000", "TRIM_HORIZON") + ",\n"
                        + item("shardId-000000000001", OURS)
                        + ", {\"leaseKey\":{\"S\":\"Leader\"},\"entityType\":{\"S\":\"LEADER\"}}], \"Count\": 3 }");
        assertThat(cli.run("group", "import", file.toString())).isZero();
        assertThat(cli.out).contains("1 item of application 'billing' imported; 1 already existed");
        assertThat(cli.cluster.groups.imported.get("billing"))
                .extracting(item -> item.get("leaseKey"))
                .containsExactly("shardId-000000000000", "shardId-000000000001");
        assertThat(cli.cluster.groups.imported.get("billing").get(1))
                .containsEntry("leaseCounter", new BigDecimal("12"))
                .containsEntry("childShardIds", Set.of("a", "b"))
                .containsEntry("checkpoint", OURS)
                .doesNotContainKey("leaseOwner");
    }

    @Test
    void importsWhatDynamoDbExportsToS3() throws IOException {
        Path file = directory.resolve("part-1.json.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            String lines = "{\"Item\":" + item("shardId-000000000000", "LATEST") + "}\n{\"Item\":"
                    + item("shardId-000000000001", "SHARD_END") + "}\n";
            out.write(lines.getBytes(StandardCharsets.UTF_8));
        }
        assertThat(cli.run("group", "import", file.toString(), "--name", "billing"))
                .isZero();
        assertThat(cli.cluster.groups.imported.get("billing")).hasSize(2);
    }

    @Test
    void importsNothingThatMeansNothingHere() throws IOException {
        Path file = directory.resolve("billing.json");
        Files.writeString(file, "{\"Items\":[" + item("shardId-000000000000", AMAZONS) + "]}");
        assertThat(cli.run("group", "import", file.toString())).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err)
                .contains("1 checkpoint in it refers to a position in a stream of another service, the oldest at"
                        + " 2023-11-14T22:13:20Z");
        Files.writeString(file, "{\"Items\":[{\"id\":{\"S\":\"x\"}}]}");
        assertThat(cli.run("group", "import", file.toString())).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("an item has no leaseKey");
        Files.writeString(file, "id,owner");
        assertThat(cli.run("group", "import", file.toString())).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("it is not JSON (line 1)");
        assertThat(cli.cluster.groups.imported).isEmpty();
    }

    private static String item(String key, String checkpoint) {
        return "{\"leaseKey\":{\"S\":\"" + key + "\"},\"checkpoint\":{\"S\":\"" + checkpoint
                + "\"},\"leaseOwner\":{\"S\":\"gone\"},\"leaseCounter\":{\"N\":\"12\"},\"childShardIds\":{\"SS\":[\"a\",\"b\"]}}";
    }

    @Test
    void deletesAStoppedGroup() {
        assertThat(cli.run("group", "delete", "billing")).isZero();
        assertThat(cli.out).contains("'billing' is deleted");
        assertThat(cli.run("group", "delete", "billing")).isEqualTo(ExitCode.REFUSED);
    }
}

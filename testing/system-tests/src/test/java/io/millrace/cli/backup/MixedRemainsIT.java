package io.millrace.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.Commands;
import io.millrace.common.file.FileTree;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Recovers a server with queues from combinations of its directory, its tier and an earlier backup. */
@Tag("long")
class MixedRemainsIT {
    @TempDir
    Path directory;

    @Test
    void queuesAndStreamsContinueFromTheLatestSource() throws IOException {
        Files.createDirectory(directory.resolve("tier"));
        String base = "--base=" + directory.resolve("base");
        Path data;
        try (TestCluster lost = prepare("lost")) {
            data = lost.config(0).data().dir();
            lost.start();
            lost.streams().create("orders");
            ask(lost, "queue create mail");
            ask(lost, "queue create billing --stream orders --from oldest");
            ask(lost, "queue send mail early");
            lost.streams().put("orders", "key", "early");
            run("backup", "lost", "--to=" + directory.resolve("base"));
            assertThat(receive(lost, "mail")).contains("early");
            assertThat(receive(lost, "billing")).contains("early");
            ask(lost, "queue send mail later");
            ask(lost, "queue create recent");
            ask(lost, "queue send recent later");
            long early = awaitTiered(lost, 0);
            lost.streams().put("orders", "key", "later");
            awaitTiered(lost, early);
        }

        String survivor = "--from-data-dir=" + data;
        run("backup", "lost", survivor, base, "--from-tier", "--to=" + directory.resolve("all-backup"));
        run("backup", "lost", base, "--from-tier", "--to=" + directory.resolve("bucket-backup"));
        run("backup", "lost", survivor, base, "--to=" + directory.resolve("disks-backup"));
        run("backup", "lost", survivor, "--from-tier", "--to=" + directory.resolve("baseless-backup"));
        FileTree.delete(data.resolve("metadata"));
        assertThat(attempt("backup", "lost", survivor, base, "--from-tier", "--to=" + directory.resolve("partial")))
                .startsWith("1: ")
                .contains("queue with the UID");
        check("disks", "later");
        check("baseless", "later");
        check("all", "later");
        check("bucket", "early");
    }

    /** Returns the tiered bytes of the stream, once they exceed a number. A report may be older than the last write. */
    private static long awaitTiered(TestCluster cluster, long above) {
        AtomicLong tiered = new AtomicLong();
        Await.until(
                "the records have left the disk",
                Duration.ofMinutes(3),
                () -> {
                    cluster.client().operations().tier().streams().stream()
                            .filter(it -> it.name().equals("orders") && it.localBytes() == 0)
                            .forEach(it -> tiered.set(it.tieredBytes()));
                    return tiered.get() > above;
                },
                () -> cluster.client().operations().tier().toString());
        return tiered.get();
    }

    private void check(String name, String firstMessage) throws IOException {
        try (TestCluster restored = prepare(name)) {
            run("restore", name, "--from=" + directory.resolve(name + "-backup"));
            restored.start();
            restored.streams().put("orders", "key", "fresh");
            assertThat(restored.streams().texts("orders")).containsExactly("early", "later", "fresh");
            assertThat(receive(restored, "mail")).contains(firstMessage);
            ask(restored, "queue send mail fresh");
            assertThat(receive(restored, "mail")).contains("fresh");
            StringBuilder billed = new StringBuilder();
            Await.until(
                    "the queue has passed the gap",
                    () -> billed.append(receive(restored, "billing")).indexOf("fresh") >= 0);
            assertThat(billed).contains(firstMessage, "later");
            assertThat(billed.indexOf("early") >= 0).isEqualTo(firstMessage.equals("early"));
        }
    }

    private TestCluster prepare(String name) throws IOException {
        Path tier = directory.resolve("tier");
        TestCluster cluster = TestCluster.builder(directory.resolve(name))
                .setting("tier.place", tier.toString())
                .setting("tier.local-retention", "1s")
                .setting("retention.interval", "500ms")
                .prepare();
        Files.writeString(
                directory.resolve(name + ".yaml"),
                "{node: {id: dev-1}, data: {shared-disk: true, dir: %s}, tier: {place: %s}, cluster: {name: dev, replication-factor: 1, controllers: [%s]}}"
                        .formatted(
                                cluster.config(0).data().dir(),
                                tier,
                                cluster.config(0).cluster().controllers().get(0)));
        return cluster;
    }

    private static String receive(TestCluster cluster, String queue) {
        return ask(cluster, "queue receive " + queue + " --delete --wait 20s");
    }

    private static String ask(TestCluster cluster, String command) {
        String output = Commands.millrace(cluster, command.split(" "));
        assertThat(output).startsWith("0: ");
        return output;
    }

    private void run(String command, String server, String... options) {
        assertThat(attempt(command, server, options)).startsWith("0: ");
    }

    private String attempt(String command, String server, String... options) {
        String[] arguments = Stream.concat(
                        Stream.of("cluster", command, "--config=" + directory.resolve(server + ".yaml")),
                        Stream.of(options))
                .toArray(String[]::new);
        return Commands.run(arguments);
    }
}

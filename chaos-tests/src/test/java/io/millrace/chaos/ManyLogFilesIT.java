package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalServer;
import io.millrace.raft.log.RestoredGroups;
import io.millrace.testkit.Await;
import io.millrace.testkit.cluster.Http;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Real servers whose stores have many final log files start, idle, and fill an empty disk under writers. The figures are logged. */
@EnabledOnOs(OS.LINUX)
class ManyLogFilesIT {
    private static final Logger LOG = LoggerFactory.getLogger(ManyLogFilesIT.class);
    private static final GroupId GROUP = new GroupId(1);
    private static final Duration LIMIT = Duration.ofMinutes(30);
    private static final int RECORDS_PER_SECOND = 200;
    private static final long MB = 1_000_000;

    @Test
    void twoThousandFiles() throws Exception {
        run(2_000, Duration.ZERO);
    }

    @Test
    @Tag("long")
    void twoHundredThousandFiles() throws Exception {
        run(200_000, Duration.ofSeconds(30));
    }

    private static void run(int files, Duration idling) throws Exception {
        LocalCluster local = ClusterUnderTest.builder("log-files-" + files)
                .groups(1)
                .readyTimeout(LIMIT)
                .jvmOptions("-XX:TieredStopAtLevel=" + (idling.isZero() ? 1 : 4))
                .setting("raft.flush-interval", "2s")
                .setting("raft.keep-log", "1MiB")
                .setting("raft.catch-up-log", "1MiB")
                .setting("raft.segment-size", "1MiB")
                .start();
        try (ClusterUnderTest cluster = ClusterUnderTest.of(local)) {
            cluster.createStream("history", 8);
            cluster.awaitHealthy();
            long emptyHeap = heap(cluster.server(0));
            local.servers().forEach(LocalServer::stop);
            forge(local.servers(), files);

            long began = System.nanoTime();
            local.servers().forEach(LocalServer::launch);
            local.servers().forEach(LocalServer::awaitReady);
            LOG.warn("{} files: ready after {} and {} of CPU", files, since(began), cpu(cluster.server(0)));
            cluster.createStream("orders", 8);
            if (!idling.isZero()) {
                awaitIdle(cluster.server(0), idling);
            }
            LOG.warn("The heap has grown from {} to {} bytes", emptyHeap, heap(cluster.server(0)));

            replaceDisk(cluster, files);
        }
    }

    private static void forge(List<LocalServer> servers, int files) throws Exception {
        Path first = store(servers.get(0));
        long index = ForgedStore.addLogFiles(first, GROUP, files);
        for (LocalServer server : servers) {
            if (!store(server).equals(first)) {
                FileTree.delete(store(server));
                ForgedStore.copy(first, store(server));
            }
            Path raft = server.dataDir().resolve("raft");
            try (DirectoryStream<Path> logs = Files.newDirectoryStream(raft.resolve("log"), "*00000001")) {
                for (Path log : logs) {
                    FileTree.delete(log);
                }
            }
            new RestoredGroups(raft).add(GROUP, index);
        }
    }

    /** A start examines all files once in the background, so the first periods may be busy. */
    private static void awaitIdle(LocalServer server, Duration period) {
        Await.until(
                "a period takes less than a tenth of a core",
                period.multipliedBy(8),
                () -> isIdleFor(server, period),
                server::logTail);
    }

    private static boolean isIdleFor(LocalServer server, Duration period) {
        long began = System.nanoTime();
        Duration before = cpu(server);
        Await.until(
                "the period ends", period.multipliedBy(2), () -> since(began).compareTo(period) >= 0, () -> "");
        Duration used = cpu(server).minus(before);
        LOG.warn("Idle: {} of CPU in {}, with {} bytes unpacked", used, period, metric(server, "store_unpacked_bytes"));
        return used.compareTo(period.dividedBy(10)) < 0 && metric(server, "store_unpacked_bytes") < MB;
    }

    private static void replaceDisk(ClusterUnderTest cluster, int files) throws IOException {
        int leader = cluster.leaderOf("orders", "shardId-000000000000");
        LocalServer sender = cluster.server(leader);
        int lost = leader == 2 ? 1 : 2;
        LocalServer receiver = cluster.server(lost);
        receiver.kill();
        LocalCluster.deleteTree(receiver.dataDir());
        NumberedWriter writer =
                new NumberedWriter(cluster.client().producer("orders"), new Payload(1024), 1_000).start(0);
        long heapBefore = heap(sender);
        Duration cpuBefore = cpu(sender);
        List<Long> heaps = new ArrayList<>();
        List<Long> logs = new ArrayList<>();
        long began = System.nanoTime();
        AtomicLong allowed = new AtomicLong();
        receiver.launch();
        Await.until(
                "the copy is installed",
                LIMIT,
                () -> {
                    long due = since(began).toSeconds() * RECORDS_PER_SECOND;
                    writer.allow((int) (due - allowed.getAndSet(due)));
                    if (since(began).toSeconds() / 20 > heaps.size()) {
                        heaps.add(heap(sender) / MB);
                        logs.add(metric(sender, "raft_log_bytes") / MB);
                        LOG.warn("The sender has {} MB of heap and {} MB of log", heaps, logs);
                        assertThat(store(sender).resolve("checkpoints").toFile().list())
                                .satisfiesAnyOf(
                                        names -> assertThat(names).isNull(),
                                        names -> assertThat(names).hasSizeLessThan(2));
                    }
                    return receiver.logTail().contains("group-1: installed a checkpoint");
                },
                cluster::logs);
        LOG.warn(
                "The copy took {}, and {} of CPU on the sender and {} on the receiver",
                since(began),
                cpu(sender).minus(cpuBefore),
                cpu(receiver));
        writer.allow(1_000);
        receiver.awaitReady();
        writer.finish();

        assertThat(writer.refused()).isEmpty();
        assertThat(heaps).allMatch(heap -> heap * MB < heapBefore + 50 * MB + 300L * files);
        assertThat(Files.readAllLines(receiver.logFile()))
                .filteredOn(line -> line.contains("group-1: installed a checkpoint"))
                .hasSize(1);
        assertThat(store(receiver).resolve("db/entries").toFile().list()).hasSizeGreaterThanOrEqualTo(files);
        cluster.awaitEqualReplicas("orders");
        cluster.awaitEqualReplicas("history");
        new StreamCheck(writer).ownReplicas("orders", cluster.probe(lost)).everythingAcknowledgedIsThere();
    }

    private static Path store(LocalServer server) {
        return server.dataDir().resolve("groups/" + GROUP);
    }

    private static Duration since(long nanos) {
        return Duration.ofNanos(System.nanoTime() - nanos);
    }

    private static Duration cpu(LocalServer server) {
        return ProcessHandle.of(server.pid())
                .orElseThrow()
                .info()
                .totalCpuDuration()
                .orElseThrow();
    }

    private static long metric(LocalServer server, String name) {
        return Http.get(server.adminUrl() + "/metrics")
                .lines()
                .filter(line -> line.startsWith("millrace_" + name + "{") && line.matches(".*group=\"(group-)?1\".*"))
                .mapToLong(line -> (long) Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the size of the objects that survive a full collection. */
    private static long heap(LocalServer server) {
        String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
        try {
            Process histogram = new ProcessBuilder(jcmd, Long.toString(server.pid()), "GC.class_histogram").start();
            String text = new String(histogram.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            return Long.parseLong(text.substring(text.lastIndexOf(' ') + 1));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}

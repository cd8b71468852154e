package io.millrace.cli;

import io.millrace.client.AdminClient;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.TestHandlers;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** A search, Live and an export in a browser, while three servers lose a leader and then their majority. See failover.mjs. */
@Needs({Tool.NODE, Tool.CHROMIUM})
class ConsoleFailoverIT {

    private static final String STREAM = "orders";
    private static final List<String> SERVERS = List.of("dev-1", "dev-2", "dev-3");

    private final AtomicInteger lost = new AtomicInteger();
    private final AtomicInteger written = new AtomicInteger();

    @TestFactory
    List<DynamicTest> pagesRecoverAndClaimNothingFalse(@TempDir Path directory) throws IOException {
        try (TestCluster cluster = TestCluster.builder(directory)
                        .servers(3)
                        .failover()
                        .unlimited()
                        .start();
                TestHandlers handlers = new TestHandlers()) {
            cluster.streams().create(STREAM, 6);
            write(cluster.client(), "record", 2500);
            Map<String, Runnable> actions = Map.of(
                    "write", () -> write(cluster.client(), "live", 10),
                    "loseLeaders", () -> loseLeaders(cluster),
                    "loseMajority", () -> cluster.stop(3 - lost.get()),
                    "recover", () -> cluster.restart(lost.get()));
            return BrowserScript.checks("failover", BrowserScript.task(cluster.consoleUrl(), handlers, actions));
        }
    }

    /** Takes away the leader of a shard, and then that of the controllers. One server stays down, but not the first, which has the console. */
    private void loseLeaders(TestCluster cluster) {
        AdminClient admin = cluster.client().admin();
        Supplier<Optional<String>> ofShard =
                () -> admin.listShards(STREAM).getFirst().leaderNode();
        Supplier<Optional<String>> ofControllers = () -> admin.clusterStatus().controllerLeader();
        cluster.restart(depose(cluster, ofShard));
        cluster.awaitReady();
        lost.set(depose(cluster, ofControllers));
        if (lost.get() == 0) {
            cluster.restart(0);
            cluster.awaitReady();
            lost.set(1);
            cluster.stop(1);
        }
    }

    /** Stops a leader, waits for its successor, and returns the index of the stopped server. */
    private static int depose(TestCluster cluster, Supplier<Optional<String>> leader) {
        AtomicInteger server = new AtomicInteger();
        Await.until("there is a leader", () -> {
            server.set(leader.get().map(SERVERS::indexOf).orElse(-1));
            return server.get() >= 0;
        });
        String former = SERVERS.get(server.get());
        cluster.stop(server.get());
        Await.until(
                former + " has a successor",
                () -> leader.get().filter(now -> !now.equals(former)).isPresent());
        return server.get();
    }

    private void write(MillraceClient client, String text, int count) {
        try (Producer producer = client.producer(STREAM)) {
            IntStream.generate(written::getAndIncrement)
                    .limit(count)
                    .mapToObj(i -> producer.send("key-" + i, (text + " " + i).getBytes(StandardCharsets.UTF_8)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }
}

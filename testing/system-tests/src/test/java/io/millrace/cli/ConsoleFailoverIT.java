package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ShardDescription;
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
import java.util.stream.IntStream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** A search, Live and an export in a browser, while three servers lose a leader and then their majority. See failover.mjs. */
@Needs({Tool.NODE, Tool.CHROMIUM})
class ConsoleFailoverIT {

    private static final String STREAM = "orders";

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
            // Only the first server has a console.
            if (leader(cluster) == 0) {
                cluster.stop(0);
                Await.until("another controller leads", () -> leader(cluster) > 0);
                cluster.restart(0);
                cluster.awaitReady();
            }
            write(cluster.client(), "record", 2500);
            Map<String, Runnable> actions = Map.of(
                    "write", () -> write(cluster.client(), "live", 10),
                    "loseLeader", () -> loseLeader(cluster),
                    "loseMajority", () -> cluster.stop(3 - lost.get()),
                    "recover", () -> cluster.restart(lost.get()));
            return BrowserScript.checks("failover", BrowserScript.task(cluster.consoleUrl(), handlers, actions));
        }
    }

    /** Stops the server that leads both the controllers and a shard. */
    private void loseLeader(TestCluster cluster) {
        lost.set(leader(cluster));
        assertThat(lost.get()).as("the leading controller").isPositive();
        Optional<String> node = Optional.of(id(lost.get()));
        Await.until(
                node + " leads a shard",
                () -> cluster.client().admin().listShards(STREAM).stream()
                        .map(ShardDescription::leaderNode)
                        .anyMatch(node::equals));
        cluster.stop(lost.get());
    }

    /** Returns the index of the leading controller, or -1. */
    private static int leader(TestCluster cluster) {
        Optional<String> leader = cluster.client().admin().clusterStatus().controllerLeader();
        return IntStream.range(0, 3)
                .filter(server -> leader.equals(Optional.of(id(server))))
                .findFirst()
                .orElse(-1);
    }

    private static String id(int server) {
        return "dev-" + (server + 1);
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

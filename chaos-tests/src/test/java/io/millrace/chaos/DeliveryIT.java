package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proto.api.v1.ObjectCompression;
import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The lines of a web log go through a stream into a store that speaks S3, into a directory and to an HTTP endpoint that remembers requests, while shards
 * are split and merged, servers are killed and the store is away: the sorted lines of each place are the sorted lines of the log.
 */
class DeliveryIT {

    private final Steps steps = new Steps();
    /** Lines that are not written yet. */
    private final Queue<List<String>> rounds = new ArrayDeque<>();

    @Test
    void everyLineIsInOneObjectOfEachPlace() {
        try (DeliveryRun run = DeliveryRun.start("delivery", 3)) {
            check(run, run.store()::stop, run.store()::goOn);
        }
    }

    @Test
    @Tag("long")
    @Needs(Tool.NODE)
    void everyLineIsInOneBlobAlthoughAzureFreezes(@TempDir Path directory) throws IOException {
        try (AzureContainer container = new AzureContainer(directory, "logs");
                DeliveryRun run = DeliveryRun.start("delivery-azure", 3, Optional.of(container))) {
            check(run, container::freeze, container::thaw);
        }
    }

    private void check(DeliveryRun run, Runnable storeLeaves, Runnable storeReturns) {
        List<String> lines = DeliveryRun.log();
        run.deliver("to-store", "logs", ObjectCompression.COMPRESSION_GZIP);
        run.deliver("to-files", "files", ObjectCompression.COMPRESSION_NONE);
        run.deliverToEndpoint("to-endpoint");
        steps.done("all deliveries are active");
        run.write(lines.subList(0, 3000));
        Await.until("objects are written", () -> !run.inStore().isEmpty());
        run.split();
        storeLeaves.run();
        run.endpoint().hold();
        run.write(lines.subList(3000, 6000));
        Await.until(
                "the metric shows that the store is away",
                Duration.ofMinutes(4),
                () -> run.metric("millrace_delivery_retries_total") > 0,
                run.cluster()::logs);
        steps.done("a shard was split, the store is away");
        Await.until(
                "the endpoint has records and has not said so",
                () -> run.endpoint().held() > 0);
        run.cluster().server(2).kill();
        run.endpoint().goOn();
        run.merge();
        run.write(lines.subList(6000, 9000));
        storeReturns.run();
        steps.done("a server was killed, two shards were merged, the store is back");
        run.cluster().server(2).start();
        run.write(lines.subList(9000, lines.size()));
        run.awaitEveryLineOnce(Await.LIMIT);
        steps.done("all lines are there");
    }

    /** 200,000 lines through 8 shards. Servers are killed all the time; the store is away for two minutes and refuses for one. */
    @Test
    @Tag("long")
    void everyLineIsInOneObjectAlsoAfterMinutesOfTrouble() {
        List<String> log = DeliveryRun.log();
        IntStream.range(0, 20)
                .forEach(round ->
                        rounds.add(log.stream().map(line -> line + " " + round).toList()));
        try (DeliveryRun run = DeliveryRun.start("delivery-long", 8)) {
            run.deliver("to-store", "logs", ObjectCompression.COMPRESSION_GZIP);
            run.deliver("to-files", "files", ObjectCompression.COMPRESSION_NONE);
            run.deliverToEndpoint("to-endpoint");
            run.split();
            run.merge();
            killServersFor(run, Duration.ofMinutes(1));
            run.store().stop();
            steps.done("the store is away");
            assertThat(killServersFor(run, Duration.ofMinutes(2)))
                    .as("a metric showed it")
                    .isTrue();
            run.store().refuse();
            steps.done("the store refuses");
            killServersFor(run, Duration.ofMinutes(1));
            run.store().stop();
            run.store().goOn();
            steps.done("the store is back");
            rounds.forEach(run::write);
            run.awaitEveryLineOnce(Duration.ofMinutes(6));
            steps.done("all lines are there");
        }
    }

    /** One after the other, each when the one before is back, with lines written meanwhile. True: a metric showed that the store does not answer. */
    private boolean killServersFor(DeliveryRun run, Duration time) {
        boolean shown = false;
        long start = System.nanoTime();
        for (int i = 0; System.nanoTime() - start < time.toNanos(); i++) {
            int server = i % ClusterUnderTest.SERVERS;
            run.cluster().server(server).kill();
            if (!rounds.isEmpty()) {
                run.write(rounds.remove());
            }
            run.cluster().server(server).start();
            run.cluster().awaitLive(server);
            shown |= run.metric("millrace_delivery_retries_total") > 0;
            steps.done("server " + server + " was killed and is back; " + rounds.size() + " rounds of lines are left");
        }
        return shown;
    }
}

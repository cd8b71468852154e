package io.millrace.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.concurrent.Pressures;
import io.millrace.common.limits.Pressure;
import io.millrace.node.fake.ManualEnvironment;
import io.millrace.node.throttle.StreamLanes;
import io.millrace.testkit.Await;
import io.prometheus.client.CollectorRegistry;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServingThreadsTest {

    private final ManualEnvironment env = new ManualEnvironment();
    private final Pressures pressures = new Pressures(env.time());

    @Test
    void searchesThatHangInOneStreamStopNeitherThoseOfAnotherNorReaders() {
        CompletableFuture<String> download = new CompletableFuture<>();
        QueueLimits limits = new QueueLimits(8, 8, 1_000, 8, 8);
        try (ServingThreads threads = new ServingThreads(limits, env.time(), pressures, new CollectorRegistry())) {
            var careless = Stream.generate(() -> threads.searches().supply(StreamLanes.of(1), 1, download::join))
                    .limit(1_000)
                    .toList();

            var search = threads.searches().supply(StreamLanes.of(2), 1, () -> "found");
            var read = CompletableFuture.supplyAsync(() -> "read", threads.readersBehind());

            Await.until("the others are served", () -> search.isDone() && read.isDone());
            assertThat(search).isCompletedWithValue("found");
            assertThat(careless.getLast()).isCompletedExceptionally();
            assertThat(pressures.warnings()).containsExactly(Pressure.SEARCHES.sentences());
        } finally {
            download.complete("late");
        }
    }
}

package io.millrace.testkit.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs the nested classes as JUnit runs any test class, with the options of the build. */
class TestClusterTest {

    @Test
    void theNextClassGetsTheSameClusterEmptied() {
        assertThat(failuresOf(Borrower.class)).isEmpty();
        String endpoint = Borrower.cluster.endpoint();

        assertThat(failuresOf(Borrower.class)).isEmpty();
        assertThat(Borrower.cluster.endpoint()).isEqualTo(endpoint);
    }

    @Test
    void aBrokenServerFailsATestWhoseOwnAssertionsHold() {
        assertThat(failuresOf(BrokenServer.class)).singleElement().asString().contains("A failure in the background");
    }

    @Test
    void aLeakedBufferIsAFailureThatShowsWhereItWasCreated() {
        ByteBufAllocator.DEFAULT.directBuffer().writeByte(1);

        List<String> leaks = new ArrayList<>();
        Await.until("Netty has noticed the leak", () -> {
            System.gc();
            ByteBufAllocator.DEFAULT.directBuffer().release();
            return leaks.addAll(BackgroundFailures.claim(message -> message.contains("LEAK")));
        });

        assertThat(leaks).singleElement().asString().contains("aLeakedBufferIsAFailure");
    }

    private static List<Throwable> failuresOf(Class<?> test) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        LauncherFactory.create()
                .execute(
                        LauncherDiscoveryRequestBuilder.request()
                                .selectors(selectClass(test))
                                .build(),
                        listener);
        assertThat(listener.getSummary().getTestsFoundCount()).isOne();
        return listener.getSummary().getFailures().stream()
                .map(TestExecutionSummary.Failure::getException)
                .toList();
    }

    static class Borrower {
        @SharedCluster
        private static TestCluster cluster;

        @Test
        void leavesThingsBehind() {
            assertThat(cluster.client().admin().listStreams()).isEmpty();
            assertThat(cluster.client().schemas().list()).isEmpty();
            assertThat(cluster.client().access().identities()).isEmpty();
            assertThat(cluster.name("orders")).isEqualTo("Borrower-orders");
            assertThatThrownBy(() -> cluster.stop(0)).hasMessageContaining("must not stop a shared cluster");

            cluster.streams().create("orders", 1, "id integer");
            cluster.key("ann", "Producer");
        }
    }

    static class BrokenServer {
        @Test
        void theOtherServersCarryOn(@TempDir Path directory) throws IOException {
            try (TestCluster cluster = TestCluster.builder(directory)
                    .servers(3)
                    .failover()
                    .unlimited()
                    .setting("raft.segment-size", "1MiB")
                    .start()) {
                cluster.streams().create("orders");
                // Without its directory, the log cannot sync its entries.
                Files.move(cluster.config(2).data().dir().resolve("raft/log"), directory.resolve("lost"));

                Await.until("the third server is broken", () -> {
                    cluster.streams().put("orders", "key", "x".repeat(300_000));
                    List<String> failures = BackgroundFailures.claim(message -> true);
                    failures.forEach(message -> BackgroundFailures.report(message, null));
                    return !failures.isEmpty();
                });
            }
        }
    }
}

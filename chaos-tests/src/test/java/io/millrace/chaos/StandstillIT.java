package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ProducerOptions;
import io.millrace.local.LocalServer;
import io.millrace.testkit.Await;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * All servers stand still in the middle of writes for five minutes, as with {@code docker pause} or a frozen machine, and go on: the same
 * processes serve within 30 seconds. What Ratis does after a pause is in RaftHostIT.
 */
@Tag("long")
class StandstillIT {

    private static final Duration STANDSTILL = Duration.ofMinutes(5);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void serversThatAllStoodStillGoOn() throws Exception {
        try (ClusterUnderTest cluster = ClusterUnderTest.start("standstill")) {
            cluster.createStream("orders", 8);
            // A producer that gives a record up does not know whether a sleeping server has it.
            ProducerOptions patient = ProducerOptions.builder()
                    .timeouts(STANDSTILL.multipliedBy(2), Duration.ofSeconds(6))
                    .build();
            NumberedWriter writer =
                    new NumberedWriter(cluster.client().producer("orders", patient), new Payload(1024), 1_000);
            writer.start();
            awaitMore(writer, cluster);
            Steps steps = new Steps();
            for (int i = 0; i < ClusterUnderTest.SERVERS; i++) {
                cluster.signal(i, "-STOP");
            }
            Thread.sleep(STANDSTILL.toMillis());
            for (int i = 0; i < ClusterUnderTest.SERVERS; i++) {
                cluster.signal(i, "-CONT");
            }
            steps.done("woken");
            awaitMore(writer, cluster);
            steps.done("records are stored again");
            writer.finish();
            cluster.awaitEqualReplicas("orders");
            for (int i = 0; i < ClusterUnderTest.SERVERS; i++) {
                LocalServer server = cluster.server(i);
                assertThat(server.isAlive())
                        .as(server.id() + " runs" + server.logTail())
                        .isTrue();
                new StreamCheck(writer).ownReplicas("orders", cluster.probe(i)).everythingAcknowledgedIsThere();
            }
        }
    }

    private static void awaitMore(NumberedWriter writer, ClusterUnderTest cluster) {
        int before = writer.acknowledgedCount();
        Await.until(
                "more records are stored",
                TIMEOUT,
                () -> writer.acknowledgedCount() >= before + 5_000,
                () -> writer.acknowledgedCount() + " acknowledged" + cluster.logs());
    }
}

package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ClusterDescription;
import io.millrace.client.ShardDescription;
import io.millrace.common.error.MillraceException;
import io.millrace.local.LocalCluster;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Four servers with four cores each lead a group of their own. One is killed under load, and its replicas are rebuilt.
 *
 * <p>Its regular counterpart is {@code PlacementSimTest}.
 */
@Tag("long")
class DeadNodeIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @Test
    void everyServerLeadsAndADeadOneIsReplaced() {
        LocalCluster local = ClusterUnderTest.builder("dead-node")
                .servers(4)
                .jvmOptions("-XX:ActiveProcessorCount=4")
                .setting("cluster.groups-per-three-nodes", "''")
                .setting("cluster.replace-after", "10s")
                .start();
        ScheduledExecutorService pace = Executors.newSingleThreadScheduledExecutor();
        try (ClusterUnderTest cluster = ClusterUnderTest.of(local)) {
            await(
                    cluster,
                    "each server leads a group",
                    status -> status.groups().size() == 4
                            && status.nodes().stream().allMatch(node -> node.leaders() == 1));
            assertThat(cluster.client().admin().clusterStatus().imbalances())
                    .anyMatch(imbalance -> imbalance.endsWith("Add the next node in zone zone-2."));
            cluster.createStream("orders", 8);
            assertThat(cluster.client().admin().listShards("orders").stream()
                            .collect(Collectors.groupingBy(ShardDescription::group, Collectors.counting()))
                            .values())
                    .containsExactly(2L, 2L, 2L, 2L);
            NumberedWriter writer = new NumberedWriter(cluster.client().producer("orders"), new Payload(1024), 1_000);
            writer.start(0);
            var unused = pace.scheduleAtFixedRate(() -> writer.allow(2), 0, 20, TimeUnit.MILLISECONDS);
            await(cluster, "500 records", status -> writer.acknowledgedCount() >= 500);

            local.server(3).kill();
            await(
                    cluster,
                    "server-1 has the replicas of server-4",
                    status -> status.groups().stream()
                            .allMatch(group -> group.replicas().contains("server-1")));
            await(
                    cluster,
                    "the advice to remove server-4",
                    status -> status.imbalances().stream()
                            .anyMatch(imbalance -> imbalance.contains("millrace node remove server-4")));
            AtomicBoolean removed = new AtomicBoolean();
            var erased = cluster.client().erasure().erase("orders", List.of(new byte[] {0}), Set.of(), progress -> {
                if (progress.activity().contains("server-4 does not respond") && removed.compareAndSet(false, true)) {
                    cluster.client().operations().remove("server-4");
                }
            });
            assertThat(removed)
                    .as("an erasure has waited for the disk of server-4, and ended with %s", erased)
                    .isTrue();
            await(cluster, "a healthy cluster", status -> status.problems().isEmpty());

            pace.shutdownNow();
            writer.finish();
            assertThat(writer.refused()).isEmpty();
            new StreamCheck(writer).ownReplicas("orders", cluster.probe(0)).everythingAcknowledgedIsThere();
        } finally {
            pace.shutdownNow();
        }
    }

    private static void await(ClusterUnderTest cluster, String what, Predicate<ClusterDescription> condition) {
        Await.until(
                what,
                TIMEOUT,
                () -> {
                    try {
                        return condition.test(cluster.client().admin().clusterStatus());
                    } catch (MillraceException notNow) {
                        return false;
                    }
                },
                cluster::logs);
    }
}

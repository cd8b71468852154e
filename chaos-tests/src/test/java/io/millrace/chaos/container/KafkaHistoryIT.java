package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.check.StorageEvent;
import io.millrace.chaos.report.Summary;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * The history of {@link KafkaWorkload} on server processes. In each of {@code kafka-history.rounds} rounds, a leader of
 * records and the leading controller are isolated and killed in turn, and then all servers are killed at once.
 *
 * <p>It needs no Docker. Its regular counterparts are {@code TopicAdministrationIT} and {@code JavaClientIT}.
 */
@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "it needs several loopback addresses")
class KafkaHistoryIT {
    private static final int ROUNDS = Integer.getInteger("kafka-history.rounds", 1);

    @Test
    void nothingIsLostDuplicatedOrReordered() {
        try (ProcessCluster cluster = new ProcessCluster("kafka-processes")) {
            cluster.mustCover(StorageEvent.ROLL, StorageEvent.PURGE, StorageEvent.PACK);
            cluster.start(cluster.nodes(), ProcessCluster.THIS_VERSION);

            List<Summary> summaries = cluster.record(Map.of("kafka", KafkaWorkload::new), workloads -> {
                Runnable progress = ((StreamWorkload) workloads.get(0))::awaitProgress;
                progress.run();
                for (int round = 0; round < ROUNDS; round++) {
                    faults(cluster, progress);
                }
            });

            assertThat(summaries)
                    .singleElement()
                    .satisfies(summary ->
                            assertThat(summary.isGood()).as(summary::text).isTrue());
        }
    }

    static void faults(ProcessCluster cluster, Runnable progress) {
        List<Function<ClusterStatusResponse, String>> roles = List.of(
                status -> status.getGroups(status.getGroupsCount() - 1).getLeader(),
                ClusterStatusResponse::getControllerLeader);
        for (Function<ClusterStatusResponse, String> role : roles) {
            ProcessServer isolated = cluster.find(role);
            cluster.fault("isolate " + isolated.id(), () -> cluster.isolated(isolated, progress));
            progress.run();
            ProcessServer killed = cluster.find(role);
            cluster.fault("kill " + killed.id(), () -> {
                killed.kill();
                progress.run();
                cluster.start(List.of(killed), ProcessCluster.THIS_VERSION);
            });
            progress.run();
        }
        cluster.fault("kill all", () -> {
            cluster.nodes().parallelStream().forEach(ProcessServer::kill);
            cluster.start(cluster.nodes(), ProcessCluster.THIS_VERSION);
        });
        progress.run();
    }
}

package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.check.StorageEvent;
import io.millrace.chaos.report.Summary;
import io.millrace.testkit.Seeds;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** The faults of {@link KafkaHistoryIT}, while the partitions of a topic and of a stream that is being resharded move all the time. */
@Tag("long")
@EnabledOnOs(value = OS.LINUX, disabledReason = "it needs several loopback addresses")
class MoveHistoryIT {
    private static final int ROUNDS = Integer.getInteger("move-history.rounds", 1);

    @Test
    void nothingIsLostDuplicatedOrReordered() {
        try (ProcessCluster cluster = new ProcessCluster("move-processes")) {
            cluster.mustCover(StorageEvent.ROLL, StorageEvent.PURGE, StorageEvent.PACK);
            cluster.start(cluster.nodes(), ProcessCluster.THIS_VERSION);
            List<Summary> summaries = cluster.record(
                    Map.of(
                            "kafka",
                                    (on, recorder) ->
                                            new MovingWorkload(new KafkaWorkload(on, recorder), Seeds.shifted(1)),
                            "reshard",
                                    (on, recorder) -> new MovingWorkload(
                                            ProducerWorkload.reshard(on, recorder, Seeds.shifted(2)),
                                            Seeds.shifted(2))),
                    workloads -> {
                        Runnable progress = () -> workloads.forEach(
                                workload -> ((MovingWorkload) workload).inner().awaitProgress());
                        workloads.forEach(Workload::awaitWarmUp);
                        for (int round = 0; round < ROUNDS; round++) {
                            KafkaHistoryIT.faults(cluster, progress);
                        }
                    });
            assertThat(summaries)
                    .hasSize(2)
                    .allSatisfy(summary ->
                            assertThat(summary.isGood()).as(summary::text).isTrue());
        }
    }
}

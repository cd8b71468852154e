package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.chaos.Corruption;
import io.millrace.chaos.FileKind;
import io.millrace.chaos.SlowSyncs;
import io.millrace.chaos.check.StorageEvent;
import io.millrace.chaos.report.Summary;
import io.millrace.testkit.Seeds;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * Histories in which the cluster must serve new clients during each fault. See {@link LastingRun}.
 *
 * <p>The long history inflicts every fault. The regular one has three, which last until new clients have succeeded.
 * The Kafka clients have a request timeout of 6 seconds, because their default is the whole limit for a new client.
 *
 * <p>Each {@link LastingFault} of the long history lasts 70 seconds. Afterward, each kind of file is corrupted on one server
 * while another is behind. {@code -Dlasting.only=REGEX} selects faults and kinds of files, {@code -Dlasting.seconds} sets the
 * length, and {@code -Dlasting.rounds} repeats them.
 */
@EnabledOnOs(value = OS.LINUX, disabledReason = "it needs several loopback addresses")
class LastingFaultsHistoryIT {
    private static final long SEED = Seeds.shifted(1);

    /** Longer than the longest timeout, which is the minute after which a leader that commits nothing gives up. */
    private static final Duration LENGTH = Duration.ofSeconds(Integer.getInteger("lasting.seconds", 70));

    private static final int ROUNDS = Integer.getInteger("lasting.rounds", 1);
    private static final String ONLY = System.getProperty("lasting.only", ".*");

    @Test
    void shortHistory() {
        try (ProcessCluster cluster = new ProcessCluster("lasting-short")) {
            cluster.withoutPast();
            record(cluster, Map.of("idempotent", ProducerWorkload::idempotent), Duration.ZERO, (run, load) -> {
                run.inflict(LastingFault.ONE_LINK);
                run.inflict(LastingFault.NEW_ADDRESS_AND_KILL);
                run.corrupt(cluster.nodes().get(0), FileKind.OPEN, Corruption.PAYLOAD, load::awaitWrites);
            });
        }
    }

    /** Corruption comes last and stays on one server, because it can be found much later, when it would meet the fault of another. */
    @Test
    @Tag("long")
    @Timeout(value = 150, unit = TimeUnit.MINUTES)
    void longHistory() {
        try (ProcessCluster cluster = new ProcessCluster("lasting-long")) {
            cluster.mustCover(StorageEvent.PURGE, StorageEvent.PACK, StorageEvent.INSTALLATION);
            cluster.nodes().forEach(server -> server.configure("MILLRACE_RAFT_CATCH_UP_LOG=1MiB"));
            record(
                    cluster,
                    Map.of("idempotent", ProducerWorkload::idempotent, "kafka", KafkaWorkload::new),
                    LENGTH,
                    (run, load) -> {
                        inRounds(List.of(LastingFault.values())).forEach(run::inflict);
                        ProcessServer victim =
                                cluster.find(status -> status.getGroups(0).getLeader());
                        Random random = new Random(SEED);
                        // Packs replace the retained files within seconds.
                        inRounds(List.copyOf(EnumSet.complementOf(EnumSet.of(FileKind.RETAINED))))
                                .forEach(kind -> run.corrupt(
                                        victim,
                                        kind,
                                        Corruption.values()[random.nextInt(Corruption.values().length)],
                                        () -> Stream.generate(() -> load)
                                                .limit(5)
                                                .forEach(StreamWorkload::awaitWrites)));
                    });
        }
    }

    private static <E extends Enum<E>> Stream<E> inRounds(List<E> faults) {
        return Stream.generate(() -> faults)
                .limit(ROUNDS)
                .flatMap(List::stream)
                .filter(fault -> fault.name().matches(ONLY));
    }

    private static void record(
            ProcessCluster cluster,
            Map<String, BiFunction<HistoryCluster, Recorder, Workload>> kinds,
            Duration length,
            BiConsumer<LastingRun, StreamWorkload> course) {
        SlowSyncs syncs = new SlowSyncs(cluster.directory());
        cluster.nodes().forEach(server -> server.configure(syncs.environment().toArray(String[]::new)));
        cluster.start(cluster.nodes(), ProcessCluster.THIS_VERSION);
        List<Summary> summaries = cluster.record(kinds, workloads -> {
            workloads.forEach(Workload::awaitWarmUp);
            course.accept(new LastingRun(cluster, syncs, length, SEED), (StreamWorkload) workloads.get(0));
            workloads.forEach(Workload::awaitRecovery);
        });
        assertThat(summaries)
                .hasSameSizeAs(kinds.keySet())
                .allSatisfy(summary ->
                        assertThat(summary.isGood()).as(summary::text).isTrue());
    }
}

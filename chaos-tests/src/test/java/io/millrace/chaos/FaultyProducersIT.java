package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.AdminClient;
import io.millrace.testkit.Await;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Producers whose connections break, crawl and lose replies, while leaders stop and their shards are split and merged:
 * 12,000 numbered records per run are stored exactly once, each key's in order, where the results said.
 *
 * <p>{@code -Dfaulty.producers.runs=100} makes more runs; {@code -Dfaulty.producers.seed=N} begins with another seed.
 */
class FaultyProducersIT {

    /** Each way to aggregate with each compression. */
    private static final int RUNS = Integer.getInteger("faulty.producers.runs", 2);

    private static final long FIRST_SEED = Long.getLong("faulty.producers.seed", Seeds.shifted(1));
    private static final int AT_A_TIME = 10;
    private static final int STOPS_PER_WAVE = RUNS > AT_A_TIME ? 2 : 1;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Steps steps = new Steps();

    @Test
    void everyRecordIsStoredOnceAndEveryKeyInOrder() throws Exception {
        ClusterUnderTest cluster = ClusterUnderTest.shared();
        for (long seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed += AT_A_TIME) {
            List<FaultyRun> runs = LongStream.range(seed, Math.min(seed + AT_A_TIME, FIRST_SEED + RUNS))
                    .mapToObj(s -> new FaultyRun(s, cluster.endpoints()))
                    .toList();
            wave(cluster, runs);
        }
    }

    private void wave(ClusterUnderTest cluster, List<FaultyRun> runs) throws Exception {
        AdminClient admin = cluster.client().admin();
        runs.forEach(run -> cluster.createStream(run.stream(), 2));
        ExecutorService threads = Executors.newFixedThreadPool(AT_A_TIME);
        try {
            List<Future<?>> writing = new ArrayList<>();
            for (FaultyRun run : runs) {
                writing.add(threads.submit(() -> {
                    run.write(admin);
                    return null;
                }));
            }
            for (int stop = 0; stop < STOPS_PER_WAVE; stop++) {
                awaitRecords(runs.get(stop % runs.size()), writing.get(stop % runs.size()));
                stopALeader(cluster, stop % ClusterUnderTest.SERVERS);
            }
            for (Future<?> run : writing) {
                run.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        } finally {
            threads.shutdownNow();
        }
        for (FaultyRun run : runs) {
            run.check(cluster.client());
            steps.done(run.describe());
            assertThat(run.lostReplyBytes())
                    .as("replies lost in " + run.stream())
                    .isPositive();
            assertThat(run.reshards()).as("reshards of " + run.stream()).isPositive();
        }
    }

    /** The run goes on. */
    private static void awaitRecords(FaultyRun run, Future<?> writing) {
        int before = run.sent();
        Await.until(
                run.stream() + " goes on",
                TIMEOUT,
                () -> writing.isDone() || run.sent() >= before + 4_000,
                run::describe);
    }

    /** Stops a process that leads until others lead what it led, by the word of another server. */
    private static void stopALeader(ClusterUnderTest cluster, int asked) throws IOException, InterruptedException {
        AtomicInteger found = new AtomicInteger(-1);
        Await.until(
                "a server leads",
                TIMEOUT,
                () -> {
                    cluster.groupLeaders(asked).forEach(found::set);
                    return found.get() >= 0;
                },
                cluster::logs);
        int victim = found.get();
        int witness = (victim + 1) % ClusterUnderTest.SERVERS;
        cluster.signal(victim, "-STOP");
        try {
            Await.until(
                    "others lead instead of server " + victim,
                    TIMEOUT,
                    () -> {
                        Set<Integer> leaders = cluster.groupLeaders(witness);
                        return !leaders.isEmpty() && !leaders.contains(victim) && !leaders.contains(-1);
                    },
                    cluster::logs);
        } finally {
            cluster.signal(victim, "-CONT");
        }
        cluster.awaitLive(victim);
    }
}

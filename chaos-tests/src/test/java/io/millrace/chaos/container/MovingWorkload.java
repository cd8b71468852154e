package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.BalanceDescription;
import io.millrace.client.OperationsClient;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Another workload, whose partitions move between the replica groups all the time. */
final class MovingWorkload implements Workload {
    /** The debug level logs the steps of each move. */
    static final Map<String, String> SERVER_SETTINGS =
            Map.of("MILLRACE_CLUSTER_GROUPS_PER_THREE_NODES", "2", "MILLRACE_LOG_LEVEL", "debug");

    private static final long PAUSE_MILLIS = 300;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final StreamWorkload inner;
    private final SplittableRandom random;
    private final AtomicInteger begun = new AtomicInteger();
    private Optional<Repeating> moving = Optional.empty();

    MovingWorkload(Workload inner, long seed) {
        this.inner = (StreamWorkload) inner;
        random = new SplittableRandom(seed);
    }

    StreamWorkload inner() {
        return inner;
    }

    @Override
    public String label() {
        return inner.label();
    }

    @Override
    public void create() {
        inner.create();
    }

    @Override
    public void prepare() {
        inner.prepare();
    }

    @Override
    public void start() {
        inner.start();
        moving = Optional.of(Repeating.start("moves", PAUSE_MILLIS, this::moveOne));
    }

    private void moveOne() {
        OperationsClient operations = inner.client().operations();
        BalanceDescription before = operations.balance();
        int partition = random.nextInt(Math.max(
                1, inner.client().topics().describe(label()).partitions().size()));
        if (!moves(before, partition)) {
            operations.movePartition(
                    label(),
                    partition,
                    before.groups().get(random.nextInt(before.groups().size())).number());
            begun.addAndGet(moves(operations.balance(), partition) ? 1 : 0);
        }
    }

    private boolean moves(BalanceDescription balance, int partition) {
        return balance.moves().stream()
                .anyMatch(move -> move.stream().equals(label()) && move.partition() == partition);
    }

    @Override
    public void awaitFirstWrites() {
        inner.awaitFirstWrites();
    }

    @Override
    public void awaitWarmUp() {
        inner.awaitWarmUp();
    }

    @Override
    public void awaitRecovery() {
        inner.awaitRecovery();
    }

    /** Also waits for the last moves, so that each replica is read back from its own disk. */
    @Override
    public void stopWriting() {
        moving.ifPresent(Repeating::close);
        inner.stopWriting();
        OperationsClient operations = inner.client().operations();
        Await.until(
                "the moves of " + label() + " end",
                TIMEOUT,
                HistoryCluster.POLL,
                () -> operations.balance().moves().stream()
                        .noneMatch(move -> move.stream().equals(label())),
                () -> operations.balance().toString());
        System.out.println(begun + " moves of " + label() + " have begun and ended");
        assertThat(begun).as("moves").hasPositiveValue();
    }

    @Override
    public void finish(Duration timeout) {
        inner.finish(timeout);
    }

    @Override
    public void close() {
        moving.ifPresent(Repeating::close);
        inner.close();
    }
}

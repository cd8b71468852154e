package io.millrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.FailurePolicy;
import io.millrace.client.RecordProcessor;
import io.millrace.client.StartPosition;
import io.millrace.client.internal.lease.FencingToken;
import io.millrace.client.internal.lease.Lease;
import io.millrace.client.internal.lease.Position;
import io.millrace.client.internal.read.OneRecordFeed;
import io.millrace.client.internal.read.ShardFeed;
import io.millrace.client.metrics.ClientMetrics;
import io.millrace.client.tracing.ClientTracing;
import io.millrace.common.hash.HashKeyRange;
import io.millrace.common.record.BlockCodec;
import io.millrace.common.record.BlockEncoder;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Workers of one client whose shards receive small blocks that expand to megabytes, on one thread. */
class DecodingMemoryTest {

    private static final int MIB = 1 << 20;
    private static final byte[] LARGE = block(2, MIB / 2);

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final LeaseGate gate = new LeaseGate(env.time());
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final DecodingMemory memory = new DecodingMemory(16 * MIB);

    /** An application that rejects all records while it is blocked. */
    private static final class Application implements RecordProcessor {
        final Set<String> offeredShards = new HashSet<>();
        final Map<String, List<Long>> offsets = new HashMap<>();
        boolean blocked;

        @Override
        public void process(ConsumerRecord record) throws IOException {
            offeredShards.add(record.shardId());
            if (blocked) {
                throw new IOException("the destination is unavailable");
            }
            offsets.computeIfAbsent(record.shardId(), shard -> new ArrayList<>())
                    .add(record.sequenceNumber().offset());
        }
    }

    @Test
    void eightyShardsDecodeOnlyWhatFitsAndProcessEverythingInOrder() {
        Application application = new Application();
        application.blocked = true;
        start(application, 80, List.of(LARGE, LARGE));

        assertThat(application.offeredShards).hasSizeBetween(1, 8);

        application.blocked = false;
        env.runFor(Duration.ofSeconds(1));
        work();

        assertThat(application.offsets.values()).hasSize(80).containsOnly(List.of(0L, 1L, 2L, 3L));
        assertThat(memory.used()).isZero();
    }

    @Test
    void blockedWorkersLeaveRoomForAnother() {
        for (int i = 0; i < 4; i++) {
            Application blocked = new Application();
            blocked.blocked = true;
            start(blocked, 80, List.of(LARGE));
        }
        Application healthy = new Application();

        start(healthy, 80, List.of(LARGE));

        assertThat(healthy.offsets.values()).hasSize(80).containsOnly(List.of(0L, 1L));
    }

    @Test
    void ordinaryBlocksAreProcessedWhileAllMemoryIsReserved() {
        var all = memory.reserve("another worker", 16 * MIB, () -> {});
        Application application = new Application();

        start(application, 80, List.of(block(2, 10_000), LARGE));
        assertThat(application.offsets.values()).hasSize(80).containsOnly(List.of(0L, 1L));

        all.release();
        work();
        assertThat(application.offsets.values()).containsOnly(List.of(0L, 1L, 2L, 3L));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shardsThatAreHandedOverOrLostReturnTheirMemory(boolean lost) {
        Application application = new Application();
        application.blocked = true;
        List<ShardConsumer> shards = start(application, 80, List.of(LARGE, LARGE));
        assertThat(memory.used()).isPositive();

        shards.forEach(lost ? ShardConsumer::abort : ShardConsumer::drain);
        work();
        env.runFor(Duration.ofSeconds(1));
        work();

        assertThat(shards).allMatch(shard -> shard.rested().isDone());
        assertThat(memory.used()).isZero();
    }

    @Test
    void aBlockOfManyEmptyRecordsIsDecodedInParts() {
        Application application = new Application();
        application.blocked = true;
        ShardConsumer shard = start(application, 1, List.of(block(95_000, 0))).get(0);

        assertThat(shard.heldBytes()).isBetween(3L * MIB, 4L * MIB);

        application.blocked = false;
        env.runFor(Duration.ofSeconds(1));
        work();
        assertThat(application.offsets.values())
                .containsExactly(LongStream.range(0, 95_000).boxed().toList());
    }

    private List<ShardConsumer> start(Application application, int count, List<byte[]> blocks) {
        gate.actUntil(Duration.ofHours(1).toNanos());
        ShardParts parts = parts(application, blocks);
        List<ShardConsumer> shards = IntStream.range(0, count)
                .mapToObj(i -> new Lease(
                        new FencingToken(i + 1, 1),
                        "orders",
                        i,
                        0,
                        List.of(),
                        StartPosition.trimHorizon(),
                        Optional.empty()))
                .map(lease -> new ShardConsumer(lease, parts))
                .toList();
        shards.forEach(shard -> shard.start(CompletableFuture.completedFuture(null)));
        work();
        return shards;
    }

    private void work() {
        while (!tasks.isEmpty()) {
            tasks.removeFirst().run();
        }
    }

    private static byte[] block(int records, int bytesEach) {
        BlockEncoder block = new BlockEncoder(64);
        for (int i = 0; i < records; i++) {
            block.add(new byte[] {'k'}, null, new byte[bytesEach]);
        }
        return block.encode(0, BlockCodec.ZSTD);
    }

    private ShardParts parts(Application application, List<byte[]> blocks) {
        return new ShardParts(
                "app",
                ClientMetrics.NONE,
                ClientTracing.NONE,
                new WorkerSettings.Shape(adapter -> new RecordAdapter(application), 1, 1),
                Optional.empty(),
                FailurePolicy.stop()
                        .withAttempts(Integer.MAX_VALUE)
                        .withPauses(Duration.ofMillis(100), Duration.ofMillis(100)),
                ShardParts.Stores.GROUP,
                tasks::addLast,
                env.timers(),
                gate,
                new ReadAheadBudget(8 * MIB, memory),
                new PendingCheckpoints(event -> {}, Duration.ofSeconds(10)),
                anyLease -> (position, output) -> {},
                new DeadLetters("app", Optional.empty(), (source, target) -> {}, stream -> {
                    throw new AssertionError("no record is parked");
                }),
                new ShardParts.Feeds() {
                    @Override
                    public ShardFeed open(Lease lease, Optional<Position> received, ShardFeed.Listener listener) {
                        return OneRecordFeed.of(lease.shardNumber(), listener, blocks);
                    }

                    @Override
                    public Optional<HashKeyRange> range(Lease lease) {
                        return Optional.empty();
                    }
                },
                data -> Optional.empty(),
                event -> {},
                () -> {},
                stopped -> {});
    }
}

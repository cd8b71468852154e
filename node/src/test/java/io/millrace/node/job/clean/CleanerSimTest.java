package io.millrace.node.job.clean;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.protobuf.ByteString;
import io.millrace.common.batch.BatchBuilder;
import io.millrace.common.batch.BatchCompression;
import io.millrace.common.batch.BatchRecord;
import io.millrace.common.batch.RecordHeader;
import io.millrace.common.batch.RecordHeaders;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.record.BatchBlocks;
import io.millrace.common.record.BlockCodec;
import io.millrace.common.record.BlockEncoder;
import io.millrace.common.record.BlockHeader;
import io.millrace.common.record.UserRecord;
import io.millrace.node.job.clean.CleanedWorld.Seen;
import io.millrace.node.rig.StorageEvent;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.Nothing;
import io.millrace.testkit.Seeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Compares a cleaned partition with a map, while a seed chooses writes, transactions, steps of the cleaner and of a deposed one, packing,
 * lost responses, power failures, leader changes, audits and new shards. One replica is away for most of each run.
 * {@code -Dcleaner.seeds=N} runs more seeds.
 */
class CleanerSimTest {

    private static final int SEEDS = Seeds.count("cleaner.seeds", 1, 4);
    private static final int STEPS = 300;
    private static final int AWAY = 2;
    private static final long MIN_LAG_MILLIS = 2000;
    private static final long RETENTION_MILLIS = 30_000;

    @TempDir
    Path directory;

    private final Set<StorageEvent> events = EnumSet.noneOf(StorageEvent.class);

    /** The bugs change what the cleaner proposes. */
    enum PlantedBug {
        A_RUN_IS_TAKEN_FOR_COMMITTED("a deleted or older value has returned"),
        TOMBSTONES_EXPIRE_AT_ONCE("a tombstone was removed early"),
        A_RUN_LOSES_ITS_LAST_BLOCK("the newest value of a key is missing");

        final String finding;

        PlantedBug(String finding) {
            this.finding = finding;
        }

        GroupCommand plant(GroupCommand command, Random random) {
            GroupCommand.Builder changed = command.toBuilder();
            if (this == TOMBSTONES_EXPIRE_AT_ONCE && command.hasMarkCleaned()) {
                changed.getMarkCleanedBuilder()
                        .getStateBuilder()
                        .getMarksBuilderList()
                        .forEach(mark -> mark.setMillis(0));
            } else if (this == A_RUN_IS_TAKEN_FOR_COMMITTED
                    && command.hasReplaceBlocks()
                    && command.getReplaceBlocks().getShardUid() % 2 == 0) {
                changed.setNothing(Nothing.getDefaultInstance());
            } else if (this == A_RUN_LOSES_ITS_LAST_BLOCK && command.hasReplaceBlocks() && random.nextInt(4) == 0) {
                int last = command.getReplaceBlocks().getBlocksCount() - 1;
                BlockHeader header = BlockHeader.read(
                        command.getReplaceBlocks().getBlocks(last).asReadOnlyByteBuffer());
                changed.getReplaceBlocksBuilder()
                        .setBlocks(last, ByteString.copyFrom(BlockHeader.gap(header.span(), header.arrivalMillis())));
            }
            return changed.build();
        }
    }

    @Test
    void readersFromAnyOffsetEndWithTheRightState() {
        IntStream.range(0, SEEDS).map(Seeds::shifted).forEach(seed -> run(seed, (command, random) -> command));
        assertThat(events).containsAll(StorageEvent.BASIC);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("planted-bugs")
    @Tag("long")
    void aPlantedBugIsCaught(PlantedBug bug) {
        assertThat(IntStream.range(0, 10)
                        .mapToObj(seed -> catchThrowable(() -> run(seed, bug::plant)))
                        .anyMatch(finding -> finding instanceof AssertionError
                                && finding.getMessage().contains(bug.finding)))
                .isTrue();
    }

    private void run(int seed, BiFunction<GroupCommand, Random, GroupCommand> bug) {
        Random random = new Random(seed * 7919L + 1);
        Map<String, String> configs =
                Map.of("min.compaction.lag.ms", "" + MIN_LAG_MILLIS, "delete.retention.ms", "" + RETENTION_MILLIS);
        // The small map holds five keys, so that passes end within blocks.
        try (CleanedWorld world =
                new CleanedWorld(directory.resolve("seed-" + seed), configs, seed % 2 == 0 ? 6 * 24 : 1 << 20, seed)) {
            world.beforeLog = command -> bug.apply(mayFail(random, ErrorCode.NOT_LEADER, command), random);
            world.afterLog = () -> mayFail(random, ErrorCode.OUTCOME_UNKNOWN, world);
            Checker checker = new Checker(world, "seed " + seed);
            for (int step = 0; step < STEPS; step++) {
                act(world, random, step, step < 30 || step > STEPS - 40 ? 3 : AWAY);
                if (step % 60 == 59) {
                    world.trio.crash(world.leader);
                    world.lead(world.leader);
                }
                checker.checkLeader(random);
            }
            world.beforeLog = command -> bug.apply(command, random);
            world.afterLog = () -> {};
            world.lead(AWAY);
            world.openTransactions().forEach(number -> world.end(number, random.nextBoolean()));
            for (int round = 0; round < 4; round++) {
                world.clean(Duration.ofMillis(2 * RETENTION_MILLIS));
                checker.checkLeader(random);
            }
            checker.checkEnd();
            world.trio.stores.forEach(store -> events.addAll(store.events));
        }
    }

    private static <T> T mayFail(Random random, ErrorCode code, T result) {
        if (random.nextInt(15) == 0) {
            throw new MillraceException(code, "injected");
        }
        return result;
    }

    private static void act(CleanedWorld world, Random random, int step, int nodes) {
        int node = random.nextInt(nodes);
        int choice = random.nextInt(100);
        List<Long> open = world.openTransactions();
        // This is an open transaction or a new one.
        long transaction = open.isEmpty() || random.nextInt(3) == 0 ? step + 1 : open.get(random.nextInt(open.size()));
        if (choice < 25) {
            world.append(block(random, step), random.nextInt(3) == 0 ? transaction : 0);
            world.trio.stores.get(node).work();
        } else if (choice < 35 && open.contains(transaction)) {
            world.end(transaction, random.nextBoolean());
        } else if (choice < 42 && world.deposed != null) {
            world.deposed.step();
        } else if (choice < 75) {
            IntStream.range(0, 3).forEach(i -> world.cleaner.step());
        } else if (choice < 90) {
            world.env.advance(Duration.ofMillis(random.nextInt(12_000)));
        } else if (choice < 93) {
            world.catchUp(node);
        } else if (choice < 95) {
            world.lead(node);
        } else if (choice < 96) {
            world.trio.crash(node);
            world.lead(world.leader);
        } else if (choice < 98) {
            assertThat(world.trio.audited(world.leader).getPass().getTotals().getDivergent())
                    .isZero();
        } else {
            world.addShard();
        }
    }

    /** The keys drift, so that deleted ones stay deleted. */
    private static byte[] block(Random random, int step) {
        boolean batch = random.nextInt(3) > 0;
        BatchBuilder kafka = new BatchBuilder(64, random.nextInt(5) == 0);
        BlockEncoder plain = new BlockEncoder(64);
        boolean explicit = random.nextInt(3) == 0;
        for (int i = random.nextInt(6); i >= 0; i--) {
            String key = "key-" + (step / 15 + random.nextInt(6));
            String value = (step + "." + i + " ").repeat(random.nextInt(400) == 0 ? 120_000 : 1 + random.nextInt(30));
            plain.add(new UserRecord(
                    key, explicit ? new HashKey(step, i) : null, value.getBytes(StandardCharsets.UTF_8)));
            kafka.add(new BatchRecord(
                    random.nextInt(25) == 0 ? null : CleanedWorld.bytes(key),
                    random.nextInt(4) == 0 ? null : CleanedWorld.bytes(value),
                    random.nextBoolean()
                            ? RecordHeaders.NONE
                            : RecordHeaders.of(List.of(
                                    new RecordHeader(CleanedWorld.bytes("step"), CleanedWorld.bytes("" + step)))),
                    random.nextInt(1000) - 1));
        }
        return batch
                ? BatchBlocks.of(kafka, BatchCompression.values()[random.nextInt(BatchCompression.values().length)], 0)
                : plain.encode(0, BlockCodec.values()[random.nextInt(BlockCodec.values().length)]);
    }

    /** Knows only what was written and what readers get. */
    private static final class Checker {

        private final CleanedWorld world;
        private final String run;

        /** When a reader could last get an earlier record of a key than its newest one. */
        private final Map<String, Long> staleSeenMillis = new HashMap<>();

        Checker(CleanedWorld world, String run) {
            this.world = world;
            this.run = run;
        }

        void checkLeader(Random random) {
            List<Seen> committed = world.committed();
            List<Seen> stored = world.read(world.leader).stream()
                    .filter(record -> !world.isAborted(record))
                    .toList();
            Set<Long> offsets = stored.stream().map(Seen::offset).collect(Collectors.toSet());
            assertThat(stored.stream()
                            .filter(record -> !record.equals(world.written.get((int) record.offset())))
                            .map(Seen::offset))
                    .as("%s: records have changed", run)
                    .isEmpty();
            Map<String, Seen> newest = new HashMap<>();
            committed.forEach(record -> newest.put(record.key(), record));
            stored.stream()
                    .filter(record -> record.offset() < newest.get(record.key()).offset())
                    .forEach(record -> staleSeenMillis.put(record.key(), world.now()));
            for (long from : List.of(0L, (long) random.nextInt(world.written.size() + 1))) {
                Map<String, Long> read = state(stored, from);
                Map<String, Long> expected = state(committed, from);
                assertThat(expected.entrySet().containsAll(read.entrySet()))
                        .as("%s: a deleted or older value has returned", run)
                        .isTrue();
                assertThat(read)
                        .as("%s: the newest value of a key is missing", run)
                        .isEqualTo(expected);
            }
            for (Seen record : committed) {
                if (!offsets.contains(record.offset())) {
                    checkRemoved(record, record.equals(newest.get(record.key())));
                }
            }
        }

        private void checkRemoved(Seen record, boolean isNewest) {
            if (record.key() == null
                    || record.offset() == world.written.size() - 1
                    || world.now() - world.arrivals.get((int) record.offset()) < MIN_LAG_MILLIS) {
                throw new AssertionError(run + ": offset " + record.offset() + " had to stay");
            }
            if (isNewest && world.now() - staleSeenMillis.getOrDefault(record.key(), 0L) < RETENTION_MILLIS) {
                throw new AssertionError(run + ": a tombstone was removed early, at offset " + record.offset());
            }
        }

        void checkEnd() {
            IntStream.range(0, 3).forEach(world::catchUp);
            List<Seen> stored = world.read(AWAY);
            Set<Long> newest = Set.copyOf(state(world.committed(), 0).values());
            assertThat(stored.stream().map(Seen::offset))
                    .as("%s: what remains", run)
                    .containsExactlyElementsOf(world.committed().stream()
                            .filter(record -> record.key() == null
                                    || newest.contains(record.offset())
                                    || record.offset() == world.written.size() - 1)
                            .map(Seen::offset)
                            .toList());
            assertThat(world.read(0)).isEqualTo(stored);
            var audit = world.trio.audited(AWAY).getPass();
            assertThat(audit.getNotComparedList()).isEmpty();
            assertThat(audit.getTotals().getDivergent()).isZero();
        }

        /** Returns the offset of the value of each key that is not deleted. */
        private static Map<String, Long> state(List<Seen> records, long from) {
            Map<String, Long> state = new HashMap<>();
            for (Seen record : records) {
                if (record.offset() >= from && record.key() != null) {
                    state.compute(record.key(), (key, before) -> record.value() == null ? null : record.offset());
                }
            }
            return state;
        }
    }
}

package io.millrace.node.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.ProducerId;
import io.millrace.common.log.Checkpoint;
import io.millrace.node.replica.state.Changes;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.GroupState;
import io.millrace.node.shard.AppendOutcome;
import io.millrace.node.shard.BlockOffer;
import io.millrace.node.shard.KafkaSequences;
import io.millrace.node.shard.Shard;
import io.millrace.node.store.files.Disk;
import io.millrace.node.store.index.StoreConfig;
import io.millrace.proto.storage.v1.BlockAppend;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MoveShards;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas that cache no, few or all producers decide each entry like a state that has them all on the heap. */
class ProducerCacheTest {

    private static final long[] CACHE_BYTES = {0, 20_000, 50_000_000};
    private static final int FEW = 1;
    private static final byte[] BLOCK = Commands.records("x");
    private static final byte[] BATCH = Commands.sparse(0, 1, 0).bytes();
    private static final long STEADY = 1_000_000;

    @TempDir
    Path directory;

    private final GroupState reference = new GroupState();
    private final List<ReplicaRig> replicas = new ArrayList<>();
    private final Random random = new Random(1);
    private int level = FeatureLevels.KNOWN;
    private long index;
    private long now = Duration.ofDays(10).toMillis();
    private int producers;
    private int steadySequence;

    @BeforeEach
    void open() {
        IntStream.range(0, CACHE_BYTES.length).forEach(i -> replicas.add(replica(i)));
        apply(Commands.open(1));
    }

    @AfterEach
    void close() {
        replicas.forEach(ReplicaRig::close);
    }

    @Test
    void aRetryIsStoredOnceAndNoBatchOvertakesAfterAnEvictionARestartAndAnInstall() {
        List<BlockAppend> first = List.of(block(1, STEADY, 0), block(1, STEADY + 1, 0));
        append(first);

        for (Runnable event : List.<Runnable>of(() -> {}, this::restart, this::install)) {
            append(newProducers(1, 300));
            event.run();
            assertThat(append(first))
                    .containsExactly(Commands.stored(1, 0, now, true), Commands.stored(1, 1, now, true));
            assertThat(append(List.of(block(1, STEADY, 2), block(1, STEADY + 1, 2))))
                    .noneMatch(AppendOutcome.Stored.class::isInstance);
        }
        assertThat(replicas.get(FEW).storage.producers().size()).isBetween(1L, 50L);
    }

    @Test
    void producersAreForgottenAlikeAtOldAndNewLevels() {
        level = FeatureLevels.PRODUCERS_BY_TIME - 1;
        crowd(1, 120);
        assertThat(shard(1).producerMemories()).hasSize(1_000);
        restart();
        level = FeatureLevels.KNOWN;
        crowd(1, 60);
        assertThat(shard(1).producerMemories()).hasSizeGreaterThan(1_500);
        install();
        now += Duration.ofDays(2).toMillis();
        crowd(1, 75);
        assertThat(shard(1).producerMemories()).hasSizeLessThan(1_100);
    }

    @Test
    void theHeirsOfAClosedShardKnowItsKafkaProducers() {
        append(List.of(block(1, STEADY, 0), block(1, STEADY + 1, 0)));
        append(newProducers(1, 2_100));
        GroupCommand.Builder reshard = Commands.reshard(List.of(1L), List.of(2L, 3L)).toBuilder();
        reshard.getReshardBuilder().getOpenShardsBuilder(0).setHeirOfShardUid(1).setSealed(true);
        reshard.getReshardBuilder().getOpenShardsBuilder(1).setHeirOfShardUid(2);

        apply(reshard.build());

        for (ReplicaRig rig : replicas) {
            assertThat(rig.replica.answerIfSealed(1, new BlockOffer(id(STEADY + 1), 0, 1)))
                    .contains(Commands.stored(1, 1, now, true));
        }
        apply(Commands.drop(1, 2));
        for (int round = 0; round < 2; round++) {
            assertThat(append(List.of(block(3, STEADY, 0)))).containsExactly(new AppendOutcome.Inherited(-2_102, now));
            assertThat(shard(3).producerMemories()).hasSize(1_051);
            assertSameProducers();
            restart();
        }
    }

    @Test
    void aShardThatReturnsHasOnlyTheProducersOfItsHandover() {
        crowd(1, 10);
        append(newProducers(1, 5_100));
        crowd(1, 1);
        GroupResult.Frozen frozen =
                (GroupResult.Frozen) apply(move(MoveShards.Step.FREEZE).build());
        apply(Commands.drop(1));
        GroupCommand.Builder adopt = move(MoveShards.Step.ADOPT);
        adopt.getMoveShardsBuilder().addAllHandovers(frozen.shards());

        apply(adopt.build());
        apply(move(MoveShards.Step.ACTIVATE).build());

        assertThat(shard(1).producerMemories()).hasSize(5_000);
        crowd(1, 20);
        restart();
        assertSameProducers();
    }

    @Test
    void aClosedReplicaDoesNotDenyThatItHasStoredABlock() {
        append(List.of(block(1, STEADY + 1, 0)));
        apply(Commands.reshard(List.of(1L), List.of(2L)));
        ReplicaRig rig = replicas.removeFirst();

        rig.close();

        assertThat(rig.replica.answerIfSealed(1, new BlockOffer(id(STEADY + 1), 0, 1)))
                .isEmpty();
    }

    @Test
    void shortLivedProducersStayWithinTheCacheWhileEachRetryOfASteadyOneIsStoredOnce() {
        ReplicaRig rig = replicas.get(FEW);
        List<WeakReference<Object>> memories = new ArrayList<>();
        for (int round = 0; round < 10; round++) {
            List<BlockAppend> steady = List.of(block(1, STEADY, round));
            long offset = round * 201L;
            assertThat(append(steady)).containsExactly(Commands.stored(1, offset, now, false));

            append(newProducers(1, 200));

            for (int kafka = producers - 200; kafka < producers; kafka += 2) {
                memories.add(new WeakReference<>(
                        rig.replica.transactions().kafkaProducer(1, id(kafka)).orElseThrow()));
            }
            assertThat(append(steady)).containsExactly(Commands.stored(1, offset, now, true));
        }
        System.gc();

        assertThat(memories.stream().filter(memory -> !memory.refersTo(null)).count())
                .as("producers on the heap, of 1,000")
                .isLessThanOrEqualTo(50);
    }

    @Test
    void onlyAProducerThatIsNotCachedMayMakeALookupWait() {
        append(newProducers(1, 1));
        ProducerId producer = replicas.get(0)
                .replica
                .transactions()
                .producers(1)
                .keySet()
                .iterator()
                .next();

        assertThat(replicas.get(0).replica.transactions().mayWaitForProducer(1, producer))
                .isTrue();
        assertThat(replicas.get(2).replica.transactions().mayWaitForProducer(1, producer))
                .isFalse();
        restart();
        assertThat(replicas.get(2).replica.transactions().mayWaitForProducer(1, producer))
                .isTrue();
    }

    /** Applies entries with new producers, repeated and misplaced blocks of earlier ones, and a steady producer that repeats each batch. */
    private void crowd(long uid, int entries) {
        for (int entry = 0; entry < entries; entry++) {
            now += 3_000;
            List<BlockAppend> blocks = new ArrayList<>(newProducers(uid, 10));
            for (int i = 0; i < 10; i++) {
                blocks.add(block(uid, random.nextInt(producers + 5), random.nextInt(3)).toBuilder()
                        .setRetryAgeMillis(random.nextInt(2) * random.nextInt(200_000))
                        .build());
            }
            blocks.add(block(uid, STEADY, Math.max(0, steadySequence - 1)));
            blocks.add(block(uid, STEADY, steadySequence));
            List<AppendOutcome> outcomes = append(blocks);
            if (steadySequence++ > 0) {
                assertThat(outcomes.subList(20, 22))
                        .extracting(outcome -> ((AppendOutcome.Stored) outcome).duplicate())
                        .containsExactly(true, false);
            }
        }
        assertSameProducers();
    }

    private void assertSameProducers() {
        for (Shard shard : reference.shards()) {
            for (ReplicaRig rig : replicas) {
                assertThat(rig.replica.transactions().producers(shard.spec().uid()))
                        .isEqualTo(shard.producerMemories());
            }
        }
    }

    private List<BlockAppend> newProducers(long uid, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> block(uid, producers++, 0))
                .toList();
    }

    /** Producers with even numbers are Kafka's, and the others the SDK's. */
    private static ProducerId id(long producer) {
        return producer % 2 == 0
                ? KafkaSequences.producer(producer)
                : new ProducerId(producer * 0x9E3779B97F4A7C15L, producer);
    }

    private static BlockAppend block(long uid, long producer, int sequence) {
        return Commands.block(uid, id(producer), sequence, producer % 2 == 0 ? BATCH : BLOCK);
    }

    private static GroupCommand.Builder move(MoveShards.Step step) {
        GroupCommand.Builder command = GroupCommand.newBuilder();
        command.getMoveShardsBuilder().setStep(step).setMoveId(1).addShardUids(1);
        return command;
    }

    private List<AppendOutcome> append(List<BlockAppend> blocks) {
        return ((GroupResult.Appended) apply(Commands.append(now, blocks.toArray(BlockAppend[]::new)))).blocks();
    }

    private GroupResult apply(GroupCommand command) {
        GroupCommand entry = command.toBuilder().setFeatureLevel(level).build();
        GroupResult expected = reference.apply(entry, ++index, new Changes());
        replicas.forEach(rig -> assertThat(rig.applyAt(index, entry)).isEqualTo(expected));
        return expected;
    }

    private Shard shard(long uid) {
        return reference.shard(uid).orElseThrow();
    }

    private void restart() {
        for (int i = 0; i < replicas.size(); i++) {
            replicas.get(i).persist();
            replicas.get(i).close();
            replicas.set(i, replica(i));
        }
    }

    private void install() {
        replicas.getFirst().persist();
        try (Checkpoint checkpoint = replicas.getFirst().replica.checkpoint()) {
            replicas.get(FEW).install(checkpoint);
        }
    }

    private ReplicaRig replica(int number) {
        return new ReplicaRig(
                directory.resolve("replica" + number),
                new StoreConfig(1 << 20, 16 << 20, 4 << 20, 0, 64, 1, 0, CACHE_BYTES[number], Duration.ofHours(1)),
                Disk.SYSTEM);
    }
}

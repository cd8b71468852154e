package io.millrace.controller.encryption.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataDelta;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.MetadataRecords;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.command.Outcome;
import io.millrace.controller.command.Response;
import io.millrace.controller.command.World;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.encryption.DataKeyKeeper;
import io.millrace.controller.encryption.EncryptingProposer;
import io.millrace.controller.encryption.EncryptionSettings;
import io.millrace.controller.process.DataGroupCommand;
import io.millrace.controller.process.PhaseWork;
import io.millrace.controller.process.ProcessSteps;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.proto.api.v1.QueueSpec;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.QueueCommand;
import io.millrace.proto.storage.v1.UpdateDataKeysCommand;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The data keys of a stream, from the commands and from the controller's own duty. */
class EncryptionTest {
    private final SystemEnvironment environment = new SystemEnvironment();
    private final World world = World.withGroups().stream("s", 1);
    private List<String> passphrases = List.of("first");
    private final MasterKeys masterKeys = MasterKeys.ofKeyring(() -> passphrases, environment.random("keys"));
    private CompletableFuture<Void> logIsReached = CompletableFuture.completedFuture(null);
    private final DataKeyKeeper keeper = new DataKeyKeeper(world::image, this::propose, masterKeys, new TimeSource() {
        @Override
        public long wallMillis() {
            return world.nowMillis();
        }

        @Override
        public long monotonicNanos() {
            return TimeUnit.MILLISECONDS.toNanos(world.nowMillis());
        }
    });

    private final Queue<Runnable> polls = new ArrayDeque<>();

    /** All nodes that the controller hears have the latest metadata. */
    private final EncryptingProposer proposer = new EncryptingProposer(
            world::image,
            this::propose,
            version -> true,
            new EncryptionSettings(masterKeys, () -> false),
            new Timers() {
                @Override
                public Timer after(Duration delay, Runnable task) {
                    polls.add(task);
                    return () -> {};
                }

                @Override
                public Timer every(Duration pause, Runnable task) {
                    throw new UnsupportedOperationException();
                }
            });

    @AfterEach
    void close() {
        environment.close();
    }

    @Test
    void aStreamGetsANewKeyEachWeekAndKeepsTheOldOnes() {
        encryptWith("k");
        keeper.tick();
        world.wait(Duration.ofDays(7).minusSeconds(1));
        keeper.tick();
        assertThat(keys()).hasSize(1);

        world.wait(Duration.ofSeconds(1));
        keeper.tick();
        keeper.tick();
        assertThat(keys()).map(DataKeyState::getGeneration).containsExactly(1, 2);
        assertThat(unwrap(keys().get(0))).isNotEqualTo(unwrap(keys().get(1)));

        encryptWith("");
        world.wait(Duration.ofDays(8));
        keeper.tick();
        assertThat(keys()).hasSize(2);
    }

    @Test
    void keysMoveToTheFirstPassphrase() {
        encryptWith("k");
        keeper.tick();
        byte[] key = unwrap(keys().get(0));

        passphrases = List.of("second", "first");
        keeper.tick();

        passphrases = List.of("second");
        assertThat(unwrap(keys().get(0))).isEqualTo(key);
    }

    @Test
    void aRewrapMovesAllKeysToTheStreamsLatestMasterKey() {
        for (String keyId : List.of("old", "new")) {
            encryptWith(keyId);
            keeper.tick();
        }
        encryptWith("");
        byte[] first = unwrap(keys().get(0));

        keeper.renew(world.stream("s")).join();

        assertThat(keys()).map(DataKeyState::getMasterKey).containsExactly("new", "new");
        assertThat(unwrap(keys().get(0))).isEqualTo(first);
    }

    @Test
    void aLateRewrapDoesNotBringBackARetiredMasterKey() {
        encryptWith("old");
        keeper.tick();
        CompletableFuture<?> late = renewLate(() -> {
            encryptWith("new");
            keeper.renew(world.stream("s")).join();
        });

        assertThat(late).isCompleted();
        assertThat(keys()).map(DataKeyState::getMasterKey).containsOnly("new");
    }

    @Test
    void aLateRewrapDoesNotBringBackARetiredVersion() {
        encryptWith("k");
        keeper.tick();
        CompletableFuture<?> late = renewLate(() -> {
            passphrases = List.of("second", "first");
            keeper.tick();
            passphrases = List.of("second");
        });

        assertThat(late).isCompleted();
        assertThat(keys()).allSatisfy(key -> assertThat(unwrap(key)).isNotEmpty());
    }

    @Test
    void aLateFirstKeyDoesNotBringBackARetiredVersion() {
        encryptWith("k");
        CompletableFuture<Void> reached = new CompletableFuture<>();
        logIsReached = reached;
        keeper.tick();
        logIsReached = CompletableFuture.completedFuture(null);
        passphrases = List.of("second");
        keeper.renew(world.stream("s")).join();
        reached.complete(null);

        assertThat(keys())
                .singleElement()
                .satisfies(key -> assertThat(unwrap(key)).isNotEmpty());
    }

    @Test
    void theStatusWaitsForTheKeyOfASlowRequestToEncrypt() {
        logIsReached = new CompletableFuture<>();
        CompletableFuture<?> slow = proposer.propose(encrypt("k"));
        CompletableFuture<List<DataKeyState>> listed =
                proposer.whenKeysAreStored().thenApply(stored -> keys());
        logIsReached.complete(null);

        assertThat(listed).isCompleted();
        assertThat(listed.join()).hasSize(1);
        world.finishReshard("s");
        polls.remove().run();
        assertThat(slow).isCompleted();

        passphrases = List.of();
        assertThat(proposer.propose(encrypt("other"))).isCompletedExceptionally();
        assertThat(proposer.whenKeysAreStored()).isCompleted();
    }

    @Test
    void theStartOfEncryptionSucceedsOnlyWhenNoLateLeaderCanStorePlainText() {
        assertWaitsForAFence("s", encrypt("k"));
    }

    @Test
    void soDoesThatOfAQueue() {
        QueueCommand queue =
                QueueCommand.newBuilder().setName("q").setId("id-q").build();
        world.accept(MetadataEntry.newBuilder()
                .setQueue(queue.toBuilder()
                        .setCreate(QueueSpec.getDefaultInstance().toByteString()))
                .build());
        world.accept(MetadataCommands.streamOpened(world.process("queue.q").id()));
        QueueSpec encrypted = QueueSpec.newBuilder().setEncryptionKeyId("k").build();

        assertWaitsForAFence(
                "queue.q",
                MetadataEntry.newBuilder()
                        .setQueue(queue.toBuilder().setUpdate(encrypted.toByteString()))
                        .build());
    }

    @Test
    void anOldEntryStartsEncryptionWithoutAFence() {
        world.accept(encrypt("k").toBuilder()
                .setFeatureLevel(FeatureLevels.FENCED_ENCRYPTION - 1)
                .build());

        assertThat(world.stream("s").options().isEncrypted()).isTrue();
        assertThat(world.image().processes()).isEmpty();
    }

    @Test
    void otherChangesOfOptionsFenceNothing() {
        MetadataEntry resize = MetadataCommands.updateStreamOption(
                "s", UpdateStreamOptionCommand.newBuilder().setMaxRecordKib(2048));
        assertThat(proposer.propose(resize)).isCompleted();
        assertThat(world.image().processes()).isEmpty();

        encryptWith("k");
        assertThat(proposer.propose(encrypt("other"))).isCompleted();
        assertThat(proposer.propose(encrypt(""))).isCompleted();
        assertThat(world.image().processes()).isEmpty();
    }

    private void assertWaitsForAFence(String stream, MetadataEntry command) {
        long lateNextUid = world.image().cluster().nextUid();
        CompletableFuture<?> first = proposer.propose(command);
        while (!polls.isEmpty()) {
            polls.remove().run();
        }
        assertThatThrownBy(first::join).hasMessageContaining("may still store plain text");

        CompletableFuture<?> repeated = proposer.propose(command);
        assertThat(repeated).isNotDone();
        PhaseWork work = ProcessSteps.step(world.process(stream), world.image());
        DataGroupCommand.Fence fence =
                (DataGroupCommand.Fence) work.calls().get(0).command();
        assertThat(fence.shardUids()).containsExactly(world.shard(stream, 0).uid());
        assertThat(fence.fence().getEpoch())
                .isBetween(lateNextUid, world.image().cluster().nextUid() - 1);
        world.accept(work.whenDone());
        polls.remove().run();
        assertThat(repeated).isCompleted();
    }

    /** Wraps the keys now, but stores them only after something else has happened. */
    private CompletableFuture<?> renewLate(Runnable meanwhile) {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        logIsReached = reached;
        CompletableFuture<?> late = keeper.renew(world.stream("s"));
        logIsReached = CompletableFuture.completedFuture(null);
        meanwhile.run();
        assertThat(late).isNotDone();
        reached.complete(null);
        return late;
    }

    @Test
    void aKeyUnderAPassphraseThatWasNotStretchedIsWrappedAgain() {
        long uid = world.stream("s").uid();
        // A cluster without an ID has no salt.
        DataKeyState unsalted = masterKeys.create(ClusterInfo.NONE, "k", uid).join();
        MetadataEntry.Builder old = encrypt("k").toBuilder().setFeatureLevel(FeatureLevels.ENCRYPTION);
        old.getUpdateStreamOptionBuilder().setDataKey(unsalted).setStreamUid(uid);
        world.accept(old.build());
        DataKeyState before = keys().get(0);
        assertThat(before.getSalt()).isEmpty();

        keeper.tick();

        DataKeyState after = keys().get(0);
        assertThat(after.getSalt())
                .isNotEmpty()
                .isEqualTo(world.image().cluster().clusterId());
        assertThat(after.getMasterKeyVersion()).isNotEqualTo(before.getMasterKeyVersion());
        assertThat(unwrap(after)).isEqualTo(unwrap(before));
        assertThat(masterKeys.unwrap(
                        after.toBuilder().clearSalt().build(), world.stream("s").uid()))
                .isCompletedExceptionally();
        assertThat(masterKeys.isOutdated(world.image().cluster(), after)).isFalse();
    }

    @Test
    void aFailedAttemptIsRepeated() {
        passphrases = List.of();
        encryptWith("k");
        keeper.tick();
        assertThat(keys()).isEmpty();

        passphrases = List.of("first");
        world.wait(Duration.ofSeconds(5));
        keeper.tick();
        assertThat(keys()).hasSize(1);
    }

    @Test
    void aKeyFromAMasterKeyThatWasReplacedMeanwhileIsDropped() {
        encryptWith("old");
        DataKeyState late = masterKeys
                .create(world.image().cluster(), "old", world.stream("s").uid())
                .join();
        encryptWith("new");

        world.accept(MetadataEntry.newBuilder()
                .setUpdateDataKeys(UpdateDataKeysCommand.newBuilder()
                        .setStreamUid(world.stream("s").uid())
                        .setAdded(late))
                .build());

        assertThat(keys()).isEmpty();
    }

    @Test
    void aKeyIdFromBeforeLevelSixDoesNotCountAsEncryption() {
        setLevel(FeatureLevels.ENCRYPTION - 1);
        encryptWith("k");
        keeper.tick();

        assertThat(world.stream("s").options().encryptionKeyId()).isEqualTo("k");
        assertThat(world.stream("s").options().isEncrypted()).isFalse();
        assertThat(keys()).isEmpty();
    }

    @Test
    void aRestoreHasTheKeysThatWereCreatedDuringTheBackup() {
        byte[] cut = snapshot();
        encryptWith("k");
        keeper.tick();

        MetadataImage restored = RestoredMetadata.read(cut, snapshot())
                .as("id", Map.of(), 1_000, Map.of())
                .image();

        assertThat(restored.stream("s").orElseThrow().options().currentKey()).contains(keys().get(0));
    }

    private CompletableFuture<Response> propose(MetadataEntry command) {
        return logIsReached.thenApply(reached -> {
            Outcome outcome = world.apply(command);
            if (outcome instanceof Outcome.Refused refused) {
                throw refused.exception();
            }
            return ((Outcome.Accepted) outcome).response();
        });
    }

    private void setLevel(int level) {
        MetadataImage image = world.image();
        world.resume(MetadataDelta.next(
                image,
                image.version() + 1,
                List.of(MetadataRecords.cluster(image.cluster().withFeatureLevel(level)))));
    }

    private byte[] snapshot() {
        return new MetadataSnapshot(
                        world.image(),
                        CoordinationState.EMPTY,
                        new LogPosition(1, world.image().version()))
                .encode();
    }

    private void encryptWith(String keyId) {
        world.accept(encrypt(keyId));
        world.finishReshard("s");
    }

    private static MetadataEntry encrypt(String keyId) {
        return MetadataCommands.updateStreamOption(
                "s", UpdateStreamOptionCommand.newBuilder().setEncryptionKeyId(keyId));
    }

    private List<DataKeyState> keys() {
        return world.stream("s").options().encryption().getKeysList();
    }

    private byte[] unwrap(DataKeyState key) {
        return masterKeys.unwrap(key, world.stream("s").uid()).join();
    }
}

package io.millrace.controller.encryption.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.encryption.MasterKeys;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.log.LogPosition;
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
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.proto.storage.v1.DataKeyState;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.UpdateDataKeysCommand;
import io.millrace.proto.storage.v1.UpdateStreamOptionCommand;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The data keys of a stream, from the commands and from the controller's own duty. */
class EncryptionTest {
    private final SystemEnvironment environment = new SystemEnvironment();
    private final World world = World.withGroups().stream("s", 1);
    private List<String> passphrases = List.of("first");
    private final MasterKeys masterKeys = MasterKeys.ofKeyring(() -> passphrases, environment.random("keys"));
    private CompletableFuture<Void> logIsReached = CompletableFuture.completedFuture(null);
    private final DataKeyKeeper keeper = new DataKeyKeeper(
            world::image,
            this::propose,
            masterKeys,
            new TimeSource() {
                @Override
                public long wallMillis() {
                    return world.nowMillis();
                }

                @Override
                public long monotonicNanos() {
                    return TimeUnit.MILLISECONDS.toNanos(world.nowMillis());
                }
            });

    @BeforeEach
    void finalizeTheUpgrade() {
        setLevel(FeatureLevels.ENCRYPTION);
    }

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
        setLevel(FeatureLevels.KNOWN);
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
        setLevel(FeatureLevels.KNOWN);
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
    void passphrasesAreStretchedOnceTheUpgradeIsFinalized() {
        encryptWith("k");
        keeper.tick();
        DataKeyState before = keys().get(0);
        assertThat(before.getSalt()).isEmpty();

        setLevel(FeatureLevels.STRETCHED_PASSPHRASES);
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
        world.accept(MetadataCommands.updateStreamOption(
                "s", UpdateStreamOptionCommand.newBuilder().setEncryptionKeyId(keyId)));
    }

    private List<DataKeyState> keys() {
        return world.stream("s").options().encryption().getKeysList();
    }

    private byte[] unwrap(DataKeyState key) {
        return masterKeys.unwrap(key, world.stream("s").uid()).join();
    }
}

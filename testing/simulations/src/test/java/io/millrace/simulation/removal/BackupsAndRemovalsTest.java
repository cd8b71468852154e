package io.millrace.simulation.removal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.VerifyJob;
import io.millrace.backup.salvage.Salvage;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.RunningBackups;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.removal.RemovalRules;
import io.millrace.controller.balance.MovePorts;
import io.millrace.controller.balance.MoveRunner;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.tier.command.TierCommands;
import io.millrace.node.replica.PackingReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tierstate.TierRows;
import io.millrace.objectstore.Place;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupHold;
import io.millrace.proto.storage.v1.BackupPhase;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.MoveShards;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.server.tier.PlaceProbe;
import io.millrace.testkit.FileSearch;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups against deletions and erasures in a simulated cluster, one case at a time. */
class BackupsAndRemovalsTest {
    private static final String KEY = "<erased>";

    @TempDir
    Path directory;

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private SimulatedCluster cluster;
    private Ledger ledger;
    private SimulatedBackups backups;
    private Ledger.Partition partition;
    private SimulatedGroup group;

    @BeforeEach
    void start() throws IOException {
        cluster = new SimulatedCluster(env, RemovalRules.STANDARD, directory, directory.resolve("tier"));
        ledger = new Ledger(cluster);
        backups = new SimulatedBackups(cluster, ledger, directory);
        partition = ledger.partitions.get(0);
        group = cluster.group(ledger.shard(partition).group());
        IntStream.range(0, 30).forEach(i -> ledger.write(partition, false, KEY, "<kept>"));
        pass(60);
        assertThat(ledger.view(partition).offsets().local()).isEqualTo(60);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void aDeletionDuringABackupTakesEffectAfterIt() throws IOException {
        backups.meanwhile = this::deleteFourMore;
        SimulatedBackups.Taken taken = backups.take(false);

        assertThat(ledger.view(partition).offsets().first()).isEqualTo(20);
        backups.rehearse(taken, cluster.tier);
    }

    @Test
    void aServerThatCannotHoldTheRecordsIsNotRestored() throws IOException {
        SimulatedBackups.Taken taken = backups.take(false);

        Map.of(
                        "has no replicas for node n9", Map.of("node.id", "n9", "roles", "node"),
                        "add the node role", Map.of("roles", "controller"),
                        "has records in a tier", Map.of("tier.place", ""))
                .forEach((message, settings) -> {
                    backups.settings = settings;
                    assertThatThrownBy(() -> backups.restore(taken, cluster.tier, false))
                            .hasMessageContaining(message);
                });

        assertThat(directory.resolve("rehearsal")).doesNotExist();
    }

    @Test
    void aBackupWhoseTieredObjectsAreMissingIsNotVerified() throws IOException {
        SimulatedBackups.Taken taken = backups.take(false);
        VerifyJob job = new VerifyJob(Optional.of(Place.parse(cluster.tier.toString())), false, false, backups);
        job.run(taken.backup());

        Files.delete(FileSearch.filesWith(cluster.tier, KEY).get(0));

        assertThatThrownBy(() -> job.run(taken.backup())).hasMessageContaining("are missing or corrupt in");
    }

    @Test
    void aDeletionReachesTheCatalogWhileAMoveIsStalled() throws IOException {
        ledger.deleteRecords(partition, group, 4);
        GroupCommand.Builder freeze = GroupCommand.newBuilder();
        freeze.getMoveShardsBuilder()
                .setMoveId(1)
                .setSourceGroup(group.id.value())
                .setStep(MoveShards.Step.FREEZE)
                .addShardUids(ledger.shard(partition).uid());
        group.commit(freeze.build());
        assertThat(ledger.view(partition).move().isFrozen()).isTrue();
        pass(10);

        backups.recover(
                new Salvage.Remains(
                        List.of(),
                        Optional.empty(),
                        Optional.of(Place.parse(cluster.tier.toString())),
                        Optional.of("first")),
                false,
                restored -> assertThat(restored.read(Ledger.TIERED, 0)).hasSize(56));
    }

    @Test
    void aFullDiskBreaksTheHoldAndFailsTheBackup() throws IOException {
        cluster.diskFill = 0.86;
        backups.meanwhile = () -> pass(5);
        assertThat(backups.take(false).backup().files())
                .as("a backup that keeps nothing back")
                .isNotEmpty();

        backups.meanwhile = this::deleteFourMore;
        assertThatThrownBy(() -> backups.take(false)).hasMessageContaining("data.slow-at-percent");
        assertThat(directory.resolve("backups").toFile().list()).hasSize(1);
    }

    @Test
    void theHoldOfAnAbandonedBackupSurvivesACrashAndThenExpires() throws IOException {
        backups.announce(BackupAnnouncement.newBuilder()
                .setId(7)
                .setPhase(BackupPhase.BACKUP_PHASE_BEGINNING)
                .build());
        long placed = group.commit(ReplicaHolds.command(7, BackupHold.Step.PLACE, 0))
                .position()
                .index();
        group.replica().flush();
        cluster.start(group.leader());

        pass(RunningBackups.TIMEOUT.toSeconds() - 5);
        assertThat(cluster.read(Ledger.TIERED, 0)).hasSize(60);
        assertThat(cluster.server(group.leader()).activeMetrics()).contains("millrace_backup_held_groups");
        pass(10);
        assertThat(cluster.read(Ledger.TIERED, 0)).isEmpty();

        group.commit(ReplicaHolds.command(7, BackupHold.Step.PLACE, 0));
        assertThat(group.commit(ReplicaHolds.command(7, BackupHold.Step.CHECK, placed))
                        .result())
                .as("a hold that a late message has placed again")
                .isInstanceOf(GroupResult.Refused.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEarlierBackupSurvivesAnErasureOfStoredAndExpiredObjects(boolean withTier) throws IOException {
        SimulatedBackups.Taken taken = backups.take(withTier);
        ledger.deleteRecords(partition, group, 30);
        pass(10);
        erasure().finish();

        backups.rehearse(taken, cluster.tier);
        assertThat(cluster.objectsWith(KEY)).isEmpty();
    }

    @Test
    void aRestoreThatLacksRecordsFailsUnlessTheLossIsAccepted() throws IOException {
        SimulatedBackups.Taken named = backups.take(false);
        pass(1);
        SimulatedBackups.Taken copied = backups.take(true);
        String lost = cluster.objectsWith(KEY).get(0);
        cluster.bucket.delete(lost);

        assertThatThrownBy(() -> backups.restore(named, cluster.tier, false))
                .isInstanceOf(CommandFailure.class)
                .hasMessageContainingAll(lost, "--accept-missing-records");
        assertThat(directory.resolve("rehearsal")).doesNotExist();
        backups.restore(named, cluster.tier, true);
        assertThat(directory.resolve("rehearsal/n1/groups")).isNotEmptyDirectory();

        FileTree.delete(directory.resolve("rehearsal"));
        backups.rehearse(copied, cluster.tier);
    }

    @Test
    void aBackupTakesALostObjectFromThePreviousOneOrFails() throws IOException {
        backups.take(true);
        String lost = cluster.objectsWith(KEY).get(0);
        cluster.bucket.delete(lost);
        pass(1);
        backups.rehearse(backups.take(true), Files.createDirectory(directory.resolve("empty")));

        FileTree.delete(directory.resolve("backups"));
        assertThatThrownBy(() -> backups.take(true))
                .hasMessageContainingAll(lost, "skip-lost-records", "--without-tier");
    }

    @Test
    void theReplacementOfASkippedObjectDoesNotPassForItsRecords() throws IOException {
        SimulatedBackups.Taken named = backups.take(false);
        pass(1);
        SimulatedBackups.Taken copied = backups.take(true);
        ObjectRow lost = group.replica()
                .tier()
                .objectAt(ledger.shard(partition).uid(), 0)
                .orElseThrow();
        cluster.bucket.delete(ObjectNames.key(lost));
        GroupCommand.Builder skip = GroupCommand.newBuilder();
        skip.getTierBuilder()
                .getSkipBuilder()
                .setShardUid(lost.getShardUid())
                .setId(lost.getId())
                .setToOffset(lost.getToOffset())
                .addRangesBuilder()
                .setToOffset(lost.getToOffset());
        group.commit(skip.build());
        erasure().finish();

        assertThatThrownBy(() -> backups.restore(named, cluster.tier, false))
                .hasMessageContaining(ObjectNames.key(lost));
        backups.rehearse(copied, cluster.tier);
    }

    @Test
    void aRehearsalDoesNotPutExpiredObjectsBackIntoATierInUse() throws IOException {
        SimulatedBackups.Taken copied = backups.take(true);
        pass(600);
        new PlaceProbe(cluster.bucket, cluster.random).probe(cluster.image().cluster(), cluster.now());

        assertThatThrownBy(() -> backups.restore(copied, cluster.tier, false)).hasMessageContaining("an empty place");
        assertThat(cluster.objectsWith(KEY)).isEmpty();
        assertThat(cluster.bucket.list("first/catalog/objects/", "", 1)).isEmpty();
        pass(301);
        backups.rehearse(copied, cluster.tier);
    }

    @Test
    void anIdleClusterLeavesItsCatalogAloneWhichHasNoTokenKey() {
        List<String> before = cluster.bucket.list("first/catalog/", "", 1000);
        SimulatedCluster.GROUPS.forEach(id -> cluster.group(id).elect(SimulatedCluster.NODES.get(1)));
        pass(60);

        assertThat(cluster.bucket.list("first/catalog/", "", 1000)).isNotEmpty().isEqualTo(before);
        assertThat(cluster.objectsWith(cluster.image().cluster().tokenKeyHex())).isEmpty();
    }

    @Test
    void objectsFromBeforeTheCatalogAreAddedToIt() throws IOException {
        FileTree.delete(cluster.tier.resolve("first/catalog/objects"));
        FileTree.delete(cluster.tier.resolve("first/catalog/shards"));
        assertThatThrownBy(() -> backups.recover(tierAlone(), false, restored -> {}))
                .hasMessageContaining("not in the catalog yet");

        cluster.start(group.leader());
        pass(10);
        backups.recover(
                tierAlone(),
                false,
                restored -> assertThat(restored.read(Ledger.TIERED, 0)).hasSize(60));
    }

    @Test
    void aLostEntryOfTheCatalogCostsOnlyItsObject() throws IOException {
        ObjectRow first = group.replica()
                .tier()
                .objectAt(ledger.shard(partition).uid(), 0)
                .orElseThrow();
        cluster.bucket.list("first/catalog/objects/", "", 1000).stream()
                .filter(key -> key.contains("-" + first.getId() + "-"))
                .forEach(cluster.bucket::delete);

        assertThatThrownBy(() -> backups.recover(tierAlone(), false, restored -> {}))
                .hasMessageContaining("lacks the offsets from 0 to " + first.getToOffset());
        backups.recover(
                tierAlone(),
                true,
                restored -> assertThat(restored.read(Ledger.TIERED, 0)).hasSize(60 - (int) first.getToOffset()));
    }

    private Salvage.Remains tierAlone() {
        return new Salvage.Remains(
                List.of(), Optional.empty(), Optional.of(Place.parse(cluster.tier.toString())), Optional.empty());
    }

    @Test
    void anErasureWaitsForAnOpenTransaction() {
        ledger.write(partition, true, KEY);
        Erasure erasure = erasure();
        long end = cluster.now() + 60_000;
        env.runUntil("a minute has passed", () -> erasure.poll() || cluster.now() > end);
        assertThat(erasure.activities)
                .anyMatch(text -> text.startsWith("Waiting for an open transaction"))
                .noneMatch(text -> text.startsWith("Failed"));

        ledger.endTransaction(true);
        erasure.finish();
        assertThat(cluster.read(Ledger.TIERED, 0)).hasSize(30);
    }

    @Test
    void anErasureReachesTheObjectsOfADeletedStreamWithTheSameName() throws IOException {
        SimulatedBackups.Taken taken = backups.take(false);
        cluster.commit(MetadataCommands.deleteStream(Ledger.TIERED, true));
        cluster.runProcesses();
        cluster.createTopic(Ledger.TIERED, 2, Map.of());
        assertThat(cluster.read(Ledger.TIERED, 0)).isEmpty();
        erasure().finish();

        assertThat(cluster.objectsWith(KEY)).isEmpty();
        backups.rehearse(taken, cluster.tier);
    }

    @Test
    void aRestoredClusterNamesAndThenErasesWhatTheLostOneUploadedLater() throws IOException {
        SimulatedBackups.Taken taken = backups.take(false);
        ledger.write(partition, false, "<late>", "<only copy>");
        pass(60);
        backups.restore(taken, cluster.tier, false);
        cluster.close();
        cluster = new SimulatedCluster(env, RemovalRules.STANDARD, directory.resolve("rehearsal"), cluster.tier);
        String late = cluster.objectsWith("<late>").get(0);

        assertThatThrownBy(new Erasure(cluster, ledger, Ledger.TIERED, "<late>")::finish)
                .hasMessageContainingAll(late, "millrace tier adopt");
        cluster.commit(TierCommands.takeOver());
        new Erasure(cluster, ledger, Ledger.TIERED, "<late>").finish();
        assertThat(cluster.objectsWith("<late>")).isEmpty();
        assertThat(cluster.objectsWith("<only copy>")).hasSize(1);
    }

    @Test
    void aRestoredClusterKeepsTheUploadThatTheLostOneFinishedAfterTheBackup() throws IOException {
        List<Supplier<?>> late = new ArrayList<>();
        cluster.faults = commit -> {
            if (TierRows.planned(
                            group.replica().tier().shard(ledger.shard(partition).uid()))
                    .isEmpty()) {
                return commit.get();
            }
            late.add(commit);
            throw new MillraceException(ErrorCode.OUTCOME_UNKNOWN, "The response was lost.");
        };
        Erasure erasure = erasure();
        env.runUntil("a replacement is planned and written", () -> erasure.poll() || !late.isEmpty());
        SimulatedBackups.Taken taken = backups.take(false);
        var unused = late.get(0).get();
        cluster.faults = Supplier::get;
        erasure.finish();
        backups.restore(taken, cluster.tier, false);
        cluster.close();
        cluster = new SimulatedCluster(env, RemovalRules.STANDARD, directory.resolve("rehearsal"), cluster.tier);
        cluster.commit(TierCommands.takeOver());

        new Erasure(cluster, ledger, Ledger.TIERED, "<absent>").finish();

        assertThat(cluster.read(Ledger.TIERED, 0)).hasSize(30);
        List<String> needed = cluster.objectsWith("<kept>");
        TierRows rows = cluster.group(group.id).replica().tier();
        assertThat(hasAbandoned(rows)).isTrue();
        env.runUntil("the abandoned upload is forgotten", () -> !hasAbandoned(rows));
        assertThat(cluster.objectsWith("<kept>")).isEqualTo(needed);
    }

    private static boolean hasAbandoned(TierRows rows) {
        List<ObjectRow> retired = new ArrayList<>();
        rows.visitRetired("first", retired::add);
        return retired.stream().anyMatch(ObjectRow::getAbandoned);
    }

    @Test
    void anErasureReachesTheFinalLogFilesOfTheFormerGroupAfterACrash() throws IOException {
        Ledger.Partition local = ledger.partitions.get(2);
        SimulatedGroup former = cluster.group(ledger.shard(local).group());
        for (int i = 0; i < 20; i++) {
            ledger.write(local, false, "<secret>", "<neighbor " + i + "-".repeat(200) + ">");
            // These keep the files in use when the partition has left.
            ledger.partitions
                    .subList(0, 2)
                    .forEach(other -> ledger.write(other, false, "-".repeat(250), "-".repeat(250)));
        }
        former.stores().forEach(PackingReplica::cutLog);
        former.stores().forEach(PackingReplica::finishRound);
        MoveRunner moves = new MoveRunner(new MovePorts(
                env,
                Runnable::run,
                cluster::image,
                () -> true,
                request -> {
                    SimulatedGroup target = cluster.group(new GroupId(request.getGroup()));
                    return cluster.server(target.leader()).moves.run(target.replica(), request);
                },
                command -> CompletableFuture.completedFuture(cluster.commit(command)),
                version -> true));
        cluster.commit(BalanceCommands.move(ledger.view(local).streamUid(), 0, 3 - former.id.value()));
        env.runUntil("the move ends", () -> {
            moves.tick();
            return cluster.image().balance().moves().isEmpty();
        });
        cluster.start(former.leader());
        assertThat(ledger.shard(local).group()).isNotEqualTo(former.id);
        assertThat(FileSearch.filesWith(directory, "<secret>"))
                .anyMatch(file -> file.toString().matches(".*group-" + former.id.value() + "/db/entries/.*\\.log"));
        cluster.purgesFiles = true;

        new Erasure(cluster, ledger, Ledger.COMPACTED, "<secret>").finish();

        assertThat(FileSearch.filesWith(directory, "<secret>")).isEmpty();
        for (NodeId node : SimulatedCluster.NODES) {
            cluster.start(node);
        }
        assertThat(FileSearch.filesWith(directory, "<secret>"))
                .as("after a power failure")
                .isEmpty();
        ledger.check(cluster, ledger.now(), "the cluster");
    }

    @Test
    void aSecondRestoreInheritsTheObjectsOfAClusterThatNeverAdoptedTheTier() throws IOException {
        Path first = directory.resolve("rehearsal");
        backups.restore(backups.take(false), cluster.tier, false);
        cluster.close();
        cluster = new SimulatedCluster(env, RemovalRules.STANDARD, first, cluster.tier);
        SimulatedBackups later = new SimulatedBackups(cluster, ledger, first);
        SimulatedBackups.Taken taken = later.take(false);
        String original = cluster.objectsWith(KEY).get(0);
        cluster.bucket.copy(
                original, original.replace("first", cluster.image().cluster().clusterId()));
        cluster.bucket.delete(original);
        pass(1);

        later.restore(taken, cluster.tier, false);
        cluster.close();
        cluster = new SimulatedCluster(env, RemovalRules.STANDARD, first.resolve("rehearsal"), cluster.tier);
        assertThat(cluster.read(Ledger.TIERED, 0)).hasSize(60);

        ShardInfo shard = cluster.shard(Ledger.TIERED, 0);
        GroupCommand.Builder expiry = GroupCommand.newBuilder();
        expiry.getTrimShardsBuilder().addTrimsBuilder().setShardUid(shard.uid()).setFirstOffset(60);
        cluster.group(shard.group()).commit(expiry.build());
        cluster.commit(TierCommands.takeOver());
        erasure().finish();
        assertThat(cluster.objectsWith(KEY)).isEmpty();
    }

    @Test
    void retentionThatMakesNoProgressSaysSo() {
        SimulatedServer server = cluster.server(group.leader());
        cluster.controllersRespond = false;
        pass(90);
        assertThat(server.problems()).singleElement().asString().startsWith("Retention keeps failing. No controller");
        assertThat(server.activeMetrics()).contains("millrace_job_stalls");

        cluster.controllersRespond = true;
        pass(10);
        assertThat(server.problems()).isEmpty();
    }

    private void deleteFourMore() {
        ShardView shard = ledger.view(partition);
        ledger.deleteRecords(partition, group, Math.max(shard.offsets().first(), shard.deferredTrim()) + 4);
        pass(5);
    }

    private Erasure erasure() {
        return new Erasure(cluster, ledger, Ledger.TIERED, KEY);
    }

    private void pass(long seconds) {
        env.runFor(Duration.ofSeconds(seconds));
    }
}

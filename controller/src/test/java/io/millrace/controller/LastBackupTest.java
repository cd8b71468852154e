package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.BackupHistory;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.proto.api.v1.CanStopNodeRequest;
import io.millrace.proto.api.v1.LastBackup;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The cluster knows its last successful backup, and warns when that is too old. */
class LastBackupTest {

    private static final Duration MAX_AGE = Duration.ofSeconds(30);
    private static final Map<String, Double> OVERDUE = Map.of("warning backup", 1.0);
    private static final String TIMESTAMP = "millrace_last_backup_timestamp_seconds";

    @TempDir
    private Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void withoutTheSettingNoBackupIsExpected() {
        cluster.ready();
        pass(MAX_AGE.multipliedBy(2));

        assertThat(cluster.status(1).hasLastBackup()).isFalse();
        assertThat(cluster.registries.get(1).getSampleValue(TIMESTAMP)).isZero();
        assertThat(cluster.findings(1)).isEmpty();

        cluster.maxBackupAge = Optional.of(MAX_AGE);
        pass(MAX_AGE.minusSeconds(2));
        assertThat(cluster.findings(1)).as("the first backup gets its time").isEmpty();
        pass(Duration.ofSeconds(4));
        assertThat(cluster.findings(1)).isEqualTo(OVERDUE);
        assertThat(cluster.status(1).getImbalancesList())
                .singleElement()
                .asString()
                .startsWith("No backup has ever succeeded");
    }

    @Test
    void onlyASuccessEndsTheWarning() {
        overdue();
        assertThat(announce(phase(1, BackupPhase.BACKUP_PHASE_BEGINNING))).isTrue();
        assertThat(announce(phase(1, BackupPhase.BACKUP_PHASE_RUNNING))).isTrue();
        assertThat(announce(phase(1, BackupPhase.BACKUP_PHASE_ENDED))).isFalse();
        assertThat(announce(phase(2, BackupPhase.BACKUP_PHASE_BEGINNING))).isTrue();
        assertThat(cluster.findings(1)).isEqualTo(OVERDUE);

        long started = now() - 1000;
        assertThat(announce(success(started, "/backups"))).isTrue();
        assertThat(cluster.findings(1)).isEmpty();
        assertThat(cluster.status(1).getLastBackup())
                .isEqualTo(LastBackup.newBuilder()
                        .setStartedMillis(started)
                        .setSizeBytes(42)
                        .setPlace("/backups")
                        .build());
        assertThat(cluster.registries.get(2).getSampleValue(TIMESTAMP)).isEqualTo(started / 1e3);

        pass(MAX_AGE);
        assertThat(cluster.status(1).getImbalancesList())
                .singleElement()
                .asString()
                .startsWith("The last successful backup began at");
    }

    @Test
    void failedPruningWarnsUntilTheNextBackupUnlessAnOldEntryReportsIt() {
        cluster.ready();
        BackupAnnouncement failed =
                success(now(), "/backups").toBuilder().setPruningFailed(true).build();
        replay(failed, FeatureLevels.FAILED_PRUNING - 1);
        assertThat(cluster.status(1).hasLastBackup()).isTrue();
        assertThat(cluster.findings(1)).isEmpty();

        assertThat(announce(failed)).isTrue();
        assertThat(cluster.findings(1)).isEqualTo(Map.of("warning pruning", 1.0));

        assertThat(announce(success(now(), "/backups"))).isTrue();
        assertThat(cluster.findings(1)).isEmpty();
    }

    @Test
    void anOverdueBackupLeavesTheClusterHealthy() {
        overdue();

        assertThat(cluster.status(1).getProblemsList()).isEmpty();
        assertThat(cluster.operations(1)
                        .canStopNode(
                                CanStopNodeRequest.newBuilder().setNodeId("n1").build())
                        .getReasonsList())
                .isEmpty();
    }

    @Test
    void anotherLeaderDoesNotBeginTheWaitAgain() {
        overdue();
        cluster.logs.lead(ControllerCluster.controller(2));
        // No node tells it the time, so it goes by its own clock after the timeout of the nodes.
        cluster.env.runFor(ControllerSettings.NODE_TIMEOUT.plusSeconds(1));

        assertThat(cluster.findings(2)).containsAllEntriesOf(OVERDUE);
    }

    @Test
    void anOlderSuccessDoesNotReplaceANewerOne() {
        cluster.ready();
        assertThat(announce(success(now() - 1, "/new"))).isTrue();
        assertThat(announce(success(now() - 2, "/old"))).isTrue();

        assertThat(cluster.status(1).getLastBackup().getPlace()).isEqualTo("/new");
    }

    @Test
    void aClockThatIsAheadDoesNotPostponeTheWarning() {
        overdue();
        assertThat(announce(success(now() + Duration.ofDays(400).toMillis(), "/backups")))
                .isTrue();
        pass(MAX_AGE.plusSeconds(1));

        assertThat(cluster.findings(1)).isEqualTo(OVERDUE);
    }

    @Test
    void thePlaceIsBoundedAndHasNoCredentials() {
        cluster.ready();
        assertThat(announce(success(now(), "s3://key:se/cret@bucket/prefix?token=secret")))
                .isTrue();
        assertThat(cluster.status(1).getLastBackup().getPlace()).isEqualTo("s3://bucket/prefix");

        assertThat(announce(success(now(), "/a\n".repeat(10_000)))).isTrue();
        assertThat(cluster.status(1).getLastBackup().getPlace()).hasSize(515).doesNotContain("\n");
    }

    @Test
    void theRecordSurvivesARestartButNotARestore() throws IOException {
        overdue();
        assertThat(announce(success(now(), "/backups"))).isTrue();
        var unused = cluster.controllers.get(0).stateMachine().flush();
        byte[] stored = Files.readAllBytes(directory.resolve("c1").resolve(MetadataStateMachine.FILE));

        BackupHistory history =
                MetadataSnapshot.decode(stored).image().cluster().backupHistory();
        assertThat(history).isEqualTo(image().cluster().backupHistory());
        assertThat(history.last()).isPresent();
        assertThat(history.expectedMillis()).isPositive();
        assertThat(RestoredMetadata.read(stored, stored)
                        .as("id", Map.of(), 1, Map.of())
                        .image()
                        .cluster()
                        .backupHistory())
                .isEqualTo(BackupHistory.NONE);
    }

    /** That leader does not know the phase, but passes it on. Its own replica records nothing. */
    @Test
    void aSuccessThatALeaderOfAnEarlierVersionLogsIsNotRecorded() {
        cluster.ready();

        replay(success(now(), "/backups"), FeatureLevels.LAST_BACKUP - 1);
        assertThat(image().cluster().backupHistory()).isEqualTo(BackupHistory.NONE);
    }

    private void replay(BackupAnnouncement announcement, int level) {
        cluster.logs.commit(
                now(),
                BackupCommands.announce(announcement).toBuilder()
                        .setFeatureLevel(level)
                        .build());
    }

    private void overdue() {
        cluster.maxBackupAge = Optional.of(MAX_AGE);
        cluster.ready();
        pass(MAX_AGE.plusSeconds(10));
        assertThat(cluster.findings(1)).isEqualTo(OVERDUE);
    }

    private void pass(Duration time) {
        for (long second = 0; second < time.toSeconds(); second++) {
            cluster.env.runFor(Duration.ofSeconds(1));
            cluster.heartbeats();
        }
    }

    private MetadataImage image() {
        return cluster.controllers.get(0).image();
    }

    private long now() {
        return cluster.env.time().wallMillis();
    }

    private boolean announce(BackupAnnouncement announcement) {
        return cluster.internal(1).announceBackup(announcement).getListed();
    }

    private static BackupAnnouncement phase(long id, BackupPhase phase) {
        return BackupAnnouncement.newBuilder().setId(id).setPhase(phase).build();
    }

    private static BackupAnnouncement success(long startedMillis, String place) {
        return phase(3, BackupPhase.BACKUP_PHASE_SUCCEEDED).toBuilder()
                .setStartedMillis(startedMillis)
                .setSizeBytes(42)
                .setPlace(place)
                .build();
    }
}

package io.millrace.backup;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.RunningBackups;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupPhase;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Tells the cluster for as long as it is open that a backup is running, which pauses compaction (ADR 0028). */
final class BackupLease implements AutoCloseable {

    private static final long RENEWAL_SECONDS = 60;
    private static final long CALL_TIMEOUT_SECONDS = 15;

    private final LeaderFinder leaders;
    private final List<String> controllers;
    private final Narrator narrator;
    private final long id;
    private final ScheduledExecutorService renewals;

    /** False for a cluster below feature level 7, which compacts nothing. */
    private final boolean granted;

    BackupLease(LeaderFinder leaders, List<String> controllers, Narrator narrator) throws IOException {
        this.leaders = leaders;
        this.controllers = controllers;
        this.narrator = narrator;
        id = narrator.environment().random("backup").nextLong();
        granted = announce(BackupPhase.BACKUP_PHASE_BEGINNING);
        renewals = Executors.newSingleThreadScheduledExecutor(DaemonThreads.numbered("millrace-backup-lease-"));
        var unused = renewals.scheduleWithFixedDelay(
                () -> tryToAnnounce(BackupPhase.BACKUP_PHASE_RUNNING),
                RENEWAL_SECONDS,
                RENEWAL_SECONDS,
                TimeUnit.SECONDS);
    }

    /** Fails unless the cluster has known of the backup without interruption. */
    void confirm() throws IOException {
        if (granted && !announce(BackupPhase.BACKUP_PHASE_RUNNING)) {
            throw CommandFailure.refused("the controllers did not hear from this backup for "
                    + RunningBackups.TIMEOUT.toMinutes()
                    + " minutes, so compaction may have removed records that it needs; run the backup again");
        }
    }

    private void tryToAnnounce(BackupPhase phase) {
        try {
            if (granted) {
                var unused = announce(phase);
            }
        } catch (IOException | RuntimeException e) {
            narrator.say("warning: the controllers could not be told how far the backup is: " + e.getMessage());
        }
    }

    private boolean announce(BackupPhase phase) throws IOException {
        BackupAnnouncement announcement =
                BackupAnnouncement.newBuilder().setId(id).setPhase(phase).build();
        return leaders.call(GroupId.METADATA, controllers, "noted the backup", channel -> {
            try {
                return ControllerServiceGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(CALL_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                        .announceBackup(announcement)
                        .getListed();
            } catch (StatusRuntimeException e) {
                if (e.getStatus().getCode() == Status.Code.UNIMPLEMENTED) {
                    return false;
                }
                throw GrpcErrors.fromStatus(e);
            }
        });
    }

    @Override
    public void close() {
        renewals.shutdown();
        tryToAnnounce(BackupPhase.BACKUP_PHASE_ENDED);
    }
}

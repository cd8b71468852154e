package io.millrace.backup;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.RunningBackups;
import io.millrace.node.replica.state.ReplicaHolds;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.BackupHold;
import io.millrace.proto.storage.v1.BackupPhase;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a cluster from removing what a backup needs, for as long as it is open (ADR 0114). It announces the backup in the metadata, and
 * places a hold in each group. The holds end by themselves when the announcement is not renewed.
 */
final class BackupLease implements AutoCloseable {

    private static final long RENEWAL_SECONDS = 60;

    private final BackupSource cluster;
    private final Narrator narrator;
    private final long id;
    private final ScheduledExecutorService renewals;
    private final Map<GroupId, PlacedHold> holds = new ConcurrentSkipListMap<>();

    /** False for a cluster that no longer runs, which removes nothing. */
    private final boolean granted;

    private volatile @Nullable String broken;

    private record PlacedHold(MetadataImage image, long index) {}

    BackupLease(BackupSource cluster, Narrator narrator) throws IOException {
        this.cluster = cluster;
        this.narrator = narrator;
        id = narrator.environment().random("backup").nextLong();
        granted = announce(BackupPhase.BACKUP_PHASE_BEGINNING);
        renewals = Executors.newSingleThreadScheduledExecutor(DaemonThreads.numbered("millrace-backup-lease-"));
        var unused = renewals.scheduleWithFixedDelay(
                () -> attempt(this::renew), RENEWAL_SECONDS, RENEWAL_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Places a hold in each group of an image that has none yet.
     *
     * @return whether there was such a group, which may have removed records since the image was copied
     */
    boolean hold(MetadataImage image) throws IOException {
        List<GroupId> unheld = image.groups().keySet().stream()
                .filter(group -> !holds.containsKey(group))
                .toList();
        for (GroupId group : unheld) {
            long index = cluster.propose(image, group, ReplicaHolds.command(id, BackupHold.Step.PLACE, 0))
                    .getIndex();
            holds.put(group, new PlacedHold(image, index));
        }
        return !unheld.isEmpty();
    }

    /** Commits an entry in a held group, and returns its index. A replica that has applied it has all that was acknowledged before. */
    Optional<Long> barrier(GroupId group) throws IOException {
        PlacedHold hold = holds.get(group);
        if (hold == null) {
            return Optional.empty();
        }
        return Optional.of(cluster.propose(
                                hold.image(), group, ReplicaHolds.command(id, BackupHold.Step.CHECK, hold.index()))
                        .getIndex())
                .filter(index -> index > hold.index());
    }

    /** Fails if the lease is known to be broken, so that a long copy ends early. */
    void check() {
        String reason = broken;
        if (reason != null) {
            throw CommandFailure.refused(reason);
        }
    }

    /** Makes the backup fail, and releases the cluster without waiting for that. Any thread may call this. */
    void abort() {
        broken = "the backup was stopped";
        close();
    }

    /** Fails unless the cluster has kept everything for the backup without interruption. */
    void confirm() throws IOException {
        renew();
        check();
    }

    private void renew() throws IOException {
        if (!granted || broken != null) {
            return;
        }
        if (!announce(BackupPhase.BACKUP_PHASE_RUNNING)) {
            broken = "the controllers did not hear from this backup for " + RunningBackups.TIMEOUT.toMinutes()
                    + " minutes, so records that it needs may have been removed; run the backup again";
            return;
        }
        for (Map.Entry<GroupId, PlacedHold> hold : holds.entrySet()) {
            if (!step(hold.getKey(), hold.getValue(), BackupHold.Step.CHECK)) {
                broken = "a disk of group " + hold.getKey().value()
                        + " has reached data.slow-at-percent, so the group stopped keeping deleted records for this backup; add disk space, or raise that setting, and run the backup again";
                return;
            }
        }
    }

    private boolean step(GroupId group, PlacedHold hold, BackupHold.Step step) throws IOException {
        return cluster.propose(hold.image(), group, ReplicaHolds.command(id, step, hold.index()))
                .getErrorCode()
                .isEmpty();
    }

    private boolean announce(BackupPhase phase) throws IOException {
        return cluster.announce(
                BackupAnnouncement.newBuilder().setId(id).setPhase(phase).build());
    }

    private void attempt(Calls calls) {
        try {
            calls.run();
        } catch (IOException | RuntimeException e) {
            narrator.say("warning: the cluster could not be told how far the backup is: " + e.getMessage());
        }
    }

    /** The leaders lift any hold that is left once the announcement has ended. */
    @Override
    public void close() {
        renewals.shutdown();
        attempt(() -> {
            for (Map.Entry<GroupId, PlacedHold> hold : holds.entrySet()) {
                var unused = step(hold.getKey(), hold.getValue(), BackupHold.Step.LIFT);
            }
        });
        if (granted) {
            attempt(() -> announce(BackupPhase.BACKUP_PHASE_ENDED));
        }
    }

    @FunctionalInterface
    private interface Calls {
        void run() throws IOException;
    }
}

package io.millrace.backup;

import io.millrace.backup.place.BackupPlace;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ListErasuresResponse;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Saves the ledger of erasures of a running cluster in a place of backups, and then tells the cluster so. */
public record LedgerSaver(LedgerCalls cluster) {

    /**
     * Saves it in a place that somebody has named, or in the one that has the named backup. Returns the name of the place.
     *
     * @throws CommandFailure unless it has backups of this cluster, or of the one from which this one was restored
     */
    public String save(BackupPlace named) throws IOException {
        Optional<Backup> itself = named.isPresent() ? Backup.read(named, "") : Optional.empty();
        BackupPlace place = itself.map(Backup::home).orElse(named);
        Optional<Backup> backup = itself.isPresent() ? itself : Backup.newestAtHand(place, archived -> {});
        String owner = backup.orElseThrow(() -> CommandFailure.refused("there is no complete backup in " + place.name()
                        + " as this machine sees it. Run 'millrace erasure save' where the backups are made. If they no"
                        + " longer exist, give the place to 'millrace erasure forget'"))
                .manifest()
                .clusterId();
        ListErasuresResponse known = cluster.followers();
        if (!owner.equals(known.getClusterId())
                && known.getFollowersList().stream()
                        .noneMatch(follower -> follower.getStreamUid() == 0
                                && follower.getClusterId().equals(owner))) {
            throw CommandFailure.refused(place.name() + " contains backups of another cluster, with the ID " + owner
                    + "; this cluster's ID is " + known.getClusterId()
                    + ". Run 'millrace erasure save' where this cluster's backups are made");
        }
        save(place, owner, known);
        return place.name();
    }

    /** Saves it in a place to which this cluster is being backed up. */
    public void saveInOwn(BackupPlace place) throws IOException {
        ListErasuresResponse known = cluster.followers();
        save(place, known.getClusterId(), known);
    }

    private void save(BackupPlace place, String owner, ListErasuresResponse known) throws IOException {
        String id = known.getClusterId();
        SavedLedger saved = SavedLedger.in(place);
        long through = saved.add(id, cluster.after(saved.through(id)).getEntriesList());
        ErasureFollower.Builder follower = follower(place, owner).toBuilder()
                .setReceived(through)
                .setApplied(through)
                .setOldestBackupMillis(through == 0 ? 0 : SavedLedger.oldestBackupMillis(place));
        cluster.follow(follower.build());
        // A backup from before the ledger may have named the directory through a link.
        List<String> aliases = known.getFollowersList().stream()
                .filter(other -> other.getStreamUid() == 0)
                .map(ErasureFollower::getName)
                .filter(name -> !name.equals(place.name()) && place.isNamed(name))
                .toList();
        for (String alias : aliases) {
            cluster.follow(follower.setName(alias).build());
        }
    }

    /** Describes a place that has confirmed nothing yet. */
    static ErasureFollower follower(BackupPlace place, String clusterId) {
        return ErasureFollower.newBuilder()
                .setName(place.name())
                .setStore(place.store())
                .setClusterId(clusterId)
                .build();
    }
}

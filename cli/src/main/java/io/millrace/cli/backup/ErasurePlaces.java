package io.millrace.cli.backup;

import io.millrace.backup.LedgerCalls;
import io.millrace.backup.LedgerSaver;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.MillraceException;
import io.millrace.mirror.ClusterCalls;
import io.millrace.objectstore.ObjectStoreException;
import io.millrace.proto.api.v1.ErasureFollower;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Saves the ledger of erasures in the places that a cluster names. */
public final class ErasurePlaces {

    private ErasurePlaces() {}

    /**
     * Saves it in one place with the credentials of the environment, and confirms that to the cluster. It contacts a store only if
     * that is the one to which the backups were made.
     *
     * @param name as the cluster has it
     * @throws CommandFailure with the reason and the command to run instead, for every kind of failure
     */
    public static void save(Cluster cluster, String name) {
        LedgerCalls ledger = LedgerCalls.of(ClusterCalls.of(cluster.client()));
        try {
            String store = ledger.followers().getFollowersList().stream()
                    .filter(follower ->
                            follower.getStreamUid() == 0 && follower.getName().equals(name))
                    .map(ErasureFollower::getStore)
                    .findFirst()
                    .orElse("");
            PlaceOptions places = new PlaceOptions();
            if (!places.storeOf(name).equals(store)) {
                throw CommandFailure.refused(
                        store.isEmpty()
                                ? "the cluster does not know in which store that is"
                                : "the backups were made to the store " + store
                                        + ", which this environment does not name");
            }
            try (BackupPlace place = places.open(name)) {
                var unused = new LedgerSaver(ledger).save(place);
            }
        } catch (CommandFailure | MillraceException | ObjectStoreException | IOException | UncheckedIOException e) {
            throw CommandFailure.refused(
                    "The erasure was not saved in " + name + ": "
                            + String.valueOf(e.getMessage()).replaceFirst("\\.$", "")
                            + ". 'millrace erasure save --to PLACE' takes the options of a backup.",
                    e);
        }
    }
}

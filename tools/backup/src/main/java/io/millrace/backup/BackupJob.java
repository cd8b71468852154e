package io.millrace.backup;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.TierInfo;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.repair.ShardDigest;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.raft.checkpoint.CheckpointCopy.Copied;
import io.millrace.raft.checkpoint.CheckpointCopy.CopiedFile;
import io.millrace.server.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Backs up a running cluster (ADR 0028): first the metadata, then each data group, then the metadata again. Each group therefore
 * contains at least the records that were acknowledged before the first copy of the metadata, and no consumer group's position lies
 * beyond the last record. The groups are held from before that copy, so no position lies before the first record either.
 */
public final class BackupJob {

    static final String CUT = "metadata-cut";
    static final String LATER = "metadata-later";

    private final String clusterName;
    private final BackupSource cluster;
    private final Narrator narrator;
    private final BackupPlace place;
    private final Instant began;
    private final Optional<TierSource> tierToCopy;

    /** Both groups of a moving shard may name an object. */
    private final Set<ObjectRow> objects = new LinkedHashSet<>();

    private final Map<Integer, BackupManifest.Origin> origins = new HashMap<>();

    private Inherited inherited = Inherited.NOTHING;
    private volatile boolean isStopped;
    private volatile @Nullable BackupLease currentLease;

    /**
     * How a backup relates to the previous one.
     *
     * @param full whether it reuses nothing of a complete backup
     * @param series whether it shares objects with other backups in a bucket
     */
    public record Options(boolean full, boolean series) {}

    /** The names of the files that a backup has taken from the previous one without reading them, and the folder of that one. */
    public record Inherited(String folder, Set<String> files) {
        static final Inherited NOTHING = new Inherited("", Set.of());
    }

    public BackupJob(
            String clusterName,
            BackupSource cluster,
            BackupPlace place,
            Optional<TierSource> tierToCopy,
            Narrator narrator) {
        this.clusterName = clusterName;
        this.cluster = cluster;
        this.tierToCopy = tierToCopy;
        this.place = place;
        this.narrator = narrator;

        began = Instant.ofEpochMilli(narrator.environment().time().wallMillis());
    }

    /** Creates the backup. If that fails, only the files that the next one can reuse stay. */
    public Backup run() throws IOException {
        return run(new Options(false, false));
    }

    /** Like {@link #run()}. */
    public Backup run(Options options) throws IOException {
        NextBackup next = new NextBackup(place, options, cluster.stoppedAt().isEmpty(), narrator);
        MetadataImage image = cluster.recentImage();
        Backup made = next.add(
                next.name(began, image.cluster().featureLevel(), image.version()), (draft, before, reusable) -> {
                    before.ifPresent(backup -> checkCluster(backup, image));
                    saveLedger(image.cluster().featureLevel());
                    cluster.savedLedger().ifPresent(ledger -> ledger.copyTo(place));
                    write(draft, reusable);
                });
        updateLedger(made);
        return made;
    }

    /** From then on, an erasure fails unless it is saved in the place. */
    private void saveLedger(int featureLevel) throws IOException {
        Optional<LedgerCalls> ledger = cluster.ledger();
        if (ledger.isPresent() && featureLevel >= FeatureLevels.ERASURE_LEDGER) {
            new LedgerSaver(ledger.get()).saveInOwn(place);
        }
    }

    /** Saves the latest erasures, and tells the cluster how old the place's backups are. A finished backup is good even if that fails. */
    public void updateLedger(Backup made) throws IOException {
        try {
            saveLedger(made.manifest().featureLevel());
        } catch (CommandFailure | MillraceException e) {
            narrator.say("warning: the erasures since the start of this backup were not saved: " + e.getMessage());
        }
    }

    private void write(BackupDraft draft, Reusable reusable) throws IOException {
        try (BackupLease lease = new BackupLease(cluster, narrator)) {
            currentLease = lease;
            if (isStopped) {
                lease.abort();
            }
            lease.check();
            BackupManifest manifest = copy(draft, lease, reusable);
            lease.confirm();
            Backup.finish(draft, manifest);
        }
    }

    /** Returns what the backup has inherited, once {@link #run} has returned. */
    public Inherited inherited() {
        return inherited;
    }

    /** Releases the cluster's holds, and makes {@link #run} fail at its next step. Any thread may call this. */
    public void stop() {
        isStopped = true;
        BackupLease lease = currentLease;
        if (lease != null) {
            lease.abort();
        }
    }

    private BackupManifest copy(BackupDraft draft, BackupLease lease, Reusable reusable) throws IOException {
        List<StoredFile> files = new ArrayList<>();
        Metadata cut = metadata(draft, CUT);
        int level = cut.image().cluster().featureLevel();
        if (cluster.stoppedAt().isEmpty() && level < FeatureLevels.FLOOR) {
            throw tooOld("feature level " + level);
        }
        while (cluster.stoppedAt().isEmpty() && lease.hold(cut.image())) {
            cut = metadata(draft, CUT);
        }
        files.addAll(keep(draft, CUT, cut));
        MetadataImage image = cut.image();
        narrator.say("metadata: version " + image.version() + ", "
                + Human.count(image.streams().size(), "stream") + ", "
                + Human.count(image.openShardCount(), "open shard"));
        Journal journal = new Journal(
                draft, image.cluster().clusterId(), cluster.stoppedAt().isEmpty());
        List<BackupManifest.Group> groups = new ArrayList<>();
        try (NodeStorage storage = storage()) {
            for (GroupInfo group : image.groups().values()) {
                BackupManifest.Origin earlier =
                        reusable.origin(image.cluster().clusterId(), group.id().value());
                groups.add(group(draft, journal, lease, image, group, earlier, storage));
            }
        }
        Metadata later = metadata(draft, LATER);
        files.addAll(keep(draft, LATER, later));
        if (!RestoredMetadata.read(cut.bytes(), later.bytes()).keptMovedRecords()) {
            throw CommandFailure.refused(
                    "a partition finished its move to another group while the controllers did not know of this backup, so records could be missing; run the backup again");
        }
        TierInfo tier = later.image().cluster().tier();
        objects.removeIf(TierBackup.needed(image, later.image(), groups).negate());
        BackupManifest.Tier tiered = tier.exists()
                ? new TierBackup(narrator).add(draft, journal, tier, began, List.copyOf(objects), tierToCopy, lease)
                : null;
        Set<String> unread = new HashSet<>(journal.reused());
        unread.removeAll(reusable.resumed());
        inherited = new Inherited(reusable.files().folder(), unread);
        return new BackupManifest(
                origins.isEmpty() && draft.shared().isEmpty() ? BackupManifest.FIRST_FORMAT : BackupManifest.FORMAT,
                Version.current(),
                cluster.stoppedAt().orElse(began).toString(),
                image.cluster().clusterId(),
                clusterName,
                // The upgrade may have been finalized before a group was copied.
                later.image().cluster().featureLevel(),
                image.version(),
                new BackupManifest.Positions(cut.index(), later.index()),
                files,
                ShardDigest.FORMAT,
                groups,
                tiered,
                origins,
                draft.shared(),
                cluster.stoppedAt().isPresent());
    }

    /** Returns the refusal of a running cluster below the floor, whose servers may not hold what a backup needs. */
    static CommandFailure tooOld(String level) {
        return CommandFailure.refused("the cluster has " + level + ", but this version backs up only clusters of level "
                + FeatureLevels.FLOOR + " or higher; take the backup with the version that the servers run");
    }

    /** A restore uses the newest backup of a place, so all backups there must belong to one cluster. */
    private static void checkCluster(Backup before, MetadataImage image) {
        String there = before.manifest().clusterId();
        String here = image.cluster().clusterId();
        if (!there.equals(here)) {
            throw CommandFailure.refused(before.place().locate("") + " contains backups of another cluster, "
                    + before.manifest().clusterName() + " with the ID " + there + "; this cluster's ID is " + here
                    + " (a restored cluster gets a new ID). Use another directory or prefix");
        }
    }

    private NodeStorage storage() {
        return NodeStorage.forTool(narrator.environment());
    }

    /**
     * A copy of the metadata.
     *
     * @param bytes the snapshot
     */
    private record Metadata(Copied copied, byte[] bytes, MetadataImage image) {
        long index() {
            return copied.position().index();
        }
    }

    private Metadata metadata(BackupDraft draft, String name) throws IOException {
        Path dir = draft.gather(name);
        Copied copied = cluster.copyMetadata(dir);
        byte[] snapshot = Files.readAllBytes(dir.resolve(copied.files().get(0).name()));
        return new Metadata(
                copied, snapshot, RestoredMetadata.read(snapshot, snapshot).cut());
    }

    private static List<StoredFile> keep(BackupDraft draft, String name, Metadata metadata) throws IOException {
        List<StoredFile> stored = stored(name, metadata.copied());
        draft.keep(name, stored, bytes -> {});
        return stored;
    }

    private BackupManifest.Group group(
            BackupDraft draft,
            Journal journal,
            BackupLease lease,
            MetadataImage image,
            GroupInfo group,
            BackupManifest.Origin earlier,
            NodeStorage storage)
            throws IOException {
        BackupSource.Copier<GroupCopy.Result> copier = (node, checkpoint) -> {
            BackupManifest.Origin origin =
                    node.equals(earlier.node()) ? earlier : new BackupManifest.Origin(node, Map.of());
            try (ProgressDisplay display = narrator.bytes("group-" + group.id().value())) {
                return new GroupCopy(group, checkpoint, draft, journal, lease, display).run(image, origin, storage);
            }
        };
        GroupCopy.Result copy;
        try {
            copy = cluster.copyGroup(image, group.id(), preferred(lease, group, earlier), copier);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.CORRUPT) {
                throw e;
            }
            cluster.repair(image, group.id());
            try {
                copy = cluster.copyGroup(image, group.id(), preferred(lease, group, earlier), copier);
            } catch (MillraceException again) {
                throw again.code() == ErrorCode.CORRUPT ? stillCorrupt(group, again) : again;
            }
        }
        BackupManifest.Group entry = copy.entry();
        objects.addAll(copy.objects());
        copy.origin().ifPresent(origin -> origins.put(entry.group(), origin));
        narrator.say(
                "group " + entry.group() + ": " + Human.count(entry.shards().size(), "shard") + ", "
                        + Human.bytes(entry.bytes()) + " of which " + Human.bytes(copy.fetchedBytes())
                        + " were copied and the rest was reused, at log index " + entry.index()
                        + (copy.uploadedBytes() > 0 ? "; " + Human.bytes(copy.uploadedBytes()) + " uploaded" : ""));
        return entry;
    }

    /** A repair does not wait for a replica that is restarting. */
    private static MillraceException stillCorrupt(GroupInfo group, MillraceException cause) {
        return new MillraceException(
                ErrorCode.CORRUPT,
                "the copy of group " + group.id().value() + " is still corrupt (" + cause.getMessage()
                        + "). Run the backup again when 'millrace cluster status' is healthy. If it fails again, check the"
                        + " disk on which the copy was made",
                cause);
    }

    /** Replicas have different files, so a backup returns to the source of the previous one. */
    private static Optional<BackupSource.Replica> preferred(
            BackupLease lease, GroupInfo group, BackupManifest.Origin earlier) throws IOException {
        lease.check();
        return earlier.node().isEmpty()
                ? Optional.empty()
                : lease.barrier(group.id()).map(index -> new BackupSource.Replica(new NodeId(earlier.node()), index));
    }

    static List<StoredFile> stored(String prefix, Copied copied) {
        return copied.files().stream()
                .map((CopiedFile file) -> new StoredFile(prefix + "/" + file.name(), file.bytes(), file.sha256()))
                .toList();
    }
}

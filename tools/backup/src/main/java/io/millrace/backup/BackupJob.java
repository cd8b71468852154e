package io.millrace.backup;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.TierInfo;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.OfflineReplica;
import io.millrace.node.replica.ShardDigest;
import io.millrace.node.replica.ShardDigestResult;
import io.millrace.node.replica.ShardView;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.StoreConfig;
import io.millrace.node.tierstate.TierRows;
import io.millrace.objectstore.Place;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import io.millrace.raft.checkpoint.CheckpointCopy;
import io.millrace.raft.checkpoint.CheckpointCopy.Copied;
import io.millrace.raft.checkpoint.CheckpointCopy.CopiedFile;
import io.millrace.server.Version;
import io.prometheus.client.CollectorRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * Backs up a running cluster (ADR 0028): first the metadata, then each data group, then the metadata again. Each group therefore
 * contains at least the records that were acknowledged before the first copy of the metadata, and no consumer group's position lies
 * beyond the last record. The groups are held from before that copy, so no position lies before the first record either.
 */
public final class BackupJob {

    static final String CUT = "metadata-cut";
    static final String LATER = "metadata-later";

    private static final DateTimeFormatter NAME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

    private final String clusterName;
    private final BackupSource cluster;
    private final Narrator narrator;
    private final BackupPlace place;
    private final Instant began;
    private final Optional<Place> tierToCopy;

    /** Both groups of a moving shard may name an object. */
    private final Set<ObjectRow> objects = new LinkedHashSet<>();

    public BackupJob(
            String clusterName,
            BackupSource cluster,
            BackupPlace place,
            Optional<Place> tierToCopy,
            Narrator narrator) {
        this.clusterName = clusterName;
        this.cluster = cluster;
        this.tierToCopy = tierToCopy;
        this.place = place;
        this.narrator = narrator;

        began = Instant.ofEpochMilli(narrator.environment().time().wallMillis());
    }

    /** Creates the backup. If that fails, the partial backup is deleted. */
    public Backup run() throws IOException {
        Optional<Backup> before = Backup.newestAtHand(place, narrator::say);
        String folder = NAME.format(began);
        try (BackupDraft draft = place.begin(folder, before.map(Backup::kept).orElse(KeptFiles.NONE));
                BackupLease lease = new BackupLease(cluster, narrator)) {
            BackupManifest manifest = copy(draft, lease, before);
            lease.confirm();
            Backup.finish(draft, manifest);
        }
        return Backup.open(place, folder);
    }

    private BackupManifest copy(BackupDraft draft, BackupLease lease, Optional<Backup> before) throws IOException {
        List<StoredFile> files = new ArrayList<>();
        Metadata cut = metadata(draft, CUT);
        while (cluster.stoppedAt().isEmpty() && lease.hold(cut.image())) {
            cut = metadata(draft, CUT);
        }
        files.addAll(keep(draft, CUT, cut));
        MetadataImage image = cut.image();
        before.ifPresent(backup -> checkCluster(backup, image));
        narrator.say("metadata: version " + image.version() + ", "
                + Human.count(image.streams().size(), "stream") + ", "
                + Human.count(image.openShardCount(), "open shard"));
        List<BackupManifest.Group> groups = new ArrayList<>();
        try (NodeStorage storage = storage()) {
            for (GroupInfo group : image.groups().values()) {
                groups.add(group(draft, lease, image, group, storage));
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
        return new BackupManifest(
                BackupManifest.FORMAT,
                Version.current(),
                cluster.stoppedAt().orElse(began).toString(),
                image.cluster().clusterId(),
                clusterName,
                image.cluster().featureLevel(),
                image.version(),
                new BackupManifest.Positions(cut.index(), later.index()),
                files,
                ShardDigest.FORMAT,
                groups,
                tier.exists()
                        ? new TierBackup(narrator).add(draft, tier, began, List.copyOf(objects), tierToCopy)
                        : null);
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
        return new NodeStorage(StoreConfig.DEFAULT, narrator.environment(), new CollectorRegistry());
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
            BackupDraft draft, BackupLease lease, MetadataImage image, GroupInfo group, NodeStorage storage)
            throws IOException {
        String name = "group-" + group.id().value();
        Copied copied = gather(draft, lease, image, group, name);
        List<BackupManifest.Shard> shards;
        try {
            shards = digests(group.id(), draft.gather(name), storage);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.CORRUPT) {
                throw e;
            }
            cluster.repair(image, group.id());
            copied = gather(draft, lease, image, group, name);
            shards = digests(group.id(), draft.gather(name), storage);
        }
        BackupManifest.Group entry = new BackupManifest.Group(
                group.id().value(),
                copied.position().index(),
                group.replicas().stream().map(node -> node.value()).toList(),
                stored(name, copied),
                shards);
        AtomicLong kept = new AtomicLong();
        long sent;
        try (ProgressDisplay progress = narrator.bytes(name + " to the destination")) {
            sent = draft.keep(name, entry.files(), more -> progress.update(kept.addAndGet(more), entry.bytes(), ""));
        }
        narrator.say("group " + group.id().value() + ": " + Human.count(shards.size(), "shard") + ", "
                + Human.bytes(entry.bytes()) + " of which " + Human.bytes(copied.sentBytes())
                + " were copied and the rest was reused, at log index "
                + copied.position().index()
                + (sent > 0 ? "; " + Human.bytes(sent) + " uploaded" : ""));
        return entry;
    }

    private Copied gather(BackupDraft draft, BackupLease lease, MetadataImage image, GroupInfo group, String name)
            throws IOException {
        lease.check();
        try (ProgressDisplay display = narrator.bytes(name)) {
            return cluster.copyGroup(
                    image, group.id(), draft.gather(name), draft.earlier(name), new Gathering(draft, lease, display));
        }
    }

    /** Tracks the progress of copying one group to this machine. */
    private static final class Gathering implements CheckpointCopy.Progress {

        private final BackupDraft draft;
        private final BackupLease lease;
        private final ProgressDisplay display;
        private long bytes;

        Gathering(BackupDraft draft, BackupLease lease, ProgressDisplay display) {
            this.lease = lease;
            this.draft = draft;
            this.display = display;
        }

        @Override
        public void begins(long all) throws IOException {
            draft.checkRoom(all);
        }

        @Override
        public void copied(long more) {
            lease.check();
            bytes += more;
            display.update(bytes, 0, Human.bytes(bytes));
        }
    }

    private static List<StoredFile> stored(String prefix, Copied copied) {
        return copied.files().stream()
                .map((CopiedFile file) -> new StoredFile(prefix + "/" + file.name(), file.bytes(), file.sha256()))
                .toList();
    }

    /** Hashes the shards and collects the rows of evicted objects. It uses a second set of the files, because opening a store modifies some of them. */
    private List<BackupManifest.Shard> digests(GroupId group, Path copied, NodeStorage storage) throws IOException {
        Path scratch = copied.resolveSibling("hashing");
        try {
            OfflineReplica replica = new OfflineReplica(group, scratch, storage);
            replica.adopt(copied);
            List<ShardDigestResult> digests = replica.digests();
            Map<Long, ShardOffsets> offsets = digests.stream()
                    .map(ShardDigestResult::view)
                    .collect(Collectors.toMap(ShardView::uid, ShardView::offsets));
            replica.visitObjects(row -> {
                ShardOffsets shard = offsets.get(row.getShardUid());
                if (row.getState() == ObjectState.OBJECT_STATE_STORED
                        && shard != null
                        && TierRows.isNeeded(shard, row)) {
                    objects.add(row);
                }
            });
            return digests.stream().map(BackupJob::shard).toList();
        } finally {
            FileTree.delete(scratch);
        }
    }

    static BackupManifest.Shard shard(ShardDigestResult digest) {
        return new BackupManifest.Shard(
                digest.view().uid(),
                digest.view().offsets().first(),
                digest.view().offsets().end(),
                HexFormat.of().formatHex(digest.sha256()));
    }
}

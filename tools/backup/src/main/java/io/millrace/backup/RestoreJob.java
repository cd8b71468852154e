package io.millrace.backup;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.file.FileTree;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.AccessKeyInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.PartitionInfo;
import io.millrace.common.metadata.Partitions;
import io.millrace.common.metadata.QueueHolders;
import io.millrace.common.metadata.RestoreInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.queue.Queues;
import io.millrace.controller.RestoredPlace;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.controller.restore.RestoredMetadata;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.PendingGaps;
import io.millrace.node.replica.offline.RecordFiles;
import io.millrace.node.replica.offline.ShardCorrections;
import io.millrace.node.replica.repair.ShardDigest;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.raft.log.RestoredGroups;
import io.millrace.server.config.Role;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectory;
import io.millrace.server.tier.MissingObjects;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Fills the empty data directory of one server from a backup, before the server first starts (ADR 0028). It restores the replicas that
 * the server will hold and, on a controller, the metadata. It verifies each file while copying it, and the hash of each shard
 * afterwards.
 */
public final class RestoreJob {

    public static final String METADATA = "metadata";
    public static final String GROUPS = "groups";
    public static final String RAFT = "raft";
    private static final int CLUSTER_ID_BYTES = 8;

    private final ServerConfig config;
    private final Backup backup;
    private final Narrator narrator;
    private final RestoredMetadata metadata;
    private final NodeNames names;
    private final NodeId self;

    public RestoreJob(ServerConfig config, Backup backup, TreeMap<String, String> nodeMap, Narrator narrator)
            throws IOException {
        this.config = config;
        this.backup = backup;
        this.narrator = narrator;
        self = config.node().id();
        metadata = backup.metadata();
        names = NodeNames.of(nodeMap, holders());
    }

    private Set<NodeId> holders() {
        return metadata.groups().values().stream()
                .flatMap(group -> group.replicas().stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /**
     * Runs the restore. If it fails or is killed, no server starts on the directory, and the next restore keeps the files that it needs.
     *
     * @param acceptsLoss whether to go on although the tier lacks objects of the backup
     * @param gap the number of offsets that each open shard skips, or 0 for the default
     */
    public void run(boolean acceptsLoss, long gap) throws IOException {
        MetadataImage begun = restored("", gap).image();
        List<ErasureEntry> erasures = new BackupErasures(
                        backup.manifest(),
                        metadata.cut(),
                        metadata.latest().image(),
                        begun,
                        SavedLedger.of(backup).ledgers(),
                        List.of())
                .entries();
        String provisionalId = provisionalId(gap, erasures);
        RestoredMetadata.Restored restored = restored(provisionalId, gap).with(erasures);
        List<BackupManifest.Group> mine = mine(restored);
        check(mine);
        BackupManifest.Tier tier = backup.manifest().tier();
        List<ObjectRow> missing = tier != null && config.has(Role.NODE)
                ? new TierBackup(narrator).restore(backup, tier, config, acceptsLoss)
                : List.of();
        PausedOutputs paused = PausedOutputs.of(restored.image());
        Path dir = config.data().dir();
        try (DataDirectory directory = DataDirectory.openForRestore(dir, self)) {
            // The first check was made without the lock, and another restore may have finished since.
            checkEmpty();
            directory.restoreBegins();
            keepOnly(mine);
            try (NodeStorage storage = NodeStorage.forTool(narrator.environment())) {
                RestoredGroups begin = new RestoredGroups(dir.resolve(RAFT));
                for (BackupManifest.Group group : mine) {
                    restore(group, restored, storage);
                    begin.add(new GroupId(group.group()), group.index());
                }
                if (config.has(Role.CONTROLLER)) {
                    Files.createDirectories(dir.resolve(METADATA));
                    DurableFiles.write(
                            dir.resolve(METADATA).resolve(MetadataStateMachine.FILE),
                            paused.applyTo(MetadataSnapshot.decode(restored.file()))
                                    .encode());
                    RestoredPlace.write(
                            dir.resolve(METADATA),
                            LedgerSaver.follower(
                                    backup.home(), backup.manifest().clusterId()));
                    begin.add(GroupId.METADATA, backup.manifest().metadata().cut());
                }
                MissingObjects.write(dir, missing);
                DurableFiles.syncNames(dir);
                directory.joined(provisionalId, self);
            }
            directory.restoreEnds();
        }
        narrator.result("restored " + Human.count(mine.size(), "replica")
                + (config.has(Role.CONTROLLER) ? " and the metadata" : "") + " to " + dir + " for node " + self
                + "; start it when all servers are restored");
        if (backup.manifest().featureLevel() < FeatureLevels.KNOWN) {
            narrator.result("The backup has feature level " + backup.manifest().featureLevel()
                    + ", and the restored cluster has level " + FeatureLevels.KNOWN
                    + ". To run an earlier version, restore the backup with that version instead.");
        }
        if (!erasures.isEmpty()) {
            narrator.result(
                    "The servers will remove erased records from "
                            + Human.count(restored.image().erasures().restored().size(), "stream")
                            + ", which cannot be read until then. If an erasure is saved before all servers are restored, restore all of them again.");
        }
        tellOfClosedKeys(restored.image());
        paused.notice().forEach(narrator::result);
    }

    private RestoredMetadata.Restored restored(String provisionalId, long gap) {
        long backupMillis = Instant.parse(backup.manifest().created()).toEpochMilli();
        return metadata.as(
                new RestoreInfo(provisionalId, backupMillis, 0).withGap(gap),
                names.renamed(),
                shardEnds(metadata.cut()));
    }

    /** Deletes what an earlier restore has made, except the files that some groups of this backup may have too. */
    private void keepOnly(List<BackupManifest.Group> groups) throws IOException {
        Path dir = config.data().dir();
        FileTree.delete(dir.resolve(METADATA));
        FileTree.delete(dir.resolve(RAFT));
        Set<Path> wanted = new HashSet<>();
        for (BackupManifest.Group group : groups) {
            Path files = OfflineReplica.filesIn(directoryOf(group));
            group.files().forEach(file -> wanted.add(backup.target(group, file, files)));
        }

        for (Path left : restoredPaths()) {
            if (Files.isDirectory(left) ? isEmpty(left) : !wanted.contains(left)) {
                Files.delete(left);
            }
        }
    }

    private static boolean isEmpty(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.findAny().isEmpty();
        }
    }

    /** Returns the files and directories of the groups, each directory after its contents. */
    private List<Path> restoredPaths() throws IOException {
        Path groups = config.data().dir().toAbsolutePath().normalize().resolve(GROUPS);
        if (!Files.isDirectory(groups)) {
            return List.of();
        }
        try (Stream<Path> all = Files.walk(groups)) {
            return all.sorted(Comparator.reverseOrder()).toList();
        }
    }

    private Path directoryOf(BackupManifest.Group group) {
        return config.data().dir().toAbsolutePath().normalize().resolve(GROUPS).resolve("group-" + group.group());
    }

    /** Everything else works without these keys, so they are no reason to reject the restore. */
    private void tellOfClosedKeys(MetadataImage image) {
        SealingKeys sealing = config.sealing();
        List<String> closed = image.accessKeys().values().stream()
                .filter(key -> sealing.open(key.id(), key.secret()).isEmpty())
                .map(AccessKeyInfo::id)
                .toList();
        if (!closed.isEmpty()) {
            narrator.result(
                    "this server cannot decrypt " + Human.count(closed.size(), "access key") + " of the backup: "
                            + String.join(", ", closed)
                            + ". Calls signed with them will be rejected. Add the original cluster's"
                            + " security.sealing-keys or cluster.secret to security.sealing-keys on all servers, or"
                            + " create new access keys");
        }
    }

    /** Returns an ID that is the same on all servers that restore this backup with these names and erasures. */
    private String provisionalId(long gap, List<ErasureEntry> erasures) {
        MessageDigest sha = MessageDigests.sha256();
        sha.update(backup.manifestHash().getBytes(StandardCharsets.UTF_8));
        sha.update(new TreeMap<>(names.renamed()).toString().getBytes(StandardCharsets.UTF_8));
        if (gap > 0) {
            sha.update(Long.toString(gap).getBytes(StandardCharsets.UTF_8));
        }
        erasures.forEach(entry -> sha.update(entry.toByteArray()));
        return RestoreInfo.PROVISIONAL_PREFIX + HexFormat.of().formatHex(sha.digest(), 0, CLUSTER_ID_BYTES);
    }

    private List<BackupManifest.Group> mine(RestoredMetadata.Restored restored) {
        return backup.manifest().groups().stream()
                .filter(group -> restored.image()
                        .group(new GroupId(group.group()))
                        .filter(info -> info.replicas().contains(self))
                        .isPresent())
                .toList();
    }

    private void check(List<BackupManifest.Group> mine) throws IOException {
        if (backup.manifest().featureLevel() > FeatureLevels.KNOWN) {
            throw CommandFailure.refused("the backup is of a cluster at feature level "
                    + backup.manifest().featureLevel() + ", but this version supports at most level "
                    + FeatureLevels.KNOWN
                    + "; restore it with a newer version");
        }
        Set<NodeId> places = holders().stream().map(names::after).collect(Collectors.toCollection(TreeSet::new));
        if (!places.contains(self) && config.has(Role.NODE)) {
            throw CommandFailure.refused("the backup has no replicas for node " + self + ", only for " + places
                    + "; specify which node it replaces with --node-map OLD=" + self
                    + " on all servers, or start it empty once the others are running");
        }
        if (!mine.isEmpty() && !config.has(Role.NODE)) {
            throw CommandFailure.refused("node " + self + " must hold " + Human.count(mine.size(), "replica")
                    + ", but its roles are " + config.roles() + "; add the node role");
        }
        checkEmpty();
        checkSpace(mine.stream().mapToLong(BackupManifest.Group::bytes).sum());
    }

    private void checkEmpty() throws IOException {
        Path dir = config.data().dir();
        if (!Files.isDirectory(dir) || DataDirectory.isPartlyRestored(dir)) {
            return;
        }
        try (Stream<Path> entries = Files.list(dir)) {
            List<String> found = entries.map(entry -> String.valueOf(entry.getFileName()))
                    .filter(name -> !name.equals("lost+found")
                            && !name.equals("millrace.lock")
                            && !name.equals(TierBackup.SCRATCH_FILE))
                    .sorted()
                    .toList();
            if (!found.isEmpty()) {
                throw CommandFailure.refused(
                        "data.dir " + dir + " is not empty: " + found + "; restore into an empty directory");
            }
        }
    }

    private void checkSpace(long bytes) throws IOException {
        long free = freeBytes(config.data().dir().toAbsolutePath());
        for (Path restored : restoredPaths()) {
            free += Files.size(restored);
        }
        if (free < bytes) {
            throw CommandFailure.refused("data.dir " + config.data().dir() + " has " + Human.bytes(free) + " free, but "
                    + Human.bytes(bytes) + " are needed");
        }
    }

    /** Returns the free space of the directory, or of the place where it will be created. */
    private static long freeBytes(Path directory) throws IOException {
        for (Path at = directory; at != null; at = at.getParent()) {
            if (Files.exists(at)) {
                return Files.getFileStore(at).getUsableSpace();
            }
        }
        return 0;
    }

    private void restore(BackupManifest.Group group, RestoredMetadata.Restored restored, NodeStorage storage)
            throws IOException {
        GroupId id = new GroupId(group.group());
        Path dir = directoryOf(group);
        OfflineReplica replica = new OfflineReplica(id, dir, storage);
        backup.copy(group, replica.files(), narrator);
        compare(group, replica);
        replica.settleHolds(restored.image());
        ShardCorrections corrections = ShardCorrections.between(restored.image(), id, replica.shards());
        replica.correct(corrections);
        replica.settleTransactions(Backup.decidedTransactions(metadata));
        replica.cutQueues(shardEnds(restored.image()));
        gaps(restored.image(), id, replica.shards()).writeTo(dir);
        narrator.say("group " + id.value() + ": " + Human.count(group.shards().size(), "shard") + ", "
                + Human.bytes(group.bytes()) + ", hashes verified" + words(corrections));
    }

    /** Every open shard gets a gap, and so does the last shard of an idle Kafka partition, which a new shard may continue. */
    private static PendingGaps gaps(MetadataImage image, GroupId group, List<ShardView> shards) {
        Set<Long> idle = new HashSet<>();
        for (StreamInfo stream : image.streams().values()) {
            Partitions.all(stream).stream()
                    .filter(PartitionInfo::isIdle)
                    .flatMap(partition -> partition.lastLink().stream())
                    .flatMap(last -> stream.shard(last.shard()).stream())
                    .forEach(shard -> idle.add(shard.uid()));
        }
        List<Long> queues = new ArrayList<>();
        Queues.all(image.definitions())
                .forEach(definition -> image.stream(definition.getStreamName())
                        .filter(stream -> !stream.shards().isEmpty())
                        .map(stream -> QueueDefinition.of(definition, stream, QueueHolders.Holds.NONE))
                        .filter(queue -> queue.group().equals(group))
                        .ifPresent(queue -> queues.add(queue.uid())));
        return new PendingGaps(
                shards.stream()
                        .filter(shard -> !shard.move().isLeaving())
                        .filter(shard -> !shard.sealed() || idle.contains(shard.uid()))
                        .collect(Collectors.toMap(
                                ShardView::uid, view -> view.offsets().end())),
                queues);
    }

    /** Returns where the shards of the restored cluster end. Shards that were made during the backup are left out. */
    private Map<Long, Long> shardEnds(MetadataImage image) {
        Map<Long, GroupId> owners = image.streams().values().stream()
                .flatMap(stream -> stream.allShards().stream())
                .collect(Collectors.toMap(ShardInfo::uid, ShardInfo::group));
        return backup.manifest().groups().stream()
                .flatMap(group -> group.shards().stream()
                        .filter(shard -> new GroupId(group.group()).equals(owners.get(shard.uid()))))
                .collect(Collectors.toMap(BackupManifest.Shard::uid, BackupManifest.Shard::nextOffset));
    }

    private static String words(ShardCorrections corrections) {
        return corrections.isEmpty()
                ? ""
                : "; because of changes during the backup, "
                        + Human.count(corrections.drop().size(), "new shard")
                        + " omitted, " + corrections.reopen().size() + " reopened, "
                        + corrections.missing().size() + " created empty";
    }

    /** Verifies that the restored records equal those that were backed up. */
    private void compare(BackupManifest.Group group, OfflineReplica replica) {
        boolean byRows = backup.manifest().origins().containsKey(group.group());
        List<ShardDigestResult> digests =
                byRows ? replica.index(new RecordFiles(List.of())).digests() : replica.digests();
        List<BackupManifest.Shard> found =
                digests.stream().map(GroupCopy::shard).toList();
        boolean comparable = byRows || backup.manifest().digestFormat() == ShardDigest.FORMAT;
        if (comparable && !found.equals(group.shards())) {
            String different = group.shards().stream()
                    .filter(shard -> !found.contains(shard))
                    .map(shard -> String.valueOf(shard.uid()))
                    .collect(Collectors.joining(", "));
            throw CommandFailure.refused("group " + group.group() + ": shards " + different
                    + " do not have the hashes that they had when the backup was made");
        }
    }
}

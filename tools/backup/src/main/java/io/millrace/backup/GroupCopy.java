package io.millrace.backup;

import io.millrace.backup.BackupManifest.Origin;
import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.Checkpoint;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.CheckpointIndex;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.RecordFiles;
import io.millrace.node.replica.repair.ShardDigestResult;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.node.store.GroupStore;
import io.millrace.node.tierstate.TierRows;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import io.millrace.raft.checkpoint.CheckpointCopy;
import io.millrace.raft.checkpoint.CheckpointSource;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * One attempt to copy a checkpoint of a data group into a backup (ADR 0131). It first fetches the index, which says what lies in each
 * pack and log file. It then reuses those files, or fetches, verifies and stores a few at a time. The salvaged remains of a
 * cluster below feature level 8 are copied and hashed whole.
 */
final class GroupCopy implements CheckpointCopy.Progress {

    private final GroupInfo group;
    private final String part;
    private final BackupDraft draft;
    private final Journal journal;
    private final BackupLease lease;
    private final ProgressDisplay display;
    private final CheckpointSource checkpoint;
    private final long totalBytes;
    private final List<StoredFile> stored = new ArrayList<>();
    private long fetchedBytes;
    private long storedBytes;
    private long uploadedBytes;

    /** @param objects the tiered objects that the group needs */
    record Result(
            BackupManifest.Group entry,
            Optional<Origin> origin,
            List<ObjectRow> objects,
            long fetchedBytes,
            long uploadedBytes) {}

    GroupCopy(
            GroupInfo group,
            CheckpointSource checkpoint,
            BackupDraft draft,
            Journal journal,
            BackupLease lease,
            ProgressDisplay display) {
        this.group = group;
        this.checkpoint = checkpoint;
        this.draft = draft;
        this.journal = journal;
        this.lease = lease;
        this.display = display;
        part = "group-" + group.id().value();
        totalBytes =
                checkpoint.files().stream().mapToLong(Checkpoint.File::size).sum();
    }

    /** @param earlier the node that has the checkpoint, and what the previous backup has of that node's files */
    Result run(MetadataImage image, Origin earlier, NodeStorage storage) throws IOException {
        List<String> names =
                checkpoint.files().stream().map(Checkpoint.File::name).toList();
        // Salvaged metadata may be older than the group.
        boolean byRows =
                image.cluster().allows(FeatureLevels.PACKS) || names.stream().anyMatch(GroupStore::isPack);
        RecordFiles records = new RecordFiles(byRows ? names : List.of());
        journal.discard(part);
        Path gathered = draft.gather(part);
        CheckpointCopy.Copied copied = new CheckpointCopy(checkpoint, gathered, draft.earlier(part), this)
                .run(checkpoint.files().stream()
                        .filter(file -> !records.contains(file.name()))
                        .toList());
        // Opening a store modifies some of its files, so this uses a second set.
        Path scratch = gathered.resolveSibling("hashing");
        try {
            OfflineReplica replica = new OfflineReplica(group.id(), scratch, storage);
            replica.adopt(gathered);
            CheckpointIndex index = replica.index(records);
            List<ShardDigestResult> digests = byRows ? index.digests() : replica.digests();
            List<ObjectRow> objects = neededObjects(replica, digests);
            stored.addAll(BackupJob.stored(part, copied));
            uploadedBytes += draft.keep(part, stored, this::advance);
            Origin origin = new Origin(earlier.node(), copyRecords(records, index, earlier));
            BackupManifest.Group entry = new BackupManifest.Group(
                    group.id().value(),
                    checkpoint.position().index(),
                    group.replicas().stream().map(NodeId::value).toList(),
                    stored,
                    digests.stream().map(GroupCopy::shard).toList());
            return new Result(
                    entry, byRows ? Optional.of(origin) : Optional.empty(), objects, fetchedBytes, uploadedBytes);
        } finally {
            FileTree.delete(scratch);
        }
    }

    /** Returns the number of verified offsets in each record file. */
    private Map<String, Long> copyRecords(RecordFiles records, CheckpointIndex index, Origin earlier)
            throws IOException {
        Map<String, Long> verified = new TreeMap<>();
        List<Checkpoint.File> missing = new ArrayList<>();
        List<Checkpoint.File> present = new ArrayList<>();
        for (Checkpoint.File file : checkpoint.files()) {
            if (!records.contains(file.name())) {
                continue;
            }
            long offsets = records.offsetsIn(file.name());
            verified.put(file.name(), offsets);
            // The parts of a file that the earlier index did not use were never verified.
            Optional<StoredFile> reused = offsets <= earlier.verifiedOffsets().getOrDefault(file.name(), -1L)
                    ? journal.reuse(part + "/" + file.name(), file.size())
                    : Optional.empty();
            if (reused.isPresent()) {
                stored.add(reused.get());
                advance(file.size());
                present.add(file);
            } else {
                missing.add(file);
            }
        }
        // The checkpoint keeps each file on the server's disk until it is released. Nothing expires during a backup,
        // but files are
        // packed, and the oldest ones leave for the tier.
        checkpoint.release(present);
        missing.sort(Comparator.comparingLong(file -> records.oldestArrivalMillis(file.name())));
        List<Checkpoint.File> batch = new ArrayList<>();
        long batchBytes = 0;
        for (Checkpoint.File file : missing) {
            batch.add(file);
            batchBytes += file.size();
            if (batchBytes >= Journal.batchBytes(totalBytes)) {
                fetch(batch, index, records, earlier.node());
                batch.clear();
                batchBytes = 0;
            }
        }
        if (!batch.isEmpty()) {
            fetch(batch, index, records, earlier.node());
        }
        return verified;
    }

    private void fetch(List<Checkpoint.File> batch, CheckpointIndex index, RecordFiles records, String node)
            throws IOException {
        draft.checkRoom(batch.stream().mapToLong(Checkpoint.File::size).sum());
        Path gathered = draft.gather(part);
        List<StoredFile> files = new ArrayList<>();
        for (Checkpoint.File file : batch) {
            files.add(new StoredFile(
                    part + "/" + file.name(), file.size(), checkpoint.fetch(file, gathered, this::copied)));
        }
        checkpoint.release(batch);
        index.verify(gathered, batch.stream().map(Checkpoint.File::name).toList());
        uploadedBytes += draft.keepReusable(part, files, this::show);
        stored.addAll(files);
        Map<String, Long> offsets =
                batch.stream().map(Checkpoint.File::name).collect(Collectors.toMap(name -> name, records::offsetsIn));
        journal.fetched(group.id().value(), new Origin(node, offsets), files);
    }

    @Override
    public void begins(long bytes) throws IOException {
        draft.checkRoom(bytes);
    }

    @Override
    public void copied(long bytes) {
        fetchedBytes += bytes;
        advance(0);
    }

    private void advance(long bytes) {
        lease.check();
        show(bytes);
    }

    /** This does not end a stopped backup, so a batch that is being stored still reaches the journal. */
    private void show(long bytes) {
        storedBytes += bytes;
        display.update(storedBytes, totalBytes, Human.bytes(fetchedBytes) + " fetched");
    }

    private static List<ObjectRow> neededObjects(OfflineReplica replica, List<ShardDigestResult> digests) {
        List<ObjectRow> objects = new ArrayList<>();
        Map<Long, ShardOffsets> offsets = digests.stream()
                .map(ShardDigestResult::view)
                .collect(Collectors.toMap(ShardView::uid, ShardView::offsets));
        replica.visitObjects(row -> {
            ShardOffsets shard = offsets.get(row.getShardUid());
            if (row.getState() == ObjectState.OBJECT_STATE_STORED && shard != null && TierRows.isNeeded(shard, row)) {
                objects.add(row);
            }
        });
        return objects;
    }

    static BackupManifest.Shard shard(ShardDigestResult digest) {
        return new BackupManifest.Shard(
                digest.view().uid(),
                digest.view().offsets().first(),
                digest.view().offsets().end(),
                HexFormat.of().formatHex(digest.sha256()));
    }
}

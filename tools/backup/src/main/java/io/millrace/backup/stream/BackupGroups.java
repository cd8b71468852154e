package io.millrace.backup.stream;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupManifest;
import io.millrace.backup.Narrator;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.id.GroupId;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.OfflineShards;
import io.millrace.node.replica.offline.RecordFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Partial copies of a backup's replica groups in a scratch directory. Each has its whole index, but only the record files that are
 * being read. Every file is verified against the manifest when it is fetched. One thread.
 */
final class BackupGroups implements AutoCloseable {

    /** Record files that are needed again stay until they exceed this size. */
    private static final long MAX_KEPT_BYTES = 1L << 30;

    private final BackedUpStream stream;
    private final Path scratch;
    private final Narrator narrator;
    private final NodeStorage storage;
    private final Map<Integer, Group> groups = new HashMap<>();
    /** The record files that are present with their sizes, oldest first. */
    private final Map<RecordFile, Long> present = new LinkedHashMap<>();

    private long fetchedBytes;

    /** A pack or log file, by its name in the checkpoint of a group. */
    record RecordFile(int group, String name) {}

    private record Group(OfflineShards shards, Path directory, Map<String, StoredFile> files) {}

    BackupGroups(BackedUpStream stream, Path scratch, Narrator narrator) {
        this.stream = stream;
        this.scratch = scratch;
        this.narrator = narrator;
        storage = NodeStorage.forTool(narrator.environment());
    }

    /** Returns the stream's shards in a group, with the transactions ended as in a restored cluster. The first call fetches the index. */
    OfflineShards shards(int number) throws IOException {
        return group(number).shards();
    }

    private Group group(int number) throws IOException {
        Group group = groups.get(number);
        if (group == null) {
            group = open(number);
            groups.put(number, group);
        }
        return group;
    }

    private Group open(int number) throws IOException {
        Backup backup = stream.backup();
        BackupManifest.Group whole = backup.manifest().groups().stream()
                .filter(group -> group.group() == number)
                .findFirst()
                .orElseThrow(() -> corrupt("group " + number));
        Map<String, StoredFile> files = new LinkedHashMap<>();
        whole.files().forEach(file -> files.put(file.name().replaceFirst("^group-" + number + "/", ""), file));
        RecordFiles records = new RecordFiles(files.keySet());
        List<StoredFile> index = files.entrySet().stream()
                .filter(file -> !records.contains(file.getKey()))
                .map(Map.Entry::getValue)
                .toList();
        long bytes = index.stream().mapToLong(StoredFile::bytes).sum();
        requireRoom(scratch, bytes);
        OfflineReplica replica = new OfflineReplica(new GroupId(number), scratch.resolve("group-" + number), storage);
        backup.copy(
                new BackupManifest.Group(number, whole.index(), whole.replicas(), index, whole.shards()),
                replica.files(),
                narrator);
        fetchedBytes += bytes;
        replica.settleTransactions(stream.transactions());
        return new Group(replica.shardsOf(stream.info().uid(), records), replica.files(), files);
    }

    boolean has(RecordFile file) {
        return present.containsKey(file);
    }

    /** Fetches a record file. To make room, it deletes those that are no longer needed, and then the oldest. */
    void fetch(RecordFile file, Predicate<RecordFile> needed) throws IOException {
        Group group = group(file.group());
        Path target = group.directory().resolve(file.name()).normalize();
        StoredFile stored = group.files().get(file.name());
        if (stored == null || !target.startsWith(group.directory())) {
            throw corrupt("the file " + file.name() + " of group " + file.group());
        }
        for (RecordFile other : List.copyOf(present.keySet())) {
            if (!needed.test(other)) {
                delete(other);
            }
        }
        while (!present.isEmpty() && keptBytes() + stored.bytes() > budget()) {
            delete(present.keySet().iterator().next());
        }
        requireRoom(scratch, stored.bytes());
        Files.createDirectories(target.resolveSibling("."));
        try (OutputStream out = Files.newOutputStream(target)) {
            stream.backup().copy(stored, out);
        }
        fetchedBytes += stored.bytes();
        present.put(file, stored.bytes());
        group.shards().filesChanged();
    }

    private void delete(RecordFile file) throws IOException {
        Files.delete(group(file.group()).directory().resolve(file.name()));
        present.remove(file);
    }

    private long keptBytes() {
        return present.values().stream().mapToLong(Long::longValue).sum();
    }

    private long budget() throws IOException {
        return Math.min(MAX_KEPT_BYTES, (Files.getFileStore(scratch).getUsableSpace() + keptBytes()) / 2);
    }

    long fetchedBytes() {
        return fetchedBytes;
    }

    static void requireRoom(Path scratch, long bytes) throws IOException {
        long free = Files.getFileStore(scratch).getUsableSpace();
        if (bytes > free) {
            throw CommandFailure.refused("The next files need " + Human.bytes(bytes) + ", but " + scratch + " has only "
                    + Human.bytes(free) + " free. Name a directory on another disk with --scratch.");
        }
    }

    private CommandFailure corrupt(String missing) {
        return CommandFailure.refused(
                "The backup " + stream.backup().location() + " is corrupt: its manifest lacks " + missing + ".");
    }

    @Override
    public void close() {
        groups.values().forEach(group -> group.shards().close());
        storage.close();
    }
}

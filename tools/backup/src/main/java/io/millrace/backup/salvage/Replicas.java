package io.millrace.backup.salvage;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupManifest;
import io.millrace.backup.Narrator;
import io.millrace.backup.RestoreJob;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.log.MetadataStateMachine;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.OfflineReplica;
import io.millrace.node.replica.offline.SalvagedGroup;
import io.millrace.node.store.GroupStore;
import io.millrace.raft.log.StoppedLog;
import io.millrace.server.data.StoppedDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Collects, in a scratch directory, the most advanced copy of the metadata and of each group. One thread. */
final class Replicas {
    /** Raft elects by the same order: the log with the later term has every committed entry of the other. */
    private static final Comparator<LogPosition> ADVANCE =
            Comparator.comparingLong(LogPosition::term).thenComparingLong(LogPosition::index);

    private static final Pattern GROUP = Pattern.compile("group-([0-9]{1,9})");

    private final Path scratch;
    private final NodeStorage storage;
    private final Narrator narrator;
    private final Map<GroupId, Chosen> chosen = new TreeMap<>();
    private final Map<GroupId, Set<NodeId>> intact = new HashMap<>();
    private final Map<GroupId, List<String>> faults = new HashMap<>();
    private final Set<GroupId> fromBackup = new HashSet<>();
    private Optional<MetadataSnapshot> metadata = Optional.empty();

    private record Chosen(Path directory, LogPosition position) {}

    Replicas(Path scratch, NodeStorage storage, Narrator narrator) {
        this.scratch = scratch;
        this.storage = storage;
        this.narrator = narrator;
    }

    /**
     * Considers the replicas of a server. One that cannot be read does not stop the others.
     *
     * @param all the servers whose logs may continue its stores
     */
    void add(StoppedDirectory server, List<StoppedDirectory> all, String clusterName) throws IOException {
        List<Path> others = all.stream()
                .filter(other -> !other.equals(server))
                .map(other -> other.path().resolve(RestoreJob.RAFT))
                .toList();
        Map<GroupId, StoppedLog> logs = new TreeMap<>();
        for (GroupId group : groupsOf(server.path())) {
            logs.put(group, StoppedLog.of(server.path().resolve(RestoreJob.RAFT), others, clusterName, group));
        }
        if (logs.values().stream().noneMatch(StoppedLog::exists)) {
            narrator.result(server.path() + " has no log of a cluster named '" + clusterName
                    + "'. Check that the settings have the server's cluster.name.");
        }
        for (Map.Entry<GroupId, StoppedLog> log : logs.entrySet()) {
            GroupId group = log.getKey();
            Optional<String> fault;
            try {
                StoppedLog.Replayed replayed = group.equals(GroupId.METADATA)
                        ? addMetadata(server.path(), log.getValue())
                        : addGroup(server.path(), group, log.getValue());
                narrator.say("group " + group.value() + ": " + server.node() + " has log index "
                        + replayed.position().index() + " of term "
                        + replayed.position().term());
                fault = replayed.fault();
            } catch (MillraceException | MetadataSnapshot.Damaged e) {
                fault = Optional.of(String.valueOf(e.getMessage()));
            }
            if (fault.isPresent()) {
                faults.computeIfAbsent(group, any -> new ArrayList<>())
                        .add("The replica of group " + group.value() + " in " + server.path() + " is incomplete: "
                                + fault.get() + ".");
            } else {
                // A doubtful replica is no loss, but does not count toward the majority that rules one out.
                Set<NodeId> complete = intact.computeIfAbsent(group, any -> new HashSet<>());
                if (!log.getValue().hasDoubtfulTail()) {
                    complete.add(server.node());
                }
            }
        }
    }

    /** Takes from a backup what no server has in a later state. A deposed leader may have a higher index, and yet lack its records. */
    void add(Backup backup) throws IOException {
        MetadataSnapshot saved = backup.metadata().latest();
        if (metadata.isEmpty()
                || ADVANCE.compare(saved.position(), metadata.get().position()) > 0) {
            metadata = Optional.of(saved);
            fromBackup.add(GroupId.METADATA);
        }
        for (BackupManifest.Group group : backup.manifest().groups()) {
            GroupId id = new GroupId(group.group());
            Chosen other = chosen.get(id);
            // Only the store has the term.
            Path directory = newDirectory();
            OfflineReplica replica = new OfflineReplica(id, directory, storage);
            backup.copy(group, replica.files(), narrator);
            LogPosition position = replica.position();
            if (other == null || ADVANCE.compare(position, other.position()) > 0) {
                choose(id, new Chosen(directory, position));
                fromBackup.add(id);
            } else {
                FileTree.delete(directory);
            }
        }
    }

    private static List<GroupId> groupsOf(Path server) throws IOException {
        List<GroupId> groups = new ArrayList<>();
        if (Files.isDirectory(server.resolve(RestoreJob.METADATA))) {
            groups.add(GroupId.METADATA);
        }
        if (Files.isDirectory(server.resolve(RestoreJob.GROUPS))) {
            try (Stream<Path> entries = Files.list(server.resolve(RestoreJob.GROUPS))) {
                entries.filter(entry -> Files.isDirectory(GroupStore.filesOfStopped(entry)))
                        .map(entry -> GROUP.matcher(String.valueOf(entry.getFileName())))
                        .filter(Matcher::matches)
                        .forEach(name -> groups.add(new GroupId(Integer.parseInt(name.group(1)))));
            }
        }
        return groups;
    }

    private StoppedLog.Replayed addMetadata(Path server, StoppedLog log) throws IOException {
        Path directory = newDirectory();
        Path snapshot = server.resolve(RestoreJob.METADATA).resolve(MetadataStateMachine.FILE);
        if (Files.exists(snapshot)) {
            Files.copy(snapshot, directory.resolve(MetadataStateMachine.FILE));
        }
        try (MetadataStateMachine state = new MetadataStateMachine(directory, (records, image) -> {})) {
            StoppedLog.Replayed replayed = log.replay(state, state.open(), newDirectory());
            if (!state.image().groups().isEmpty()
                    && (metadata.isEmpty()
                            || ADVANCE.compare(
                                            replayed.position(), metadata.get().position())
                                    > 0)) {
                metadata = Optional.of(new MetadataSnapshot(
                        state.image(), state.coordination(), state.registry(), replayed.position()));
            }
            return replayed;
        }
    }

    private StoppedLog.Replayed addGroup(Path server, GroupId group, StoppedLog log) throws IOException {
        Path directory = newDirectory();
        StoppedLog.Replayed replayed = new OfflineReplica(group, directory, storage)
                .adoptStopped(server.resolve(RestoreJob.GROUPS).resolve("group-" + group.value()), log);
        Chosen other = chosen.get(group);
        if (ADVANCE.compare(replayed.position(), other == null ? LogPosition.NONE : other.position()) > 0) {
            choose(group, new Chosen(directory, replayed.position()));
        } else {
            FileTree.delete(directory);
        }
        return replayed;
    }

    private void choose(GroupId group, Chosen better) throws IOException {
        Chosen worse = chosen.put(group, better);
        if (worse != null) {
            FileTree.delete(worse.directory());
        }
    }

    private Path newDirectory() throws IOException {
        return Files.createTempDirectory(scratch, "replica-");
    }

    Optional<MetadataSnapshot> metadata() {
        return metadata;
    }

    /** Returns the groups of which a copy was found. */
    Set<GroupId> groups() {
        return chosen.keySet();
    }

    /** Returns whether the chosen copy of a group, or of the metadata, is that of the backup. */
    boolean isFromBackup(GroupId group) {
        return fromBackup.contains(group);
    }

    /** Opens the chosen copy of a group, or an empty one. The caller closes it. */
    SalvagedGroup open(GroupId group) throws IOException {
        Chosen found = chosen.get(group);
        return new SalvagedGroup(group, found == null ? newDirectory() : found.directory(), storage);
    }

    /** Says what the servers may lack. A record was acknowledged by a majority, so it is certain to be here only if no majority is absent. */
    void assess(MetadataImage image, int controllers, Findings findings) {
        faults.forEach(
                (group, sentences) -> sentences.forEach(intact.containsKey(group) ? findings::doubt : findings::loss));
        if (intact.getOrDefault(GroupId.METADATA, Set.of()).size() * 2 < controllers) {
            findings.doubt(
                    "The metadata may lack its last changes, such as checkpoints, new streams and revoked permissions.");
        }
        for (StreamInfo stream : Salvage.streams(image)) {
            for (GroupId group :
                    stream.allShards().stream().map(ShardInfo::group).distinct().toList()) {
                List<NodeId> members = image.group(group).orElseThrow().replicas();
                if (!chosen.containsKey(group)) {
                    findings.loss("Stream " + stream.name() + " lacks the records on the disks of group "
                            + group.value() + ", which has no survivor among " + members + ".");
                } else if (members.stream()
                                        .filter(intact.getOrDefault(group, Set.of())::contains)
                                        .count()
                                * 2
                        < members.size()) {
                    findings.doubt("Stream " + stream.name() + " may lack its last records.");
                }
            }
        }
    }
}

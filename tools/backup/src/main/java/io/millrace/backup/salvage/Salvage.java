package io.millrace.backup.salvage;

import io.millrace.backup.Backup;
import io.millrace.backup.BackupSource;
import io.millrace.backup.Narrator;
import io.millrace.backup.RestoreJob;
import io.millrace.backup.SavedLedger;
import io.millrace.backup.place.ScratchDirectory;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.controller.codec.MetadataSnapshot;
import io.millrace.controller.transaction.state.Transactions;
import io.millrace.node.replica.NodeStorage;
import io.millrace.node.replica.offline.SalvagedGroup;
import io.millrace.node.shard.ShardOffsets;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.data.DataDirectoryException;
import io.millrace.server.data.StoppedDirectory;
import io.millrace.server.tier.TierConnection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Turns what is left of a lost cluster into the source of an ordinary backup (ADR 0122). It implements
 * {@code millrace cluster backup} with {@code --from-data-dir} or {@code --from-tier}.
 *
 * <p>A cluster that has lost the majority of its servers cannot make a backup, but its records may still exist. The
 * <em>remains</em> are any mix of the data directories of stopped servers, an earlier backup (the <em>base</em>), and
 * the tier with its catalog. Each of them ends at another moment, so the metadata can be older or newer than the
 * records of any replica group. A salvage makes them agree, in these steps:
 *
 * <ol>
 *   <li>It checks that all remains belong to one cluster. A directory that has diverged cannot be combined with other
 *       directories.
 *   <li>It copies each replica, applies its whole log, and keeps the copy with the highest term and index for the
 *       metadata and for each replica group ({@link Replicas}). Entries that are not known to be committed are applied
 *       too, because a follower learns of a commit later than the client. Records whose outcome was unknown may thus
 *       appear.
 *   <li>It updates the metadata with the streams that are newer in the tier's catalog ({@link TierMetadata}).
 *   <li>It commits each unfinished transaction whose commit is found anywhere, and aborts the others
 *       ({@link TransactionOutcomes}).
 *   <li>It makes the metadata and the shards agree ({@link Reconciliation}), and adds the tiered objects to each shard
 *       ({@link TierRecords}). The replica groups decide which records exist, and the metadata decides in which replica
 *       group a shard belongs.
 *   <li>It reports its {@link Findings}. A <em>doubt</em> is something that such remains can never rule out, and is
 *       only printed. A <em>loss</em> is a known gap that other remains might fill, and fails the command unless the
 *       operator accepts it.
 * </ol>
 *
 * <p>For example, two of three servers are lost. The survivor has a replica of every replica group, but the other two
 * may have acknowledged records without it. Each stream therefore gets the doubt that it may lack its last records, and
 * the backup is made. If the cluster was larger and a replica group has no survivor, that is a loss. The operator can
 * then add a base or the tier, or pass {@code --accept-missing-records}.
 *
 * <p>The remains may be the last copy, so they are only read, and all changes are made to copies in a scratch
 * directory. A crash at any step leaves the remains as they were, and a scratch directory that the next command in the
 * same place deletes. Nothing is resumed; the command is simply run again. The caller writes the backup from the result
 * of {@link #run}, and must finish before it closes this object.
 *
 * <p>An instance is used once, on one thread.
 */
public final class Salvage implements AutoCloseable {
    private final ServerConfig config;
    private final Narrator narrator;
    private final ScratchDirectory scratch;
    private final NodeStorage storage;
    private final List<StoppedDirectory> servers = new ArrayList<>();
    private final Map<GroupId, SalvagedGroup> groups = new TreeMap<>();
    private final Findings findings = new Findings();

    /** The ID of the cluster to which each source belongs. */
    private final Map<String, String> clusters = new TreeMap<>();

    /**
     * What is left of a cluster.
     *
     * @param directories the data directories of stopped servers
     * @param base an earlier backup
     * @param tier the place of the cluster's tier, if records are to be recovered from there
     * @param clusterId the cluster's ID, which is needed only if the tier has the catalogs of several clusters
     */
    public record Remains(
            List<Path> directories, Optional<Backup> base, Optional<Place> tier, Optional<String> clusterId) {}

    /** @param scratch the directory below which the copies are kept until this is closed */
    public Salvage(ServerConfig config, Path scratch, Narrator narrator) throws IOException {
        this.config = config;
        this.narrator = narrator;
        this.scratch = ScratchDirectory.in(scratch.toAbsolutePath().normalize());
        storage = NodeStorage.forTool(narrator.environment());
    }

    /**
     * Combines the remains, and prints what they lack. Blocks.
     *
     * @param acceptsLoss whether to continue although records are known to be missing
     * @return a source that can be backed up until this object is closed
     * @throws CommandFailure if the remains cannot be combined, have no readable metadata, or have a loss that is not
     *     accepted
     */
    public BackupSource run(Remains remains, boolean acceptsLoss) throws IOException {
        Replicas replicas = collect(remains);
        try (TierConnection tier = remains.tier()
                .map(place -> new TierConnection(place, narrator.environment().random("tier")))
                .orElse(null)) {
            BackupSource source =
                    assemble(remains, replicas, Optional.ofNullable(tier).map(TierConnection::store));
            report(acceptsLoss);
            return source;
        }
    }

    private BackupSource assemble(Remains remains, Replicas replicas, Optional<ObjectStore> tier) throws IOException {
        Optional<TierMetadata> catalog = tier.map(
                store -> new TierMetadata(store, clusters.values().stream().findFirst(), findings));
        MetadataSnapshot found = catalog.map(it -> it.update(replicas.metadata()))
                .or(replicas::metadata)
                .orElseThrow(
                        () -> CommandFailure.refused(
                                "no directory has readable metadata; add the data directory of a controller, an earlier backup with --base, or --from-tier"));
        Set<GroupId> ids = new TreeSet<>(replicas.groups());
        ids.addAll(found.image().groups().keySet());
        for (GroupId id : ids) {
            groups.put(id, replicas.open(id));
        }
        Transactions transactions =
                TransactionOutcomes.settle(found.coordination().transactions(), groups.values(), findings);
        Reconciliation reconciliation = new Reconciliation(groups, findings);
        long knownBelow =
                replicas.metadata().map(it -> it.image().cluster().nextUid()).orElse(0L);
        Set<Long> documented = catalog.map(TierMetadata::documented).orElse(Set.of());
        MetadataImage image =
                reconciliation.complete(found.image(), uid -> uid < knownBelow || documented.contains(uid));
        if (replicas.isFromBackup(GroupId.METADATA)) {
            findings.doubt(
                    "Users, policies, ACLs, consumer offsets, schemas, queues, deliveries and functions are as in the backup. Repeat their later changes.");
        }
        if (servers.isEmpty()) {
            catalog.flatMap(TierMetadata::lastSeen)
                    .ifPresent(time -> findings.doubt("The cluster last reached the tier at about " + time
                            + ". Repeat any deletions that were made around that time or later."));
        }
        if (!servers.isEmpty()) {
            replicas.assess(image, config.cluster().controllers().size(), findings);
        }
        Optional<TierRecords> objects = tier.map(store -> new TierRecords(store, image.cluster(), findings));
        // A restore skips offsets in proportion to the age of the backup, so that it reuses none that the lost
        // cluster gave out. The backup therefore gets the earliest time at which any of the remains may end.
        List<Instant> times = new ArrayList<>(
                List.of(Instant.ofEpochMilli(narrator.environment().time().wallMillis())));
        remains.base().ifPresent(base -> times.add(Instant.parse(base.manifest().created())));
        catalog.flatMap(TierMetadata::lastSeen).ifPresent(times::add);
        if (image.cluster().time().isKnown()) {
            times.add(Instant.ofEpochMilli(image.cluster().time().millis()));
        }
        for (StreamInfo stream : streams(image)) {
            narrator.say("stream " + stream.name() + ": verifying "
                    + Human.count(stream.shards().size(), "shard"));
            for (ShardInfo shard : stream.allShards()) {
                reconciliation.gather(stream, shard);
                if (tier.isEmpty() && shard.isOpen() && !replicas.groups().contains(shard.group())) {
                    times.add(Instant.ofEpochMilli(shard.createdMillis()));
                    if (image.cluster().restore().startedMillis() > 0) {
                        reconciliation
                                .owner(shard)
                                .extend(shard, image.cluster().restore().skippedOffsets());
                    }
                }
            }
            objects.ifPresent(it -> it.extend(stream, reconciliation::owner));
            remains.base().ifPresent(base -> reportAge(stream, base, replicas, reconciliation));
            reconciliation.seal(stream);
        }
        return new SalvagedSource(
                new MetadataSnapshot(
                        image, found.coordination().with(transactions), found.registry(), found.position()),
                groups,
                Collections.min(times),
                remains.base().isPresent()
                        ? Optional.of(SavedLedger.of(remains.base().get()))
                        : Optional.empty());
    }

    /**
     * Warns if the shards of a stream come from the base. Such shards may lack later records, and their blocks may have
     * records that were deleted after the base was made. The second warning is left out if all of those records are
     * read from the tier instead, because deletions do reach its objects.
     */
    private void reportAge(StreamInfo stream, Backup base, Replicas replicas, Reconciliation reconciliation) {
        List<ShardOffsets> old = stream.allShards().stream()
                .filter(shard -> reconciliation.sources(shard).anyMatch(replicas::isFromBackup))
                .map(shard -> reconciliation
                        .owner(shard)
                        .shard(shard.uid())
                        .orElseThrow()
                        .offsets())
                .toList();
        String backup = "the backup of " + base.manifest().created();
        if (!old.isEmpty() && !servers.isEmpty()) {
            findings.doubt("Stream " + stream.name() + " has shards of which no directory has anything later than "
                    + backup + ".");
        }
        if (old.stream().anyMatch(offsets -> offsets.local() < offsets.end())) {
            findings.doubt("Stream " + stream.name() + " has records from " + backup
                    + ", including any that were deleted since. Repeat those deletions before clients connect.");
        }
    }

    /** Returns the streams that a restore brings back. */
    static List<StreamInfo> streams(MetadataImage image) {
        return image.streams().values().stream()
                .filter(stream -> stream.status() != StreamStatus.DELETING)
                .toList();
    }

    /** Opens the remains, checks that they can be combined, and copies the most advanced replicas. */
    private Replicas collect(Remains remains) throws IOException {
        remains.clusterId().ifPresent(id -> clusters.put("--cluster-id", id));
        remains.base()
                .ifPresent(base -> clusters.put(base.location(), base.manifest().clusterId()));
        for (Path directory : new LinkedHashSet<>(remains.directories())) {
            try {
                servers.add(StoppedDirectory.open(directory));
            } catch (DataDirectoryException e) {
                throw CommandFailure.refused(String.valueOf(e.getMessage()), e);
            }
        }
        servers.forEach(server -> clusters.put(server.path().toString(), server.clusterId()));
        if (Set.copyOf(clusters.values()).size() > 1) {
            throw CommandFailure.refused(
                    "these belong to different clusters: " + clusters + "; name only those of one cluster");
        }
        List<Path> diverged = new ArrayList<>();
        for (StoppedDirectory server : servers) {
            if (hasDiverged(server)) {
                diverged.add(server.path());
            }
        }
        if (!diverged.isEmpty() && diverged.size() < servers.size()) {
            throw CommandFailure.refused(
                    "these directories have diverged from the others, so each side may have records that the other lacks: "
                            + diverged + "; back them up without the others, and the others to another place");
        }
        Replicas replicas = new Replicas(scratch.path(), storage, narrator);
        for (StoppedDirectory server : servers) {
            replicas.add(server, servers, config.cluster().name());
        }
        if (remains.base().isPresent()) {
            replicas.add(remains.base().get());
        }
        return replicas;
    }

    /** Returns whether a server has stopped because it has committed entries that its leader lacked. */
    private static boolean hasDiverged(StoppedDirectory server) throws IOException {
        Path raft = server.path().resolve(RestoreJob.RAFT);
        try (Stream<Path> files = Files.isDirectory(raft) ? Files.list(raft) : Stream.empty()) {
            return files.anyMatch(file -> String.valueOf(file.getFileName()).startsWith("diverged-"));
        }
    }

    private void report(boolean acceptsLoss) {
        findings.doubts().forEach(narrator::result);
        findings.losses().forEach(narrator::result);
        if (!findings.losses().isEmpty() && !acceptsLoss) {
            throw CommandFailure.refused(
                    "no backup was made, because records would be missing. "
                            + findings.losses().get(0)
                            + " They may still be on other servers (--from-data-dir), in the tier (--from-tier) or in an earlier backup (--base). To go on without them, add --accept-missing-records.");
        }
    }

    @Override
    public void close() throws IOException {
        groups.values().forEach(SalvagedGroup::close);
        storage.close();
        for (StoppedDirectory server : servers) {
            server.close();
        }
        scratch.close();
    }
}

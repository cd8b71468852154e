package io.millrace.backup;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.metadata.TierInfo;
import io.millrace.node.tier.Catalog;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.TierOwners;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.FileContent;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.objectstore.RetryingStore;
import io.millrace.proto.storage.v1.CatalogMetadata;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.tier.PlaceProbe;
import io.millrace.server.tier.TierConnection;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Adds the tier to a backup, verifies it, and restores it (ADR 0098). Nothing here deletes or overwrites an object. */
public final class TierBackup {
    /** The file in data.dir through which a restore puts an object back. */
    static final String SCRATCH_FILE = "tier-object";

    private static final String ROWS = "tier-objects";

    private final Narrator narrator;

    public TierBackup(Narrator narrator) {
        this.narrator = narrator;
    }

    /** Selects the objects with records that a restore brings back. The former group of a moved shard still names expired ones. */
    static Predicate<ObjectRow> needed(MetadataImage cut, MetadataImage later, List<BackupManifest.Group> groups) {
        Map<Long, GroupId> owners = cut.streams().values().stream()
                .flatMap(stream -> stream.allShards().stream())
                .collect(Collectors.toMap(ShardInfo::uid, ShardInfo::group));
        Map<Long, Long> firstOffsets = new HashMap<>();
        for (BackupManifest.Group group : groups) {
            group.shards().stream()
                    .filter(shard -> new GroupId(group.group()).equals(owners.get(shard.uid())))
                    .forEach(shard -> firstOffsets.put(shard.uid(), shard.firstOffset()));
        }
        // The children of a running reshard are restored too, although the cut does not list them yet.
        return row -> later.stream(row.getStreamUid())
                        .filter(now -> now.status() != StreamStatus.DELETING)
                        .isPresent()
                && row.getToOffset() > firstOffsets.getOrDefault(row.getShardUid(), 0L);
    }

    /** Lists the stored objects in a backup, and copies them from {@code source} if that is present. */
    BackupManifest.Tier add(
            BackupDraft draft,
            Journal journal,
            TierInfo tier,
            Instant began,
            List<ObjectRow> rows,
            Optional<TierSource> source,
            BackupLease lease)
            throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (ObjectRow row : rows) {
            row.writeDelimitedTo(out);
        }
        byte[] list = out.toByteArray();
        draft.write(ROWS, list);
        TierCopy.Result copy = source.isPresent()
                ? new TierCopy(draft, journal, source.get(), narrator).run(tier, rows, lease)
                : TierCopy.Result.NOTHING;
        Instant keptUntil = began.plus(tier.deleteAfter());
        narrator.say("tier: " + Human.count(rows.size(), "object") + ", " + Human.bytes(bytes(rows))
                + (copy.isWhole()
                        ? ", copied"
                        : ", of which " + copy.copies().size() + " were copied; the cluster keeps them at least until "
                                + keptUntil));
        return new BackupManifest.Tier(
                tier.place(),
                tier.marker(),
                keptUntil.toString(),
                new StoredFile(
                        ROWS,
                        list.length,
                        HexFormat.of().formatHex(MessageDigests.sha256().digest(list))),
                copy.isWhole(),
                copy.copies());
    }

    /** Compares the objects that a backup names with those in a place. */
    public TierComparison compare(Backup backup, BackupManifest.Tier tier, Place place, boolean read)
            throws IOException {
        List<ObjectRow> rows = rows(backup, tier);
        MetadataImage image = backup.metadata().latest().image();
        try (TierConnection connection = connect(place)) {
            ObjectStore store = patient(connection);
            return TierComparison.of(
                    store,
                    TierOwners.read(store, tier.marker()).withAncestors(writers(backup, rows)),
                    backup.manifest().clusterId(),
                    () -> rows,
                    row -> true,
                    uid -> image.stream(uid)
                            .map(stream -> stream.options().encryption().getKeysCount()),
                    read);
        }
    }

    /**
     * Fills in what a place lacks from the backup's copies.
     *
     * @return the objects whose loss was accepted
     * @throws CommandFailure if objects are still missing, unless the operator accepts that
     */
    List<ObjectRow> restore(Backup backup, BackupManifest.Tier tier, ServerConfig config, boolean acceptsLoss)
            throws IOException {
        String places = tier.place()
                + (tier.copied() ? ", or to an empty place for the backup's copies" : ", or to a copy of it");
        if (config.tier().place().isEmpty()) {
            if (tier.rows().bytes() > 0) {
                throw CommandFailure.refused("the backup has records in a tier; set tier.place to " + places);
            }
            return List.of();
        }
        Place place = config.tier().place().orElseThrow();
        try (TierConnection connection = connect(place)) {
            ObjectStore store = patient(connection);
            TierComparison found = compare(backup, tier, place, false);
            if (!tier.copies().isEmpty()) {
                requireUnused(store, tier, found, place);
                fill(backup, tier, found, store, config.data().dir());
                found = compare(backup, tier, place, false);
            }
            report(found, tier, place, acceptsLoss);
            recordAncestors(store, tier, writers(backup, rows(backup, tier)));
            // The marker comes last, so that an interrupted restore is continued.
            if (!store.exists(tier.marker())) {
                store.write(tier.marker(), Content.of(new byte[0]), ObjectStore.Traits.NONE);
            }
            Set<String> missing = found.missing();
            List<ObjectRow> rows = rows(backup, tier);
            adviseOfLaterObjects(backup, store);
            return rows.stream()
                    .filter(row -> missing.contains(ObjectNames.key(row)))
                    .toList();
        }
    }

    /** A running cluster would never delete the expired objects that a rehearsal has put back. */
    private void requireUnused(ObjectStore store, BackupManifest.Tier tier, TierComparison found, Place place) {
        long now = narrator.environment().time().wallMillis();
        if (!found.missing().isEmpty() && now >= Instant.parse(tier.keptUntil()).toEpochMilli()) {
            PlaceProbe.recentUsers(store, tier.marker(), now).stream()
                    .findFirst()
                    .ifPresent(cluster -> {
                        throw CommandFailure.refused(
                                "nothing was restored, because cluster " + cluster + " has used " + place
                                        + " in the last five minutes, and the backup would put back "
                                        + Human.count(found.missing().size(), "object")
                                        + " that may have expired. For a rehearsal, set tier.place to an empty place. If that cluster is lost, try again in five minutes.");
                    });
        }
    }

    private void adviseOfLaterObjects(Backup backup, ObjectStore store) {
        if (new Catalog(store, backup.manifest().clusterId())
                .get(Catalog.CLUSTER, CatalogMetadata.parser())
                .isPresent()) {
            narrator.result(
                    "tier: if records were tiered after this backup was made, 'millrace cluster backup --from-tier --base' makes a backup that has them too.");
        }
    }

    private static List<ObjectRow> rows(Backup backup, BackupManifest.Tier tier) throws IOException {
        List<ObjectRow> rows = new ArrayList<>();
        InputStream in = new ByteArrayInputStream(backup.bytes(tier.rows()));
        for (ObjectRow row = ObjectRow.parseDelimitedFrom(in); row != null; row = ObjectRow.parseDelimitedFrom(in)) {
            rows.add(row);
        }
        return rows;
    }

    private static List<String> writers(Backup backup, List<ObjectRow> rows) {
        return Stream.concat(
                        rows.stream().map(ObjectRow::getClusterId),
                        Stream.of(backup.manifest().clusterId()))
                .distinct()
                .toList();
    }

    /** A cluster has no claim in a new place, or if it did not adopt the tier at feature level 8. It must not pass for a rehearsal. */
    private static void recordAncestors(ObjectStore store, BackupManifest.Tier tier, List<String> clusterIds) {
        TierOwners owners = TierOwners.read(store, tier.marker());
        for (String cluster : clusterIds) {
            if (!owners.lineage().contains(cluster)) {
                store.write(owners.ancestorKey(cluster), Content.of(new byte[0]), ObjectStore.Traits.NONE);
            }
        }
    }

    private void report(TierComparison found, BackupManifest.Tier tier, Place place, boolean acceptsLoss) {
        if (found.faults().isEmpty()) {
            narrator.result("tier: " + Human.count(found.objects(), "object") + " found in " + place
                    + (found.substituted() > 0
                            ? ", " + found.substituted() + " of them without the keys that were erased since"
                            : "")
                    + ". The restored cluster only reads them until you run 'millrace tier adopt'.");
            return;
        }
        String loss = found.faults().size() + " of " + Human.count(found.objects(), "tiered object")
                + " are missing or corrupt in " + place + ". " + found.faults().get(0);
        if (!acceptsLoss) {
            throw CommandFailure.refused(
                    "nothing was restored, because " + loss + " They were to be kept in " + tier.place() + " until "
                            + tier.keptUntil()
                            + ". Correct tier.place, put the objects back, or restore another backup. To go on without their records, add --accept-missing-records.");
        }
        narrator.result(
                "tier: " + loss
                        + " Readers stop at their records until those expire, or until you run 'millrace cluster skip-lost-records'.");
    }

    /** An object that has a substitute is not put back, because it has keys that were erased. */
    static void fill(Backup backup, BackupManifest.Tier tier, TierComparison found, ObjectStore store, Path scratch)
            throws IOException {
        Path file = Files.createDirectories(scratch).resolve(SCRATCH_FILE);
        boolean empty = !store.exists(tier.marker());
        // The row and the copy may each name a revision, and not always the same one.
        Set<String> missing = found.missing().stream()
                .flatMap(key -> ObjectNames.parse(new ObjectStore.Entry(key, 0)).stream())
                .map(ObjectNames::baseKey)
                .collect(Collectors.toSet());

        for (StoredFile copy : tier.copies()) {
            String key = copy.name().substring(TierCopy.FOLDER.length() + 1);
            ObjectRow object = ObjectNames.parse(new ObjectStore.Entry(key, copy.bytes()))
                    .orElseThrow(() -> CommandFailure.refused(
                            "the backup is corrupt: '" + copy.name() + "' is not the name of an object"));

            if ((empty || missing.contains(ObjectNames.baseKey(object))) && !store.exists(key)) {
                try {
                    DurableFiles.write(file, out -> backup.copy(copy, out));
                    store.write(
                            key,
                            new FileContent(file, copy.bytes(), Optional.of(copy.sha256())),
                            ObjectStore.Traits.NONE);
                } finally {
                    Files.deleteIfExists(file);
                }
            }
        }
    }

    private ObjectStore patient(TierConnection connection) {
        return new RetryingStore(connection.store(), narrator.patience());
    }

    private TierConnection connect(Place place) {
        return new TierConnection(place, narrator.environment().random("tier"));
    }

    static long bytes(List<ObjectRow> rows) {
        return rows.stream().mapToLong(ObjectRow::getBytes).sum();
    }
}

package io.millrace.backup;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.common.file.DurableFiles;
import io.millrace.common.hash.MessageDigests;
import io.millrace.common.metadata.TierInfo;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.ObjectReader;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.DirectoryObjectStore;
import io.millrace.objectstore.FileContent;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.Place;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.raft.checkpoint.CheckpointCopy.KnownFile;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.tier.GuardedStore;
import io.millrace.server.tier.TierConnection;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Adds the tier to a backup, verifies it, and restores it (ADR 0098). Nothing here deletes or overwrites an object. */
public final class TierBackup {
    private static final String ROWS = "tier-objects";
    private static final String COPIES = "tier";

    private final Narrator narrator;

    public TierBackup(Narrator narrator) {
        this.narrator = narrator;
    }

    /** Lists the stored objects in a backup, and copies them from {@code source} if that is present. */
    BackupManifest.Tier add(
            BackupDraft draft, TierInfo tier, Instant began, List<ObjectRow> rows, Optional<Place> source)
            throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (ObjectRow row : rows) {
            row.writeDelimitedTo(out);
        }
        byte[] list = out.toByteArray();
        draft.write(ROWS, list);
        List<StoredFile> copies = new ArrayList<>();
        if (source.isPresent()) {
            try (TierConnection connection = connect(source.get());
                    ProgressDisplay progress = narrator.bytes("tier")) {
                GuardedStore.requireMarker(connection.store(), tier.marker());
                long all = bytes(rows);
                long done = 0;
                for (ObjectRow row : rows) {
                    if (TierComparison.mustExist(row) || connection.store().exists(ObjectNames.key(row))) {
                        copies.add(copy(draft, connection.store(), row));
                    }
                    done += row.getBytes();
                    progress.update(done, all, "");
                }
            }
        }
        Instant keptUntil = began.plus(tier.deleteAfter());
        narrator.say("tier: " + Human.count(rows.size(), "object") + ", " + Human.bytes(bytes(rows))
                + (source.isPresent()
                        ? ", copied"
                        : ", not copied; the cluster keeps them at least until " + keptUntil));
        return new BackupManifest.Tier(
                tier.place(),
                tier.marker(),
                keptUntil.toString(),
                new StoredFile(
                        ROWS,
                        list.length,
                        HexFormat.of().formatHex(MessageDigests.sha256().digest(list))),
                source.isPresent(),
                copies);
    }

    private static StoredFile copy(BackupDraft draft, ObjectStore store, ObjectRow row) throws IOException {
        String key = ObjectNames.key(row);
        Path directory = draft.gather(COPIES);
        Path file = directory.resolve(key);
        Path parent = Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Optional<KnownFile> known = draft.earlier(COPIES).candidate(key, row.getBytes());
        String sha256;
        if (known.isPresent()) {
            DurableFiles.linkOrCopy(known.get().path(), file);
            sha256 = known.get().sha256();
        } else {
            draft.checkRoom(row.getBytes());
            MessageDigest digest = MessageDigests.sha256();
            DurableFiles.write(file, out -> store.readTo(key, new DigestOutputStream(out, digest)));
            sha256 = HexFormat.of().formatHex(digest.digest());
            if (TierComparison.mustExist(row)) {
                ObjectReader.verify(new DirectoryObjectStore(directory, "", () -> 0, problem -> ""), row);
            }
        }
        for (Path at = parent; at != null && at.startsWith(directory); at = at.getParent()) {
            DurableFiles.sync(at);
        }
        StoredFile stored = new StoredFile(COPIES + "/" + key, Files.size(file), sha256);
        draft.keep(COPIES, List.of(stored), bytes -> {});
        return stored;
    }

    /** Compares the objects that a backup names with those in a place. */
    public TierComparison compare(Backup backup, BackupManifest.Tier tier, Place place, boolean read)
            throws IOException {
        List<ObjectRow> rows = new ArrayList<>();
        InputStream in = new ByteArrayInputStream(backup.bytes(tier.rows()));
        for (ObjectRow row = ObjectRow.parseDelimitedFrom(in); row != null; row = ObjectRow.parseDelimitedFrom(in)) {
            rows.add(row);
        }
        try (TierConnection connection = connect(place)) {
            return TierComparison.of(connection.store(), backup.manifest().clusterId(), () -> rows, read);
        }
    }

    /** Fills a place that lacks the tier from the backup's copies, and reports the objects that the place lacks. */
    void restore(Backup backup, BackupManifest.Tier tier, ServerConfig config) throws IOException {
        if (config.tier().place().isEmpty()) {
            if (tier.rows().bytes() > 0) {
                throw CommandFailure.refused("the backup has records in a tier; set tier.place to " + tier.place()
                        + (tier.copied() ? ", or to an empty place for the backup's copies" : ", or to a copy of it"));
            }
            return;
        }
        Place place = config.tier().place().orElseThrow();
        try (TierConnection connection = connect(place)) {
            if (!connection.store().exists(tier.marker())
                    && (tier.copied() || tier.rows().bytes() == 0)) {
                fill(backup, tier, connection.store(), config.data().dir());
            }
        }
        TierComparison found = compare(backup, tier, place, false);
        narrator.result(
                found.faults().isEmpty()
                        ? "tier: " + Human.count(found.objects(), "object") + " found in " + place
                                + ". The restored cluster only reads them until you run 'millrace tier adopt'."
                        : "tier: " + found.faults().size() + " of " + Human.count(found.objects(), "object")
                                + " are missing or corrupt in " + place
                                + ", so readers stop at their records unless those have expired. "
                                + found.faults().get(0));
    }

    /** The marker comes last, so that an interrupted restore is continued. */
    private static void fill(Backup backup, BackupManifest.Tier tier, ObjectStore store, Path scratch)
            throws IOException {
        Path file = Files.createDirectories(scratch).resolve("tier-object");
        for (StoredFile copy : tier.copies()) {
            String key = copy.name().substring(COPIES.length() + 1);
            if (!store.exists(key)) {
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
        store.write(tier.marker(), Content.of(new byte[0]), ObjectStore.Traits.NONE);
    }

    private TierConnection connect(Place place) {
        return new TierConnection(place, narrator.environment().random("tier"));
    }

    private static long bytes(List<ObjectRow> rows) {
        return rows.stream().mapToLong(ObjectRow::getBytes).sum();
    }
}

package io.millrace.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.BackupManifest.Origin;
import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.StoredFile;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.controller.codec.MetadataSnapshot;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Makes backups whose packs have one byte each, with the real drafts and journal. */
public final class TestBackups {
    static final String PART = "group-1";

    private static final Origin ORIGIN = new Origin("n1", Map.of());

    private TestBackups() {}

    /** Makes a backup that resumes the unfinished ones. With the pack 4, it first discards a copy from another replica. */
    static BackupJob.Inherited backUp(BackupPlace place, String folder, boolean series, List<Integer> packs)
            throws IOException {
        Reusable reusable = Reusable.find(place, Backup.newestAtHand(place, line -> {}), false);
        KeptFiles before = reusable.files();
        try (BackupDraft draft =
                series ? place.beginInSeries(folder, before, line -> {}) : place.begin(folder, before)) {
            Journal journal = new Journal(draft, "", true);
            List<StoredFile> files = new ArrayList<>();
            if (packs.contains(4)) {
                add(draft, journal, 0);
                journal.discard(PART);
            }
            for (int pack : packs) {
                files.add(add(draft, journal, pack));
            }
            finish(draft, files);
            return new BackupJob.Inherited(before.folder(), journal.reused());
        }
    }

    static void finish(BackupDraft draft, List<StoredFile> files) throws IOException {
        finish(draft, files, 1);
    }

    static void finish(BackupDraft draft, List<StoredFile> files, long metadataVersion) throws IOException {
        finish(draft, files, metadataVersion, "", "", null);
    }

    static void finish(
            BackupDraft draft,
            List<StoredFile> files,
            long metadataVersion,
            String clusterId,
            String created,
            BackupManifest.@Nullable Tier tier)
            throws IOException {
        Backup.finish(
                draft,
                new BackupManifest(
                        BackupManifest.FORMAT,
                        "",
                        created,
                        clusterId,
                        "",
                        8,
                        metadataVersion,
                        new BackupManifest.Positions(1, 1),
                        files,
                        1,
                        List.of(),
                        tier,
                        Map.of(),
                        draft.shared(),
                        false));
    }

    /** Stores a backup that has only metadata. */
    public static void storeMetadata(BackupPlace place, String folder, MetadataSnapshot metadata, Instant created)
            throws IOException {
        byte[] bytes = metadata.encode();
        try (BackupDraft draft = place.begin(folder, KeptFiles.NONE)) {
            List<StoredFile> files = new ArrayList<>();
            for (String name : List.of(BackupJob.CUT + "/snapshot", BackupJob.LATER + "/snapshot")) {
                draft.write(name, bytes);
                files.add(new StoredFile(name, bytes.length, Backup.hash(bytes)));
            }
            MetadataImage image = metadata.image();
            finish(draft, files, image.version(), image.cluster().clusterId(), created.toString(), null);
        }
    }

    static StoredFile add(BackupDraft draft, Journal journal, int pack) throws IOException {
        Optional<StoredFile> reused = journal.reuse(PART + "/pack-" + pack, 1);
        return reused.isPresent() ? reused.get() : fetch(draft, journal, pack, pack);
    }

    static StoredFile fetch(BackupDraft draft, Journal journal, int pack, int content) throws IOException {
        byte[] bytes = {(byte) content};
        StoredFile file = new StoredFile(PART + "/pack-" + pack, 1, Backup.hash(bytes));
        Files.write(Files.createDirectories(draft.gather(PART)).resolve("pack-" + pack), bytes);
        draft.keepReusable(PART, List.of(file), sent -> {});
        journal.fetched(1, ORIGIN, List.of(file));
        return file;
    }

    /** Reads all files of all complete backups, and returns the folders of those. */
    static List<String> verifyAll(BackupPlace place) throws IOException {
        List<String> complete = new ArrayList<>();
        for (String folder : place.folders()) {
            Optional<Backup> backup = Backup.read(place, folder);
            if (backup.isPresent()) {
                for (StoredFile file : backup.get().files()) {
                    assertThat(backup.get().defectOf(file)).isEmpty();
                }
                complete.add(folder);
            }
        }
        return complete;
    }
}

package io.millrace.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.place.StoredFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Prunes nightly backups of a cluster with a tier. */
class KeptTiersTest {
    private final List<String> said = new ArrayList<>();
    private BackupPlace place;
    private int day = 10;

    @BeforeEach
    void open(@TempDir Path directory) {
        place = new PlaceOptions().open(directory.toString());
    }

    /** The backups of 0.2.0 had no copies by default. */
    @Test
    void backupsWithoutCopiesDoNotStopAScheduleThatNowCopies() throws IOException {
        backUp(10, false, 7);
        backUp(1, true, 7);

        assertThat(prune(10)).containsExactly("20260110T000000Z");
        assertThat(said)
                .filteredOn(line -> line.startsWith("warning"))
                .singleElement()
                .asString()
                .contains(": 20260111T000000Z, 20260112T000000Z. ");
    }

    @Test
    void aScheduleThatOutlastsTheTierFailsUntilEitherChanges() throws IOException {
        backUp(10, false, 7);

        assertThatThrownBy(() -> prune(9)).hasMessageContainingAll("20260111T000000Z", "Keep at most 8 backups");
        assertThat(prune(8)).hasSize(2);
        assertThat(said).noneMatch(line -> line.startsWith("warning"));

        backUp(2, false, 30);
        assertThat(prune(9)).hasSize(1);
        assertThat(said).anyMatch(line -> line.startsWith("warning"));
    }

    private List<String> prune(int keep) throws IOException {
        return new PruneJob(place, false, said::add)
                .run(keep, true, Optional.empty())
                .deleted();
    }

    private void backUp(int nights, boolean copies, int deleteAfterDays) throws IOException {
        byte[] rows = {1};
        for (int last = day + nights; day < last; day++) {
            Instant created = Instant.parse("2026-01-" + day + "T00:00:00Z");
            try (BackupDraft draft = place.begin("202601" + day + "T000000Z", KeptFiles.NONE)) {
                draft.write("rows", rows);
                BackupManifest.Tier tier = new BackupManifest.Tier(
                        "/tier",
                        "marker",
                        created.plus(Duration.ofDays(deleteAfterDays)).toString(),
                        new StoredFile("rows", rows.length, Backup.hash(rows)),
                        copies,
                        List.of());
                TestBackups.finish(draft, List.of(), day, "", created.toString(), tier);
            }
        }
    }
}

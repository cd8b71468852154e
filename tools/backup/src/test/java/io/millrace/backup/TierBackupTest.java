package io.millrace.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.backup.place.BackupDraft;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.MemoryPlace;
import io.millrace.backup.place.StoredFile;
import io.millrace.node.tier.CorruptObjects;
import io.millrace.node.tier.ObjectDraft;
import io.millrace.node.tier.ObjectNames;
import io.millrace.node.tier.TierOwners;
import io.millrace.objectstore.Content;
import io.millrace.objectstore.DirectoryObjectStore;
import io.millrace.objectstore.ObjectStore;
import io.millrace.proto.storage.v1.ObjectRange;
import io.millrace.proto.storage.v1.ObjectRow;
import io.millrace.proto.storage.v1.ObjectState;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compares a backup with a tier that still has its marker, and puts back what that lacks. The object has the offsets 0 to 9. */
class TierBackupTest {
    private static final String CLUSTER = "lost";
    private static final String MARKER = CLUSTER + "/marker";

    @TempDir
    Path directory;

    private ObjectStore store;
    private ObjectDraft contents;
    private ObjectRow original;

    @BeforeEach
    void createTier() throws IOException {
        store = new DirectoryObjectStore(Files.createDirectory(directory.resolve("tier")), "", () -> 0, problem -> "");
        store.write(MARKER, Content.of(new byte[0]), ObjectStore.Traits.NONE);
        ObjectDraft.Builder builder = new ObjectDraft.Builder(CLUSTER, 1, 2, block -> block);
        builder.add(CorruptObjects.placeholders(0, 10, 1), () -> CorruptObjects.placeholders(0, 10, 1));
        contents = builder.build();
        original = contents.row().toBuilder()
                .setState(ObjectState.OBJECT_STATE_STORED)
                .build();
    }

    @Test
    void aMissingObjectIsPutBackAlsoIfAnErasureHadRewrittenIt() throws IOException {
        for (ObjectRow row : List.of(original, revised())) {
            assertThat(compare(row).missing()).containsExactly(ObjectNames.key(row));

            fill(row);

            assertThat(compare(row).faults()).isEmpty();
            store.delete(ObjectNames.key(row));
        }
    }

    @Test
    void anObjectIsNeededUntilAllItsRecordsAreSkipped() throws IOException {
        assertThat(compare(skippedUpTo(10)).faults()).isEmpty();
        assertThat(compare(skippedUpTo(5)).faults()).hasSize(1);

        fill(skippedUpTo(5));

        assertThat(store.exists(ObjectNames.key(original))).isTrue();
    }

    @Test
    void theCorruptionOfAPartlySkippedObjectIsNoFault() {
        store.write(ObjectNames.key(original), Content.of(new byte[(int) contents.length()]), ObjectStore.Traits.NONE);

        assertThat(compare(original).faults()).hasSize(1);
        assertThat(compare(skippedUpTo(5)).faults()).isEmpty();
    }

    @Test
    void aPartlySkippedObjectIsNotPutBackAfterAnErasure() throws IOException {
        store.write(ObjectNames.key(revised()), contents, ObjectStore.Traits.NONE);

        fill(skippedUpTo(5));

        assertThat(store.exists(ObjectNames.key(original))).isFalse();
        assertThat(compare(skippedUpTo(5)).substituted()).isOne();
        assertThat(compare(original).substituted()).isZero();
    }

    private ObjectRow revised() {
        return original.toBuilder()
                .setRevision(ObjectNames.nextRevision(original, 7))
                .build();
    }

    private ObjectRow skippedUpTo(long offset) {
        return original.toBuilder()
                .addSkipped(ObjectRange.newBuilder().setToOffset(offset))
                .build();
    }

    private TierComparison compare(ObjectRow row) {
        TierOwners owners = new TierOwners(MARKER, List.of(), List.of(), List.of());
        return TierComparison.of(
                store, owners, CLUSTER, () -> List.of(row), any -> true, uid -> Optional.empty(), true);
    }

    /** Fills the tier from a backup that has a copy of the object. */
    private void fill(ObjectRow row) throws IOException {
        byte[] bytes;
        try (InputStream in = contents.open(0, contents.length())) {
            bytes = in.readAllBytes();
        }
        StoredFile copy = new StoredFile("tier/" + ObjectNames.key(row), bytes.length, Backup.hash(bytes));
        BackupPlace place = new MemoryPlace(new TreeMap<>(), () -> {}, directory);
        try (BackupDraft draft = place.begin("20260101T000000Z", KeptFiles.NONE)) {
            draft.write(copy.name(), bytes);
            TestBackups.finish(draft, List.of(copy));
        }
        BackupManifest.Tier tier = new BackupManifest.Tier("", MARKER, "", copy, true, List.of(copy));
        TierBackup.fill(Backup.open(place), tier, compare(row), store, directory);
    }
}

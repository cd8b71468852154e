package io.millrace.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.backup.place.BackupName;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.KeptFiles;
import io.millrace.backup.place.MemoryPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.proto.api.v1.Erasure;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import io.millrace.testkit.StrictStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

class SavedLedgerTest implements LedgerCalls {
    private static final String ID = "cluster";
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    @TempDir
    Path directory;

    private final NavigableMap<Long, ErasureEntry> entries = new TreeMap<>();
    private final Map<String, ErasureFollower> followers = new TreeMap<>();
    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final LedgerSaver saver = new LedgerSaver(this);

    @Test
    void theNumberOfFilesGrowsWithTheLogarithmOfTheEntries() throws IOException {
        BackupPlace place = memory();
        for (int i = 0; i < 300; i++) {
            erase(1, 0);
            saver.save(place);
            assertThat(files(place)).hasSizeLessThan(10);
        }
        erase(100_000, 0);
        saver.save(place);

        assertThat(files(place)).hasSize(1);
        assertThat(saved(place)).isEqualTo(List.copyOf(entries.keySet()));
        assertThat(followers.get("").getApplied()).isEqualTo(entries.lastKey());
    }

    @Test
    void aReaderMissesNothingWhileFilesAreMerged() throws IOException {
        BackupPlace writer = memory();
        erase(4, 0);
        saver.save(writer);
        for (int call = 1; call <= 3; call++) {
            List<Long> before = List.copyOf(entries.keySet());
            AtomicInteger left = new AtomicInteger(call);
            BackupPlace reader = new MemoryPlace(
                    objects,
                    () -> {
                        if (left.decrementAndGet() == 0) {
                            erase(entries.size(), 0);
                            try {
                                saver.save(writer);
                            } catch (IOException e) {
                                throw new UncheckedIOException(e);
                            }
                        }
                    },
                    directory);
            assertThat(SavedLedger.in(reader).through(ID)).isGreaterThan(before.getLast());
        }
    }

    @Test
    void aCorruptOrMissingFileFailsARestoreUntilTheLedgerIsSavedAgain() throws IOException {
        BackupPlace place = memory();
        erase(10, 0);
        saver.save(place);
        erase(1, 0);
        saver.save(place);
        String first = files(place).stream().sorted().findFirst().orElseThrow();

        objects.remove(first);
        assertThatThrownBy(() -> saved(place)).hasMessageContainingAll("is corrupt", "is missing");
        saver.save(place);
        assertThat(saved(place)).hasSize(11);

        objects.get(files(place).iterator().next())[20] ^= 1;
        assertThatThrownBy(() -> saved(place)).hasMessageContainingAll("is corrupt", "does not match the hash");
        saver.save(place);
        assertThat(saved(place)).hasSize(11);
    }

    @Test
    void aPlaceWithoutThisClustersBackupsIsNeitherCreatedNorConfirmed() throws IOException {
        erase(1, 0);
        Path path = directory.resolve("backups");
        BackupPlace place = new PlaceOptions().open(path.toString());
        assertThatThrownBy(() -> saver.save(place)).hasMessageContaining("no complete backup");
        assertThat(path).doesNotExist();

        backUp(place, "other", 0);
        assertThatThrownBy(() -> saver.save(place)).hasMessageContaining("another cluster");
        assertThat(files(place)).isEmpty();
        assertThat(followers).isEmpty();

        follow(ErasureFollower.newBuilder()
                .setName("/old")
                .setClusterId("other")
                .build());
        assertThat(saver.save(place)).isEqualTo(path.toRealPath().toString());
    }

    @Test
    void aPlaceHasOneNameForEverySpelling() throws IOException {
        erase(1, 0);
        Path path = directory.toRealPath().resolve("backups");
        String folder = backUp(new PlaceOptions().open(path.toString()), ID, 0);
        Path link = Files.createSymbolicLink(directory.resolve("link"), path);
        follow(ErasureFollower.newBuilder().setName(link.toString()).build());

        for (Object spelling : List.of(
                path + "/",
                link,
                path.resolve(folder),
                Path.of("").toAbsolutePath().relativize(path))) {
            assertThat(saver.save(new PlaceOptions().open(spelling.toString()))).isEqualTo(path.toString());
        }

        assertThat(followers).containsOnlyKeys(path.toString(), link.toString());
        assertThat(followers.values()).allMatch(follower -> follower.getApplied() == entries.lastKey());
        assertThat(Files.getPosixFilePermissions(path.resolve(BackupPlace.ERASURES)))
                .allMatch(permission -> permission.name().startsWith("OWNER"));
    }

    @Test
    void pruningRemovesTheEntriesThatNoBackupNeeds() throws IOException {
        BackupPlace place = memory();
        erase(2, 1);
        backUp(place, ID, 5);
        erase(1, 6);
        backUp(place, ID, 10);
        saver.save(place);

        prune(place, 3);
        assertThat(saved(place)).hasSize(3);
        prune(place, 2);
        saver.save(place);
        assertThat(saved(place)).containsExactly(entries.lastKey());
        assertThat(followers.get("").getOldestBackupMillis()).isEqualTo(day(5).toEpochMilli());
        prune(place, 1);
        assertThat(saved(place)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"AMAZON", "GOOGLE"})
    void lockedFilesStayAndAnEarlierTimeHidesNoErasure(StrictStore.Vendor vendor) throws IOException {
        try (StrictStore store = new StrictStore(vendor, directory, "backups")) {
            if (vendor == StrictStore.Vendor.AMAZON) {
                store.keepVersions("backups");
            }
            store.retain("backups", Duration.ofDays(1));
            PlaceOptions options = new PlaceOptions();
            new CommandLine(CommandSpec.create().addMixin("places", CommandSpec.forAnnotatedObject(options)))
                    .parseArgs(store.options().toArray(String[]::new));
            try (BackupPlace place = options.open("s3://backups/prod/")) {
                String folder = backUp(place, ID, 0);
                String asOf = "?as-of=" + store.now().plusSeconds(60);
                store.advance(Duration.ofHours(1));
                for (int i = 0; i < 3; i++) {
                    erase(1, 1);
                    assertThat(saver.save(place)).isEqualTo("s3://backups/prod");
                }
                assertThat(saved(place)).hasSize(3);
                store.advance(Duration.ofDays(2));
                backUp(place, ID, 5);
                prune(place, 1);
                assertThat(saved(place)).isEmpty();
                assertThat(files(place)).hasSize(1);

                if (vendor == StrictStore.Vendor.AMAZON) {
                    try (BackupPlace past = options.open("s3://backups/prod/" + folder + asOf)) {
                        assertThat(saved(past)).hasSize(3);
                    }
                }
            }
        }
    }

    private BackupPlace memory() throws IOException {
        BackupPlace place = new MemoryPlace(objects, () -> {}, directory);
        backUp(place, ID, 0);
        return place;
    }

    private static Instant day(int day) {
        return START.plus(Duration.ofDays(day));
    }

    private static String backUp(BackupPlace place, String clusterId, int day) throws IOException {
        String folder = BackupName.of(day(day), day + 1, 1);
        try (var draft = place.begin(folder, KeptFiles.NONE)) {
            TestBackups.finish(draft, List.of(), day, clusterId, day(day).toString(), null);
        }
        return folder;
    }

    private static void prune(BackupPlace place, int keep) throws IOException {
        new PruneJob(place, false, line -> {}).run(keep, true, Optional.empty());
    }

    private void erase(int count, int day) {
        long last = entries.isEmpty() ? 0 : entries.lastKey();
        LongStream.rangeClosed(1, count)
                .map(index -> last + 3 * index)
                .forEach(number -> entries.put(
                        number,
                        ErasureEntry.newBuilder()
                                .setNumber(number)
                                .setErasure(Erasure.newBuilder()
                                        .setId(number)
                                        .setKeyHashes(ByteString.copyFrom(new byte[16]))
                                        .setRecordedMillis(day(day).toEpochMilli()))
                                .build()));
    }

    private static Set<String> files(BackupPlace place) {
        return place.files(BackupPlace.ERASURES + "/").keySet();
    }

    private static List<Long> saved(BackupPlace place) throws IOException {
        return SavedLedger.of(Backup.open(place)).ledgers().stream()
                .flatMap(ledger -> ledger.getEntriesList().stream())
                .map(ErasureEntry::getNumber)
                .toList();
    }

    @Override
    public ListErasuresResponse list(ListErasuresRequest request) {
        List<ErasureEntry> page = entries.tailMap(request.getAfterNumber(), false).values().stream()
                .limit(7000)
                .toList();
        return ListErasuresResponse.newBuilder()
                .setClusterId(ID)
                .addAllEntries(page)
                .setMore(!page.isEmpty() && page.getLast().getNumber() < entries.lastKey())
                .addAllFollowers(followers.values())
                .build();
    }

    @Override
    public void follow(ErasureFollower follower) {
        followers.put(follower.getName(), follower);
    }
}

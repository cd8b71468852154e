package io.millrace.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.backup.Backup;
import io.millrace.backup.place.BackupPlace;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.backup.place.StoredFile;
import io.millrace.cli.Commands;
import io.millrace.common.hash.MessageDigests;
import io.millrace.objectstore.Content;
import io.millrace.testkit.Await;
import io.millrace.testkit.Azurite;
import io.millrace.testkit.Needs;
import io.millrace.testkit.S3Server;
import io.millrace.testkit.StrictStore;
import io.millrace.testkit.Tool;
import io.millrace.testkit.cluster.TestCluster;
import io.millrace.testkit.cluster.TestClusterBuilder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Later backups fetch only what changed, and restore without the earlier ones. */
class IncrementalBackupIT {

    private static final String STREAM = "orders";
    private static final int RECORD_BYTES = 50_000;

    @TempDir
    Path directory;

    private final Random random = new Random(1);
    private final List<String> written = new ArrayList<>();
    private TestCluster cluster;
    private List<String> storeOptions = List.of();
    private long lastBackupSecond;

    @AfterEach
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    @Tag("long")
    void aDirectoryKeepsItsSourceReplicaAndFallsBackToTheLeader() throws IOException {
        start(3);
        String place = directory.resolve("backups").toString();
        long all = backUp(place);
        String source = source(place);
        int server = Integer.parseInt(source.substring("dev-".length())) - 1;
        cluster.stop(server);
        put(10);
        cluster.restart(server);
        cluster.awaitReady();
        put(10);
        assertThat(backUp(place)).isLessThan(all / 4);
        assertThat(source(place)).isEqualTo(source);

        Backup second = Backup.open(new PlaceOptions().open(place));
        StoredFile largest = Collections.max(second.files(), Comparator.comparingLong(StoredFile::bytes));
        Files.delete(Path.of(second.location(), largest.name()));
        assertThat(backUp(place)).isBetween(largest.bytes() * 9 / 10, all / 2);
        run("prune-backups", "--from", place, "--keep", "1");
        assertThat(Path.of(second.location())).doesNotExist();
        String third = Backup.open(new PlaceOptions().open(place)).location();

        cluster.stop(server);
        assertThat(backUp(place)).isGreaterThan(all * 3 / 4);
        assertThat(source(place)).isNotEqualTo(source);
        restore(third, 3);
    }

    @Test
    @Needs(Tool.NODE)
    void aBucketHasSelfContainedBackupsAndASeries() throws IOException {
        System.setProperty("aws.accessKeyId", S3Server.CREDENTIALS.get("AWS_ACCESS_KEY_ID"));
        System.setProperty("aws.secretAccessKey", S3Server.CREDENTIALS.get("AWS_SECRET_ACCESS_KEY"));
        try (S3Server s3 = S3Server.start(Files.createDirectories(directory.resolve("s3")))) {
            storeOptions = List.of("--s3-endpoint", s3.url(), "--s3-region", "us-east-1");
            checkBucket("s3://" + S3Server.BUCKET + "/prod");
        } finally {
            System.clearProperty("aws.accessKeyId");
            System.clearProperty("aws.secretAccessKey");
        }
    }

    @Test
    @Tag("long")
    @Needs(Tool.NODE)
    void aContainerInAzureHasThemToo() throws IOException {
        try (Azurite azurite = Azurite.start(directory, "backups")) {
            checkBucket(azurite.address("backups/prod"));
        }
    }

    /** From the moment of its death, a command reaches the store no more, so it cannot clean up either. */
    @Test
    void aBackupAndARestoreThatDieThreeTimesTransferLittleMoreThanOnce() throws IOException {
        try (StrictStore store = new StrictStore(StrictStore.Vendor.GOOGLE, directory, "backups")) {
            storeOptions = store.options();
            String place = store.address("backups/prod");
            start(1);
            put(600);
            long quarter = 1000L * RECORD_BYTES / 4;
            for (int death = 1; death <= 3; death++) {
                long limit = death * quarter;
                store.deny(line -> store.receivedBytes() > limit);
                assertThatThrownBy(() -> backUp(place)).hasMessageContaining("denied");
            }
            store.deny(line -> false);
            long fetchedLast = backUp(place, "--keep", "1");
            long size;
            try (BackupPlace backups = TestPlaces.open(place, storeOptions)) {
                assertThat(backups.folders()).hasSize(1);
                size = Backup.open(backups).manifest().bytes();
            }
            assertThat(store.receivedBytes()).isBetween(size, size * 12 / 10);
            assertThat(3 * quarter + fetchedLast).isLessThan(size * 12 / 10);

            cluster.close();
            cluster = builder("restored", 1).prepare();
            long sent = store.sentBytes();
            for (int death = 1; death <= 3; death++) {
                long limit = sent + death * quarter;
                store.deny(line -> store.sentBytes() > limit);
                assertThatThrownBy(() -> run("restore", "--config", settings(0), "--from", place))
                        .hasMessageContaining("denied");
            }
            store.deny(line -> false);
            run("restore", "--config", settings(0), "--from", place);
            assertThat(store.sentBytes() - sent).isBetween(size, size * 12 / 10);
            cluster.start();
            assertThat(cluster.streams().read(STREAM))
                    .map(record -> hash(record.data()))
                    .isEqualTo(written);
        }
    }

    @Test
    void lockedBackupsBehindDeleteMarkersAreRestoredAsOfAnEarlierTime() throws IOException {
        try (StrictStore store = new StrictStore(StrictStore.Vendor.AMAZON, directory, "backups")) {
            store.keepVersions("backups");
            store.retain("backups", Duration.ofDays(30));
            storeOptions = store.options();
            String place = store.address("backups/prod");
            cluster = builder("original", 1).start();
            cluster.streams().create(STREAM);
            for (int night = 0; night < 2; night++) {
                put(150);
                backUp(place, "--incremental", "--keep", "2");
                store.advance(Duration.ofDays(1));
            }
            String past = place + "?as-of=" + store.now().minusSeconds(1);
            try (BackupPlace backups = TestPlaces.open(place, storeOptions)) {
                for (String file : backups.files("").keySet()) {
                    backups.write(file, Content.of(new byte[1]));
                    backups.delete(file);
                }
            }
            assertThatThrownBy(() -> run("verify-backup", "--from", place)).hasMessageContaining("no complete backup");
            store.deny(line -> !line.startsWith("GET"));

            run("verify-backup", "--from", past);
            restore(past, 1);
        }
    }

    private void checkBucket(String place) throws IOException {
        start(1);
        long all = backUp(place);
        put(10);
        assertThat(backUp(place)).isLessThan(all / 4);
        assertThat(sharedBytes(place)).isZero();
        run("prune-backups", "--from", place, "--keep", "1");
        run("verify-backup", "--from", place);

        assertThat(backUp(place, "--incremental")).isLessThan(all / 4);
        assertThat(backUp(place, "--incremental", "--full")).isGreaterThan(all * 3 / 4);
        long before = sharedBytes(place);
        put(10);
        assertThat(backUp(place, "--incremental")).isLessThan(all / 4);
        assertThat(sharedBytes(place) - before).isLessThan(all / 4);
        run("prune-backups", "--from", place, "--keep", "1");
        assertThat(sharedBytes(place)).isLessThan(before * 3 / 4);
        restore(run("verify-backup", "--from", place).replaceFirst("(?s).* of (\\w+://\\S+) verified.*", "$1"), 1);
    }

    private long sharedBytes(String location) {
        try (BackupPlace place = TestPlaces.open(location, storeOptions)) {
            return place.files(BackupPlace.SHARED).values().stream()
                    .mapToLong(size -> size)
                    .sum();
        }
    }

    @Test
    @Tag("long")
    void aStoppedServerBecomesABackupButACorruptBlockDoesNot() throws IOException {
        start(1);
        String place = directory.resolve("backups").toString();
        cluster.stop(0);
        Path data = cluster.config(0).data().dir();
        backUp(place, "--from-data-dir", data.toString());
        restore(place, 1);
        Path largest = Collections.max(
                files(cluster.config(0).data().dir().resolve("groups"), ".pack"),
                Comparator.comparingLong(file -> file.toFile().length()));
        try (RandomAccessFile file = new RandomAccessFile(largest.toFile(), "rw")) {
            file.seek(RECORD_BYTES / 2);
            file.write(new byte[16]);
        }
        assertThatThrownBy(() -> backUp(directory.resolve("other").toString()))
                .hasMessageContaining("corrupt on every replica");
    }

    private TestClusterBuilder builder(String name, int servers) {
        return TestCluster.builder(directory.resolve(name))
                .servers(servers)
                .unlimited()
                .failover()
                .setting("cluster.groups-per-three-nodes", "1")
                .setting("raft.segment-size", "1MiB")
                .setting("storage.pack-size", "2MiB")
                .setting("storage.pack-delay", "100ms")
                .setting("retention.reclaim-interval", "200ms")
                .setting("raft.keep-log", "1MiB")
                .setting("raft.flush-interval", "1s");
    }

    private void start(int servers) {
        cluster = builder("original", servers).start();
        cluster.streams().create(STREAM);
        put(500, RECORD_BYTES / 5);
        put(400);
        for (int server = 0; server < servers; server++) {
            Path groups = cluster.config(server).data().dir().resolve("groups");
            Await.until("the small records are packed", () -> bytes(groups, ".pack") > 80L * RECORD_BYTES);
            Await.until("the large ones are in log files", () -> bytes(groups, ".log") > 350L * RECORD_BYTES);
        }
    }

    private void put(int count) {
        put(count, RECORD_BYTES);
    }

    private void put(int count, int bytes) {
        for (int i = 0; i < count; i++) {
            byte[] data = new byte[bytes];
            random.nextBytes(data);
            cluster.client().put(STREAM, "key", data);
            written.add(hash(data));
        }
    }

    private static String hash(byte[] data) {
        return HexFormat.of().formatHex(MessageDigests.sha256().digest(data));
    }

    /** Unlike {@link Files#walk}, this tolerates files that are deleted meanwhile. */
    private static List<Path> files(Path root, String suffix) {
        String[] names = root.toFile().list();
        if (names == null) {
            return root.toString().endsWith(suffix) ? List.of(root) : List.of();
        }
        return Stream.of(names)
                .flatMap(name -> files(root.resolve(name), suffix).stream())
                .toList();
    }

    private static long bytes(Path root, String suffix) {
        return files(root, suffix).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    }

    private static String source(String place) throws IOException {
        return Backup.open(new PlaceOptions().open(place))
                .manifest()
                .origins()
                .get(1)
                .node();
    }

    /** Returns the bytes that the command says it has fetched. */
    private long backUp(String place, String... options) throws IOException {
        Await.until("a new name for the backup", () -> Instant.now().getEpochSecond() > lastBackupSecond);
        String output;
        try {
            output = run(Stream.concat(Stream.of("backup", "--config", settings(0), "--to", place), Stream.of(options))
                    .toArray(String[]::new));
        } finally {
            lastBackupSecond = Instant.now().getEpochSecond();
        }
        Matcher copied = Pattern.compile("of which ([\\d.]+) (\\w)").matcher(output);
        assertThat(copied.find()).as(output).isTrue();
        return (long) (Double.parseDouble(copied.group(1))
                * Math.pow(1024, "BKM".indexOf(copied.group(2).toUpperCase(Locale.ROOT))));
    }

    private void restore(String backup, int servers) throws IOException {
        cluster.close();
        cluster = builder("restored", servers).prepare();
        for (int server = 0; server < servers; server++) {
            run("restore", "--config", settings(server), "--from", backup);
        }
        cluster.start();
        assertThat(cluster.streams().read(STREAM))
                .map(record -> hash(record.data()))
                .isEqualTo(written);
    }

    private String settings(int server) throws IOException {
        return cluster.serverSettings(
                directory.resolve("millrace.yaml"),
                server + 1,
                cluster.config(server).data().dir().getParent());
    }

    private String run(String... words) {
        String[] arguments = Stream.of(List.of("cluster"), List.of(words), storeOptions)
                .flatMap(List::stream)
                .toArray(String[]::new);
        String output = Commands.run(arguments);

        assertThat(output).startsWith("0: ");
        return output;
    }
}

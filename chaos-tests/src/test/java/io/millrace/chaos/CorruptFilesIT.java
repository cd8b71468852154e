package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.StatusRuntimeException;
import io.millrace.common.error.MillraceException;
import io.millrace.common.file.FileTree;
import io.millrace.server.StartException;
import io.millrace.testkit.Await;
import io.millrace.testkit.BackgroundFailures;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Corrupts one file of a server that was killed. Every acknowledged record is read back, or, if it has no other
 * copy to use, the server refuses with a message and leaves the file as it is. {@code -Dcorruption.seed} picks
 * other places.
 *
 * <p>The long test corrupts every kind of file in eight ways, with one and with three replicas. The regular one has
 * five cases.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class CorruptFilesIT {
    private static final long SEED = Long.getLong("corruption.seed", Seeds.shifted(1));
    private static final int RECORDS = 140;

    private final Map<Integer, Path> images = new HashMap<>();
    private Path directory;

    @BeforeAll
    void directory(@TempDir Path temporary) {
        directory = temporary;
    }

    @ParameterizedTest
    @CsvSource({
        "1, OPEN, OVERLONG_LENGTH",
        "1, CLOSED, OVERLONG_LENGTH",
        "1, OPEN, ZEROED_TAIL",
        "1, RETAINED, PAYLOAD",
        "3, CLOSED, OVERLONG_LENGTH"
    })
    void someCases(int replicas, FileKind kind, Corruption corruption) throws IOException {
        check(replicas, kind, corruption);
    }

    @Tag("long")
    @ParameterizedTest
    @MethodSource("allCases")
    void everyCase(int replicas, FileKind kind, Corruption corruption) throws IOException {
        check(replicas, kind, corruption);
    }

    /** No timer flushes these servers, so only the audit keeps their next start from needing the corrupt entries. */
    @Test
    void afterAnAuditAllServersSurviveCorruptionOfTheirOpenLogFiles() throws IOException {
        Path live = directory.resolve("audited");
        Path killed = directory.resolve("killed");
        try (SmallCluster cluster = new SmallCluster(live, 3, "1h")) {
            cluster.servers().start();
            cluster.createStream();
            cluster.put(0, 12);
            Await.until("the replicas are equal", () -> areEqual(cluster, 3));
            Recoveries.millrace("cluster", "audit", "--wait", "--config", cluster.settings());
            Await.until("the files have stopped changing", () -> tryCopy(live, killed));
        }
        for (int server = 1; server <= 3; server++) {
            Path file = FileKind.OPEN.all(killed.resolve("dev-" + server)).get(0);
            byte[] bytes = Files.readAllBytes(file);
            bytes[bytes.length - server * 80_000] ^= 1;
            Files.write(file, bytes);
        }
        try (SmallCluster cluster = new SmallCluster(killed, 3, "1h")) {
            cluster.servers().start();
            cluster.put(12, 13);
            Await.until(
                    "the replicas are equal and healthy",
                    () -> areEqual(cluster, 3) && cluster.problems().isEmpty(),
                    () -> cluster.problems().toString());
            assertThat(cluster.read(0)).isEqualTo(IntStream.range(0, 13).boxed().toList());
            assertThat(SmallCluster.files(killed, ".*/quarantine/.*")).isEmpty();
        }
    }

    /** These servers have written no packs, which {@link BadSectorsIT} covers. */
    static Stream<Arguments> allCases() {
        return Stream.of(1, 3)
                .flatMap(replicas -> EnumSet.complementOf(EnumSet.of(FileKind.PACK)).stream()
                        .flatMap(kind -> Stream.of(Corruption.values())
                                .map(corruption -> Arguments.of(replicas, kind, corruption))))
                .filter(arguments ->
                        Arrays.toString(arguments.get()).matches(System.getProperty("corruption.cases", ".*")));
    }

    private void check(int replicas, FileKind kind, Corruption corruption) throws IOException {
        Random random = new Random(
                SEED * 1000 + kind.name().hashCode() + corruption.name().hashCode());
        Path copy = copy(image(replicas), directory.resolve("case"));
        Path file = kind.any(copy.resolve("dev-1"), random);
        corruption.apply(file, random);
        byte[] corrupt = Files.exists(file) ? Files.readAllBytes(file) : null;
        try (SmallCluster cluster = new SmallCluster(copy, replicas, "1h")) {
            Optional<String> refusal = readAll(cluster, replicas);
            System.out.println(
                    replicas + " " + kind + " " + corruption + ": " + refusal.orElse("all records were read"));
            if (refusal.isPresent()) {
                // A controller never gives up its snapshot by itself; its message says how to have it copied again.
                assertThat(replicas == 1 || refusal.get().contains("move that file elsewhere"))
                        .as(refusal.get())
                        .isTrue();
                assertThat(refusal.get())
                        .containsAnyOf("damaged", "corrupt", "There is no other replica", "cannot read");
                assertThat(Files.exists(file) ? Files.readAllBytes(file) : null).isEqualTo(corrupt);
                cluster.servers().stop(0);
                BackgroundFailures.claimFatalErrors();
            }
        } finally {
            FileTree.delete(copy);
        }
    }

    /** Returns the message with which a server refused, if one did. */
    private static Optional<String> readAll(SmallCluster cluster, int replicas) {
        try {
            cluster.servers().start();
            assertThat(cluster.read(0))
                    .isEqualTo(IntStream.range(0, RECORDS).boxed().toList());
        } catch (StartException | StatusRuntimeException | MillraceException e) {
            return Optional.of(e.getMessage());
        }
        cluster.put(RECORDS, RECORDS + 1);
        Await.until(
                "the replicas are equal and healthy",
                () -> restartIfItExited(cluster)
                        && areEqual(cluster, replicas)
                        && cluster.problems().isEmpty(),
                () -> cluster.problems().toString());
        BackgroundFailures.assertNone();
        return Optional.empty();
    }

    /** A server whose database is corrupt exits, and rebuilds the replica when its supervisor starts it again. */
    private static boolean restartIfItExited(SmallCluster cluster) {
        if (!BackgroundFailures.claim(message -> message.contains("restart this server to rebuild it"))
                .isEmpty()) {
            cluster.servers().stop(0);
            BackgroundFailures.claimFatalErrors();
            cluster.servers().restart(0);
            cluster.servers().awaitReady();
        }
        return true;
    }

    private static boolean areEqual(SmallCluster cluster, int replicas) {
        try {
            return IntStream.range(0, replicas)
                            .mapToObj(cluster::digest)
                            .distinct()
                            .count()
                    == 1;
        } catch (StatusRuntimeException notRepairedYet) {
            return false;
        }
    }

    /** Returns what a kill leaves: older records in retained files, and the newest in the log alone. */
    private Path image(int replicas) throws IOException {
        if (!images.containsKey(replicas)) {
            Path live = directory.resolve("live-" + replicas);
            try (SmallCluster cluster = new SmallCluster(live, replicas, "1s")) {
                cluster.servers().start();
                cluster.createStream();
                cluster.put(0, 100);
                Await.until(
                        "the log has given up a file",
                        () -> !SmallCluster.retained(cluster.dataDir(0)).isEmpty());
            }
            try (SmallCluster cluster = new SmallCluster(live, replicas, "1h")) {
                cluster.servers().start();
                cluster.put(100, RECORDS);
                Await.until("the replicas are equal", () -> areEqual(cluster, replicas));
                Await.until(
                        "the files have stopped changing", () -> tryCopy(live, directory.resolve("image-" + replicas)));
            }
            images.put(replicas, directory.resolve("image-" + replicas));
        }
        return images.get(replicas);
    }

    /** A copy of running servers is what a kill would leave if no file changed while it was made. */
    private static boolean tryCopy(Path live, Path image) {
        try {
            FileTree.delete(image);
            Map<Path, Long> before = sizes(live);
            copy(live, image);
            return before.equals(sizes(live));
        } catch (IOException changing) {
            return false;
        }
    }

    private static Map<Path, Long> sizes(Path root) {
        return SmallCluster.files(root, ".*").stream()
                .collect(Collectors.toMap(file -> file, file -> file.toFile().length()));
    }

    /** Keeps hard links. It leaves out the identities, because the copy stands for the same disks. */
    private static Path copy(Path from, Path to) throws IOException {
        Map<Object, Path> copied = new HashMap<>();
        for (Path path : SmallCluster.files(from, "(?!.*raft/identity/).*")) {
            Path target = to.resolve(from.relativize(path));
            Path first = copied.putIfAbsent(
                    Files.readAttributes(path, BasicFileAttributes.class).fileKey(), target);
            if (first == null) {
                Files.copy(path, target);
            } else {
                Files.createLink(target, first);
            }
        }
        return to;
    }
}

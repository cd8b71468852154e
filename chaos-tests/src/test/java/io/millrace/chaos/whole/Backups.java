package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Takes backups and restores them, with the command line. For one thread at a time. */
final class Backups {
    private static final Pattern RESUME = Pattern.compile("millrace (delivery|function) resume ([\\w.-]+)");

    private final Path directory;
    private final Path place;
    private final Cluster cluster;
    private final Journal journal;
    private final List<Taken> taken = new ArrayList<>();
    private final Map<String, String> pausedKinds = new TreeMap<>();

    private record Taken(Path folder, long began, long ended) {}

    Backups(Path directory, Cluster cluster, Journal journal) {
        this.directory = directory;
        this.cluster = cluster;
        this.journal = journal;
        place = directory.resolve("data").resolve("backups");
    }

    /** Returns whether the command succeeded, which a fault may prevent. */
    boolean take() {
        long start = journal.now();
        String config = cluster.controllers().get(0).config().toString();
        try (Program backup = Jvm.millrace(
                directory.resolve("backup.log"), "cluster", "backup", "--config", config, "--to", place.toString())) {
            if (backup.exitCode(Waits.LIMIT) != 0) {
                journal.count("FAILED_BACKUP", backup.logTail());
                return false;
            }
        }
        taken.add(new Taken(newestIn(place), start, journal.now()));
        return true;
    }

    /** Saves the ledger of erasures in a place. If a fault prevents that, the erasure fails. Any thread may call this. */
    void saveLedger(String name) {
        try (Program save = Jvm.millrace(
                directory.resolve("erasure.log"), "erasure", "save", "--to", name, "--endpoint", cluster.endpoints())) {
            if (save.exitCode(Waits.LIMIT) != 0) {
                journal.count("FAILED_SAVE", save.logTail());
            }
        }
    }

    /** Destroys the cluster, and starts a new one from the backup that a number selects. */
    void restore(int choice) throws IOException {
        Taken backup = taken.get(choice % taken.size());
        restoreFiles(backup.folder);
        journal.restored(backup.began, backup.ended);
        launchAndResume();
        journal.count("RESTORE", "of backup " + (taken.indexOf(backup) + 1) + " of " + taken.size() + ": " + backup);
    }

    /** Destroys the cluster, and starts a new one from the bucket alone. */
    void restoreFromBucket() throws IOException {
        String id = cluster.client().admin().clusterStatus().clusterId();
        cluster.members().forEach(Server::kill);
        Path rescue = place.resolveSibling("rescue");
        try (Program backup = Jvm.millrace(
                directory.resolve("rescue.log"),
                "cluster",
                "backup",
                "--config",
                cluster.controllers().get(0).config().toString(),
                "--from-tier",
                "--cluster-id",
                id,
                "--to",
                rescue.toString())) {
            assertThat(backup.exitCode(Waits.LIMIT)).as(backup::logTail).isZero();
        }
        restoreFiles(newestIn(rescue));
        launchAndResume();
        journal.count("RESTORE_FROM_BUCKET", "");
    }

    /** Starts the servers, and resumes the deliveries and functions that their restore has named. */
    private void launchAndResume() {
        cluster.members().forEach(Server::launch);
        cluster.awaitHealthy();
        pausedKinds.forEach((name, kind) -> new Waits(journal).until(kind + " " + name + " is resumed", () -> {
            if (kind.equals("delivery")) {
                cluster.client().deliveries().resume(name);
            } else {
                cluster.client().functions().resume(name);
            }
            return true;
        }));
        pausedKinds.clear();
    }

    private void restoreFiles(Path backup) throws IOException {
        cluster.replaceWith(holders(backup));
        try (Loops owner = new Loops(journal)) {
            List<Program> restores = new ArrayList<>();
            for (Server server : cluster.members()) {
                Path log = directory.resolve("restore-" + server.id() + ".log");
                restores.add(owner.own(Jvm.millrace(
                        log,
                        "cluster",
                        "restore",
                        "--config",
                        server.config().toString(),
                        "--from",
                        backup.toString())));
            }
            for (Program restore : restores) {
                assertThat(restore.exitCode(Waits.LIMIT)).as(restore::logTail).isZero();
                RESUME.matcher(restore.output()).results().forEach(it -> pausedKinds.put(it.group(2), it.group(1)));
            }
        }
    }

    private static Path newestIn(Path place) {
        try (Stream<Path> folders = Files.list(place)) {
            return folders.filter(folder -> Files.exists(folder.resolve("manifest.json")))
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Set<String> holders(Path backup) throws IOException {
        return new ObjectMapper()
                .readTree(backup.resolve("manifest.json").toFile()).findValues("replicas").stream()
                        .flatMap(JsonNode::valueStream)
                        .map(JsonNode::asText)
                        .collect(Collectors.toSet());
    }
}

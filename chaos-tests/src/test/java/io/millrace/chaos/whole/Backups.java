package io.millrace.chaos.whole;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Takes backups and restores the last one, with the command line. For one thread at a time. */
final class Backups {
    private final Path directory;
    private final Path place;
    private final Cluster cluster;
    private final Journal journal;
    private long began;
    private long ended;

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
        began = start;
        ended = journal.now();
        return true;
    }

    /** Destroys the cluster, and starts a new one from the last backup. */
    void restore() throws IOException {
        cluster.replaceWith(holders());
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
                        place.toString())));
            }
            for (Program restore : restores) {
                assertThat(restore.exitCode(Waits.LIMIT)).as(restore::logTail).isZero();
            }
        }
        journal.restored(began, ended);
        cluster.members().forEach(Server::launch);
        cluster.awaitHealthy();
        journal.count("RESTORE", "of the backup from " + began + " to " + ended);
    }

    private Set<String> holders() throws IOException {
        try (Stream<Path> folders = Files.list(place)) {
            Path manifest = folders.map(folder -> folder.resolve("manifest.json"))
                    .filter(Files::exists)
                    .max(Comparator.naturalOrder())
                    .orElseThrow();
            return new ObjectMapper()
                    .readTree(manifest.toFile()).findValues("replicas").stream()
                            .flatMap(JsonNode::valueStream)
                            .map(JsonNode::asText)
                            .collect(Collectors.toSet());
        }
    }
}

package io.millrace.cli;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** As {@link ManualIT}, the pages for operators: with three servers, a fourth that joins, and one that wants proof. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OperatorManualIT {

    static final List<String> PAGES = List.of(
            "docs/operate/deploy.md",
            "docs/operate/kubernetes.md",
            "docs/operate/operate.md",
            "docs/operate/backup.md",
            "docs/operate/security.md");

    private final SystemEnvironment environment = new SystemEnvironment();
    private Path directory;
    private ManualCluster cluster;
    private ManualNeighbours neighbours;
    private ManualShell shell;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        this.directory = directory;
        cluster = new ManualCluster(directory, environment, List.of("n1", "n2", "n3"), List.of("n4"), Map.of());
        neighbours = new ManualNeighbours(cluster::systemctl);
        shell = new ManualShell(directory, neighbours.url());
        cluster.awaitReady();
    }

    @AfterAll
    void stop() throws IOException {
        shell.close();
        neighbours.close();
        cluster.close();
        environment.close();
    }

    @Test
    void operate() throws Exception {
        shell.type(ManualPage.read("docs/operate/operate.md"), cluster.login("n1"), places());
        shell.type(ManualPage.read("docs/operate/backup.md"), cluster.login("n1"), places());
    }

    @Test
    @Needs(Tool.NODE)
    void deployAndSecure() throws Exception {
        try (ManualPod pod = new ManualPod(directory, shell.work(), environment)) {
            Map<String, String> places = new LinkedHashMap<>(pod.places());
            places.putAll(places());
            shell.type(ManualPage.read("docs/operate/deploy.md"), cluster.login("n1"), places);
            shell.type(ManualPage.read("docs/operate/kubernetes.md"), cluster.login("n1"), places);
            places.put(ManualCluster.SETTINGS, pod.settings().toString());
            shell.type(ManualPage.read("docs/operate/security.md"), pod.login(), places);
        }
    }

    private Map<String, String> places() {
        Map<String, String> places = cluster.places();
        places.put("/backups/", directory.resolve("backups") + "/");
        return places;
    }
}

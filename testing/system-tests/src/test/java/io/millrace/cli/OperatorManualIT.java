package io.millrace.cli;

import io.millrace.common.env.SystemEnvironment;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** As {@link ManualIT}, the pages for operators: with three servers, a fourth that joins, and one that wants proof. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OperatorManualIT {

    private static final List<String> INSTALLATION = List.of(
            "docs/operate/compose.md",
            "docs/operate/deploy.md",
            "docs/operate/proxy.md",
            "docs/operate/kubernetes.md",
            "docs/operate/kustomize.md",
            "docs/operate/kubernetes-backup.md");

    private static final List<String> OPERATION = List.of(
            "docs/operate/operate.md",
            "docs/operate/restarts.md",
            "docs/operate/settings.md",
            "docs/operate/audit.md",
            "docs/operate/backup.md");

    private static final List<String> FIRST_KEY = List.of("docs/operate/security.md");

    /** Their reader has exported the first access key. */
    private static final List<String> ACCESS = List.of(
            "docs/operate/users.md", "docs/operate/identity-providers.md", "docs/operate/client-certificates.md");

    static final List<String> PAGES = Stream.of(INSTALLATION, OPERATION, FIRST_KEY, ACCESS)
            .flatMap(List::stream)
            .toList();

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
        type(OPERATION, cluster.login("n1"), places());
    }

    @Test
    @Needs(Tool.NODE)
    void deployAndSecure() throws Exception {
        try (ManualPod pod = new ManualPod(directory, shell.work(), environment)) {
            Map<String, String> places = new LinkedHashMap<>(pod.places());
            places.putAll(places());
            type(INSTALLATION, cluster.login("n1"), places);
            places.put(ManualCluster.SETTINGS, pod.settings().toString());
            type(FIRST_KEY, pod.login(), places);
            type(ACCESS, withFirstKey(pod.login()), places);
        }
    }

    private void type(List<String> pages, Map<String, String> login, Map<String, String> places) throws Exception {
        for (String page : pages) {
            shell.type(ManualPage.read(page), login, places);
        }
    }

    /** Each page has a shell of its own, so the variables that security.md exports are set again from its file. */
    private Map<String, String> withFirstKey(Map<String, String> login) throws IOException {
        Map<String, String> variables = new LinkedHashMap<>(login);
        for (String line : Files.readAllLines(shell.work().resolve("first.key"))) {
            String[] variable = line.split("=", 2);
            variables.put(variable[0].replace("AWS_", "MILLRACE_"), variable[1]);
        }
        return variables;
    }

    private Map<String, String> places() {
        Map<String, String> places = cluster.places();
        places.put("/backups/", directory.resolve("backups") + "/");
        return places;
    }
}

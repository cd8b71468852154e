package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class SqlFilesTest {
    @Test
    @Needs(Tool.KUBECTL)
    void theExampleIsValidAndFitsTheProductionOverlay() throws IOException {
        List<Manifest> manifests = Manifest.all(Kubectl.render(Path.of("k8s", "sql")));
        assertThat(manifests)
                .allSatisfy(manifest -> assertThat(manifest.error()).isEmpty());
        PodTemplate server =
                new PodTemplate(Manifest.find(Kubectl.overlay("production"), "StatefulSet", "millrace"), "millrace-0");
        assertThat(Files.readString(Path.of("k8s", "sql", "query.yaml")))
                .contains(server.host() + ":7400", "namespace: " + server.namespace());
        assertThat(Files.readString(Path.of("..", "docs", "build", "sql.md")))
                .contains(String.valueOf(
                        Manifest.find(manifests, "ConfigMap", "rate-alarm").at("data", "query.sql")));
    }

    @Test
    void theServersArchiveHasNoFlink() {
        assertThat(System.getProperty("java.class.path")).doesNotContain("flink-");
    }
}

package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.agent.config.AgentConfig;
import io.millrace.agent.config.AgentConfigReader;
import io.millrace.testkit.Needs;
import io.millrace.testkit.TestAuthority;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The agent's files for nodes of Kubernetes and for plain servers: valid, and with configurations that it takes. */
class AgentFilesTest {

    @ParameterizedTest
    @CsvSource({"agent, production", "overlays/dev/agent, dev"})
    @Needs(Tool.KUBECTL)
    void theDaemonSetFitsItsServers(String path, String overlay, @TempDir Path directory) throws IOException {
        List<Manifest> manifests = Manifest.all(Kubectl.render(Path.of("k8s", path)));
        assertThat(manifests)
                .allSatisfy(manifest -> assertThat(manifest.error()).isEmpty());
        Manifest servers = Manifest.find(Kubectl.overlay(overlay), "StatefulSet", "millrace");
        PodTemplate server = new PodTemplate(servers, "millrace-0");
        PodTemplate agent = new PodTemplate(Manifest.find(manifests, "DaemonSet", "millrace-agent"), "agent");

        assertThat(agent.namespace()).isNotEqualTo(server.namespace());
        assertThat(Manifest.find(manifests, "Namespace", agent.namespace())
                        .at("metadata", "labels", "pod-security.kubernetes.io/enforce"))
                .isEqualTo("privileged");

        String json = String.valueOf(
                Manifest.find(manifests, "ConfigMap", "millrace-agent").at("data", "agent.json"));
        boolean hasTls = server.environment().containsKey("MILLRACE_TLS_CERTIFICATE");
        assertThat(json.contains("\"tls\": true")).isEqualTo(hasTls);
        if (hasTls) {
            Path ca = Files.writeString(directory.resolve("ca.crt"), new TestAuthority("test").certificate());
            assertThat(json).contains(agent.mounts().get("tls") + "/ca.crt");
            json = json.replace(agent.mounts().get("tls") + "/ca.crt", ca.toString());
        }
        AgentConfig config = AgentConfigReader.parse("agent.json", json, Map.of());
        assertThat(config.remarks()).isEmpty();
        assertThat(config.metrics()).isPresent();
        // The servers' certificate is valid for the names of the pods, not for that of the service.
        assertThat(config.store().endpoint().toString()).contains(server.host() + ":7400");
    }

    @Test
    void theConfigurationToBeginWithIsTaken() throws IOException {
        assertThat(AgentConfigReader.read(Path.of("agent", "agent.json"), Map.of())
                        .remarks())
                .isEmpty();
    }
}

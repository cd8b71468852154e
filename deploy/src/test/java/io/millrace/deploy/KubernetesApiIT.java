package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installs, grows, upgrades and shrinks clusters on a real Kubernetes API server. */
@Needs({Tool.KUBERNETES, Tool.KUBECTL})
@Tag("external-tools")
class KubernetesApiIT {

    private static final String APPLY = "kubectl apply --validate=strict ";

    @TempDir
    static Path directory;

    private static ControlPlane cluster;

    @BeforeAll
    static void start() throws IOException {
        cluster = new ControlPlane(directory);
        cluster.start();
        Path machine = Files.writeString(directory.resolve("machine.yaml"), """
                apiVersion: v1
                kind: Node
                metadata: {name: machine-b, labels: {topology.kubernetes.io/zone: eu-1b}}
                """);
        cluster.run(APPLY + "-f " + machine).success();
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void theDevOverlayAndBothAgentsAreAdmitted() {
        assertThat(cluster.run(APPLY + "-k k8s/overlays/dev").success()).doesNotContain("Warning");
        cluster.run(APPLY + "-k k8s/overlays/dev/agent").success();
        cluster.run(APPLY + "-f k8s/agent/daemonset.yaml").success();

        cluster.awaitPods("millrace-dev", "millrace-0", "millrace-1", "millrace-2");
        assertIsRestricted("millrace-dev");
        assertThat(get("millrace-dev", "pod millrace-0", ".spec.containers[0].imagePullPolicy"))
                .isEqualTo("IfNotPresent");
        for (String namespace : List.of("millrace-agent", "millrace-dev-agent")) {
            cluster.await(
                    "an agent in " + namespace, () -> cluster.pods(namespace).size() == 1);
        }
    }

    @Test
    void theProductionOverlayRemovesNodesOnlyAfterTheyAreDrained() throws IOException {
        Path copy = directory.resolve("k8s");
        cluster.run("cp -r k8s " + copy).success();
        Path production = copy.resolve("overlays/production");
        String apply = APPLY + "-k " + production;
        assertThat(cluster.run(apply).success()).doesNotContain("Warning");
        cluster.awaitPods("millrace", "millrace-0", "millrace-1", "millrace-2");
        assertIsRestricted("millrace");

        cluster.run("kubectl -n millrace scale statefulset millrace-node --replicas=3")
                .success();
        awaitGuard("millrace");
        edit(production.resolve("kustomization.yaml"), "newTag: 0.1.0", "newTag: 0.2.0");
        assertThat(cluster.run(apply).failure()).contains("from 3 to 0", "set the number of nodes to 3");
        assertThat(nodes("millrace")).isEqualTo(3);

        edit(production.resolve("nodes/roles.yaml"), "replicas: 0", "replicas: 3");
        cluster.run(apply).success();
        assertThat(nodes("millrace")).isEqualTo(3);
        assertThat(get("millrace", "statefulset millrace-node", ".spec.template.spec.containers[0].image"))
                .endsWith(":0.2.0");

        edit(production.resolve("nodes/roles.yaml"), "replicas: 3", "replicas: 1");
        assertThat(drain("millrace 1", 1).failure()).contains("millrace-node-1 is not drained");
        cluster.run(apply).failure();
        assertThat(drain("millrace 3", 0).failure()).contains("nothing to drain");
        assertThat(drain("millrace 1", 0).success())
                .contains("node drain millrace-node-1", "node drain millrace-node-2")
                .doesNotContain("millrace-node-0");
        cluster.run(apply).success();
        cluster.awaitPods("millrace", "millrace-0", "millrace-1", "millrace-2", "millrace-node-0");

        // The permission does not apply to nodes that are added later.
        cluster.run("kubectl -n millrace scale statefulset millrace-node --replicas=3")
                .success();
        assertThat(cluster.run(apply).failure()).contains("from 3 to 1");
    }

    /** A new admission policy takes effect after a moment. */
    private static void awaitGuard(String namespace) {
        String scale = "kubectl -n " + namespace + " scale statefulset millrace-node --replicas=0 --dry-run=server";
        cluster.await(
                "scaling down is refused",
                () -> cluster.run(scale).output().contains("drain-nodes.sh " + namespace + " 0"));
    }

    /** No pod runs here, so {@code kubectl exec} only prints its arguments and exits with the given status. */
    private static ControlPlane.Result drain(String arguments, int execStatus) throws IOException {
        Path bin = Files.createDirectories(directory.resolve("bin"));
        LocalPods.script(
                bin.resolve("kubectl"),
                "if [ \"$3\" = exec ]; then echo \"$*\"; exit " + execStatus + "; fi\nexec " + Tool.KUBECTL.path()
                        + " \"$@\"");
        return cluster.run("PATH=" + bin + ":$PATH k8s/drain-nodes.sh " + arguments);
    }

    private static void assertIsRestricted(String namespace) {
        assertThat(get(namespace, "namespace " + namespace, ".metadata.labels"))
                .contains("\"pod-security.kubernetes.io/enforce\":\"restricted\"");
    }

    private static int nodes(String namespace) {
        return Integer.parseInt(get(namespace, "statefulset millrace-node", ".spec.replicas"));
    }

    private static String get(String namespace, String object, String path) {
        return cluster.run("kubectl -n " + namespace + " get " + object + " -o 'jsonpath={" + path + "}'")
                .success();
    }

    private static void edit(Path file, String before, String after) throws IOException {
        assertThat(file).content().contains(before);
        Files.writeString(file, Files.readString(file).replace(before, after));
    }
}

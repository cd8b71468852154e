package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Installs, grows, upgrades and shrinks clusters on a real Kubernetes API server. */
@Needs({Tool.KUBERNETES, Tool.KUBECTL, Tool.HELM})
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
        assertFindsItsZone(Kubectl.overlay("production"), "millrace");

        cluster.run("kubectl -n millrace scale statefulset millrace-node --replicas=3")
                .success();
        awaitGuard("millrace");
        edit(production.resolve("kustomization.yaml"), "newTag: ", "newTag: next # ");
        assertThat(cluster.run(apply).failure()).contains("from 3 to 0", "set the number of nodes to 3");
        assertThat(nodes("millrace")).isEqualTo(3);

        edit(production.resolve("nodes/roles.yaml"), "replicas: 0", "replicas: 3");
        cluster.run(apply).success();
        assertThat(nodes("millrace")).isEqualTo(3);
        assertThat(get("millrace", "statefulset millrace-node", ".spec.template.spec.containers[0].image"))
                .endsWith(":next");

        edit(production.resolve("nodes/roles.yaml"), "replicas: 3", "replicas: 1");
        assertThat(drain("millrace 1", 1).failure()).contains("millrace-node-1 is not drained");
        cluster.run(apply).failure();
        assertThat(drain("millrace 3", 0).failure()).contains("nothing to drain");
        assertThat(drain("millrace 1", 0).success())
                .contains("node drain millrace-node-1", "delete pvc data-millrace-node-2")
                .doesNotContain("millrace-node-0", "node drain millrace-node-2");
        cluster.run(apply).success();
        cluster.awaitPods("millrace", "millrace-0", "millrace-1", "millrace-2", "millrace-node-0");

        // The permission does not apply to nodes that are added later.
        cluster.run("kubectl -n millrace scale statefulset millrace-node --replicas=3")
                .success();
        assertThat(cluster.run(apply).failure()).contains("from 3 to 1");
    }

    @Test
    void helmUpgradesKeepTheNodesAndTheSecrets() throws IOException {
        createRestrictedNamespace("shop");
        String upgrade = "helm upgrade --install millrace " + Helm.CHART + " -n shop ";
        String backups = "--set backup.schedule=@daily,backup.to=s3://backups/shop ";
        assertThat(cluster.run(upgrade + backups + "--set agent.enabled=true").success())
                .contains("helm test millrace -n shop")
                .doesNotContain("Warning");
        cluster.awaitPods("shop", "millrace-0", "millrace-1", "millrace-2");
        cluster.await("an agent exists", () -> cluster.pods("shop-agent").size() == 1);
        assertFindsItsZone(Helm.render(directory, "shop"), "shop");
        // This includes the pod of helm test, which cannot run here.
        assertThat(cluster.run("helm template millrace " + Helm.CHART + " -n shop " + backups
                                + "--set clusterSecret.existingSecret=millrace | " + APPLY
                                + "--server-side --force-conflicts --dry-run=server -f -")
                        .success())
                .contains("pod/millrace-test")
                .doesNotContain("Warning");
        String secrets = secrets("shop");

        cluster.run(upgrade + "--set nodes.replicas=2").success();
        cluster.run(upgrade + "--set image.tag=0.2.0").success();
        assertThat(nodes("shop")).isEqualTo(2);
        cluster.run("kubectl -n shop scale statefulset millrace-node --replicas=3")
                .success();
        cluster.run(upgrade + "--set image.tag=0.3.0").success();
        assertThat(nodes("shop")).isEqualTo(3);
        assertThat(secrets("shop")).isEqualTo(secrets);

        awaitGuard("shop");
        assertThat(cluster.run(upgrade + "--set nodes.replicas=1").failure()).contains("drain-nodes.sh shop 1");
        assertThat(cluster.run("helm rollback millrace 2 -n shop --force-conflicts")
                        .failure())
                .contains("from 3 to 2");
        assertThat(cluster.run(upgrade + "--set storage.size=300Gi").failure()).contains("keep 200Gi");
        assertThat(cluster.run(upgrade + "--set restore.from=s3://b").failure()).contains("only with helm install");
        assertThat(nodes("shop")).isEqualTo(3);
        drain("shop 1", 0).success();
        // Helm 4 needs the flag because kubectl scale has changed the number.
        cluster.run(upgrade + "--set nodes.replicas=1 --force-conflicts").success();
        assertThat(nodes("shop")).isEqualTo(1);

        cluster.run("helm uninstall millrace -n shop").success();
        assertThat(cluster.run(upgrade + "--set restore.from=s3://b").failure()).contains("requires new volumes");
        cluster.run(upgrade).success();
        assertThat(secrets("shop")).isEqualTo(secrets);

        String authority = get("shop", "secret millrace-tls", ".data.ca\\.crt");
        String certificate = get("shop", "secret millrace-tls", ".data.tls\\.crt");
        cluster.run(upgrade + "--set 'tls.dnsNames={streams.example.com}'").success();
        assertThat(get("shop", "secret millrace-tls", ".data.ca\\.crt")).isEqualTo(authority);
        assertThat(get("shop", "secret millrace-tls", ".data.tls\\.crt")).isNotEqualTo(certificate);
    }

    @Test
    void onlyAnUpgradeFromTheEarlierStopHookListsPods() {
        createRestrictedNamespace("limited");
        String release = " millrace " + Helm.CHART + " -n limited " + Helm.DEV + " --set nodes.scaleDownGuard=false";
        cluster.run("helm install" + release).success();
        cluster.run("kubectl -n limited create role deployer --verb='*' --resource=secrets,services,serviceaccounts,"
                        + "statefulsets,networkpolicies,poddisruptionbudgets"
                        + " && kubectl -n limited create rolebinding deployer --role=deployer --user=deployer")
                .success();
        String upgrade = "helm upgrade" + release + " --kube-as-user=deployer";

        cluster.run(upgrade).success();

        cluster.run("""
                kubectl -n limited patch statefulset millrace --type=json --patch '[{"op": "replace",
                    "path": "/spec/template/spec/containers/0/lifecycle/preStop/exec/command",
                    "value": ["can-stop", "--wait-timeout", "120s"]}]'""").success();
        assertThat(cluster.run(upgrade).failure()).contains("cannot list resource \"pods\"");
    }

    @Test
    void aRestoreEndsWithTheFirstUpgrade() {
        createRestrictedNamespace("restored");
        String release = " millrace " + Helm.CHART + " -n restored ";
        assertThat(cluster.run("helm install" + release + Helm.DEV + " --set restore.from=s3://backups/shop")
                        .success())
                .contains("--reuse-values")
                .doesNotContain("Warning");
        cluster.awaitPods("restored", "millrace-0", "millrace-1", "millrace-2");
        assertThat(get("restored", "pod millrace-0", ".spec.initContainers[*].name"))
                .isEqualTo("restore");

        cluster.run("helm upgrade" + release + "--reuse-values").success();
        assertThat(get("restored", "statefulset millrace", ".spec.template.spec.initContainers[*].name"))
                .isEmpty();
    }

    private static void createRestrictedNamespace(String name) {
        cluster.run("kubectl create namespace " + name + " && kubectl label namespace " + name
                        + " pod-security.kubernetes.io/enforce=restricted pod-security.kubernetes.io/warn=restricted")
                .success();
    }

    private static String secrets(String namespace) {
        String data = get(namespace, "secrets millrace millrace-access-key millrace-tls", ".items[*].data");
        assertThat(data).contains("cluster-secret", "secret-access-key", "tls.key");
        return data;
    }

    /** Runs the init container with a token of its service account, in a pod that has no zone label, as before Kubernetes 1.35. */
    private static void assertFindsItsZone(List<Manifest> objects, String namespace) throws IOException {
        List<Manifest> withSecrets = new ArrayList<>(objects);
        withSecrets.addAll(Manifest.all("{kind: Secret, metadata: {name: millrace-tls}, data: {}}"));
        try (LocalPods pods = new LocalPods(directory.resolve(namespace), withSecrets)) {
            Path credentials = Files.createDirectories(pods.volume("zone-token"));
            Files.copy(cluster.ca(), credentials.resolve("ca.crt"));
            Files.writeString(
                    credentials.resolve("token"),
                    cluster.run("kubectl -n " + namespace + " create token millrace")
                            .success());
            Map<?, ?> init = Manifest.each(pods.server().spec(), "initContainers")
                    .findFirst()
                    .orElseThrow();
            Map<String, String> variables = new HashMap<>(Map.of(
                    "POD_ZONE", "",
                    "KUBERNETES_SERVICE_HOST", "127.0.0.1",
                    "KUBERNETES_SERVICE_PORT", String.valueOf(cluster.port())));

            LocalPods.succeeds(pods.start(pods.server(), init, LocalPods.command(init), variables));
            assertThat(pods.volume("zone").resolve("millrace.yaml")).hasContent("node.zone: 'eu-1b'");

            variables.put("ZONE_LABEL", "rack");
            Program unlabeled = pods.start(pods.server(), init, LocalPods.command(init), variables);
            assertThat(unlabeled.exitCode(Await.LIMIT)).isEqualTo(1);
            assertThat(unlabeled.output()).contains("machine-b", "has no label rack");
        }
    }

    /** A new admission policy takes effect after a moment. */
    private static void awaitGuard(String namespace) {
        String scale = "kubectl -n " + namespace + " scale statefulset millrace-node --replicas=0 --dry-run=server";
        cluster.await(
                "scaling down is refused",
                () -> cluster.run(scale).output().contains("drain-nodes.sh " + namespace + " 0"));
    }

    /**
     * No pod runs here, so {@code kubectl exec} is replaced. It lists two extra nodes, as if the third had never started, and ends a drain
     * with the given status.
     */
    private static ControlPlane.Result drain(String arguments, int drainStatus) throws IOException {
        Path bin = Files.createDirectories(directory.resolve("bin"));
        LocalPods.script(bin.resolve("kubectl"), """
                case "$*" in
                    *"node list"*) echo "millrace-node-0 a"; echo "millrace-node-1 b" ;;
                    *"node drain"*) echo "$*"; exit %d ;;
                    *) exec %s "$@" ;;
                esac""".formatted(drainStatus, Tool.KUBECTL.path()));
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

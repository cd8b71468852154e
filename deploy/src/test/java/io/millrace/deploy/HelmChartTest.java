package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.server.config.ConfigLoader;
import io.millrace.server.config.ServerConfig;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Renders the chart without a cluster, and keeps it equal to the overlays (ADR 0027). */
class HelmChartTest {

    private static final String OWN_SECRETS = "--set=tls.source=secret,clusterSecret.existingSecret=millrace";

    /** Lists whose order has no meaning. {@link PodTemplate} checks that variables come after those that they refer to. */
    private static final Set<String> KEYED_BY_NAME = Set.of("env", "ports", "volumes", "volumeMounts");

    @TempDir
    Path directory;

    @Test
    @Needs({Tool.HELM, Tool.KUBECTL})
    void theChartEqualsTheProductionOverlay() {
        List<Manifest> overlay = new ArrayList<>(Kubectl.overlay("production"));
        overlay.addAll(Kubectl.overlay("production/monitoring"));
        overlay.addAll(Manifest.all(Kubectl.render(Path.of("k8s/agent"))));
        assertEqual(
                overlay,
                Helm.render(
                        directory,
                        "millrace",
                        "--skip-tests",
                        OWN_SECRETS,
                        "--set=image.repository=registry.example.com/millrace,accessKey.enabled=false",
                        "--set=loadBalancer.enabled=true,monitoring.serviceMonitor=true,agent.enabled=true"));
    }

    @Test
    @Needs({Tool.HELM, Tool.KUBECTL})
    void theChartEqualsTheDevOverlayExceptThatItCanGrow() {
        List<Manifest> overlay = new ArrayList<>(Kubectl.overlay("dev"));
        overlay.addAll(Kubectl.overlay("dev/agent"));
        List<Manifest> chart = Helm.render(
                directory,
                "millrace-dev",
                "--skip-tests",
                Helm.DEV,
                OWN_SECRETS,
                "--set=nodes.scaleDownGuard=false,agent.enabled=true");
        assertEqual(
                overlay,
                chart.stream()
                        .filter(object -> !object.name().equals("millrace-node"))
                        .toList());
    }

    @Test
    @Needs({Tool.HELM, Tool.KUBECTL})
    void theChartEqualsTheProductionOverlayWithExternalKafka() throws IOException {
        Path production = directory
                .toRealPath()
                .relativize(Path.of("k8s/overlays/production").toRealPath());
        Files.writeString(
                directory.resolve("kustomization.yaml"),
                "{namespace: millrace, resources: [%s], components: [%1$s/kafka]}".formatted(production));

        assertEqual(
                Manifest.all(Kubectl.render(directory)),
                Helm.render(
                        directory,
                        "millrace",
                        "--skip-tests",
                        OWN_SECRETS,
                        "--set=image.repository=registry.example.com/millrace,accessKey.enabled=false",
                        "--set=loadBalancer.enabled=true,kafka.external=loadBalancer,kafka.domain=kafka.example.com"));
    }

    @Test
    @Needs(Tool.HELM)
    void everyPodHasAnExternalKafkaAddressOfItsOwn() {
        List<Manifest> chart = Helm.render(
                directory,
                "shop",
                "--set=accessKey.enabled=false,nodes.replicas=2,tls.source=certManager,tls.issuerRef.name=ca",
                "--set=kafka.external=loadBalancer,kafka.domain=k.test",
                "--set-json=kafka.annotations={\"dns\": \"{host}\"}");

        Map.of("millrace-2", "millrace", "millrace-node-1", "millrace-node").forEach((name, set) -> {
            PodTemplate pod = new PodTemplate(Manifest.find(chart, "StatefulSet", set), name);
            Manifest service = Manifest.find(chart, "Service", name + "-kafka");
            assertThat(ConfigLoader.load(pod.environment()).kafka().externalAddress())
                    .isEqualTo(name + ".k.test:9094");
            assertThat(service.at("spec", "publishNotReadyAddresses")).isEqualTo(true);
            assertThat(service.at("metadata", "annotations", "dns")).isEqualTo(name + ".k.test");
            assertThat(service.at("spec", "selector", "statefulset.kubernetes.io/pod-name"))
                    .isEqualTo(name);
        });
        assertThat(PodTemplate.strings(
                        Manifest.find(chart, "Certificate", "millrace").at("spec", "dnsNames")))
                .contains("*.k.test");
    }

    @Test
    @Needs(Tool.HELM)
    void aLaterRenderingCannotReplaceTheClusterSecret() {
        Manifest secret = Manifest.find(Helm.render(directory, "shop"), "Secret", "millrace");

        assertThat(secret.content().get("immutable")).isEqualTo(true);
    }

    @Test
    @Needs(Tool.HELM)
    void kafkaCanUseTlsForOutsideClientsOnly() {
        List<Manifest> chart = Helm.render(
                directory,
                "shop",
                "--set=accessKey.enabled=false,tls.required=false,tls.externalSecretName=public",
                "--set=kafka.external=loadBalancer,kafka.domain=k.test");

        ServerConfig config = ConfigLoader.load(
                new PodTemplate(Manifest.find(chart, "StatefulSet", "millrace"), "millrace-0").environment());
        assertThat(config.tls().isEnabled()).isFalse();
        assertThat(config.kafka().externalCertificate()).isPresent();
    }

    @Test
    @Needs(Tool.HELM)
    void podsAndServicesCanBeExtended() throws IOException {
        Path values = Files.writeString(directory.resolve("values.yaml"), """
                accessKey: {enabled: false}
                clusterDomain: corp.test
                priorityClassName: critical
                podAnnotations: {team: data}
                extraEnv: [{name: JDK_JAVA_OPTIONS, value: -Xmx3g}]
                extraVolumes: [{name: vault, secret: {secretName: vault-token}}]
                extraVolumeMounts: [{name: vault, mountPath: /etc/vault}]
                tls: {source: certManager, issuerRef: {name: ca}, externalSecretName: public}
                nodes: {replicas: 2}
                kafka: {external: nodePort, domain: k.test, bootstrapService: true}
                loadBalancer: {enabled: true, sourceRanges: [203.0.113.0/24]}
                podLabels: {azure.workload.identity/use: "true"}
                tier: {place: "records=azure:shop?credential=workload-identity"}
                backup: {schedule: "@daily", to: "azure://shop/backups/a?credential=workload-identity", keep: 14, incremental: true,
                         withoutTier: true, maxAge: 26h}
                """);
        List<Manifest> chart = Helm.render(directory, "shop", "--values=" + values);

        Map.of("millrace-2", "millrace", "millrace-node-1", "millrace-node").forEach((name, set) -> {
            ServerConfig config =
                    ConfigLoader.load(new PodTemplate(Manifest.find(chart, "StatefulSet", set), name).environment());
            Object spec = Manifest.find(chart, "Service", name + "-kafka").at("spec");
            assertThat(Manifest.each(spec, "ports").map(port -> name + ".k.test:" + port.get("nodePort")))
                    .containsExactly(config.kafka().externalAddress());
            assertThat(config.listen().advertised()).endsWith(".svc.corp.test");
            assertThat(config.backup().maxAge()).contains(Duration.ofHours(26));
            assertThat(config.gateway().certificate()).contains(Path.of("/etc/millrace/external-tls/tls.crt"));
            assertThat(config.kafka().externalCertificate())
                    .isEqualTo(config.gateway().certificate());
        });
        for (Object pod : List.of(
                Manifest.find(chart, "StatefulSet", "millrace").at("spec", "template"),
                Manifest.find(chart, "CronJob", "millrace-backup").at("spec", "jobTemplate", "spec", "template"))) {
            assertThat(Manifest.at(pod, "metadata", "annotations", "team")).isEqualTo("data");
            assertThat(Manifest.at(pod, "metadata", "labels", "azure.workload.identity/use"))
                    .isEqualTo("true");
            assertThat(Manifest.at(pod, "spec", "priorityClassName")).isEqualTo("critical");
            assertThat(pod.toString())
                    .contains("secretName=vault-token", "mountPath=/etc/vault", "secretName=public", "-Xmx3g")
                    .doesNotContain("MaxRAMPercentage", "millrace:latest");
        }
        Object job = Manifest.find(chart, "CronJob", "millrace-backup").at("spec", "jobTemplate", "spec");
        assertThat(Manifest.at(job, "activeDeadlineSeconds")).isEqualTo(604_800);
        assertThat(job.toString())
                .contains(
                        "azure://shop/backups/a?credential=workload-identity",
                        "--keep=14, --incremental, --without-tier");
        assertThat(Manifest.find(chart, "Service", "millrace-bootstrap-kafka").at("spec", "selector"))
                .isEqualTo(Map.of("app.kubernetes.io/name", "millrace"));
        assertThat(Manifest.find(chart, "Service", "millrace-kinesis-public").at("spec", "loadBalancerSourceRanges"))
                .isEqualTo(List.of("203.0.113.0/24"));
        assertThat(fields(chart)).noneMatch(field -> field.contains("cluster.local"));
    }

    /** An upgrade with --reuse-values brings withTier=false along, which nobody has chosen. */
    @Test
    @Needs(Tool.HELM)
    void theBackupJobCanReadTheTierAndCopiesIt() throws IOException {
        List<Manifest> chart = Helm.render(
                directory,
                "shop",
                "--set=tier.existingClaim=objects,envSecrets={tier-keys}",
                "--set=backup.schedule=@daily,backup.to=s3://b,backup.withTier=false");

        assertThat(Manifest.find(chart, "CronJob", "millrace-backup").at("spec").toString())
                .contains("value=/mnt/tier", "mountPath=/mnt/tier", "claimName=objects", "name=tier-keys")
                .doesNotContain("--without-tier");
    }

    @Test
    @Needs(Tool.HELM)
    void aTierQuotasAndMirrorsComeFromValues() throws IOException {
        Path values = Files.writeString(directory.resolve("values.yaml"), """
                accessKey: {enabled: false}
                tier: {existingClaim: shared, localRetention: 6h}
                quotas: {default: {write: 50MiB/s}, users: {reports: {streams: 2000000}}}
                mirrors: {dr: {from: ["a.test:7400", "b.test:7400"], extraArgs: [--skip-schemas]}}
                """);
        List<Manifest> chart = Helm.render(directory, "shop", OWN_SECRETS, "--values=" + values);

        assertThat(chart).allSatisfy(object -> assertThat(object.error()).isEmpty());
        Manifest servers = Manifest.find(chart, "StatefulSet", "millrace");
        assertThat(new PodTemplate(servers, "millrace-0").environment())
                .containsEntry("MILLRACE_TIER_PLACE", "/mnt/tier")
                .containsEntry("MILLRACE_TIER_LOCAL_RETENTION", "6h");
        assertThat(servers.content().toString()).contains("claimName=shared", "mountPath=/mnt/tier");
        assertThat(Manifest.find(chart, "ConfigMap", "millrace-provisioning").at("data", "values-quotas.millrace"))
                .isEqualTo("quota set '--default' --write 50MiB/s\nquota set 'reports' --streams 2000000");
        Manifest mirror = Manifest.find(chart, "Deployment", "millrace-mirror-dr");
        assertThat(mirror.content().toString())
                .contains("mirror, run, dr, --from=a.test:7400,b.test:7400, --from-tls, --tls,", "--skip-schemas");
    }

    @Test
    @Needs(Tool.HELM)
    void filesReachTheJobUnchangedAndThePlatformCanChooseTheUser() throws IOException {
        String commands = "\ufeff# {{ é }}\r\nuser password set shop ./secrets/shop/password\r\n";
        Path utf8 = Files.writeString(directory.resolve("a"), commands);
        Path utf16 = Files.writeString(directory.resolve("b"), commands, StandardCharsets.UTF_16LE);
        List<Manifest> chart = Helm.render(
                directory,
                "shop",
                OWN_SECRETS,
                "--set-file=provisioning.files.a\\.millrace=" + utf8 + ",provisioning.files.b\\.millrace=" + utf16,
                "--set=provisioning.secrets={shop},runAsUser=platform,serviceAccount.annotations.role=servers",
                "--set=backup.schedule=@daily,backup.to=s3://b",
                "--set=backup.serviceAccount.enabled=true,backup.serviceAccount.annotations.role=backups");

        assertThat(chart).allSatisfy(object -> assertThat(object.error()).isEmpty());
        Manifest files = Manifest.find(chart, "ConfigMap", "millrace-provisioning");
        assertThat(files.at("data", "a.millrace")).isEqualTo(commands);
        assertThat(files.at("binaryData", "b.millrace"))
                .isEqualTo(Base64.getEncoder().encodeToString(Files.readAllBytes(utf16)));
        assertThat(Manifest.find(chart, "Job", "millrace-provisioning")
                        .content()
                        .toString())
                .contains(
                        "run, /etc/millrace/provisioning,",
                        "/etc/millrace/provisioning/secrets/shop",
                        "secretName=shop");
        assertThat(fields(chart))
                .noneMatch(field -> field.matches(".*\\.(runAsUser|runAsGroup|fsGroup)=.*"))
                .contains(
                        "ServiceAccount/millrace.metadata.annotations.role=servers",
                        "ServiceAccount/millrace-backup.metadata.annotations.role=backups",
                        "StatefulSet/millrace.spec.template.spec.serviceAccountName=millrace",
                        "CronJob/millrace-backup.spec.jobTemplate.spec.template.spec.serviceAccountName=millrace-backup");
    }

    private static void assertEqual(List<Manifest> overlay, List<Manifest> chart) {
        Set<String> inChart = fields(chart);
        // Only the chart has a configuration that changes with values.
        inChart.removeIf(field -> field.contains("env[CONFIGURATION]"));
        assertThat(inChart).hasSizeGreaterThan(200).containsExactlyInAnyOrderElementsOf(fields(overlay));
    }

    /** Every value with its path, except for secrets and the servers' namespace, which the two provide in different ways. */
    private static Set<String> fields(List<Manifest> objects) {
        Set<String> fields = new TreeSet<>();
        for (Manifest object : objects) {
            boolean isOwnNamespace =
                    object.kind().equals("Namespace") && !object.name().endsWith("-agent");
            if (!isOwnNamespace && !object.kind().equals("Secret")) {
                flatten(object.kind() + "/" + object.name(), object.content(), fields);
            }
        }
        // Kustomize gives a namespace to kinds that it does not know, and the API server ignores it.
        fields.removeIf(field -> field.matches("ValidatingAdmission.*\\.metadata\\.namespace=.*"));
        return fields;
    }

    private static void flatten(String path, Object value, Set<String> fields) {
        if (value instanceof Map<?, ?> map && !map.isEmpty()) {
            map.forEach((key, child) -> flatten(path + "." + key, child, fields));
        } else if (value instanceof List<?> list) {
            boolean isKeyed = KEYED_BY_NAME.contains(path.substring(path.lastIndexOf('.') + 1));
            for (int i = 0; i < list.size(); i++) {
                Object key = isKeyed && list.get(i) instanceof Map<?, ?> entry && entry.containsKey("name")
                        ? entry.get("name")
                        : i;
                flatten(path + "[" + key + "]", list.get(i), fields);
            }
        } else {
            // Kustomize appends a hash to the names of generated secrets.
            fields.add(path + "=" + String.valueOf(value).replaceFirst("^(millrace|millrace-tls)-[a-z0-9]{10}$", "$1"));
        }
    }

    @Test
    @Needs(Tool.HELM)
    void optionalPartsAreValidAndSettingsReachTheServer() throws IOException {
        Path values = Files.writeString(directory.resolve("values.yaml"), """
                image: {tag: 20261225, pullSecrets: [registry]}
                storage: {className: fast}
                tls: {source: certManager, issuerRef: {name: ca}, dnsNames: [streams.example.com]}
                settings: {limits.leases-per-cluster: 2000000, gateway.allowed-origins: ["https://a.test", "https://b.test"]}
                envSecrets: [more]
                backup: {schedule: "0 2 * * *", to: "s3://new/orders", envSecret: s3}
                restore: {from: "s3://old/orders", envSecret: s3, nodeMap: {n1: millrace-0}, gap: 50000000}
                monitoring: {labels: {release: prometheus}}
                """);
        List<Manifest> chart = Helm.render(
                directory, "shop", "--values=" + values, "--set-file=monitoring.rules=prometheus/rules.yml");
        assertThat(chart)
                .filteredOn(object -> !object.kind().equals("Certificate"))
                .allSatisfy(object -> assertThat(object.error()).isEmpty());
        assertThat(PodTemplate.strings(
                        Manifest.find(chart, "Certificate", "millrace").at("spec", "dnsNames")))
                .contains("*.millrace.shop.svc.cluster.local", "localhost", "streams.example.com");
        assertThat(Manifest.find(chart, "PrometheusRule", "millrace").at("spec"))
                .isEqualTo(Manifest.all(Files.readString(Path.of("prometheus/rules.yml")))
                        .get(0)
                        .content());

        PodTemplate pod = new PodTemplate(Manifest.find(chart, "StatefulSet", "millrace-node"), "millrace-node-0");
        assertThat(pod.container().get("image")).isEqualTo("millrace:20261225");
        assertThat(Manifest.find(chart, "StatefulSet", "millrace").content().toString())
                .contains("--gap=50000000,");
        Map<String, String> environment = pod.environment(pod.container(), reference -> "sixteen-characters");
        assertThat(environment).containsEntry("MILLRACE_LIMITS_LEASES_PER_CLUSTER", "2000000");
        ServerConfig config = ConfigLoader.load(environment);
        assertThat(config.gateway().allowedOrigins()).containsExactly("https://a.test", "https://b.test");
        assertThat(config.gateway().secrets()).containsOnlyKeys("sixteen-characters");
    }

    @ParameterizedTest
    @Needs(Tool.HELM)
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "kafka.external=ingress                            | external",
                "kafka.bootstrapService=true                       | no effect",
                "kafka.sourceRanges={10.0.0.0/8}                   | kafka.sourceRanges has no effect",
                "extraEnv[0].name=MILLRACE_NODE_ID                 | 'node.id' is already set",
                "kafka.external=loadBalancer                       | requires kafka.domain",
                "kafka.domain=example.com                          | no effect",
                "kafka.external=portForward,kafka.enabled=false    | requires kafka.enabled",
                "kafka.external=loadBalancer,kafka.domain=a.b,tls.required=false | exposes the cluster",
                "tier.place=/a,tier.existingClaim=b                | set only one",
                "tier.localRetention=1h                            | no effect",
                "quotas.default.write=fast                         | fast",
                "provisioning.files.streams=x                      | ends in .millrace",
                "runAsUser=0                                       | runAsUser",
                "backup.serviceAccount.annotations.a=b             | without backup.serviceAccount.enabled",
                "mirrors.dr.tls=false                              | from",
                "storage.sise=1Gi                                  | sise",
                "storage.size=200GB                                | 200GB",
                "settings.cluster\\.replication-factor=1           | terminationGracePeriodSeconds",
                "nodes.replicas=-1                                 | replicas",
                "tls.source=certManager                            | tls.issuerRef.name",
                "backup.schedule=@daily                            | backup.to",
                "backup.schedule=@daily,backup.to=orders           | backup.existingClaim",
                "backup.keep=3                                     | without backup.to",
                "backup.schedule=@daily,backup.to=a,backup.existingClaim=c,backup.incremental=true | only for a bucket",
                "backup.schedule=@daily,backup.to=s3://b,backup.withoutTier=true | without tier.place",
                "backup.schedule=@daily,backup.to=s3://b,backup.withTier=true,backup.withoutTier=true | contradicts",
                "restore.envSecret=s3                              | without restore.from",
                "restore.gap=1000                                  | without restore.from",
                "restore.from=../tmp,restore.existingClaim=c       | without '..'",
                "restore.from=s3://b/,backup.to=s3://b,backup.schedule=@daily | new location",
                "loadBalancer.enabled=true,authentication=false    | requires authentication=true",
                "settings.limits\\.profil=classic                  | 'limits.profil' is not a server setting",
                "settings.listen\\.grpc-port=1                     | the chart controls 'listen.grpc-port'"
            })
    void badValuesAreRejectedByName(String values, String message) {
        assertThat(Helm.template(directory, "millrace", OWN_SECRETS, "--set=" + values)
                        .failure())
                .contains(message);
    }

    /** A server ignores an unknown environment variable, so the chart checks the names of settings itself. */
    @Test
    void theChartKnowsEverySetting() throws IOException {
        List<String> documented = Pattern.compile("^\\| `((?:[a-z0-9.-]|NAME)+)` \\|", Pattern.MULTILINE)
                .matcher(Files.readString(Path.of("../docs/reference/configuration.md")))
                .results()
                .map(row -> row.group(1))
                .toList();
        assertThat(Files.readAllLines(Path.of(Helm.CHART, "settings.txt")))
                .as("deploy/%s/settings.txt lists the keys of docs/reference/configuration.md", Helm.CHART)
                .containsExactlyInAnyOrderElementsOf(documented);
    }
}

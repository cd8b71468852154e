package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The image with the rights, environment, mounts, probes and hooks of the manifests, read from what kubectl renders.
 * Docker is the kubelet, its name service the cluster's DNS.
 */
@Needs({Tool.DOCKER, Tool.KUBECTL})
@Tag("long")
class PodsInDockerIT {

    private static final String IMAGE = "millrace:deploy";

    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(2)).build();
    private DockerNetwork network;
    private List<DockerPod> pods;

    @BeforeAll
    static void buildImage() throws IOException {
        Command.run(Map.of("IMAGE", IMAGE), List.of("docker/build-image.sh"));
    }

    @BeforeEach
    void startAll() {
        Manifest set = Manifest.all(Kubectl.render(Path.of("k8s/overlays/dev"))).stream()
                .filter(manifest -> manifest.kind().equals("StatefulSet"))
                .findFirst()
                .orElseThrow();
        network = new DockerNetwork();
        pods = IntStream.range(0, (Integer) set.at("spec", "replicas"))
                .mapToObj(i -> new DockerPod(new PodTemplate(set, set.name() + "-" + i), network, IMAGE))
                .collect(Collectors.toCollection(ArrayList::new));
        pods.forEach(DockerPod::start);
        allAreWell();
    }

    @AfterEach
    void removeAll() {
        pods.forEach(DockerPod::remove);
        pods.forEach(DockerPod::removeClaims);
        network.close();
    }

    @Test
    void podsRunAsTheManifestsSayAndComeBackOnOtherAddresses() {
        DockerPod first = pods.get(0);
        first.millrace("stream", "create", "orders", "--shards", "2");
        first.millrace("put", "orders", "--key", "k", "before");

        // One as a rolling update does it, then all at once, as a power cut does it.
        DockerPod last = pods.get(pods.size() - 1);
        assertThat(last.stop()).as("exit after SIGTERM").isZero();
        first.millrace("put", "orders", "--key", "k", "without one");
        String before = last.address();
        pods.forEach(DockerPod::remove);
        Collections.reverse(pods);
        pods.forEach(DockerPod::start);
        assertThat(last.address()).isNotEmpty().isNotEqualTo(before);
        allAreWell();
        first.millrace("put", "orders", "--key", "k", "after a cut");
        for (DockerPod pod : pods) {
            assertThat(pod.millrace("get", "orders", "--output", "raw").lines())
                    .containsExactly("before", "without one", "after a cut");
        }
    }

    /** Within the patience of the start probe; the others must not fail once it has passed. */
    private void allAreWell() {
        for (DockerPod pod : pods) {
            PodTemplate.Probe start = pod.template().probe("startupProbe");
            Await.until(
                    pod.template().name() + " has started",
                    start.timeout(),
                    () -> passes(pod, "startupProbe"),
                    pod::logs);
            Await.until(pod.template().name() + " is ready", () -> passes(pod, "readinessProbe"), pod::logs);
            assertThat(passes(pod, "livenessProbe")).isTrue();
        }
    }

    private boolean passes(DockerPod pod, String probe) {
        HttpRequest request = HttpRequest.newBuilder(pod.template().probe(probe).on(pod.address()))
                .timeout(Duration.ofSeconds(5))
                .build();
        try {
            return http.send(request, HttpResponse.BodyHandlers.discarding()).statusCode() == 200;
        } catch (IOException notYet) {
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }
}

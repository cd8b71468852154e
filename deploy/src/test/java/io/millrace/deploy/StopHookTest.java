package io.millrace.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Await;
import io.millrace.testkit.Needs;
import io.millrace.testkit.Program;
import io.millrace.testkit.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How the chart's pods stop. {@link HelmChartTest} keeps the overlays equal to the chart, and {@code .ci/kubelet} runs real pods. */
@Needs(Tool.HELM)
class StopHookTest {

    private static List<Manifest> chart;

    @BeforeAll
    static void render(@TempDir Path directory) {
        chart = Helm.render(directory, "shop");
    }

    private static PodTemplate pod(String set) {
        return new PodTemplate(Manifest.find(chart, "StatefulSet", set), set + "-0");
    }

    /**
     * Each word is a round of {@code can-stop}: it succeeds (yes), gets objections while a server is in service (no) or while none is
     * (alone), or fails while the pod's server is unready (error) or ready (slow). The hook must use all rounds, and no more.
     */
    @ParameterizedTest
    @CsvSource({
        "yes, 0",
        "no no no no no no no no no no yes, 0",
        "error alone no alone error no error error yes, 0",
        "no alone alone alone, 1",
        "no error error error, 1",
        "slow slow slow slow slow slow no yes, 0"
    })
    void theHookWaitsForAsLongAsAWorkingClusterNeedsThePod(String rounds, int status, @TempDir Path directory)
            throws IOException {
        assertEnds(rounds, status, directory);
    }

    /** With a certificate that is not valid for localhost, for example, every round fails although the server is ready. */
    @Test
    void aLastingErrorDoesNotHoldThePodForDays(@TempDir Path directory) throws IOException {
        assertEnds("slow ".repeat(30), 1, directory);
    }

    private static void assertEnds(String rounds, int status, Path directory) throws IOException {
        Files.writeString(directory.resolve("left"), rounds);
        LocalPods.script(directory.resolve("millrace"), """
                # A proxy cannot reach the pods.
                case "$1 $JDK_JAVA_OPTIONS" in health*proxyHost*) exit 3 ;; esac
                case "$*" in
                    "health --admin 127.0.0.1:7402") read -r round <round; [ "$round" != error ]; exit ;;
                    "health --live --admin millrace-ready:7402") read -r round <round; [ "$round" != alone ]; exit ;;
                    "cluster can-stop --claim --wait "*) ;;
                    *) exit 2 ;;
                esac
                read -r round rest <left
                echo "$round" >round
                echo "$rest" >left
                case $round in
                    yes) ;;
                    no | alone) echo "millrace: waiting until it can be stopped: not finished after 40s" >&2; exit 1 ;;
                    error | slow) exit 3 ;;
                    *) echo "one round too many" >left ;;
                esac""");
        List<String> command = new ArrayList<>(
                List.of("env", "PATH=" + directory + ":/bin", "JDK_JAVA_OPTIONS=-Dhttp.proxyHost=proxy"));
        command.addAll(pod("millrace").preStop());

        try (Program hook = Program.start(directory.resolve("hook.log"), directory, command)) {
            assertThat(hook.exitCode(Await.LIMIT)).as(hook.output()).isEqualTo(status);
        }
        assertThat(directory.resolve("left")).content().isBlank();
    }

    @ParameterizedTest
    @ValueSource(strings = {"millrace", "millrace-node"})
    void aDeletedPodMayWaitForDaysButOneThatHangsIsRestartedSoon(String set) {
        assertThat(pod(set).preStop()).isEqualTo(pod("millrace").preStop());
        assertThat(Duration.ofSeconds(pod(set).gracePeriodSeconds())).isEqualTo(Duration.ofDays(7));
        for (String probe : List.of("startupProbe", "livenessProbe")) {
            assertThat(Manifest.at(pod(set).container(), probe, "terminationGracePeriodSeconds"))
                    .isEqualTo(180);
        }
    }

    @Test
    void aBrokenPodThatIsDeletedGetsTheNewTemplate() {
        assertThat(Manifest.find(chart, "StatefulSet", "millrace").at("spec", "updateStrategy"))
                .isEqualTo(Map.of("type", "RollingUpdate", "rollingUpdate", Map.of("partition", 0)));
    }

    /** A cluster IP or unready addresses would also lead to pods that are being deleted, and an uninstallation would hang. */
    @Test
    void onlyServersInServiceKeepTheHookWaiting() {
        Map<?, ?> spec =
                (Map<?, ?>) Manifest.find(chart, "Service", "millrace-ready").at("spec");

        assertThat(spec.get("clusterIP")).isEqualTo("None");
        assertThat(spec.get("publishNotReadyAddresses")).isNull();
        assertThat(Manifest.at(spec, "selector", "app.kubernetes.io/component")).isEqualTo("server");
    }
}

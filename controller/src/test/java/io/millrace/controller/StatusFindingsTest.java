package io.millrace.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.limits.Limits;
import io.millrace.controller.status.Finding;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.internal.v1.CertificateReport;
import io.millrace.proto.internal.v1.HeartbeatRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The gauge for alerts counts exactly what the status says. */
class StatusFindingsTest {

    @TempDir
    private Path directory;

    private ControllerCluster cluster;

    @BeforeEach
    void start() throws IOException {
        cluster = new ControllerCluster(directory, Limits.UNLIMITED).ready();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void theLeaderCountsEveryLineOfTheStatus() {
        assertThat(cluster.findings(1)).isEmpty();

        send(ControllerCluster.request(1, 1).addJobStalls("Its disk is slow.").addJobStalls("A copy is stalled."));
        send(ControllerCluster.request(2, 2)
                .setDiskFill(0.9)
                .setDiskUsedBytes(90)
                .setDiskFreeBytes(10));
        ClusterStatusResponse status = cluster.status(1);

        assertThat(status.getProblemsList()).hasSize(2);
        assertThat(status.getImbalancesList()).hasSize(1);
        assertThat(cluster.findings(1)).isEqualTo(Map.of("problem node", 2.0, "warning placement", 1.0));
        assertThat(cluster.findings(2)).as("a follower hears no heartbeats").isEmpty();

        cluster.heartbeats();
        assertThat(cluster.findings(1)).isEmpty();
    }

    @Test
    void onlyAnUrgentCertificateMakesTheClusterUnhealthy() {
        send(ControllerCluster.request(1, 1)
                .setCertificates(CertificateReport.newBuilder()
                        .addProblems("It ends now.")
                        .addWarnings("It ends soon.")));

        assertThat(cluster.status(1).getProblemsList()).containsExactly("Node n1 reports: It ends now.");
        assertThat(cluster.status(1).getImbalancesList()).containsExactly("Node n1 reports: It ends soon.");
        assertThat(cluster.findings(1)).containsOnlyKeys("problem certificate-expiry", "warning certificate");
    }

    @Test
    void aFullHeapIsAWarningSoThatItsRestartsCanProceed() {
        send(ControllerCluster.request(1, 1).setHeapWarning("It needs 2 GiB."));

        assertThat(cluster.status(1).getImbalancesList()).containsExactly("Node n1 reports: It needs 2 GiB.");
        assertThat(cluster.findings(1)).containsOnlyKeys("warning heap");
    }

    @Test
    void theRunbookExplainsEveryKind() throws IOException {
        String runbook = Files.readString(Path.of("..", "docs", "operate", "alerts.md"));

        for (Finding.Kind kind : Finding.Kind.values()) {
            assertThat(runbook)
                    .contains("| `" + kind.label() + "` | " + kind.level().label() + " |");
        }
    }

    private void send(HeartbeatRequest.Builder heartbeat) {
        var unused = cluster.internal(1).heartbeat(heartbeat.build());
    }
}

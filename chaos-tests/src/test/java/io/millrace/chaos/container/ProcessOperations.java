package io.millrace.chaos.container;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.Await;
import java.time.Duration;
import java.util.List;

/** What an operator does to server processes during an upgrade. */
final class ProcessOperations {

    private static final Duration TIMEOUT = Duration.ofSeconds(120);

    private ProcessOperations() {}

    /** The workload's reshards reject or cancel some attempts. */
    static void moveFirstPartition(MillraceClient client, String stream, int group) {
        Await.until(
                "the first partition is in group " + group,
                TIMEOUT,
                HistoryCluster.POLL,
                () -> {
                    try {
                        client.operations().movePartition(stream, 0, group);
                    } catch (MillraceException e) {
                        assertThat(e.code()).as(e.getMessage()).isEqualTo(ErrorCode.RESOURCE_IN_USE);
                    }
                    return client.admin().listShards(stream).get(0).group() == group
                            && client.operations().balance().moves().isEmpty();
                },
                () -> client.operations().balance().toString());
    }

    /** Restarts the servers one by one, each with the given class path. */
    static void roll(ProcessCluster cluster, MillraceClient client, String classPath) {
        for (ProcessServer server : cluster.nodes()) {
            stop(client, server);
            cluster.start(List.of(server), classPath);
        }
    }

    /** Stops a server as soon as the cluster can spare it. */
    static void stop(MillraceClient client, ProcessServer server) {
        Await.until(
                server.id() + " can be stopped",
                TIMEOUT,
                HistoryCluster.POLL,
                () -> client.operations().claimStop(server.id()).isEmpty(),
                () -> client.operations().objectionsToStopping(server.id()).toString());
        server.stop();
    }
}

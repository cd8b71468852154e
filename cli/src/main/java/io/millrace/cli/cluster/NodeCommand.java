package io.millrace.cli.cluster;

import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.option.Waiting;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Pause;
import io.millrace.cli.terminal.ProgressDisplay;
import io.millrace.client.NodesDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace node}. */
@Command(
        name = "node",
        description = "List, drain and remove the nodes of a cluster.",
        synopsisSubcommandLabel = "COMMAND")
public final class NodeCommand {

    private static final int MAX_DRAIN_ATTEMPTS = 60;
    private static final Duration DRAIN_PAUSE = Duration.ofMillis(500);

    @Command(
            name = "list",
            description = "List the nodes, and the replicas that are being moved.",
            footer = {"", "Examples:", "  millrace node list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            NodesDescription nodes = cluster.operations().nodes();
            return output.print(NodeViews.json(nodes), () -> NodeViews.page(nodes));
        });
    }

    @Command(
            name = "drain",
            description = "Move all replicas of a node to other nodes, and wait until it has none left.",
            footer = {
                "",
                "The command is rejected if a replica group has no other node in a free zone, or if one "
                        + "of its other replicas is unhealthy. The node continues to serve the replicas that it "
                        + "still holds. A dead node can also be drained; its replicas are then rebuilt on other "
                        + "nodes.",
                "",
                "Examples:",
                "  millrace node drain n4",
                "  millrace node drain n4 --no-wait",
                "  millrace node drain n4 --cancel"
            })
    int drain(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin WaitOptions wait,
            @Option(
                            names = "--cancel",
                            description =
                                    "Allow the node to accept replicas again. Replicas that have already moved are not moved back.")
                    boolean cancel,
            @Parameters(paramLabel = "NODE", description = "Name of the node.") String node)
            throws IOException {
        return connection.run(cluster -> {
            if (cancel) {
                cluster.operations().undrain(node);
                return output.print(
                        Map.of("node", node, "draining", false), () -> List.of("node " + node + " accepts replicas"));
            }
            int held = wait.isWanted()
                    ? beginDrain(connection, cluster, node)
                    : cluster.operations().drain(node);
            int left = wait.isWanted() && held > 0
                    ? wait.waiting(connection).until("draining " + node, new Draining(cluster, node, held))
                    : held;
            return output.print(
                    Map.of("node", node, "draining", true, "replicas", left),
                    () -> List.of(
                            left == 0
                                    ? nextStep(cluster, node)
                                    : "node " + node + " is being drained of " + Human.count(left, "replica")));
        });
    }

    private static String nextStep(Cluster cluster, String node) {
        String empty = "node " + node + " holds no replicas";
        try {
            return cluster.admin().clusterStatus().controllers().contains(node)
                    ? empty
                            + ", but it is a controller and holds a copy of the metadata; to remove it, follow docs/operate/operate.md#replace-a-controller"
                    : empty + "; stop it, then run: millrace node remove " + node;
        } catch (MillraceException statusIsUnknown) {
            return empty;
        }
    }

    /** A group is unhealthy for some seconds after a node has joined or restarted, so a rejection is not final at once. */
    private static int beginDrain(ConnectionOptions connection, Cluster cluster, String node) {
        for (int attempt = 1; ; attempt++) {
            try {
                return cluster.operations().drain(node);
            } catch (MillraceException e) {
                if (e.code() != ErrorCode.RESOURCE_IN_USE || attempt == MAX_DRAIN_ATTEMPTS) {
                    throw e;
                }
                if (attempt == 1) {
                    connection.remark(e.getMessage() + " Trying again for "
                            + Human.duration(DRAIN_PAUSE.multipliedBy(MAX_DRAIN_ATTEMPTS)) + ".");
                }
                Pause.of(DRAIN_PAUSE, connection.context().environment());
            }
        }
    }

    @Command(
            name = "remove",
            description = "Remove a stopped node that holds no replicas.",
            footer = {
                "",
                "A node that did not shut down cleanly, because it was killed or its machine was lost, "
                        + "can be removed after a few seconds.",
                "",
                "Examples:",
                "  millrace node remove n4"
            })
    int remove(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NODE", description = "Name of the node.") String node)
            throws IOException {
        return connection.run(cluster -> {
            cluster.operations().remove(node);
            return output.print(
                    Map.of("node", node, "state", "removed"), () -> List.of("node " + node + " is removed"));
        });
    }

    /** How many replicas a node still holds, or gets by a move that had begun before; an answer when there are none. */
    private static final class Draining implements Waiting.Measured<Integer> {

        private final Cluster cluster;
        private final String node;
        private final int held;
        private NodesDescription last = new NodesDescription(List.of(), List.of());

        Draining(Cluster cluster, String node, int held) {
            this.cluster = cluster;
            this.node = node;
            this.held = held;
        }

        @Override
        public Optional<Integer> get() {
            last = cluster.operations().nodes();
            return left() == 0 ? Optional.of(0) : Optional.empty();
        }

        private int left() {
            int holds = last.nodes().stream()
                    .filter(other -> other.status().id().equals(node))
                    .mapToInt(other -> other.status().replicas())
                    .findFirst()
                    .orElse(0);
            long arriving =
                    last.moves().stream().filter(move -> move.to().equals(node)).count();
            return holds + (int) arriving;
        }

        @Override
        public void show(ProgressDisplay progress) {
            String moving = last.moves().stream()
                    .filter(move -> move.from().equals(node))
                    .map(NodeViews::sentence)
                    .findFirst()
                    .orElse("waiting until all groups are healthy");
            progress.update(held - left(), held, moving);
        }
    }
}

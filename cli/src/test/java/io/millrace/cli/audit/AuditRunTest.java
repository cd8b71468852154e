package io.millrace.cli.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.cli.ClientCommands;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.ClusterStatusRequest;
import io.millrace.proto.api.v1.ClusterStatusResponse;
import io.millrace.proto.api.v1.ListNodesRequest;
import io.millrace.proto.api.v1.ListNodesResponse;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.internal.v1.AuditServiceGrpc;
import io.millrace.proto.internal.v1.DescribeAuditsRequest;
import io.millrace.proto.internal.v1.DescribeAuditsResponse;
import io.millrace.proto.internal.v1.StartAuditRequest;
import io.millrace.proto.internal.v1.StartAuditResponse;
import io.millrace.testkit.SimulatedEnvironment;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The command follows an audit while the cluster changes. The servers are scripted, and each pause plays the next change. */
class AuditRunTest {
    private static final String OLD = "old";
    private static final String NEW = "new";
    private static final String NOBODY = "";

    private final Map<String, Server> servers = new ConcurrentHashMap<>();
    private final Set<String> registered = ConcurrentHashMap.newKeySet();
    private final Map<Integer, String> leaders = new ConcurrentHashMap<>(Map.of(1, OLD, 2, OLD));
    private final Queue<Runnable> changes = new ArrayDeque<>();
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private volatile boolean controllerIsDown;
    private volatile boolean auditsHaveEnded;

    @TempDir
    Path directory;

    @BeforeEach
    void start() throws IOException {
        for (String node : List.of(OLD, NEW)) {
            servers.put(
                    node,
                    NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                            .addService(new Groups())
                            .addService(new Nodes())
                            .addService(new Audits(node))
                            .build()
                            .start());
        }
        registered.add(OLD);
    }

    @AfterEach
    void stop() {
        servers.values().forEach(Server::shutdownNow);
    }

    @Test
    void aNodeThatJoinsDuringTheAuditIsAsked() throws IOException {
        changes.add(this::joinAndLead);

        assertThat(audit(0)).containsPattern("2 +new ");
    }

    @Test
    void aNodeThatJoinsBeforeTheAuditHasBegunIsAsked() throws IOException {
        leaders.put(2, NOBODY);
        changes.add(this::joinAndLead);

        assertThat(audit(0)).containsPattern("2 +new ");
    }

    @Test
    void aDeletedGroupIsNotAwaited() throws IOException {
        changes.add(() -> leaders.remove(2));

        assertThat(audit(0)).containsPattern("1 +old ").containsOnlyOnce("group 2 had no shards left");
    }

    @Test
    void aGroupWithoutALeaderIsNamedWhileTheCommandWaitsAndWhenItGivesUp() throws IOException {
        changes.add(() -> leaders.put(2, NOBODY));

        assertThat(audit(1))
                .containsOnlyOnce("the audit is waiting, because groups [2] have no leader")
                .contains(", and groups [2] have no leader");
    }

    @Test
    void anOutageOfTheControllersNeitherEndsTheWaitNorDeletesAGroup() throws IOException {
        changes.add(() -> {
            controllerIsDown = true;
            leaders.put(2, NOBODY);
        });
        changes.add(() -> leaders.put(2, OLD));

        assertThat(audit(0)).containsPattern("2 +old ");
    }

    private void joinAndLead() {
        registered.add(NEW);
        leaders.put(2, NEW);
    }

    private String audit(int exitCode) throws IOException {
        Path config = Files.writeString(
                directory.resolve("millrace.yaml"),
                "node: {id: old}\ncluster: {controllers: ['old@" + endpoint(OLD) + ":1']}\n");
        PrintStream printed = new PrintStream(output, true, UTF_8);
        Terminal terminal = new Terminal(InputStream.nullInputStream(), printed, printed, TerminalTraits.NONE);
        CommandContext context = new CommandContext(terminal, new Script(), connection -> {
            throw new AssertionError("The command needs no client.");
        });
        CommandLine command = new CommandLine(new AuditCommand(context));
        ClientCommands.finish(command, context);

        int actual = command.execute("--wait", "--wait-timeout", "30s", "--config", config.toString());

        assertThat(actual).as(output.toString(UTF_8)).isEqualTo(exitCode);
        assertThat(changes).isEmpty();
        return output.toString(UTF_8);
    }

    private String endpoint(String node) {
        return "127.0.0.1:" + servers.get(node).getPort();
    }

    private static <T> void reply(StreamObserver<T> observer, T response) {
        observer.onNext(response);
        observer.onCompleted();
    }

    private <T> void replyAsController(StreamObserver<T> observer, T response) {
        if (controllerIsDown) {
            observer.onError(Status.UNAVAILABLE.asRuntimeException());
        } else {
            reply(observer, response);
        }
    }

    private final class Script implements Environment, Timers {
        private final SimulatedEnvironment simulated = new SimulatedEnvironment(1);

        @Override
        public TimeSource time() {
            return simulated.time();
        }

        @Override
        public Timers timers() {
            return this;
        }

        @Override
        public RandomSource random(String component) {
            return simulated.random(component);
        }

        @Override
        public Timer after(Duration delay, Runnable task) {
            if (!changes.isEmpty()) {
                changes.remove().run();
            }
            auditsHaveEnded = changes.isEmpty();
            Timer timer = simulated.timers().after(delay, task);
            simulated.runFor(delay);
            return timer;
        }

        @Override
        public Timer every(Duration pause, Runnable task) {
            return simulated.timers().every(pause, task);
        }
    }

    private final class Groups extends AdminServiceGrpc.AdminServiceImplBase {
        @Override
        public void clusterStatus(ClusterStatusRequest request, StreamObserver<ClusterStatusResponse> observer) {
            ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder();
            leaders.keySet().forEach(group -> status.addGroupsBuilder().setGroup(group));
            replyAsController(observer, status.build());
        }
    }

    private final class Nodes extends OperationsServiceGrpc.OperationsServiceImplBase {
        @Override
        public void listNodes(ListNodesRequest request, StreamObserver<ListNodesResponse> observer) {
            ListNodesResponse.Builder nodes = ListNodesResponse.newBuilder();
            registered.forEach(node -> nodes.addNodesBuilder().setNodeId(node).setEndpoint(endpoint(node)));
            replyAsController(observer, nodes.build());
        }
    }

    private final class Audits extends AuditServiceGrpc.AuditServiceImplBase {
        private final String node;
        private volatile long auditId;

        Audits(String node) {
            this.node = node;
        }

        private List<Integer> led() {
            return leaders.keySet().stream()
                    .filter(group -> node.equals(leaders.get(group)))
                    .toList();
        }

        @Override
        public void startAudit(StartAuditRequest request, StreamObserver<StartAuditResponse> observer) {
            auditId = request.getAuditId();
            reply(observer, StartAuditResponse.newBuilder().addAllGroups(led()).build());
        }

        @Override
        public void describeAudits(DescribeAuditsRequest request, StreamObserver<DescribeAuditsResponse> observer) {
            DescribeAuditsResponse.Builder audits = DescribeAuditsResponse.newBuilder();
            led().forEach(group -> audits.addGroupsBuilder()
                    .setGroup(group)
                    .getStateBuilder()
                    .getPassBuilder()
                    .setId(auditId)
                    .setStartedMillis(1)
                    .setEndedMillis(auditsHaveEnded ? 2 : 0));
            reply(observer, audits.build());
        }
    }
}

package io.millrace.controller;

import io.grpc.MethodDescriptor;
import io.millrace.common.auth.SealingKeys;
import io.millrace.common.clock.ClusterTime;
import io.millrace.common.env.ClusterClock;
import io.millrace.common.env.ClusterEnvironment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.coordination.CoordinationState;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.undelete.PurgePolicy;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.testkit.SimulatedEnvironment;
import io.millrace.testkit.SimulatedThread;
import io.millrace.testkit.explore.Actor;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import io.prometheus.client.CollectorRegistry;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * A whole controller with its nodes, in rounds of virtual time. Each of its calls to a node passes a gate. A crash there, like a change
 * of leader, brings a new controller that knows only the log.
 */
final class ExploredCluster {
    private static final SealingKeys SEALING = SealingKeys.of(List.of(""));
    private static final Path NO_SNAPSHOTS = Path.of("target", "no-snapshots");

    final NavigableMap<NodeId, ModelNode> nodes = new TreeMap<>();

    private final Run run;
    private final ModelReplicas replicas;
    private final Limits limits;
    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final MachineClock machines = new MachineClock(env.time());
    private final FakeMetadataLogs logs = new FakeMetadataLogs();
    private final Deque<Runnable> sent = new ArrayDeque<>();
    private final List<Actor> callers = new ArrayList<>();
    private Controller controller;

    ExploredCluster(Run run, ModelReplicas replicas, Limits limits) {
        this.run = run;
        this.replicas = replicas;
        this.limits = limits;
        startController();
        run.offer(Event.LEADER_CHANGE, "controller", 2, () -> true, this::replaceController);
    }

    /** Registers nodes, whose zones repeat after the third. The first ones are the members of the group. */
    void register(int count, int members) {
        for (int i = 0; i < count; i++) {
            NodeId id = new NodeId("n" + (i + 1));
            nodes.put(id, new ModelNode(id, machines, this::image));
            decide(MetadataCommands.registerNode(new NodeInfo(id, "zone-" + i % 3, id.value(), id + ":raft", 1, "")));
        }
        List<NodeId> first = nodes.keySet().stream().limit(members).toList();
        decide(MetadataCommands.createGroups(List.of(new GroupInfo(ModelReplicas.GROUP, first, 0))));
        nodes.values().forEach(ModelNode::follow);
    }

    /** Lets the clocks of all machines jump, by so little that the cluster follows them gradually, or by days. */
    void offerWrongClocks() {
        for (Duration jump : List.of(Duration.ofSeconds(5), Duration.ofDays(2))) {
            String size = jump.toDays() > 0 ? "days" : "seconds";
            run.offer(Event.CLOCK_AHEAD, size, 1, () -> true, () -> jump(jump));
            run.offer(Event.CLOCK_BACK, size, 1, () -> true, () -> jump(jump.negated()));
        }
    }

    private void jump(Duration by) {
        machines.ahead(machines.wallMillis() - env.time().wallMillis() + by.toMillis());
    }

    /** Lets the metadata of a node stand still, until a later event or {@link #endFaults}. */
    void offerLateMetadata(ModelNode node) {
        run.offer(Event.LATE_METADATA, node.id.value(), 1, () -> !node.isLate, () -> node.isLate = true);
        run.offer(Event.RESUME, "metadata-" + node.id, 1, () -> node.isLate, () -> node.isLate = false);
    }

    void endFaults() {
        run.endFaults();
        nodes.values().forEach(node -> node.isLate = false);
    }

    MetadataImage image() {
        return controller.image();
    }

    CoordinationState groups() {
        return controller.stateMachine().coordination();
    }

    long wallMillis() {
        return machines.wallMillis();
    }

    long nanos() {
        return env.time().monotonicNanos();
    }

    /** Proposes an operator's command, and returns whether it was accepted. */
    boolean decide(MetadataEntry command) {
        return hasSucceeded(controller.backend().propose(command));
    }

    /** Makes a user's call, and returns whether it has succeeded within a second. */
    <Q> boolean call(MethodDescriptor<Q, ?> method, Q request) {
        CompletableFuture<?> response = DirectCall.to(controller, method, request);
        deliver();
        pass(Duration.ofSeconds(1));
        return hasSucceeded(response);
    }

    private boolean hasSucceeded(CompletableFuture<?> response) {
        return response.handle((done, failure) -> {
                    if (failure != null) {
                        run.note("rejected: " + failure.getMessage());
                    }
                    return failure == null;
                })
                .getNow(false);
    }

    /** Lets time pass, after which the nodes send a heartbeat and each timer that is due fires once. */
    void round(Duration time) {
        run.point("round");
        env.skip(time);
        List<ModelNode> up = nodes.values().stream().filter(node -> node.isUp).toList();
        for (ModelNode node : up) {
            node.follow();
            controller.backend().heard(node.heartbeat(replicas.report(node.id)));
        }
        ClusterTime now = controller.backend().lookAtClocks();
        up.stream().filter(node -> now.isKnown() && !node.isLate).forEach(node -> node.clock.told(now, 0));
        pass(Duration.ZERO);
    }

    /** Lets a moment pass, without heartbeats. */
    void pass(Duration time) {
        env.skip(time);
        env.runFor(Duration.ZERO);
        deliver();
    }

    private void deliver() {
        while (!sent.isEmpty()) {
            sent.remove().run();
        }
        if (callers.stream().anyMatch(Actor::isDead)) {
            replaceController();
        }
    }

    private CompletableFuture<?> send(ModelNode node, Object request) {
        if (!node.isUp || !replicas.leads(node.id)) {
            return CompletableFuture.failedFuture(
                    new MillraceException(ErrorCode.NO_LEADER, node.id + " does not lead"));
        }
        CompletableFuture<CompletableFuture<?>> arrival = new CompletableFuture<>();
        sent.add(() -> callers.add(run.start("call", () -> {
            try {
                arrival.complete(run.call(
                        request.getClass().getSimpleName(),
                        request instanceof MeasureShardsRequest ? Call.READ : Call.SLOW_WRITE,
                        () -> replicas.serve(node, request),
                        () -> new MillraceException(ErrorCode.TIMEOUT, node.id + " has not responded")));
            } catch (MillraceException e) {
                arrival.completeExceptionally(e);
            }
        })));
        return arrival.thenCompose(response -> response);
    }

    private void replaceController() {
        controller.close();
        callers.clear();
        startController();
    }

    private void startController() {
        NodeId id = new NodeId("c" + logs.term());
        SimulatedThread thread = new SimulatedThread();
        controller = new Controller(
                new ControllerConfig(id, Map.of(id, id.value()), NO_SNAPSHOTS, () -> limits, () -> SEALING, settings()),
                new ClusterEnvironment(env, new ClusterClock(machines)),
                endpoint -> new DirectChannel(request -> send(nodes.get(new NodeId(endpoint)), request)),
                new CollectorRegistry(),
                new ControllerThreads(thread, thread, thread, thread, thread::end));
        for (int i = 0; i < logs.entries.size(); i++) {
            var unused = controller
                    .stateMachine()
                    .apply(
                            new LogPosition(1, i + 1L),
                            ByteBuffer.wrap(logs.entries.get(i).toByteArray()));
        }
        controller.start(logs.add(id, controller.stateMachine()));
        logs.lead(id);
    }

    private static ControllerSettings settings() {
        ControllerSettings usual = ControllerSettings.DEFAULT;
        return new ControllerSettings(
                new PlacementSettings(3, 1, PlacementSettings.ZoneRule.ONE_REPLICA_PER_ZONE),
                usual.autoscale(),
                usual.maxTransactionTimeout(),
                usual.kafkaSessions(),
                new PurgePolicy(Optional.empty(), usual.purges().slowAt()),
                usual.maxBackupAge(),
                usual.idleGroupRetention(),
                usual.memory(),
                usual.retentionGrace());
    }
}

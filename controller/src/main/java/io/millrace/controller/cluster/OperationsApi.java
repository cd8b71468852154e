package io.millrace.controller.cluster;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeDuty;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.common.metadata.ProcessInfo.MovePhase;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.balance.Balancer;
import io.millrace.controller.balance.command.BalanceCommands;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.CommandRefusals;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.HeardTier;
import io.millrace.controller.liveness.HeardUsage;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.placement.PlacementSettings;
import io.millrace.controller.placement.RelocationPlanner;
import io.millrace.controller.placement.StopCheck;
import io.millrace.controller.placement.Usage;
import io.millrace.controller.tier.TierViews;
import io.millrace.controller.tier.command.TierCommands;
import io.millrace.controller.undelete.PurgePolicy;
import io.millrace.controller.undelete.command.UndeleteCommands;
import io.millrace.proto.api.v1.AdoptTierRequest;
import io.millrace.proto.api.v1.AdoptTierResponse;
import io.millrace.proto.api.v1.CanStopNodeRequest;
import io.millrace.proto.api.v1.CanStopNodeResponse;
import io.millrace.proto.api.v1.DrainNodeRequest;
import io.millrace.proto.api.v1.DrainNodeResponse;
import io.millrace.proto.api.v1.ListDeletedStreamsResponse;
import io.millrace.proto.api.v1.ListNodesResponse;
import io.millrace.proto.api.v1.MovePartitionRequest;
import io.millrace.proto.api.v1.MovePartitionResponse;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.RemoveNodeRequest;
import io.millrace.proto.api.v1.ReplicaMove;
import io.millrace.proto.storage.v1.MetadataEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** OperationsService on a controller. The leader answers; the others pass the call on to it. Handlers do not block. */
public final class OperationsApi implements BindableService {

    /** Shorter than the patience with nodes in general: a node that has just been stopped must not count as alive. */
    private static final Duration HEARD_JUST_NOW = Duration.ofMillis(2500);

    /** One sentence per group; the first ones tell what to do. */
    private static final int MAX_SENTENCES = 5;

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final TimeSource time;
    private final PlacementSettings placement;
    private final ControllerQuorum controllers;
    private final UpgradeFinalizer upgrade;
    private final Balancer balancer;
    private final PurgePolicy purges;
    private final StopClaims claims = new StopClaims();

    public OperationsApi(
            AdminBackend backend,
            AdminCalls calls,
            TimeSource time,
            PlacementSettings placement,
            ControllerQuorum controllers,
            Balancer balancer,
            PurgePolicy purges) {
        this.purges = purges;
        this.balancer = balancer;
        this.backend = backend;
        this.calls = calls;
        this.time = time;
        this.placement = placement;
        this.controllers = controllers;
        upgrade = new UpgradeFinalizer(backend, controllers, time);
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(OperationsServiceGrpc.getServiceDescriptor())
                .read(OperationsServiceGrpc.getListNodesMethod(), request -> list())
                .write(
                        OperationsServiceGrpc.getDrainNodeMethod(),
                        this::assign,
                        (request, response) -> assigned(request.getNodeId()))
                .write(OperationsServiceGrpc.getRemoveNodeMethod(), this::remove)
                .later(OperationsServiceGrpc.getCanStopNodeMethod(), this::canStop)
                .later(OperationsServiceGrpc.getFinalizeUpgradeMethod(), request -> upgrade.finalizeUpgrade())
                .readLater(OperationsServiceGrpc.getDescribeControllersMethod(), request -> controllers.describe())
                .read(
                        OperationsServiceGrpc.getDescribeTierMethod(),
                        request -> new TierViews(backend.image(), backend.liveness(), time.monotonicNanos()).describe())
                .readLater(OperationsServiceGrpc.getAdoptTierMethod(), this::adopt)
                .read(
                        OperationsServiceGrpc.getDescribeBalanceMethod(),
                        request -> balancer.report().describe())
                .write(
                        OperationsServiceGrpc.getPauseBalancerMethod(),
                        request -> BalanceCommands.pause(request.getPaused()))
                .later(OperationsServiceGrpc.getMovePartitionMethod(), this::movePartition)
                .read(OperationsServiceGrpc.getListDeletedStreamsMethod(), request -> listDeletedStreams())
                .write(
                        OperationsServiceGrpc.getUndeleteStreamMethod(),
                        request -> UndeleteCommands.undelete(
                                request.getStreamName(), request.getStreamUid(), request.getNewName()))
                .write(
                        OperationsServiceGrpc.getPurgeStreamMethod(),
                        request -> UndeleteCommands.purge(request.getStreamName(), request.getStreamUid()))
                .build();
    }

    private CompletableFuture<MovePartitionResponse> movePartition(MovePartitionRequest request) {
        MetadataEntry command = move(request);
        return balancer.checkSpace(command.getBalance().getBegin().getMoves(0))
                .thenCompose(fits -> backend.propose(command))
                .thenApply(done -> MovePartitionResponse.getDefaultInstance());
    }

    private ListDeletedStreamsResponse listDeletedStreams() {
        MetadataImage image = backend.image();
        ListDeletedStreamsResponse.Builder response = ListDeletedStreamsResponse.newBuilder();
        DeletedStreams.kept(image)
                .forEach(stream -> response.addStreamsBuilder()
                        .setStreamName(DeletedStreams.publicName(stream))
                        .setStreamUid(stream.uid())
                        .setOpenShards(stream.openShards().size())
                        .setDeletedMillis(DeletedStreams.deletedMillis(stream))
                        .setPurgeMillis(purges.purgeMillis(image.cluster(), stream)));
        return response.build();
    }

    private MetadataEntry move(MovePartitionRequest request) {
        MetadataImage image = backend.image();
        StreamInfo stream = image.stream(request.getStreamName())
                .orElseThrow(() ->
                        CommandRefusals.streamNotFound(request.getStreamName()).exception());
        return BalanceCommands.move(stream.uid(), request.getPartition(), request.getToGroup());
    }

    /** An entry always takes the tier over, so a request that changes no owner does not enter the log. */
    private CompletableFuture<AdoptTierResponse> adopt(AdoptTierRequest request) {
        MetadataImage image = backend.image();
        HeardTier heard = new HeardTier(image, backend.liveness(), time.monotonicNanos());
        boolean changesOwner = image.cluster().awaitsTierAdoption()
                || heard.hasRival()
                || (request.getForce() && image.cluster().tier().exists());
        if (!changesOwner) {
            TierCommands.checkRestored(image.cluster()).ifPresent(refusal -> {
                throw refusal.exception();
            });
            return CompletableFuture.completedFuture(AdoptTierResponse.getDefaultInstance());
        }
        if (!request.getForce()) {
            heard.objectionToAdoption().ifPresent(objection -> {
                throw new MillraceException(ErrorCode.RESOURCE_IN_USE, objection);
            });
        }
        return backend.propose(TierCommands.takeOver()).thenApply(done -> AdoptTierResponse.getDefaultInstance());
    }

    private ListNodesResponse list() {
        MetadataImage image = backend.image();
        long now = time.monotonicNanos();
        HeardHealth health = HeardHealth.of(backend.liveness(), now);
        ListNodesResponse.Builder nodes = ListNodesResponse.newBuilder();
        image.nodes().values().forEach(node -> nodes.addNodes(ClusterReport.node(image, health.heard(), node, now)));
        image.relocations().forEach(move -> nodes.addMoves(shown(move, health)));
        return nodes.build();
    }

    private static ReplicaMove shown(ProcessInfo.Relocating move, HeardHealth health) {
        return ReplicaMove.newBuilder()
                .setGroup(move.group().value())
                .setFromNode(move.from().value())
                .setToNode(move.to().value())
                .setStartedMillis(move.startedMillis())
                .setEntriesBehind(health.behind(move.group(), move.to()))
                .setAbandoned(move.phase() == MovePhase.ABANDONED)
                .build();
    }

    private MetadataEntry assign(DrainNodeRequest request) {
        NodeId node = id(request.getNodeId());
        if (request.getCancel()) {
            return MetadataCommands.assignNode(node, NodeDuty.SERVING);
        }
        NodeInfo known = backend.image().nodes().get(node);
        if (known != null && known.serves()) {
            HeardHealth health = HeardHealth.of(backend.liveness(), time.monotonicNanos());
            Usage usage = HeardUsage.of(backend.image(), health.heard(), health.nowNanos());
            List<String> objections = new RelocationPlanner(backend.image(), health, usage, placement).objections(node);
            if (!objections.isEmpty()) {
                throw new MillraceException(
                        ErrorCode.RESOURCE_IN_USE, "Node " + node + " cannot be drained. " + first(objections));
            }
        }
        return MetadataCommands.assignNode(node, NodeDuty.DRAINING);
    }

    private DrainNodeResponse assigned(String node) {
        return DrainNodeResponse.newBuilder()
                .setReplicaCount(replicas(backend.image(), id(node)))
                .build();
    }

    /** Also counts replicas that were on their way to the node: they arrive, and are moved away again. */
    private static int replicas(MetadataImage image, NodeId node) {
        long held = image.groups().values().stream()
                .filter(group -> group.replicas().contains(node))
                .count();
        long arriving =
                image.relocations().filter(move -> move.to().equals(node)).count();
        return (int) (held + arriving);
    }

    private static boolean isDrained(MetadataImage image, NodeId node) {
        NodeInfo info = image.nodes().get(node);
        return info != null
                && !info.serves()
                && replicas(image, node) == 0
                && image.relocations().noneMatch(move -> move.from().equals(node));
    }

    private MetadataEntry remove(RemoveNodeRequest request) {
        NodeId node = id(request.getNodeId());
        if (controllers.contains(node)) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_IN_USE,
                    "Node " + node + " is one of the controllers (cluster.controllers). Replace it there first, as"
                            + " docs/operate/operate.md#replace-a-controller describes.");
        }
        Liveness heard = backend.liveness();
        long now = time.monotonicNanos();
        if (backend.image().nodes().containsKey(node) && heard.isAlive(node, now)) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, mayRun(node, heard, now));
        }
        return MetadataCommands.removeNode(node);
    }

    private static String mayRun(NodeId node, Liveness heard, long nowNanos) {
        long millis = Duration.ofNanos(nowNanos - heard.lastHeardNanos(node)).toMillis();
        return heard.report(node).isPresent()
                ? "Node " + node + " is running: its last heartbeat was " + millis
                        + " ms ago. Stop its process first, then remove it."
                : "Controller leadership changed " + millis + " ms ago, so it is not yet known whether node " + node
                        + " is running; try again in a few seconds.";
    }

    private CompletableFuture<CanStopNodeResponse> canStop(CanStopNodeRequest request) {
        NodeId node = id(request.getNodeId());
        MetadataImage image = backend.image();
        if (!image.nodes().containsKey(node) && !controllers.contains(node)) {
            throw new MillraceException(
                    ErrorCode.RESOURCE_NOT_FOUND,
                    "There is no node " + node + "; the nodes are "
                            + image.nodes().keySet() + ".");
        }
        // Nothing depends on such a node, and it does not come back to end its turn.
        if (!controllers.contains(node) && isDrained(image, node)) {
            return CompletableFuture.completedFuture(CanStopNodeResponse.getDefaultInstance());
        }
        HeardHealth health = new HeardHealth(backend.liveness(), time.monotonicNanos(), HEARD_JUST_NOW);
        List<String> objections = new ArrayList<>(StopCheck.objections(image, health, node));
        return controllers.objections(node).thenApply(more -> {
            objections.addAll(more);
            boolean claimed = request.getClaim() && objections.isEmpty();
            Optional<String> turn = claimed
                    ? claims.claim(node, health.heard(), health.nowNanos())
                    : claims.objection(node, health.heard(), health.nowNanos());
            turn.ifPresent(objections::add);
            return CanStopNodeResponse.newBuilder().addAllReasons(objections).build();
        });
    }

    private static NodeId id(String text) {
        try {
            return new NodeId(text);
        } catch (IllegalArgumentException bad) {
            throw new MillraceException(ErrorCode.VALIDATION, String.valueOf(bad.getMessage()), bad);
        }
    }

    private static String first(List<String> sentences) {
        String shown = String.join(" ", sentences.subList(0, Math.min(MAX_SENTENCES, sentences.size())));
        int more = sentences.size() - MAX_SENTENCES;
        return more > 0 ? shown + " And " + more + " more." : shown;
    }
}

package io.millrace.client.internal.admin;

import io.millrace.client.BalanceDescription;
import io.millrace.client.DeletedStream;
import io.millrace.client.NodesDescription;
import io.millrace.client.OperationsClient;
import io.millrace.client.TierDescription;
import io.millrace.client.internal.net.BlockingCalls;
import io.millrace.proto.api.v1.AdoptTierRequest;
import io.millrace.proto.api.v1.CanStopNodeRequest;
import io.millrace.proto.api.v1.DescribeBalanceRequest;
import io.millrace.proto.api.v1.DescribeTierRequest;
import io.millrace.proto.api.v1.DrainNodeRequest;
import io.millrace.proto.api.v1.FinalizeUpgradeRequest;
import io.millrace.proto.api.v1.ListDeletedStreamsRequest;
import io.millrace.proto.api.v1.ListNodesRequest;
import io.millrace.proto.api.v1.MovePartitionRequest;
import io.millrace.proto.api.v1.OperationsServiceGrpc;
import io.millrace.proto.api.v1.OperationsServiceGrpc.OperationsServiceStub;
import io.millrace.proto.api.v1.PauseBalancerRequest;
import io.millrace.proto.api.v1.PurgeStreamRequest;
import io.millrace.proto.api.v1.RemoveNodeRequest;
import io.millrace.proto.api.v1.ReplicaMove;
import io.millrace.proto.api.v1.UndeleteStreamRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** {@link OperationsClient} over OperationsService. Holds no state. */
public final class GrpcOperationsClient extends ServiceCalls<OperationsServiceStub> implements OperationsClient {

    public GrpcOperationsClient(BlockingCalls calls, Duration timeout) {
        super(calls, timeout, OperationsServiceGrpc::newStub);
    }

    @Override
    public NodesDescription nodes() {
        var nodes = call(ListNodesRequest.getDefaultInstance(), OperationsServiceStub::listNodes);
        return new NodesDescription(
                nodes.getNodesList().stream()
                        .map(node -> new NodesDescription.Node(Descriptions.node(node), node.getDraining()))
                        .toList(),
                nodes.getMovesList().stream().map(GrpcOperationsClient::move).toList());
    }

    private static NodesDescription.Move move(ReplicaMove move) {
        return new NodesDescription.Move(
                move.getGroup(),
                move.getFromNode(),
                move.getToNode(),
                Instant.ofEpochMilli(move.getStartedMillis()),
                move.getEntriesBehind(),
                move.getAbandoned());
    }

    @Override
    public int drain(String node) {
        return call(DrainNodeRequest.newBuilder().setNodeId(node).build(), OperationsServiceStub::drainNode)
                .getReplicaCount();
    }

    @Override
    public void undrain(String node) {
        call(DrainNodeRequest.newBuilder().setNodeId(node).setCancel(true).build(), OperationsServiceStub::drainNode);
    }

    @Override
    public void remove(String node) {
        call(RemoveNodeRequest.newBuilder().setNodeId(node).build(), OperationsServiceStub::removeNode);
    }

    @Override
    public List<String> objectionsToStopping(String node) {
        return canStop(CanStopNodeRequest.newBuilder().setNodeId(node).build());
    }

    @Override
    public List<String> claimStop(String node) {
        return canStop(
                CanStopNodeRequest.newBuilder().setNodeId(node).setClaim(true).build());
    }

    @Override
    public int finalizeUpgrade() {
        return call(FinalizeUpgradeRequest.getDefaultInstance(), OperationsServiceStub::finalizeUpgrade)
                .getLevel();
    }

    @Override
    public TierDescription tier() {
        var tier = call(DescribeTierRequest.getDefaultInstance(), OperationsServiceStub::describeTier);
        return new TierDescription(
                tier.getEnabled(),
                tier.getPlace(),
                Duration.ofMillis(tier.getLocalRetentionMillis()),
                Duration.ofMillis(tier.getDeleteAfterMillis()),
                tier.getAwaitsAdoption(),
                tier.getProblemsList(),
                tier.getStreamsList().stream()
                        .map(stream -> new TierDescription.TieredStream(
                                stream.getStreamName(),
                                stream.getUploads()
                                        ? Optional.of(Duration.ofMillis(stream.getLocalRetentionMillis()))
                                        : Optional.empty(),
                                stream.getLocalBytes(),
                                stream.getTieredBytes()))
                        .toList());
    }

    @Override
    public void adoptTier(boolean force) {
        call(AdoptTierRequest.newBuilder().setForce(force).build(), OperationsServiceStub::adoptTier);
    }

    @Override
    public BalanceDescription balance() {
        var balance = call(DescribeBalanceRequest.getDefaultInstance(), OperationsServiceStub::describeBalance);
        return new BalanceDescription(
                balance.getPaused(),
                balance.getGroupsList().stream()
                        .map(group -> new BalanceDescription.Group(
                                group.getGroup(),
                                unlessEmpty(group.getLeader()),
                                group.getShards(),
                                group.getBytesPerSecond(),
                                group.getStoredBytes(),
                                group.getRetiring()))
                        .toList(),
                balance.getMovesList().stream()
                        .map(move -> new BalanceDescription.Move(
                                move.getStreamName(),
                                move.getPartition(),
                                move.getFromGroup(),
                                move.getToGroup(),
                                move.getPhase(),
                                move.getRemainingOffsets(),
                                unlessEmpty(move.getProblem())))
                        .toList(),
                List.copyOf(balance.getObstaclesList()));
    }

    private static Optional<String> unlessEmpty(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    @Override
    public void pauseBalancer(boolean paused) {
        call(PauseBalancerRequest.newBuilder().setPaused(paused).build(), OperationsServiceStub::pauseBalancer);
    }

    @Override
    public void movePartition(String stream, int partition, int toGroup) {
        call(
                MovePartitionRequest.newBuilder()
                        .setStreamName(stream)
                        .setPartition(partition)
                        .setToGroup(toGroup)
                        .build(),
                OperationsServiceStub::movePartition);
    }

    @Override
    public List<DeletedStream> deletedStreams() {
        return call(ListDeletedStreamsRequest.getDefaultInstance(), OperationsServiceStub::listDeletedStreams)
                .getStreamsList()
                .stream()
                .map(stream -> new DeletedStream(
                        stream.getStreamName(),
                        stream.getStreamUid(),
                        stream.getOpenShards(),
                        Instant.ofEpochMilli(stream.getDeletedMillis()),
                        Instant.ofEpochMilli(stream.getPurgeMillis())))
                .toList();
    }

    @Override
    public void undeleteStream(String name, long uid, String newName) {
        call(
                UndeleteStreamRequest.newBuilder()
                        .setStreamName(name)
                        .setStreamUid(uid)
                        .setNewName(newName)
                        .build(),
                OperationsServiceStub::undeleteStream);
    }

    @Override
    public void purgeStream(String name, long uid) {
        call(
                PurgeStreamRequest.newBuilder()
                        .setStreamName(name)
                        .setStreamUid(uid)
                        .build(),
                OperationsServiceStub::purgeStream);
    }

    private List<String> canStop(CanStopNodeRequest request) {
        return List.copyOf(call(request, OperationsServiceStub::canStopNode).getReasonsList());
    }
}

package io.millrace.cli;

import io.millrace.client.BalanceDescription;
import io.millrace.client.ClusterDescription;
import io.millrace.client.DeletedStream;
import io.millrace.client.NodesDescription;
import io.millrace.client.OperationsClient;
import io.millrace.client.TierDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Nodes in memory; each look at them moves one replica away from those that are drained. For one thread. */
public final class FakeOperations implements OperationsClient {

    public final List<String> calls = new ArrayList<>();
    public final Map<String, Integer> replicas = new TreeMap<>(Map.of("n1", 2, "n2", 2));
    public final List<List<String>> objections = new ArrayList<>();
    /** A replica is on its way to the node that is drained, until somebody has looked. */
    public boolean arriving;

    public int rejectedDrains;

    private String draining = "";

    @Override
    public NodesDescription nodes() {
        if (arriving) {
            arriving = false;
            return new NodesDescription(
                    List.of(), List.of(new NodesDescription.Move(4, "n2", draining, Instant.EPOCH, 1, false)));
        }
        replicas.computeIfPresent(draining, (node, held) -> Math.max(0, held - 1));
        List<NodesDescription.Node> nodes = new ArrayList<>();
        replicas.forEach((id, held) -> nodes.add(new NodesDescription.Node(
                new ClusterDescription.Node(id, "a", id + ":7400", true, false, Duration.ZERO, 1, held, 0, 0, "1"),
                id.equals(draining))));
        boolean moving = replicas.getOrDefault(draining, 0) > 0;
        return new NodesDescription(
                nodes,
                moving ? List.of(new NodesDescription.Move(3, draining, "n9", Instant.EPOCH, 1234, false)) : List.of());
    }

    @Override
    public int drain(String node) {
        calls.add("drain " + node);
        if (rejectedDrains-- > 0) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "Group 2 has no leader.");
        }
        draining = node;
        return replicas.get(node) + (arriving ? 1 : 0);
    }

    @Override
    public void undrain(String node) {
        calls.add("undrain " + node);
    }

    @Override
    public void remove(String node) {
        if (replicas.getOrDefault(node, 0) > 0) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, "Node " + node + " holds replicas");
        }
        calls.add("remove " + node);
    }

    @Override
    public List<String> claimStop(String node) {
        calls.add("claim " + node);
        return objectionsToStopping(node);
    }

    @Override
    public int finalizeUpgrade() {
        if (!objections.isEmpty()) {
            throw new MillraceException(ErrorCode.RESOURCE_IN_USE, String.join(" ", objections.remove(0)));
        }
        return 4;
    }

    @Override
    public List<String> objectionsToStopping(String node) {
        return objections.isEmpty() ? List.of() : objections.remove(0);
    }

    @Override
    public List<DeletedStream> deletedStreams() {
        return List.of();
    }

    @Override
    public TierDescription tier() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void adoptTier(boolean force) {
        throw new UnsupportedOperationException();
    }

    @Override
    public BalanceDescription balance() {
        throw new UnsupportedOperationException();
    }

    @Override
    public void pauseBalancer(boolean paused) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void movePartition(String stream, int partition, int toGroup) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void undeleteStream(String name, long uid, String newName) {
        throw new UnsupportedOperationException();
    }

    @Override
    public void purgeStream(String name, long uid) {
        throw new UnsupportedOperationException();
    }
}

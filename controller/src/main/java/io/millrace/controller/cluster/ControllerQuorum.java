package io.millrace.controller.cluster;

import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.Reply;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.proto.api.v1.DescribeControllersResponse;
import io.millrace.proto.internal.v1.CheckpointServiceGrpc;
import io.millrace.proto.internal.v1.DescribeReplicaRequest;
import io.millrace.proto.internal.v1.DescribeReplicaResponse;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Whether the metadata quorum can spare a controller; the controllers are asked, since they send no heartbeats. */
public final class ControllerQuorum {

    private static final long DEADLINE_SECONDS = 3;
    private static final long CAUGHT_UP_ENTRIES = 1000;

    private final Map<NodeId, String> members;
    private final Channels channels;

    /**
     * A quorum.
     *
     * @param members gRPC endpoints of all controllers
     */
    public ControllerQuorum(Map<NodeId, String> members, Channels channels) {
        this.members = new TreeMap<>(members);
        this.channels = channels;
    }

    boolean contains(NodeId node) {
        return members.containsKey(node);
    }

    /** What speaks against stopping a controller, in sentences; empty when the node is none. Thread-safe. */
    CompletableFuture<List<String>> objections(NodeId node) {
        return voters().thenApply(voters -> voters.containsKey(node) ? objections(node, voters) : List.<String>of());
    }

    /** While a controller is replaced, the voters differ from the settings. */
    private CompletableFuture<Map<NodeId, DescribeReplicaResponse>> voters() {
        return answers().thenCompose(answers -> {
            Map<NodeId, String> voters = new TreeMap<>();
            answers.values().stream()
                    .filter(DescribeReplicaResponse::getLeads)
                    .findFirst()
                    .ifPresent(leader -> leader.getMembersList()
                            .forEach(id -> voters.put(
                                    new NodeId(id),
                                    members.getOrDefault(new NodeId(id), leader.getMemberEndpointsOrDefault(id, "")))));
            return voters.isEmpty() || voters.equals(members)
                    ? CompletableFuture.completedFuture(answers)
                    : answers(voters);
        });
    }

    /** Controllers that do not run or do not know that feature level, in sentences. Thread-safe. */
    CompletableFuture<List<String>> withoutLevel(int level) {
        return answers()
                .thenApply(answers -> answers.entrySet().stream()
                        .filter(entry -> !knows(entry.getValue(), level))
                        .map(entry -> "Controller " + entry.getKey()
                                + (entry.getValue().getRunning()
                                        ? " supports only feature level "
                                                + entry.getValue().getFeatureLevel() + "."
                                        : " does not respond."))
                        .toList());
    }

    /** Returns the state of each controller's replica. Thread-safe. */
    CompletableFuture<DescribeControllersResponse> describe() {
        return answers().thenApply(answers -> {
            DescribeControllersResponse.Builder response = DescribeControllersResponse.newBuilder();
            answers.forEach((id, answer) -> response.addControllersBuilder()
                    .setNodeId(id.value())
                    .setEndpoint(members.getOrDefault(id, ""))
                    .setRunning(answer.getRunning())
                    .setLeads(answer.getLeads())
                    .setTerm(answer.getTerm())
                    .setLastLogIndex(answer.getLastLogIndex())
                    .setAppliedIndex(answer.getAppliedIndex()));
            return response.build();
        });
    }

    private static boolean knows(DescribeReplicaResponse answer, int level) {
        return answer.getRunning() && answer.getFeatureLevel() >= level;
    }

    /** What each controller says of its replica; of one that does not answer, that it does not run. */
    private CompletableFuture<Map<NodeId, DescribeReplicaResponse>> answers() {
        return answers(members);
    }

    private CompletableFuture<Map<NodeId, DescribeReplicaResponse>> answers(Map<NodeId, String> endpoints) {
        Map<NodeId, CompletableFuture<DescribeReplicaResponse>> calls = new TreeMap<>();
        endpoints.forEach((id, endpoint) -> calls.put(id, describe(endpoint)));
        return CompletableFuture.allOf(calls.values().toArray(CompletableFuture[]::new))
                .thenApply(all -> {
                    Map<NodeId, DescribeReplicaResponse> answers = new TreeMap<>();
                    calls.forEach((id, call) -> answers.put(id, call.join()));
                    return answers;
                });
    }

    private List<String> objections(NodeId node, Map<NodeId, DescribeReplicaResponse> answers) {
        long furthest = answers.values().stream()
                .mapToLong(DescribeReplicaResponse::getAppliedIndex)
                .max()
                .orElse(0);
        List<NodeId> well = answers.entrySet().stream()
                .filter(entry -> isWell(entry.getValue(), furthest))
                .map(Map.Entry::getKey)
                .filter(id -> !id.equals(node))
                .toList();
        int majority = answers.size() / 2 + 1;
        return well.size() >= majority
                ? List.of()
                : List.of("The controllers " + answers.keySet() + " would be left with " + well
                        + " healthy members and need " + majority + ".");
    }

    private static boolean isWell(DescribeReplicaResponse answer, long furthest) {
        return answer.getRunning()
                && answer.getProblem().isEmpty()
                && answer.getAppliedIndex() + CAUGHT_UP_ENTRIES >= furthest;
    }

    private CompletableFuture<DescribeReplicaResponse> describe(String endpoint) {
        return Reply.<DescribeReplicaResponse>to(reply -> CheckpointServiceGrpc.newStub(channels.to(endpoint))
                        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS)
                        .describeReplica(
                                DescribeReplicaRequest.newBuilder()
                                        .setGroup(GroupId.METADATA.value())
                                        .build(),
                                reply))
                .exceptionally(silent -> DescribeReplicaResponse.getDefaultInstance());
    }
}

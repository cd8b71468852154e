package io.millrace.node.job.erase;

import com.google.protobuf.ByteString;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.log.LogPosition;
import io.millrace.common.metadata.GroupInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ProcessInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.job.rewrite.ShardRewriter;
import io.millrace.node.peer.Peers;
import io.millrace.node.replica.GroupReplica;
import io.millrace.proto.internal.v1.ErasureState;
import io.millrace.proto.internal.v1.ListStoresResponse;
import io.millrace.proto.internal.v1.PurgeReplicaRequest;
import io.millrace.proto.internal.v1.PurgeReplicaResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import io.millrace.proto.storage.v1.Nothing;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Does the steps that purge the replicas of a group, on its leader (ADR 0084). It writes an entry, starts a new term so that all
 * replicas close the log file that has it, and waits until they have passed that file. Only then do they cut their logs, so none
 * of them needs a checkpoint. It blocks, and runs on one thread.
 */
public final class GroupPurger implements ReplicaPurger {

    private static final Duration TRANSFER_TIMEOUT = Duration.ofSeconds(3);

    private static final GroupCommand NOTHING =
            GroupCommand.newBuilder().setNothing(Nothing.getDefaultInstance()).build();

    private final ClusterView view;
    private final Peers peers;
    private final PurgeApi local;

    public GroupPurger(ClusterView view, Peers peers, PurgeApi local) {
        this.view = view;
        this.peers = peers;
        this.local = local;
    }

    @Override
    public Step step(GroupReplica replica, List<ByteString> keys, ErasureState state) {
        String closing = "Group " + replica.group().value() + " is closing its log file.";
        if (state.getThroughIndex() == 0) {
            LogPosition entry = ShardRewriter.commit(replica, NOTHING).position();
            return new Step(
                    state.toBuilder()
                            .setThroughIndex(entry.index())
                            .setTerm(entry.term())
                            .build(),
                    closing);
        }
        PurgeReplicaRequest.Builder request = PurgeReplicaRequest.newBuilder()
                .setGroup(replica.group().value())
                .setStreamUid(state.getStreamUid())
                .setThroughIndex(state.getThroughIndex());
        boolean sameTerm = replica.log().leadership().term() <= state.getTerm();
        if (!sameTerm && state.getNextFileIndex() == 0) {
            long index = ShardRewriter.commit(replica, NOTHING).position().index();
            return new Step(state.toBuilder().setNextFileIndex(index).build(), closing);
        }
        long needed = Math.max(state.getThroughIndex(), state.getNextFileIndex());
        Optional<String> behind = firstBusy(replica, request.build(), response -> response.getAppliedIndex() < needed);
        if (behind.isPresent()) {
            return new Step(state, behind.get());
        }
        if (sameTerm) {
            startNewTerm(replica);
            return new Step(state, closing);
        }
        request.setStart(true)
                .addAllKeys(keys)
                .setFromNumber(state.getFromNumber())
                .setMetadataVersion(view.image().version());
        return new Step(
                state,
                firstBusy(
                                replica,
                                request.build(),
                                response -> !response.getActivity().isEmpty())
                        .or(this::firstFormerReplica)
                        .orElse(""));
    }

    /**
     * Describes the first node that may still have a replica which has moved away, or whose group was deleted. The metadata does not
     * remember those, so all nodes are asked.
     */
    private Optional<String> firstFormerReplica() {
        return view.image().nodes().keySet().stream()
                .map(node -> stores(node)
                        .handle((stores, failure) -> failure == null
                                ? formerReplica(node, stores)
                                : Optional.of("Node " + node + " does not respond, and may have the files of a former"
                                        + " replica. Start that server, or drain and remove it.")))
                .map(CompletableFuture::join)
                .flatMap(Optional::stream)
                .findFirst();
    }

    private Optional<String> formerReplica(NodeId node, ListStoresResponse stores) {
        return stores.getGroupsList().stream()
                .map(GroupId::new)
                .filter(group -> !members(group).contains(node))
                .findFirst()
                .map(group -> "Node " + node + " still has the directory groups/" + group + " of a former replica.");
    }

    private CompletableFuture<ListStoresResponse> stores(NodeId node) {
        return CompletableFuture.completedFuture(node)
                .thenCompose(it -> it.equals(view.self())
                        ? CompletableFuture.completedFuture(local.stores())
                        : peers.listStores(view.endpoint(it).orElseThrow()));
    }

    /** A transfer pauses writes for milliseconds, whereas stepping down takes an election timeout. */
    private void startNewTerm(GroupReplica replica) {
        members(replica.group()).stream()
                .filter(node -> !node.equals(view.self()))
                .findFirst()
                .map(node -> replica.log().transferLeadership(node, TRANSFER_TIMEOUT))
                .orElseGet(() -> replica.log().stepDown())
                .join();
    }

    /**
     * Describes the first replica that is busy or does not respond. The later ones are not asked, so only one at a time rewrites its
     * files, and the others remain a fast majority.
     */
    private Optional<String> firstBusy(
            GroupReplica replica, PurgeReplicaRequest request, Predicate<PurgeReplicaResponse> isBusy) {
        return members(replica.group()).stream()
                .map(node -> ask(node, request).handle((response, failure) -> {
                    String subject = "The replica of group " + request.getGroup() + " on " + node;
                    if (failure != null) {
                        return Optional.of(subject + " does not respond. Start that server, or drain and remove it.");
                    }
                    return isBusy.test(response)
                            ? Optional.of(subject + " " + response.getActivity() + ".")
                            : Optional.<String>empty();
                }))
                .map(CompletableFuture::join)
                .flatMap(Optional::stream)
                .findFirst();
    }

    private CompletableFuture<PurgeReplicaResponse> ask(NodeId node, PurgeReplicaRequest request) {
        return node.equals(view.self())
                ? CompletableFuture.completedFuture(request).thenApply(local::purge)
                : CompletableFuture.completedFuture(node)
                        .thenCompose(it -> peers.purge(view.endpoint(it).orElseThrow(), request));
    }

    /** A replica that is being moved has records on both of its servers. */
    private Set<NodeId> members(GroupId group) {
        MetadataImage image = view.image();
        Set<NodeId> members =
                new LinkedHashSet<>(image.group(group).map(GroupInfo::replicas).orElse(List.of()));
        for (ProcessInfo process : image.processes().values()) {
            if (process instanceof ProcessInfo.Relocating move && move.group().equals(group)) {
                members.add(move.from());
                members.add(move.to());
            }
        }
        return members;
    }
}

package io.millrace.node.write;

import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.hash.HashKey;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.catalog.StreamCatalog;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.Peers;
import io.millrace.node.replica.state.ShardView;
import io.millrace.node.shard.AppendOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Routes appends to the leaders of their shards. Appends for groups that this node leads go to the local batcher. The
 * others are forwarded once, with one call per leading node. Outcomes are in request order. This class is thread-safe
 * and never blocks.
 */
public final class ShardRouter {

    private final ClusterView view;
    private final StreamCatalog catalog;
    private final LeaderWriter leader;
    private final ForwardedWrites forwarded;
    private final Environment env;
    private final Executor executor;

    /**
     * Creates a router.
     *
     * @param executor runs retries, so that they never run on the timer thread; may throw OVERLOADED
     */
    ShardRouter(
            ClusterView view,
            StreamCatalog catalog,
            LeaderWriter leader,
            Peers peers,
            Environment env,
            Executor executor) {
        this.view = view;
        this.catalog = catalog;
        this.leader = leader;
        this.forwarded = new ForwardedWrites(peers);
        this.env = env;
        this.executor = executor;
    }

    /**
     * Stores records in the open shards that own their hash keys. If a shard closes or its leader moves, a client's
     * records are retried briefly, which is safe because such a rejection is definite.
     *
     * @param records valid records within the stream's size limit
     * @param timeout how long a client's put is retried while shards close and leaders move
     * @return one outcome per record, in order; the future itself never fails
     */
    public CompletableFuture<List<AppendOutcome>> put(
            StreamInfo stream, List<PlainRecord> records, Origin origin, Duration timeout) {
        long deadline = env.time().monotonicNanos() + timeout.toNanos();
        PutCall call = new PutCall(stream.name(), records, origin, env, executor, deadline, this::attempt);
        call.start();
        return call.future();
    }

    /**
     * Stores blocks in the shards that they specify.
     *
     * @return one outcome per block, in order; the future itself never fails
     */
    public CompletableFuture<List<AppendOutcome>> append(StreamInfo stream, List<EncodedBlock> blocks, Origin origin) {
        OrderedResults<AppendOutcome> outcomes = new OrderedResults<>(blocks.size());
        Map<GroupId, List<RoutedBlock>> byGroup = new LinkedHashMap<>();
        for (int i = 0; i < blocks.size(); i++) {
            int index = i;
            EncodedBlock block = blocks.get(i);
            Optional<ShardInfo> shard = catalog.shard(stream, block.shardUid());
            if (shard.isEmpty()) {
                outcomes.set(index, AppendOutcome.Refused.of(unknownShard(stream, block.shardUid())));
            } else {
                byGroup.computeIfAbsent(shard.get().group(), g -> new ArrayList<>())
                        .add(new RoutedBlock(stream, shard.get(), block, outcome -> outcomes.set(index, outcome)));
            }
        }
        this.<RoutedBlock>dispatch(
                byGroup,
                origin,
                leader::blocks,
                (endpoint, routed) -> forwarded.blocks(endpoint, stream.name(), routed),
                (routed, reason) -> routed.callback().done(AppendOutcome.Refused.of(reason)));
        return outcomes.future();
    }

    /** Dispatches the records at the given indexes and reports each outcome to the call. */
    private void attempt(PutCall call, List<Integer> indexes) {
        Optional<StreamInfo> stream = view.image().stream(call.stream());
        Map<GroupId, List<PutCall.Routed>> byGroup = new LinkedHashMap<>();
        for (int index : indexes) {
            Optional<PutCall.Routed> routed = stream.flatMap(
                    s -> writable(s, call.hashKey(index)).map(shard -> new PutCall.Routed(call, index, s, shard)));
            if (routed.isEmpty()) {
                call.done(index, AppendOutcome.Refused.of(noShard(call.stream(), stream)));
            } else {
                byGroup.computeIfAbsent(routed.get().shard().group(), g -> new ArrayList<>())
                        .add(routed.get());
            }
        }
        this.<PutCall.Routed>dispatch(
                byGroup,
                call.origin(),
                (group, routed) -> leader.records(
                        group, routed.stream().map(PutCall.Routed::forLeader).toList()),
                (endpoint, routed) -> forwarded.records(endpoint, call, routed),
                (routed, reason) -> routed.done(AppendOutcome.Refused.of(reason)));
    }

    /**
     * Returns the shard that accepts a hash key. The image shows a resharding only once it is complete. If the group
     * has already sealed the shard, its planned child is returned, so that the put does not wait for the controllers.
     */
    private Optional<ShardInfo> writable(StreamInfo stream, HashKey key) {
        return stream.openShardFor(key).map(shard -> {
            boolean sealed = view.replica(shard.group())
                    .flatMap(replica -> replica.shard(shard.uid()))
                    .filter(ShardView::sealed)
                    .isPresent();
            return sealed ? successor(stream, shard, key) : shard;
        });
    }

    private ShardInfo successor(StreamInfo stream, ShardInfo sealed, HashKey key) {
        return catalog.successors(stream, sealed.uid()).stream()
                .filter(child -> child.range().contains(key))
                .findFirst()
                .orElse(sealed);
    }

    /** Partitions appends by the leader of their group: this node, another node, or unknown. */
    private <T> void dispatch(
            Map<GroupId, List<T>> byGroup, Origin origin, Local<T> local, Remote<T> remote, Refuse<T> refuse) {
        Map<String, List<T>> byEndpoint = new LinkedHashMap<>();
        byGroup.forEach((group, appends) -> {
            Optional<NodeId> leading = view.leader(group);
            boolean here = leading.filter(node -> node.equals(view.self())).isPresent();
            Optional<String> endpoint = here ? Optional.empty() : leading.flatMap(view::endpoint);
            if (here) {
                local.append(group, appends);
            } else if (origin == Origin.CLIENT && endpoint.isPresent()) {
                byEndpoint
                        .computeIfAbsent(endpoint.get(), e -> new ArrayList<>())
                        .addAll(appends);
            } else {
                MillraceException reason = Refusals.notLeader(view, group);
                appends.forEach(append -> refuse.refuse(append, reason));
            }
        });
        byEndpoint.forEach(remote::forward);
    }

    private static MillraceException noShard(String name, Optional<StreamInfo> stream) {
        return stream.isEmpty()
                ? Refusals.streamNotFound(name)
                : new MillraceException(ErrorCode.UNAVAILABLE, "stream " + name + " has no open shard yet; try again");
    }

    private static MillraceException unknownShard(StreamInfo stream, long shardUid) {
        return new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND,
                "stream " + stream.name() + " has no shard with unique number " + Long.toUnsignedString(shardUid));
    }

    private interface Local<T> {
        void append(GroupId group, List<T> appends);
    }

    private interface Remote<T> {
        void forward(String endpoint, List<T> appends);
    }

    private interface Refuse<T> {
        void refuse(T append, MillraceException reason);
    }
}

package io.millrace.node.job.move;

import io.grpc.stub.StreamObserver;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Replies;
import io.millrace.node.reader.FrozenReads;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.ShardSizes;
import io.millrace.proto.internal.v1.MoveServiceGrpc;
import io.millrace.proto.internal.v1.MoveStepRequest;
import io.millrace.proto.internal.v1.MoveStepResponse;
import io.millrace.proto.internal.v1.ReadFrozenRequest;
import io.millrace.proto.internal.v1.ReadFrozenResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** MoveService, for servers of the cluster. Handlers do not block. */
public final class MoveApi extends MoveServiceGrpc.MoveServiceImplBase {
    private static final Duration MAX_MEASURING = Duration.ofSeconds(1);

    private final Map<GroupId, ShardSizes> sizes = new ConcurrentHashMap<>();
    private final TimeSource time;
    private final ClusterView view;
    private final MoveSteps steps;
    private final FrozenReads reads;
    private final Executor readers;

    /** @param readers reads frozen shards from disk; may throw OVERLOADED */
    public MoveApi(ClusterView view, MoveSteps steps, FrozenReads reads, TimeSource time, Executor readers) {
        this.time = time;
        this.view = view;
        this.steps = steps;
        this.reads = reads;
        this.readers = readers;
    }

    @Override
    public void step(MoveStepRequest request, StreamObserver<MoveStepResponse> observer) {
        Replies.send(observer, () -> {
            GroupReplica replica = replica(request.getGroup());
            if (!replica.log().leadership().ready()) {
                throw Refusals.notLeader(view, replica.group());
            }
            return request.getMeasure()
                    ? CompletableFuture.supplyAsync(() -> measure(replica), readers)
                    : steps.run(replica, request);
        });
    }

    private MoveStepResponse measure(GroupReplica replica) {
        sizes.keySet().removeIf(group -> view.replica(group).isEmpty());
        MoveStepResponse.Builder response = MoveStepResponse.newBuilder();
        sizes.computeIfAbsent(replica.group(), group -> new ShardSizes(time, MAX_MEASURING))
                .of(List.of(replica))
                .forEach(size -> size.bytes()
                        .ifPresent(bytes -> response.putStoredBytes(size.shard().uid(), bytes)));
        return response.build();
    }

    @Override
    public void readFrozen(ReadFrozenRequest request, StreamObserver<ReadFrozenResponse> observer) {
        Replies.send(
                observer,
                () -> CompletableFuture.completedFuture(replica(request.getGroup()))
                        .thenComposeAsync(replica -> reads.read(replica, request), readers));
    }

    private GroupReplica replica(int group) {
        Optional<GroupReplica> replica = group < 1 ? Optional.empty() : view.replica(new GroupId(group));
        return replica.orElseThrow(() -> new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND, "Node " + view.self() + " has no replica of group " + group + "."));
    }
}

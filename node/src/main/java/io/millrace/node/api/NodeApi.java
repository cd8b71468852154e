package io.millrace.node.api;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.log.Committed;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Replies;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.replica.state.GroupResult;
import io.millrace.node.share.SharePlane;
import io.millrace.proto.internal.v1.DescribeUsageRequest;
import io.millrace.proto.internal.v1.DescribeUsageResponse;
import io.millrace.proto.internal.v1.DigestShardsRequest;
import io.millrace.proto.internal.v1.DigestShardsResponse;
import io.millrace.proto.internal.v1.FetchBlocksRequest;
import io.millrace.proto.internal.v1.FetchBlocksResponse;
import io.millrace.proto.internal.v1.MeasureShardsRequest;
import io.millrace.proto.internal.v1.MeasureShardsResponse;
import io.millrace.proto.internal.v1.NodeServiceGrpc;
import io.millrace.proto.internal.v1.ProposeRequest;
import io.millrace.proto.internal.v1.ProposeResponse;
import io.millrace.proto.storage.v1.GroupCommand;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** NodeService, for servers of the cluster: commands into the logs led here, and a look at this very replica. */
public final class NodeApi extends NodeServiceGrpc.NodeServiceImplBase {

    private final ClusterView view;
    private final ShardReader reader;
    private final Digests digests;
    private final Executor slow;
    private final UsageReport usage;
    private final SharePlane shares;

    /**
     * Makes the service.
     *
     * @param slow runs what reads more than a block
     */
    public NodeApi(
            ClusterView view,
            Environment env,
            ShardReader reader,
            SharePlane shares,
            UsageReport usage,
            Executor slow) {
        this.shares = shares;
        this.reader = reader;
        this.usage = usage;
        this.view = view;
        this.digests = new Digests(env, slow);
        this.slow = slow;
    }

    @Override
    public void propose(ProposeRequest request, StreamObserver<ProposeResponse> observer) {
        Replies.send(observer, () -> {
            GroupReplica replica = replica(request.getGroup());
            GroupCommand command = command(request);
            checkLeads(replica);
            return replica.propose(command)
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(withLeader(replica, failure)))
                    .thenApply(NodeApi::answer);
        });
    }

    @Override
    public void digestShards(DigestShardsRequest request, StreamObserver<DigestShardsResponse> observer) {
        Replies.send(
                observer,
                () -> digests.digest(
                        replica(request.getGroup()), request.getShardUidsList(), request.getMinAppliedIndex()));
    }

    @Override
    public void fetchBlocks(FetchBlocksRequest request, StreamObserver<FetchBlocksResponse> observer) {
        Replies.send(observer, () -> reader.readForPeer(replica(request.getGroup()), request));
    }

    @Override
    public void measureShards(MeasureShardsRequest request, StreamObserver<MeasureShardsResponse> observer) {
        Replies.send(observer, () -> {
            GroupReplica replica = replica(request.getGroup());
            if (!request.getLeaderOnly()) {
                return measures(replica, request);
            }
            checkLeads(replica);
            return replica.log()
                    .leaseBarrier()
                    .exceptionallyCompose(failure -> CompletableFuture.failedFuture(withLeader(replica, failure)))
                    .thenCompose(led -> measures(replica, request));
        });
    }

    @Override
    public void describeUsage(DescribeUsageRequest request, StreamObserver<DescribeUsageResponse> observer) {
        Replies.send(observer, () -> CompletableFuture.supplyAsync(usage::describe, slow));
    }

    private CompletableFuture<MeasureShardsResponse> measures(GroupReplica replica, MeasureShardsRequest request) {
        if (!request.getShareGroup().isEmpty()) {
            return CompletableFuture.completedFuture(request).thenComposeAsync(shares::measure, slow);
        }
        if (request.getOpenTransaction() != 0) {
            return CompletableFuture.completedFuture(
                    reader.positions().withTransaction(replica, request.getOpenTransaction()));
        }
        return request.getEndsOnly()
                ? CompletableFuture.completedFuture(reader.positions().ends(replica, request.getPositionsList()))
                : CompletableFuture.completedFuture(request.getPositionsList())
                        .thenComposeAsync(positions -> reader.positions().measure(replica, positions), slow);
    }

    private GroupReplica replica(int group) {
        Optional<GroupReplica> replica = group < 1 ? Optional.empty() : view.replica(new GroupId(group));
        return replica.orElseThrow(() -> new MillraceException(
                ErrorCode.RESOURCE_NOT_FOUND, "node " + view.self() + " has no replica of group " + group));
    }

    private void checkLeads(GroupReplica replica) {
        if (!replica.log().leadership().ready()) {
            throw Refusals.notLeader(view, replica.group());
        }
    }

    /** Records come through StreamService alone, which checks them. */
    private static GroupCommand command(ProposeRequest request) {
        GroupCommand command;
        try {
            command = GroupCommand.parseFrom(request.getCommand());
        } catch (InvalidProtocolBufferException e) {
            throw new MillraceException(ErrorCode.VALIDATION, "command is not a GroupCommand", e);
        }
        GroupCommand.CommandCase kind = command.getCommandCase();
        if (kind == GroupCommand.CommandCase.APPEND || kind == GroupCommand.CommandCase.COMMAND_NOT_SET) {
            throw new MillraceException(ErrorCode.VALIDATION, "a command of kind " + kind + " cannot be proposed");
        }
        return command;
    }

    private MillraceException withLeader(GroupReplica replica, Throwable failure) {
        MillraceException known = GrpcErrors.fromStatus(failure);
        return known.code() == ErrorCode.NOT_LEADER ? Refusals.notLeader(view, replica.group()) : known;
    }

    private static ProposeResponse answer(Committed<GroupResult> committed) {
        ProposeResponse.Builder response =
                ProposeResponse.newBuilder().setIndex(committed.position().index());
        if (committed.result() instanceof GroupResult.Refused refused) {
            response.setErrorCode(refused.code().name()).setErrorMessage(refused.message());
        }
        return response.build();
    }
}

package io.millrace.controller.stream;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.id.NodeId;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.controller.calls.AdminBackend;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.cluster.ClusterReport;
import io.millrace.controller.hold.RetentionHolds;
import io.millrace.controller.liveness.Liveness.LeaderClaim;
import io.millrace.controller.stream.command.GraceCommands;
import io.millrace.controller.stream.command.HoldCommands;
import io.millrace.controller.undelete.PurgePolicy;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.DeleteStreamResponse;
import io.millrace.proto.api.v1.DescribeStreamSummaryRequest;
import io.millrace.proto.api.v1.ListShardsRequest;
import io.millrace.proto.api.v1.ListShardsResponse;
import io.millrace.proto.api.v1.StreamSummary;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Implements AdminService on a controller. The leading controller responds, and the others forward calls to it. This
 * class only translates requests; the rules are in the command handlers. Handlers run on gRPC's executor, never on an
 * event loop.
 */
public final class AdminApi implements BindableService {

    private final AdminBackend backend;
    private final AdminCalls calls;
    private final StreamDeletions deletions;
    private final TimeSource time;
    private final Supplier<Limits> limits;
    private final ClusterReport status;
    private final RetentionHolds holds;
    private final PurgePolicy purges;

    public AdminApi(
            AdminBackend backend,
            AdminCalls calls,
            Environment env,
            Supplier<Limits> limits,
            ClusterReport status,
            RetentionHolds holds,
            PurgePolicy purges) {
        this.purges = purges;
        this.holds = holds;
        this.backend = backend;
        this.calls = calls;
        this.time = env.time();
        deletions = new StreamDeletions(backend, env.timers());
        this.limits = limits;
        this.status = status;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(AdminServiceGrpc.getServiceDescriptor())
                .write(AdminServiceGrpc.getCreateStreamMethod(), AdminCommands::createStream, AdminAnswers::created)
                .later(
                        AdminServiceGrpc.getDeleteStreamMethod(),
                        request -> deletions
                                .delete(request)
                                .thenApply(deleted -> DeleteStreamResponse.getDefaultInstance()))
                .read(
                        AdminServiceGrpc.getDescribeStreamMethod(),
                        request -> Queries.describe(backend.image(), request, this::leader))
                .read(AdminServiceGrpc.getDescribeStreamSummaryMethod(), this::summary)
                .read(AdminServiceGrpc.getListStreamsMethod(), request -> Queries.listStreams(backend.image(), request))
                .read(AdminServiceGrpc.getListShardsMethod(), this::listShards)
                .write(
                        AdminServiceGrpc.getSplitShardMethod(),
                        request -> AdminCommands.splitShard(request, backend.image()))
                .write(AdminServiceGrpc.getMergeShardsMethod(), AdminCommands::mergeShards)
                .write(
                        AdminServiceGrpc.getUpdateShardCountMethod(),
                        AdminCommands::updateShardCount,
                        AdminAnswers::shardCount)
                .write(AdminServiceGrpc.getUpdateStreamModeMethod(), AdminCommands::updateStreamMode)
                .read(
                        AdminServiceGrpc.getDescribeStreamLoadMethod(),
                        request -> StreamLoads.describe(
                                backend.image(),
                                request,
                                shard -> backend.liveness().load(shard, time.monotonicNanos())))
                .write(AdminServiceGrpc.getUpdateRetentionMethod(), AdminCommands::updateRetention)
                .write(
                        AdminServiceGrpc.getEndRetentionGraceMethod(),
                        request -> GraceCommands.end(request.getStreamName()))
                .write(
                        AdminServiceGrpc.getSetRetentionHoldMethod(),
                        request ->
                                HoldCommands.set(request.getStreamName(), request.getHolder(), request.getReleased()))
                .write(
                        AdminServiceGrpc.getUpdateStreamSettingsMethod(),
                        StreamOptionMessages::command,
                        StreamOptionMessages::changed)
                .write(AdminServiceGrpc.getPutResourcePolicyMethod(), AdminCommands::putPolicy)
                .read(
                        AdminServiceGrpc.getGetResourcePolicyMethod(),
                        request -> Queries.policy(backend.image(), request))
                .write(AdminServiceGrpc.getDeleteResourcePolicyMethod(), AdminCommands::deletePolicy)
                .write(AdminServiceGrpc.getTagStreamMethod(), AdminCommands::tagStream)
                .write(AdminServiceGrpc.getUntagStreamMethod(), AdminCommands::untagStream)
                .read(AdminServiceGrpc.getListTagsMethod(), request -> Queries.listTags(backend.image(), request))
                .write(
                        AdminServiceGrpc.getRegisterConsumerMethod(),
                        AdminCommands::registerConsumer,
                        (request, response) -> AdminAnswers.registered(request.getStreamName(), response))
                .write(AdminServiceGrpc.getDeregisterConsumerMethod(), AdminCommands::deregisterConsumer)
                .read(
                        AdminServiceGrpc.getListConsumersMethod(),
                        request -> Queries.listConsumers(backend.image(), request))
                .read(
                        AdminServiceGrpc.getDescribeConsumerMethod(),
                        request -> Queries.describeConsumer(backend.image(), request))
                .read(
                        AdminServiceGrpc.getDescribeLimitsMethod(),
                        request -> LimitsReport.of(limits.get(), backend.image()))
                .read(AdminServiceGrpc.getClusterStatusMethod(), request -> status.report(backend, time))
                .build();
    }

    private StreamSummary summary(DescribeStreamSummaryRequest request) {
        MetadataImage image = backend.image();
        return holds.describe(
                image,
                Queries.summary(image, request.getStreamName(), time.clusterTime()).toBuilder()
                        .setKeptAfterDeletionMillis(
                                purges.period(image.cluster()).toMillis())
                        .build());
    }

    private ListShardsResponse listShards(ListShardsRequest request) {
        MetadataImage image = backend.image();
        return new ShardListing(
                        image, this::leader, stream -> holds.oldestClosedMillis(image, stream), time.clusterTime())
                .list(request);
    }

    private Optional<NodeId> leader(ShardInfo shard) {
        return backend.liveness().leader(shard.group()).map(LeaderClaim::node);
    }
}

package io.millrace.controller.kafkagroup;

import io.grpc.BindableService;
import io.grpc.ServerServiceDefinition;
import io.millrace.common.auth.Callers;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.feature.FeatureLevels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.GroupConfigs;
import io.millrace.controller.calls.AdminCalls;
import io.millrace.controller.command.Creators;
import io.millrace.controller.coordination.job.GroupBackend;
import io.millrace.controller.group.session.GroupView;
import io.millrace.controller.kafkagroup.command.KafkaGroupHandler;
import io.millrace.controller.kafkagroup.live.ClassicGroup;
import io.millrace.controller.kafkagroup.live.OrderGate;
import io.millrace.controller.kafkagroup.live.ServerAssignedGroup;
import io.millrace.controller.kafkagroup.live.StartSearches;
import io.millrace.controller.kafkagroup.state.GroupError;
import io.millrace.controller.kafkagroup.state.GroupException;
import io.millrace.controller.kafkagroup.state.KafkaGroups;
import io.millrace.proto.api.v1.AwaitAncestorsRequest;
import io.millrace.proto.api.v1.AwaitAncestorsResponse;
import io.millrace.proto.api.v1.Caller;
import io.millrace.proto.api.v1.ClassicHeartbeatRequest;
import io.millrace.proto.api.v1.CommitOffsetsRequest;
import io.millrace.proto.api.v1.ConfigureKafkaGroupRequest;
import io.millrace.proto.api.v1.ConsumerHeartbeatRequest;
import io.millrace.proto.api.v1.ConsumerHeartbeatResponse;
import io.millrace.proto.api.v1.DescribeGroupConfigsResponse;
import io.millrace.proto.api.v1.DescribeKafkaGroupResponse;
import io.millrace.proto.api.v1.FetchOffsetsRequest;
import io.millrace.proto.api.v1.FetchOffsetsResponse;
import io.millrace.proto.api.v1.JoinKafkaGroupRequest;
import io.millrace.proto.api.v1.JoinKafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupError;
import io.millrace.proto.api.v1.KafkaGroupRequest;
import io.millrace.proto.api.v1.KafkaGroupResponse;
import io.millrace.proto.api.v1.KafkaGroupServiceGrpc;
import io.millrace.proto.api.v1.KafkaMemberId;
import io.millrace.proto.api.v1.LeaveKafkaGroupRequest;
import io.millrace.proto.api.v1.ListKafkaGroupsResponse;
import io.millrace.proto.api.v1.ReportOffsetLookupsRequest;
import io.millrace.proto.api.v1.SyncKafkaGroupRequest;
import io.millrace.proto.api.v1.SyncKafkaGroupResponse;
import io.millrace.proto.api.v1.UpdateMatchedTopicsRequest;
import io.millrace.proto.storage.v1.KafkaConfigChange;
import io.millrace.proto.storage.v1.KafkaGroupCommand;
import io.millrace.proto.storage.v1.KafkaMemberState;
import io.millrace.proto.storage.v1.RequestPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** KafkaGroupService on a controller. The leader responds, and the others forward calls to it. Handlers do not block. */
public final class KafkaGroupApi implements BindableService {

    private static final int MAX_AWAITED_SHARDS = 100_000;

    private final GroupBackend backend;
    private final AdminCalls calls;
    private final RandomSource random;
    private final Timers timers;
    private final Duration consumerSession;

    /** @param consumerSession the session timeout of consumer groups that have no config for it */
    public KafkaGroupApi(
            GroupBackend backend, AdminCalls calls, RandomSource random, Timers timers, Duration consumerSession) {
        this.timers = timers;
        this.consumerSession = consumerSession;
        this.backend = backend;
        this.calls = calls;
        this.random = random;
    }

    @Override
    public ServerServiceDefinition bindService() {
        return calls.bind(KafkaGroupServiceGrpc.getServiceDescriptor())
                .later(KafkaGroupServiceGrpc.getJoinKafkaGroupMethod(), this::join)
                .later(
                        KafkaGroupServiceGrpc.getSyncKafkaGroupMethod(),
                        rejecting(
                                this::sync,
                                error -> SyncKafkaGroupResponse.newBuilder()
                                        .setError(error)
                                        .build()))
                .later(KafkaGroupServiceGrpc.getClassicHeartbeatMethod(), rejecting(this::heartbeat))
                .later(KafkaGroupServiceGrpc.getLeaveKafkaGroupMethod(), rejecting(this::leave))
                .later(
                        KafkaGroupServiceGrpc.getConsumerHeartbeatMethod(),
                        rejecting(this::reconcile, KafkaGroupApi::failedHeartbeat))
                .later(
                        KafkaGroupServiceGrpc.getShareHeartbeatMethod(),
                        rejecting(this::share, KafkaGroupApi::failedHeartbeat))
                .later(KafkaGroupServiceGrpc.getConfigureKafkaGroupMethod(), rejecting(this::configure))
                .read(KafkaGroupServiceGrpc.getDescribeGroupConfigsMethod(), this::describeGroupConfigs)
                .later(KafkaGroupServiceGrpc.getUpdateMatchedTopicsMethod(), rejecting(this::match))
                .later(KafkaGroupServiceGrpc.getCommitOffsetsMethod(), rejecting(this::commit))
                .later(
                        KafkaGroupServiceGrpc.getDeleteOffsetsMethod(),
                        rejecting(request -> write(KafkaGroupRequests.deletion(request, backend.image()))))
                .later(KafkaGroupServiceGrpc.getDeleteKafkaGroupMethod(), this::deleteKafkaGroup)
                .local(KafkaGroupServiceGrpc.getFetchOffsetsMethod(), (request, caller) -> {
                    // The caller is unknown on the thread that continues after the read barrier.
                    KafkaGroupStarts starts = new KafkaGroupStarts(backend);
                    calls.readLater(
                            KafkaGroupServiceGrpc.getFetchOffsetsMethod(),
                            request,
                            caller,
                            it -> fetchOffsets(it, starts));
                })
                .later(KafkaGroupServiceGrpc.getReportOffsetLookupsMethod(), this::reportLookups)
                .local(KafkaGroupServiceGrpc.getAwaitAncestorsMethod(), (request, response) -> {
                    Caller caller = Callers.current();
                    calls.readLater(
                            KafkaGroupServiceGrpc.getAwaitAncestorsMethod(),
                            request,
                            response,
                            it -> awaitAncestors(it, caller));
                })
                .readLater(KafkaGroupServiceGrpc.getDescribeKafkaGroupMethod(), this::describeKafkaGroup)
                .readLater(KafkaGroupServiceGrpc.getListKafkaGroupsMethod(), request -> backend.ask(this::list))
                .build();
    }

    private CompletableFuture<JoinKafkaGroupResponse> join(JoinKafkaGroupRequest request) {
        KafkaMemberId member = request.getMember();
        String newId = KafkaGroupRequests.printable(
                        member.getInstanceId().isEmpty() ? request.getClientId() : member.getInstanceId())
                + "-" + uniqueId();
        JoinKafkaGroupResponse.Builder unfinished = JoinKafkaGroupResponse.newBuilder()
                .setMemberId(member.getMemberId().isEmpty() ? newId : member.getMemberId());
        return answer(
                () -> {
                    String group = groupName(request.getGroupName());
                    ClassicGroup.Join join = KafkaGroupRequests.join(request);
                    String creator = creator();
                    return backend.askKafka(coordinator -> coordinator.join(group, join, newId, creator))
                            .thenApply(joined -> joined.map(KafkaGroupResponses::joined)
                                    .orElseGet(() -> unfinished.setWaiting(true).build()));
                },
                error -> {
                    if (!error.getCode().equals(GroupError.MEMBER_ID_REQUIRED.name())) {
                        unfinished.setMemberId(member.getMemberId());
                    }
                    return unfinished.setError(error).build();
                });
    }

    private String uniqueId() {
        return new UUID(random.nextLong(), random.nextLong()).toString();
    }

    private CompletableFuture<SyncKafkaGroupResponse> sync(SyncKafkaGroupRequest request) {
        String group = groupName(request.getGroupName());
        String user = Callers.current().getPrincipal();
        return backend.askKafka(coordinator -> {
                    var synced = coordinator.sync(group, KafkaGroupRequests.sync(request));
                    coordinator.order().heard(group, request.getMember().getMemberId(), user);
                    return synced;
                })
                .thenApply(synced -> synced.map(KafkaGroupResponses::synced)
                        .orElseGet(() -> SyncKafkaGroupResponse.newBuilder()
                                .setWaiting(true)
                                .build()));
    }

    private CompletableFuture<KafkaGroupResponse> heartbeat(ClassicHeartbeatRequest request) {
        String group = groupName(request.getGroupName());
        KafkaMemberId member = request.getMember();
        String user = Callers.current().getPrincipal();
        return backend.ask(() -> {
            backend.kafka().order().heard(group, member.getMemberId(), user);
            backend.kafka().heartbeat(group, member.getMemberId(), member.getInstanceId(), request.getGeneration());
            return backend.kafka().rebalanceForNewPartitions(group, member.getMemberId())
                    ? KafkaGroupResponse.newBuilder()
                            .setError(KafkaGroupResponses.error(GroupException.rebalancing()))
                            .setNewPartitions(true)
                            .build()
                    : KafkaGroupResponse.getDefaultInstance();
        });
    }

    private CompletableFuture<KafkaGroupResponse> leave(LeaveKafkaGroupRequest request) {
        String group = groupName(request.getGroupName());
        List<KafkaMemberState> members = KafkaGroupRequests.leaving(request);
        return backend.askKafka(coordinator -> coordinator.leave(group, members))
                .thenApply(KafkaGroupResponses::results);
    }

    private CompletableFuture<ConsumerHeartbeatResponse> reconcile(ConsumerHeartbeatRequest request) {
        String group = groupName(request.getGroupName());
        ServerAssignedGroup.Heartbeat heartbeat = KafkaGroupRequests.heartbeat(request, this::uniqueId);
        String creator = creator();
        String user = Callers.current().getPrincipal();
        return backend.askKafka(coordinator -> coordinator
                        .heartbeat(group, heartbeat, creator)
                        .thenApply(reply -> {
                            coordinator.order().heard(group, reply.memberId(), user);
                            return reply;
                        }))
                .thenApply(reply -> KafkaGroupResponses.reply(reply, backend.image()));
    }

    private CompletableFuture<ConsumerHeartbeatResponse> share(ConsumerHeartbeatRequest request) {
        String group = groupName(request.getGroupName());
        ServerAssignedGroup.Heartbeat heartbeat = KafkaGroupRequests.heartbeat(request, this::uniqueId);
        String creator = creator();
        return backend.askKafka(coordinator -> coordinator.shareHeartbeat(group, heartbeat, creator))
                .thenApply(reply -> KafkaGroupResponses.reply(reply, backend.image()));
    }

    private CompletableFuture<KafkaGroupResponse> configure(ConfigureKafkaGroupRequest request) {
        KafkaGroupCommand command = KafkaGroupRequests.configuration(
                request, groups().configsOf(request.getGroupName()), Callers.current());
        KafkaConfigChange change = command.getConfigure();
        if (Integer.toString(GroupConfigs.UNLIMITED)
                .equals(change.getSetMap().get(GroupConfigs.DELIVERY_COUNT_LIMIT))) {
            backend.image().cluster().require(FeatureLevels.UNLIMITED_DELIVERIES, "a delivery limit above 25");
        }
        GroupConfigs next = KafkaGroupHandler.configured(groups(), command.getGroup(), change);
        // This check depends on a setting, so the state machine cannot make it.
        if (Stream.concat(change.getSetMap().keySet().stream(), change.getResetList().stream())
                .anyMatch(GroupConfigs::isOfConsumers)) {
            try {
                next.checkConsumerTimes(consumerSession);
            } catch (MillraceException invalid) {
                throw GroupError.INVALID_CONFIG.because(String.valueOf(invalid.getMessage()));
            }
        }
        if (request.getValidateOnly()) {
            return CompletableFuture.completedFuture(KafkaGroupResponse.getDefaultInstance());
        }
        boolean isolates = groups().shareGroup(command.getGroup()).isPresent()
                && next.readsUncommitted()
                        != groups().configsOf(command.getGroup()).readsUncommitted();
        return isolates ? write(command).thenCompose(this::whenInEffect) : write(command);
    }

    /** Delays a response until the nodes have the new configs, so that no aborted record is delivered after it. */
    private CompletableFuture<KafkaGroupResponse> whenInEffect(KafkaGroupResponse response) {
        CompletableFuture<KafkaGroupResponse> later = new CompletableFuture<>();
        var unused = timers.after(GroupConfigs.MAX_AGE, () -> later.complete(response));
        return later;
    }

    private DescribeGroupConfigsResponse describeGroupConfigs(KafkaGroupRequest request) {
        GroupConfigs configs = groups().configsOf(request.getGroupName());
        return DescribeGroupConfigsResponse.newBuilder()
                .putAllConfigs(configs.values())
                .putAllDefaults(configs.defaults())
                .putDefaults(GroupConfigs.CONSUMER_SESSION_TIMEOUT, Long.toString(consumerSession.toMillis()))
                .build();
    }

    private CompletableFuture<KafkaGroupResponse> match(UpdateMatchedTopicsRequest request) {
        String group = groupName(request.getGroupName());
        List<String> topics = KafkaGroupRequests.topicNames(request.getMatchedTopicsList());
        return backend.askKafka(coordinator -> coordinator
                .match(group, request.getMemberId(), request.getRegex(), topics)
                .thenApply(stored -> KafkaGroupResponse.getDefaultInstance()));
    }

    private CompletableFuture<KafkaGroupResponse> commit(CommitOffsetsRequest request) {
        KafkaGroupStarts starts = new KafkaGroupStarts(backend);
        return write(
                KafkaGroupRequests.commit(withKind(request), backend.image()),
                RequestPosition.newBuilder()
                        .setConnectionMicros(request.getConnectionMicros())
                        .setSequence(request.getSequence())
                        .build(),
                command -> command.setCommit(
                        starts.addTo(command.getGroup(), command.getCommit(), Optional.of(request.getClientId()))));
    }

    private CommitOffsetsRequest withKind(CommitOffsetsRequest request) {
        return !request.hasShare()
                        && groups().shareGroup(request.getGroupName()).isPresent()
                ? request.toBuilder().setShare(true).build()
                : request;
    }

    private CompletableFuture<KafkaGroupResponse> deleteKafkaGroup(KafkaGroupRequest request) {
        return answer(
                () -> write(KafkaGroupCommand.newBuilder()
                        .setGroup(groupName(request.getGroupName()))
                        .setDeleteGroup(true)
                        .build()),
                KafkaGroupResponses::rejected);
    }

    private CompletableFuture<KafkaGroupResponse> write(KafkaGroupCommand command) {
        return write(command, RequestPosition.getDefaultInstance(), UnaryOperator.identity());
    }

    /** @param complete runs on the thread of the coordinator */
    private CompletableFuture<KafkaGroupResponse> write(
            KafkaGroupCommand command, RequestPosition position, UnaryOperator<KafkaGroupCommand.Builder> complete) {
        String creator = creator();
        return backend.askKafka(coordinator -> coordinator.write(
                        complete.apply(command.toBuilder())
                                .setCreator(groups().group(command.getGroup()).isPresent() ? "" : creator)
                                .build(),
                        position))
                .thenApply(KafkaGroupResponses::results);
    }

    /** Must be called on the thread of the call's handler. */
    private String creator() {
        return Creators.ofGroups(Callers.current(), backend.image());
    }

    private CompletableFuture<FetchOffsetsResponse> fetchOffsets(FetchOffsetsRequest request, KafkaGroupStarts starts) {
        return answer(
                () -> request.getShare()
                        ? startOffsets(request)
                        : backend.askKafka(coordinator -> starts.fetch(request)),
                error -> FetchOffsetsResponse.newBuilder().setError(error).build());
    }

    private CompletableFuture<KafkaGroupResponse> reportLookups(ReportOffsetLookupsRequest request) {
        KafkaGroupStarts starts = new KafkaGroupStarts(backend);
        return backend.ask(() -> {
            starts.report(request);
            return KafkaGroupResponse.getDefaultInstance();
        });
    }

    private CompletableFuture<AwaitAncestorsResponse> awaitAncestors(AwaitAncestorsRequest request, Caller caller) {
        if (request.getShardsCount() > MAX_AWAITED_SHARDS) {
            throw new MillraceException(
                    ErrorCode.INVALID_ARGUMENT,
                    "The request names " + request.getShardsCount() + " shards. Name at most " + MAX_AWAITED_SHARDS
                            + ".");
        }
        StartSearches.Client client = new StartSearches.Client(
                caller.getPrincipal(), caller.getSourceIp(), KafkaGroupRequests.printable(request.getClientId()));
        List<OrderGate.Fetch> shards = request.getShardsList().stream()
                .map(shard -> new OrderGate.Fetch(shard.getTopicName(), shard.getShardNumber(), shard.getOffset()))
                .toList();
        return backend.askKafka(coordinator -> coordinator.awaitAncestors(client, shards, backend.meter()))
                .thenApply(answer -> AwaitAncestorsResponse.newBuilder()
                        .addAllReadable(answer.readable())
                        .setMember(answer.isMember())
                        .build());
    }

    private CompletableFuture<FetchOffsetsResponse> startOffsets(FetchOffsetsRequest request) {
        return backend.askKafka(coordinator -> {
            CompletableFuture<FetchOffsetsResponse> response = new CompletableFuture<>();
            backend.reports()
                    .describe(request.getGroupName())
                    .filter(GroupView::isShare)
                    .ifPresentOrElse(
                            view -> backend.lags()
                                    .measure(
                                            view,
                                            lag -> response.complete(KafkaGroupResponses.startOffsets(lag, request))),
                            () -> response.complete(FetchOffsetsResponse.getDefaultInstance()));
            return response;
        });
    }

    private CompletableFuture<DescribeKafkaGroupResponse> describeKafkaGroup(KafkaGroupRequest request) {
        return answer(
                () -> backend.ask(() -> KafkaGroupResponses.description(
                        groups().group(request.getGroupName())
                                .orElseThrow(() -> GroupException.notFound(request.getGroupName())),
                        backend.image())),
                error -> DescribeKafkaGroupResponse.newBuilder().setError(error).build());
    }

    private ListKafkaGroupsResponse list() {
        return ListKafkaGroupsResponse.newBuilder()
                .addAllConfiguredNames(groups().configs().keySet())
                .addAllGroups(groups().byName().values().stream()
                        .map(KafkaGroupResponses::summary)
                        .toList())
                .build();
    }

    private KafkaGroups groups() {
        return backend.state().kafkaGroups();
    }

    private static String groupName(String name) {
        return KafkaGroupRequests.groupName(name);
    }

    private static ConsumerHeartbeatResponse failedHeartbeat(KafkaGroupError error) {
        return ConsumerHeartbeatResponse.newBuilder().setError(error).build();
    }

    private static <Q> Function<Q, CompletableFuture<KafkaGroupResponse>> rejecting(
            Function<Q, CompletableFuture<KafkaGroupResponse>> handler) {
        return rejecting(handler, KafkaGroupResponses::rejected);
    }

    private static <Q, A> Function<Q, CompletableFuture<A>> rejecting(
            Function<Q, CompletableFuture<A>> handler, Function<KafkaGroupError, A> rejected) {
        return request -> answer(() -> handler.apply(request), rejected);
    }

    /** Runs a request, and turns a rejection by the protocol into a response. */
    private static <A> CompletableFuture<A> answer(
            Supplier<CompletableFuture<A>> request, Function<KafkaGroupError, A> rejected) {
        return attempt(request)
                .exceptionallyCompose(failure -> GrpcErrors.unwrap(failure) instanceof GroupException rejection
                        ? CompletableFuture.completedFuture(rejected.apply(KafkaGroupResponses.error(rejection)))
                        : CompletableFuture.failedFuture(failure));
    }

    /** Runs a request of GroupService on a Kafka group, and turns a rejection into one of Millrace's errors. */
    public static <A> CompletableFuture<A> withMillraceErrors(Supplier<CompletableFuture<A>> request) {
        return attempt(request)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        GrpcErrors.unwrap(failure) instanceof GroupException rejection
                                ? new MillraceException(
                                        rejection.error() == GroupError.GROUP_ID_NOT_FOUND
                                                ? ErrorCode.RESOURCE_NOT_FOUND
                                                : ErrorCode.RESOURCE_IN_USE,
                                        String.valueOf(rejection.getMessage()))
                                : failure));
    }

    public static <A> CompletableFuture<A> attempt(Supplier<CompletableFuture<A>> request) {
        try {
            return request.get();
        } catch (GroupException rejection) {
            return CompletableFuture.failedFuture(rejection);
        }
    }
}

package io.millrace.controller.cluster;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.clock.codec.ClockMessages;
import io.millrace.common.encryption.MissingKeys;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.id.GroupId;
import io.millrace.common.id.NodeId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.NodeInfo;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.controller.cluster.command.BackupCommands;
import io.millrace.controller.command.MetadataCommands;
import io.millrace.controller.erasure.command.ErasureCommands;
import io.millrace.controller.hold.RetentionHolds;
import io.millrace.controller.liveness.HeardDisks;
import io.millrace.controller.liveness.HeardHealth;
import io.millrace.controller.liveness.Liveness;
import io.millrace.controller.liveness.NodeClaims;
import io.millrace.controller.liveness.NodeReport;
import io.millrace.controller.liveness.NodeReport.Intent;
import io.millrace.controller.liveness.NodeReport.Replica;
import io.millrace.controller.liveness.NodeReport.Role;
import io.millrace.controller.placement.KeyCoverage;
import io.millrace.controller.placement.LeaderBalancer.Transfer;
import io.millrace.controller.publish.ImageChange;
import io.millrace.controller.publish.ImageFollower;
import io.millrace.controller.publish.ImagePublisher;
import io.millrace.controller.status.Finding;
import io.millrace.controller.stream.command.ShardRemovalHandlers;
import io.millrace.controller.tier.TierViews;
import io.millrace.controller.topic.command.TopicCommands;
import io.millrace.controller.transaction.NodeTransactionCalls;
import io.millrace.proto.internal.v1.AnnounceBackupResponse;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.DiskFill;
import io.millrace.proto.internal.v1.ExchangeHoldsRequest;
import io.millrace.proto.internal.v1.ExchangeHoldsResponse;
import io.millrace.proto.internal.v1.FollowImageRequest;
import io.millrace.proto.internal.v1.GroupLeader;
import io.millrace.proto.internal.v1.HeartbeatRequest;
import io.millrace.proto.internal.v1.HeartbeatResponse;
import io.millrace.proto.internal.v1.ImageUpdate;
import io.millrace.proto.internal.v1.JoinTransactionRequest;
import io.millrace.proto.internal.v1.JoinTransactionResponse;
import io.millrace.proto.internal.v1.LeaderTransfer;
import io.millrace.proto.internal.v1.MetadataVersionRequest;
import io.millrace.proto.internal.v1.MetadataVersionResponse;
import io.millrace.proto.internal.v1.RegisterNodeRequest;
import io.millrace.proto.internal.v1.RegisterNodeResponse;
import io.millrace.proto.internal.v1.ReportShardsRequest;
import io.millrace.proto.internal.v1.ReportShardsResponse;
import io.millrace.proto.internal.v1.ReportTransactionsRequest;
import io.millrace.proto.internal.v1.ReportTransactionsResponse;
import io.millrace.proto.storage.v1.BackupAnnouncement;
import io.millrace.proto.storage.v1.ErasureCommand;
import io.millrace.proto.storage.v1.MetadataEntry;
import io.millrace.proto.storage.v1.OrphanShardReport;
import io.millrace.proto.storage.v1.PlacementClaim;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** ControllerService: what nodes say to the controllers. All but FollowImage is for the leader. On gRPC's executor. */
public final class ControllerApi extends ControllerServiceGrpc.ControllerServiceImplBase {

    /** Disks that are emptier are nobody's business. */
    private static final double WORTH_TELLING = 0.5;

    private final ControllerBackend backend;
    private final NodeTransactionCalls transactions;
    private final RetentionHolds holds;
    private final Set<NodeId> controllers;
    private final TimeSource time;
    private final PlacementCalls placements;
    private final ImageUpdates updates = new ImageUpdates();
    private final NodeClaims claims = new NodeClaims();

    public ControllerApi(
            ControllerBackend backend,
            NodeTransactionCalls transactions,
            RetentionHolds holds,
            Set<NodeId> controllers,
            TimeSource time) {
        this.holds = holds;
        this.controllers = controllers;
        this.transactions = transactions;
        this.backend = backend;
        this.time = time;
        placements = new PlacementCalls(backend, time);
    }

    @Override
    public void registerNode(RegisterNodeRequest request, StreamObserver<RegisterNodeResponse> caller) {
        if (refusesAsFollower(caller)) {
            return;
        }
        ClusterInfo cluster = backend.image().cluster();
        String clusterId = cluster.clusterId();
        if (clusterId.isEmpty() || cluster.restore().isPending()) {
            fail(caller, ErrorCode.UNAVAILABLE, "the cluster is being created; try again");
        } else if (isOtherCluster(cluster, request.getClusterId())) {
            fail(
                    caller,
                    ErrorCode.INVALID_ARGUMENT,
                    "the data directory of node " + request.getNodeId() + " belongs to cluster "
                            + request.getClusterId() + ", but these controllers belong to " + clusterId
                            + ". The directory may hold the last copy of its cluster's records, so keep it. Correct"
                            + " cluster.controllers, or follow docs/operate/recovery.md#a-server-belongs-to-another-cluster");
        } else if (request.getClusterId().isEmpty() && isRestoredWithoutData(request.getNodeId())) {
            fail(
                    caller,
                    ErrorCode.INVALID_ARGUMENT,
                    "node " + request.getNodeId() + " must hold replicas of a restored backup, but its data directory"
                            + " is new; fill it with 'millrace cluster restore' first");
        } else if (isTooOld(request.getFeatureLevel())) {
            fail(
                    caller,
                    ErrorCode.INVALID_ARGUMENT,
                    "node " + request.getNodeId() + " runs version " + request.getVersion()
                            + ", which supports feature level "
                            + request.getFeatureLevel()
                            + "; the cluster was finalized at level "
                            + backend.image().cluster().featureLevel() + ", so upgrade this server");
        } else {
            RegisterNodeResponse done =
                    RegisterNodeResponse.newBuilder().setClusterId(clusterId).build();
            propose(caller, done, request);
        }
    }

    private boolean isTooOld(int supportedLevel) {
        return supportedLevel < backend.image().cluster().featureLevel();
    }

    private static boolean isOtherCluster(ClusterInfo cluster, String id) {
        return !id.isEmpty()
                && !id.equals(cluster.clusterId())
                && !id.equals(cluster.restore().provisionalId());
    }

    /**
     * Only a restore makes groups whose nodes are not known yet. Their replicas may vote for each other, so none of them may
     * begin empty; a node that is known may lose its disk as ever.
     */
    private boolean isRestoredWithoutData(String node) {
        MetadataImage image = backend.image();
        return image.nodes().keySet().stream().noneMatch(known -> known.value().equals(node))
                && image.groups().values().stream()
                        .flatMap(group -> group.replicas().stream())
                        .anyMatch(replica -> replica.value().equals(node));
    }

    private void propose(
            StreamObserver<RegisterNodeResponse> caller, RegisterNodeResponse done, RegisterNodeRequest request) {
        NodeInfo node;
        try {
            node = new NodeInfo(
                    new NodeId(request.getNodeId()),
                    request.getZone(),
                    request.getEndpoint(),
                    request.getRaftEndpoint(),
                    request.getIncarnation(),
                    request.getVersion());
        } catch (IllegalArgumentException badId) {
            caller.onError(GrpcErrors.toStatus(
                    new MillraceException(ErrorCode.VALIDATION, String.valueOf(badId.getMessage()), badId)));
            return;
        }
        if (refusesAsTaken(caller, node)) {
            return;
        }
        // Heard before it is known, so that groups can be made for it at once.
        backend.heard(NodeReport.ofNew(node.id(), node.incarnation(), request.getFeatureLevel(), request.getCores()));
        answerWhen(caller, done, List.of(MetadataCommands.registerNode(node)));
    }

    private boolean refusesAsTaken(StreamObserver<?> caller, NodeInfo node) {
        NodeInfo holder = backend.image().node(node.id()).orElse(node);
        NodeClaims.Decision decision = claims.decide(holder, node, backend.liveness(), time.monotonicNanos());
        if (decision == NodeClaims.Decision.WAIT) {
            fail(
                    caller,
                    ErrorCode.UNAVAILABLE,
                    "node " + node.id() + " may still run at " + holder.endpoint() + "; try again");
        } else if (decision == NodeClaims.Decision.REJECT) {
            fail(
                    caller,
                    ErrorCode.INVALID_ARGUMENT,
                    "node.id '" + node.id() + "' is in use by the running server at " + holder.endpoint()
                            + ". Keep both data directories, and follow docs/operate/recovery.md#two-servers-have-one-id");
        }
        return decision != NodeClaims.Decision.ACCEPT;
    }

    @Override
    public void heartbeat(HeartbeatRequest request, StreamObserver<HeartbeatResponse> caller) {
        if (refusesAsFollower(caller)) {
            return;
        }
        NodeId node;
        try {
            node = new NodeId(request.getNodeId());
        } catch (IllegalArgumentException badId) {
            fail(caller, ErrorCode.VALIDATION, String.valueOf(badId.getMessage()));
            return;
        }
        NodeInfo known = backend.image().nodes().get(node);
        // A node that was running when the cluster was raised above its level stops when its registration is rejected.
        if (known == null || known.incarnation() != request.getIncarnation() || isTooOld(request.getFeatureLevel())) {
            answer(caller, HeartbeatResponse.newBuilder().setRegisterAgain(true).build());
            return;
        }
        backend.heard(report(node, request));
        if (request.hasLoad()) {
            backend.loaded(node, LoadReports.read(request.getLoad()));
        }
        recordBroker(known, request.getKafkaAddressesMap());
        answer(caller, news(node));
    }

    /** If the command fails, the next heartbeat repeats it. */
    private void recordBroker(NodeInfo node, Map<String, String> addresses) {
        if (!node.broker().addresses().equals(addresses)) {
            CompletableFuture<?> unused = backend.propose(TopicCommands.setBroker(node.id(), addresses));
        }
    }

    private static NodeReport report(NodeId node, HeartbeatRequest request) {
        List<Replica> replicas = request.getReplicasList().stream()
                .map(replica -> new Replica(
                        new GroupId(replica.getGroup()),
                        replica.getLeader() ? Role.LEADER : Role.FOLLOWER,
                        replica.getTerm(),
                        replica.getAppliedIndex(),
                        replica.getCommitIndex(),
                        replica.getProblem(),
                        replica.getLostRecordsMap(),
                        replica.getFailingDisk()))
                .toList();
        return new NodeReport(
                node,
                request.getIncarnation(),
                replicas,
                request.getDiskUsedBytes(),
                request.getDiskFreeBytes(),
                request.getMetadataVersion(),
                request.getDiskFill(),
                request.getFeatureLevel(),
                request.getStopping() ? Intent.STOPS : Intent.GOES_ON,
                request.hasClock() ? Optional.of(ClockMessages.read(request.getClock())) : Optional.empty(),
                request.getRolesList(),
                new MissingKeys(
                        Set.copyOf(request.getMissingKeys().getStreamUidsList()),
                        request.getMissingKeys().getUnwrapping(),
                        request.getMissingKeys().getReason(),
                        Set.copyOf(request.getMissingKeys().getPassphrasesList())),
                request.getCores(),
                request.getCleanerStallsMap(),
                Set.copyOf(request.getDrainedGrowthsList()),
                request.getJobStallsList(),
                request.hasTier() ? Optional.of(TierViews.read(request.getTier())) : Optional.empty(),
                findings(request));
    }

    private static List<Finding> findings(HeartbeatRequest request) {
        List<Finding> findings = new ArrayList<>();
        findings.addAll(
                Finding.Kind.CERTIFICATE_EXPIRY.ofAll(request.getCertificates().getProblemsList()));
        findings.addAll(Finding.Kind.CERTIFICATE.ofAll(request.getCertificates().getWarningsList()));
        if (!request.getHeapWarning().isEmpty()) {
            findings.add(Finding.Kind.HEAP.of(request.getHeapWarning()));
        }
        findings.addAll(Finding.Kind.PRESSURE.ofAll(request.getPressuresList()));
        return findings;
    }

    private HeartbeatResponse news(NodeId node) {
        HeartbeatResponse.Builder news =
                HeartbeatResponse.newBuilder().setClock(ClockMessages.write(backend.lookAtClocks()));
        backend.liveness()
                .leaders()
                .forEach((group, claim) -> news.addLeaders(GroupLeader.newBuilder()
                        .setGroup(group.value())
                        .setNodeId(claim.node().value())
                        .setTerm(claim.term())));
        news.addAllStreamsWithoutKeysAnywhere(backend.liveness()
                .streamsWithoutKeysAnywhere(node, backend.image().nodes().keySet(), time.monotonicNanos()));
        Stream.concat(urgentTransfers(node), backend.transfers().stream())
                .filter(transfer -> transfer.from().equals(node))
                .forEach(transfer -> news.addTransfers(LeaderTransfer.newBuilder()
                        .setGroup(transfer.group().value())
                        .setToNode(transfer.to().value())));
        HeardDisks disks = new HeardDisks(backend.image(), controllers, backend.liveness(), time.monotonicNanos());
        for (NodeId id : backend.image().nodes().keySet()) {
            if (disks.fill(id) > WORTH_TELLING) {
                news.addDisks(DiskFill.newBuilder()
                        .setNodeId(id.value())
                        .setFill(disks.fill(id))
                        .setExcess(disks.excess(id)));
            }
        }
        return news.build();
    }

    /** Unlike transfers for balance, these begin without delay, because the leader lacks keys or cannot read its disk. */
    private Stream<Transfer> urgentTransfers(NodeId node) {
        Liveness heard = backend.liveness();
        MetadataImage image = backend.image();
        KeyCoverage keys = new KeyCoverage(image, HeardHealth.of(heard, time.monotonicNanos()));
        return image.groups().values().stream()
                .filter(group -> heard.leader(group.id())
                        .filter(claim -> claim.node().equals(node))
                        .isPresent())
                .flatMap(group -> (heard.replica(node, group.id())
                                        .filter(Replica::failingDisk)
                                        .isPresent()
                                ? keys.transferToHealthy(group, node)
                                : keys.transfer(group, node))
                        .stream());
    }

    @Override
    public void reportShards(ReportShardsRequest request, StreamObserver<ReportShardsResponse> caller) {
        if (refusesAsFollower(caller)) {
            return;
        }
        List<MetadataEntry> commands = new ArrayList<>();
        List<Long> forgettable = forgettable(backend.image(), new HashSet<>(request.getDrainedShardUidsList()));
        if (!forgettable.isEmpty()) {
            commands.add(MetadataCommands.forgetShards(forgettable));
        }
        List<OrphanShardReport> orphans = ShardRemovalHandlers.orphans(backend.image(), orphans(request));
        if (!orphans.isEmpty()) {
            commands.add(MetadataCommands.dropOrphans(orphans));
        }
        answerWhen(caller, ReportShardsResponse.getDefaultInstance(), commands);
    }

    private static List<OrphanShardReport> orphans(ReportShardsRequest request) {
        return request.getOrphansList().stream()
                .map(orphan -> OrphanShardReport.newBuilder()
                        .setShardUid(orphan.getShardUid())
                        .setStreamUid(orphan.getStreamUid())
                        .setGroup(orphan.getGroup())
                        .build())
                .toList();
    }

    @Override
    public void metadataVersion(MetadataVersionRequest request, StreamObserver<MetadataVersionResponse> caller) {
        if (refusesAsFollower(caller)) {
            return;
        }
        CompletableFuture<?> unused = backend.upToDate().whenComplete((current, failure) -> {
            if (failure == null) {
                answer(
                        caller,
                        MetadataVersionResponse.newBuilder()
                                .setVersion(backend.image().version())
                                .build());
            } else {
                caller.onError(GrpcErrors.toStatus(failure));
            }
        });
    }

    @Override
    public void exchangeHolds(ExchangeHoldsRequest request, StreamObserver<ExchangeHoldsResponse> caller) {
        if (!refusesAsFollower(caller)) {
            CompletableFuture<Void> current =
                    request.getStreamUidsCount() == 0 ? CompletableFuture.completedFuture(null) : backend.upToDate();
            answerWhen(caller, current.thenApply(done -> holds.exchange(backend.image(), request)));
        }
    }

    /** Looked up before the log, because a node repeats its report until the shards' retention is over. */
    private List<Long> forgettable(MetadataImage image, Set<Long> reported) {
        long now = time.clusterTime().expiryMillis();
        List<Long> uids = new ArrayList<>();
        for (StreamInfo stream : image.streams().values()) {
            for (ShardInfo shard : stream.allShards()) {
                if (reported.contains(shard.uid()) && ShardRemovalHandlers.mayForget(stream, shard, now)) {
                    uids.add(shard.uid());
                }
            }
        }
        return uids;
    }

    @Override
    public void followImage(FollowImageRequest request, StreamObserver<ImageUpdate> caller) {
        ServerCallStreamObserver<ImageUpdate> call = (ServerCallStreamObserver<ImageUpdate>) caller;
        GrpcFollower follower = new GrpcFollower(call, updates);
        ImagePublisher.Subscription subscription = backend.follow(follower, request.getFromVersion());
        call.setOnReadyHandler(subscription::ready);
        call.setOnCancelHandler(subscription::close);
        // The transport may have become ready before the handler was set.
        subscription.ready();
    }

    private record GrpcFollower(ServerCallStreamObserver<ImageUpdate> call, ImageUpdates updates)
            implements ImageFollower {

        @Override
        public boolean isReady() {
            return call.isReady() && !call.isCancelled();
        }

        @Override
        public void send(ImageChange change) {
            call.onNext(updates.of(change));
        }
    }

    @Override
    public void joinTransaction(JoinTransactionRequest request, StreamObserver<JoinTransactionResponse> caller) {
        if (!refusesAsFollower(caller)) {
            answerWhen(caller, transactions.join(request));
        }
    }

    @Override
    public void reportTransactions(
            ReportTransactionsRequest request, StreamObserver<ReportTransactionsResponse> caller) {
        if (!refusesAsFollower(caller)) {
            answerWhen(caller, transactions.report(request));
        }
    }

    @Override
    public void announceBackup(BackupAnnouncement request, StreamObserver<AnnounceBackupResponse> caller) {
        if (refusesAsFollower(caller)) {
            return;
        }
        CompletableFuture<?> noted = backend.image().cluster().isLoaded()
                ? backend.propose(BackupCommands.announce(request))
                : backend.upToDate();
        answerWhen(
                caller,
                noted.thenApply(done -> AnnounceBackupResponse.newBuilder()
                        .setListed(BackupCommands.isNoted(backend.image().cluster(), request))
                        .build()));
    }

    @Override
    public void claimPlacement(PlacementClaim request, StreamObserver<MetadataVersionResponse> caller) {
        if (!refusesAsFollower(caller)) {
            answerWhen(caller, placements.claim(request));
        }
    }

    @Override
    public void changeErasures(ErasureCommand request, StreamObserver<MetadataVersionResponse> caller) {
        if (!refusesAsFollower(caller)) {
            answerWhen(
                    caller,
                    backend.propose(ErasureCommands.entry(request.toBuilder()))
                            .thenApply(done -> MetadataVersionResponse.newBuilder()
                                    .setVersion(backend.image().version())
                                    .build()));
        }
    }

    private boolean refusesAsFollower(StreamObserver<?> caller) {
        if (backend.leads()) {
            return false;
        }
        caller.onError(GrpcErrors.toStatus(backend.notLeader()));
        return true;
    }

    private <A> void answerWhen(StreamObserver<A> caller, A done, List<MetadataEntry> commands) {
        CompletableFuture<?>[] all = commands.stream().map(backend::propose).toArray(CompletableFuture<?>[]::new);
        answerWhen(caller, CompletableFuture.allOf(all).thenApply(decided -> done));
    }

    private static <A> void answerWhen(StreamObserver<A> caller, CompletableFuture<A> response) {
        CompletableFuture<?> unused = response.whenComplete((done, failure) -> {
            if (failure == null) {
                answer(caller, done);
            } else {
                caller.onError(GrpcErrors.toStatus(failure));
            }
        });
    }

    private static <A> void answer(StreamObserver<A> caller, A answer) {
        caller.onNext(answer);
        caller.onCompleted();
    }

    private static void fail(StreamObserver<?> caller, ErrorCode code, String message) {
        caller.onError(GrpcErrors.toStatus(new MillraceException(code, message)));
    }
}

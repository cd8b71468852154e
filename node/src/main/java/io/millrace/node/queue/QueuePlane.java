package io.millrace.node.queue;

import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.Coalesced;
import io.millrace.common.env.Timers;
import io.millrace.common.grpc.Channels;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.encryption.DataKeys;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.Replies;
import io.millrace.node.queue.leader.LedQueue;
import io.millrace.node.queue.leader.QueueDefinition;
import io.millrace.node.reader.ShardReader;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.serving.OriginRecorder;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.serving.WaitingCalls;
import io.millrace.node.write.WritePath;
import io.millrace.proto.api.v1.AdminServiceGrpc;
import io.millrace.proto.api.v1.UpdateStreamSettingsRequest;
import io.millrace.proto.api.v1.UpdateStreamSettingsResponse;
import io.millrace.proto.internal.v1.QueueTransferServiceGrpc;
import io.millrace.proto.internal.v1.TransferMessagesRequest;
import io.millrace.proto.internal.v1.TransferMessagesResponse;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Assembles the queues of a node. */
public final class QueuePlane implements AutoCloseable {

    private static final Duration MAINTENANCE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration ADMIN_TIMEOUT = Duration.ofSeconds(20);

    private final NodeQueueHost.Node node;
    private final Executor pool;
    private final LedQueues led;
    private final QueueRouter router;
    private final Timers.Timer timer;

    /**
     * Starts the periodic work.
     *
     * @param pool runs short tasks and reads from disk; it must not reject tasks
     */
    public QueuePlane(
            ServingContext context,
            DataKeys keys,
            WritePath writes,
            ShardReader reader,
            Channels channels,
            MetadataFreshness freshness,
            Executor pool,
            WaitingCalls calls,
            CollectorRegistry registry) {
        this.pool = pool;
        ClusterView view = context.view();
        QueueCatalog catalog = new QueueCatalog(view);
        RecentMetadata metadata = new RecentMetadata(freshness, context.env().time());
        node = new NodeQueueHost.Node(
                context,
                catalog,
                metadata,
                keys,
                writes,
                new QueueRecords(
                        view, context.peers(), reader, pool, context.env().time()),
                request -> transfer(request, Origin.CLIENT),
                request -> updateStream(channels, view, request),
                new OriginRecorder(view, channels));
        led = new LedQueues(view, catalog, this::lead);
        router = new QueueRouter(view, context.env(), channels, catalog, led, pool, calls);
        QueueMaintenance maintenance = new QueueMaintenance(
                view, catalog, led, writes, freshness, metadata, new QueueMetrics().register(registry), pool);
        timer = context.env().timers().every(MAINTENANCE_INTERVAL, new Coalesced(pool, maintenance::run)::request);
    }

    public QueueRouter router() {
        return router;
    }

    /** Returns QueueTransferService, which only servers of the cluster may call. */
    public BindableService transferService() {
        return new QueueTransferServiceGrpc.QueueTransferServiceImplBase() {
            @Override
            public void transferMessages(
                    TransferMessagesRequest request, StreamObserver<TransferMessagesResponse> observer) {
                Replies.send(observer, () -> transfer(request, Origin.FORWARDED));
            }
        };
    }

    /** Ends the receives of queues that were deleted or have another leader. Call it when the metadata or leaders change. */
    public void clusterChanged() {
        led.reconcile();
    }

    @Override
    public void close() {
        timer.cancel();
        led.close();
    }

    private LedQueue lead(GroupReplica replica, QueueDefinition queue) {
        ServingContext context = node.context();
        return new LedQueue(
                new NodeQueueHost(node, replica, queue),
                context.env(),
                pool,
                context.view().image().cluster().tokenKey());
    }

    /** This server's public API forwards the call to the leading controller. */
    private static CompletableFuture<?> updateStream(
            Channels channels, ClusterView view, UpdateStreamSettingsRequest request) {
        return Reply.<UpdateStreamSettingsResponse>to(reply -> AdminServiceGrpc.newStub(Callers.callFor(
                                Callers.AS_SERVER,
                                channels.to(view.endpoint(view.self()).orElseThrow())))
                        .withDeadlineAfter(ADMIN_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                        .updateStreamSettings(request, reply))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(GrpcErrors.fromStatus(failure)));
    }

    /** A move belongs to no caller, and must not be canceled with the call on whose thread it happens to start. */
    private CompletableFuture<TransferMessagesResponse> transfer(TransferMessagesRequest request, Origin origin) {
        Context previous = Context.ROOT.attach();
        Context server = Callers.contextOf(Callers.AS_SERVER);
        Context.ROOT.detach(previous);
        return router.route(
                new QueueRouter.Call<>(
                        request.getQueueName(),
                        QueueTransferServiceGrpc.getTransferMessagesMethod(),
                        elapsed -> request,
                        LedQueue::accept,
                        queue -> true,
                        Duration.ZERO),
                origin,
                server);
    }
}

package io.millrace.node.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.delivery.Deliveries;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Limits;
import io.millrace.common.metadata.ShardInfo;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.catalog.Constraints;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.MetadataFreshness;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.OriginInterceptor;
import io.millrace.node.peer.Replies;
import io.millrace.node.peer.Routes;
import io.millrace.node.read.PollRequest;
import io.millrace.node.read.PositionResolver;
import io.millrace.node.read.RecordPoller;
import io.millrace.node.read.StartPosition;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.subscribe.SubscriptionEngine;
import io.millrace.node.subscribe.SubscriptionTarget;
import io.millrace.node.subscribe.Tenure;
import io.millrace.node.write.AggregatePuts;
import io.millrace.node.write.EncodedBlock;
import io.millrace.node.write.PlainRecord;
import io.millrace.node.write.ShardRouter;
import io.millrace.proto.api.v1.AppendBlocksRequest;
import io.millrace.proto.api.v1.AppendBlocksResponse;
import io.millrace.proto.api.v1.Encryption;
import io.millrace.proto.api.v1.GetRecordsRequest;
import io.millrace.proto.api.v1.GetRecordsResponse;
import io.millrace.proto.api.v1.GetShardIteratorRequest;
import io.millrace.proto.api.v1.GetShardIteratorResponse;
import io.millrace.proto.api.v1.PutRecordRequest;
import io.millrace.proto.api.v1.PutRecordResponse;
import io.millrace.proto.api.v1.PutRecordsRequest;
import io.millrace.proto.api.v1.PutRecordsResponse;
import io.millrace.proto.api.v1.PutToDeliveryRequest;
import io.millrace.proto.api.v1.StreamMap;
import io.millrace.proto.api.v1.StreamServiceGrpc;
import io.millrace.proto.api.v1.SubscribeEvent;
import io.millrace.proto.api.v1.SubscribeRequest;
import io.millrace.proto.api.v1.WatchStreamMapRequest;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Implements StreamService: it validates requests, calls the data plane and translates the results. Calls arrive on the
 * gRPC server's executor, and responses are sent on the reply threads.
 */
public final class StreamApi extends StreamServiceGrpc.StreamServiceImplBase {

    private final ServingContext context;
    private final WriteRequests writes;
    private final DeliveryPuts deliveries;
    private final ReadRequests reads;
    private final ShardRouter router;
    private final AggregatePuts aggregates;
    private final PositionResolver positions;
    private final RecordPoller poller;
    private final SubscriptionEngine subscriptions;
    private final StreamMaps maps;
    private final ClosedShards closed;
    private final FreshAnswers fresh;

    /**
     * Creates the service.
     *
     * @param freshness refreshes the metadata before a lookup fails or a stream's settings cause a put to be rejected
     * @param notices notifies watchers of shard maps; may throw OVERLOADED
     */
    public StreamApi(
            ServingContext context,
            Supplier<Limits> limits,
            ShardRouter router,
            PositionResolver positions,
            RecordPoller poller,
            SubscriptionEngine subscriptions,
            MetadataFreshness freshness,
            Executor notices) {
        this.context = context;
        this.writes = new WriteRequests(context.catalog(), limits, context.env().random("record-distribution"));
        this.deliveries = new DeliveryPuts(context.view(), context.env().random("delivery-puts"));
        this.reads = new ReadRequests(limits);
        this.router = router;
        this.aggregates = new AggregatePuts(context, router);
        this.positions = positions;
        this.poller = poller;
        this.subscriptions = subscriptions;
        this.fresh = new FreshAnswers(freshness);
        this.maps = new StreamMaps(context.view(), notices);
        this.closed = new ClosedShards(context.view(), context.catalog(), maps);
    }

    /** Must be called when the image or a leader has changed. */
    public void clusterChanged() {
        closed.prepare();
        maps.changed();
    }

    @Override
    public void putRecord(PutRecordRequest request, StreamObserver<PutRecordResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Duration timeout = CallTimeout.ofPut();
        Replies.send(observer, timed(request.getStreamName(), () -> {
            WriteRequests.Put<PlainRecord> put = writes.read(request, origin);
            if (request.getDryRun()) {
                return CompletableFuture.completedFuture(PutRecordResponse.getDefaultInstance());
            }
            return aggregates
                    .put(put.stream(), put.appends(), false, origin, timeout)
                    .thenApply(outcomes -> WriteMessages.of(outcomes.get(0)).toBuilder()
                            .setEncryption(Encryptions.of(put.stream()))
                            .build());
        }));
    }

    @Override
    public void putRecords(PutRecordsRequest request, StreamObserver<PutRecordsResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Duration timeout = CallTimeout.ofPut();
        Replies.send(observer, timed(request.getStreamName(), () -> {
            WriteRequests.Put<PlainRecord> put = writes.read(request, origin);
            if (request.getDryRun()) {
                return CompletableFuture.completedFuture(PutRecordsResponse.getDefaultInstance());
            }
            return aggregates
                    .put(put.stream(), put.appends(), request.getFromKpl(), origin, timeout)
                    .thenApply(outcomes -> WriteMessages.ofRecords(outcomes).toBuilder()
                            .setEncryption(Encryptions.of(put.stream()))
                            .build())
                    .thenApply(response -> request.getFromKpl() ? forKpl(response, request, put.stream()) : response);
        }));
    }

    /** The first write to a stream may have changed its placement, but the KPL made its prediction before that. */
    private PutRecordsResponse forKpl(PutRecordsResponse response, PutRecordsRequest request, StreamInfo before) {
        StreamInfo now = context.view().image().stream(before.uid()).orElse(before);
        return aggregates.defiesPrediction(before) || aggregates.defiesPrediction(now)
                ? WriteMessages.asPredicted(response, request, before)
                : response;
    }

    @Override
    public void putToDelivery(PutToDeliveryRequest request, StreamObserver<PutRecordsResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Duration timeout = CallTimeout.ofPut();
        Replies.send(observer, timed(Deliveries.ownStream(request.getDeliveryName()), () -> {
            WriteRequests.Put<PlainRecord> put = writes.read(deliveries.read(request), origin);
            return router.put(put.stream(), put.appends(), origin, timeout)
                    .thenApply(outcomes -> WriteMessages.ofRecords(outcomes).toBuilder()
                            .setEncryption(Encryptions.of(put.stream()))
                            .build());
        }));
    }

    @Override
    public void appendBlocks(AppendBlocksRequest request, StreamObserver<AppendBlocksResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Replies.send(observer, timed(request.getStreamName(), () -> {
            WriteRequests.Put<EncodedBlock> put = writes.read(request);
            return router.append(put.stream(), put.appends(), origin)
                    .thenApply(outcomes -> WriteMessages.ofBlocks(put, outcomes, closed));
        }));
    }

    @Override
    public void getShardIterator(GetShardIteratorRequest request, StreamObserver<GetShardIteratorResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Replies.send(observer, fresh.of(() -> {
            StartPosition start = ReadRequests.read(request.getStreamName(), request.getShardId(), request.getStart());
            ShardInfo shard = context.catalog().shard(request.getStreamName(), request.getShardId());
            StreamInfo stream = context.catalog().stream(request.getStreamName());
            return positions.locate(stream, shard, start, origin).thenApply(position -> {
                GetShardIteratorResponse.Builder response = GetShardIteratorResponse.newBuilder()
                        .setShardIterator(context.tokens().issue(stream.uid(), shard.uid(), position.offset()))
                        .setSequenceNumber(
                                shard.sequenceNumber(position.offset()).toString());
                position.end().ifPresent(response::setEnd);
                return response.build();
            });
        }));
    }

    @Override
    public void getRecords(GetRecordsRequest request, StreamObserver<GetRecordsResponse> observer) {
        Origin origin = OriginInterceptor.origin();
        Replies.send(observer, fresh.of(() -> {
            PollRequest poll = reads.read(request);
            Optional<StreamInfo> stream = context.catalog()
                    .find(context.tokens().read(poll.iterator()).streamUid());
            if (stream.isPresent() && !ReadRequests.means(request, stream.get())) {
                throw Refusals.invalid("The ShardIterator does not belong to stream " + request.getStreamName() + ".");
            }
            Encryption encryption = stream.map(Encryptions::of).orElse(Encryption.ENCRYPTION_NONE);
            return poller.poll(poll, origin)
                    .thenApply(batch -> ReadMessages.of(batch, request.getMaxBlockVersion()).toBuilder()
                            .setEncryption(encryption)
                            .build());
        }));
    }

    @Override
    public void subscribe(SubscribeRequest request, StreamObserver<SubscribeEvent> observer) {
        ServerCallStreamObserver<SubscribeEvent> call = (ServerCallStreamObserver<SubscribeEvent>) observer;
        CallHandlers handlers = new CallHandlers(call);
        Origin origin = OriginInterceptor.origin();
        whenFound(() -> wanted(request), call, wanted -> {
            SubscriptionTarget target = wanted.target();
            Optional<String> peer = origin == Origin.FORWARDED ? Optional.empty() : better(target);
            if (peer.isPresent()) {
                context.peers().subscribe(peer.get(), request, new SubscribeRelay(call, handlers));
            } else {
                SubscribeSink sink = new SubscribeSink(
                        call, handlers, Encryptions.of(target.stream()), request.getMaxBlockVersion());
                subscriptions.subscribe(target, wanted.start(), origin, sink);
            }
        });
    }

    /** A validated subscription request. */
    private record Wanted(SubscriptionTarget target, StartPosition start) {}

    private Wanted wanted(SubscribeRequest request) {
        StartPosition start = ReadRequests.read(request.getStreamName(), request.getShardId(), request.getStart());
        String consumer = request.getConsumerName();
        if (!consumer.isEmpty()) {
            new Constraints().name("consumerName", consumer).check();
        } else if (request.getExclusive()) {
            throw Refusals.invalid("An exclusive subscription requires a consumer_name.");
        }
        ShardInfo shard = context.catalog().shard(request.getStreamName(), request.getShardId());
        StreamInfo stream = context.catalog().stream(request.getStreamName());
        if (!consumer.isEmpty() && !stream.consumers().containsKey(consumer)) {
            throw Refusals.consumerNotFound(stream.name(), consumer);
        }
        Tenure tenure = request.getExclusive() ? Tenure.EXCLUSIVE : Tenure.SHARED;
        return new Wanted(new SubscriptionTarget(stream, shard, consumer, tenure), start);
    }

    /**
     * Returns another node that should serve the subscription: the leader if it is exclusive, or else a node that has a
     * replica.
     */
    private Optional<String> better(SubscriptionTarget target) {
        if (target.tenure() == Tenure.EXCLUSIVE) {
            return Routes.toLeader(context.view(), target.shard());
        }
        return subscriptions.serves(target.shard())
                ? Optional.empty()
                : Routes.toReplica(context.view(), target.shard());
    }

    @Override
    public void watchStreamMap(WatchStreamMapRequest request, StreamObserver<StreamMap> observer) {
        ServerCallStreamObserver<StreamMap> call = (ServerCallStreamObserver<StreamMap>) observer;
        CallHandlers handlers = new CallHandlers(call);
        whenFound(
                () -> {
                    new Constraints().streamName(request.getStreamName()).check();
                    return context.catalog().stream(request.getStreamName());
                },
                call,
                stream -> maps.watch(stream, request, call, handlers));
    }

    /** Continues with the result of a lookup, or ends the call with the lookup's error. */
    private <W> void whenFound(Supplier<W> lookup, ServerCallStreamObserver<?> call, Consumer<W> then) {
        var unused = fresh.of(() -> CompletableFuture.completedFuture(lookup.get()))
                .get()
                .thenAccept(then)
                .exceptionally(failure -> {
                    call.onError(GrpcErrors.toStatus(failure));
                    return null;
                });
    }

    /** Records the latency of a put that passed validation. */
    private <T> Supplier<CompletableFuture<T>> timed(String stream, Supplier<CompletableFuture<T>> put) {
        return fresh.ofPut(() -> {
            long began = context.env().time().monotonicNanos();
            return put.get()
                    .whenComplete((answer, failure) ->
                            context.metrics().put(stream, context.env().time().monotonicNanos() - began));
        });
    }
}

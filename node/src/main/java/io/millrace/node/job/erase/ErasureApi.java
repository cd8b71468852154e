package io.millrace.node.job.erase;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.DeletedStreams;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.common.metadata.StreamStatus;
import io.millrace.common.queue.Queues;
import io.millrace.node.catalog.NameFences;
import io.millrace.node.catalog.Refusals;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.peer.Origin;
import io.millrace.node.peer.OriginInterceptor;
import io.millrace.node.peer.Replies;
import io.millrace.node.peer.Routes;
import io.millrace.node.replica.GroupReplica;
import io.millrace.node.serving.ServingContext;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import io.millrace.proto.api.v1.ErasureServiceGrpc;
import io.millrace.proto.internal.v1.ErasureState;
import java.time.Duration;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * ErasureService (ADR 0084). It brings each of the {@link ErasureSteps} to the leader concerned. On a busy server, a step can take
 * longer than any call may. The caller then gets the same continuation back, and its next call waits for the same step.
 * Thread-safe; handlers do not block.
 */
public final class ErasureApi extends ErasureServiceGrpc.ErasureServiceImplBase {

    private static final Duration MAX_CALL_TIME = Duration.ofSeconds(5);

    /** How long the result of a step waits for its caller. */
    private static final Duration RESULT_LIFETIME = Duration.ofMinutes(1);

    private static final int MAX_STEPS = 32;

    private final ServingContext context;
    private final ErasureSteps steps;
    private final Executor thread;
    private final RandomSource ids;

    /** The steps that are running, or whose results no call has got yet. */
    private final Map<EraseKeysRequest, CompletableFuture<EraseKeysResponse>> begun = new ConcurrentHashMap<>();

    /** @param thread the cleaner's thread, so that only one of the two rewrites a shard at a time; may throw OVERLOADED */
    public ErasureApi(ServingContext context, ErasureSteps steps, Executor thread) {
        this.context = context;
        this.steps = steps;
        this.thread = thread;
        ids = context.env().random("erasures");
    }

    @Override
    public void eraseKeys(EraseKeysRequest request, StreamObserver<EraseKeysResponse> observer) {
        Replies.send(observer, () -> route(request, OriginInterceptor.origin()));
    }

    private CompletableFuture<EraseKeysResponse> route(EraseKeysRequest request, Origin origin) {
        ClusterView view = context.view();
        if (!view.image().cluster().isLoaded()) {
            throw ClusterInfo.notLoaded();
        }
        var unused = new ErasedKeys(request.getKeysList());
        MetadataImage image = view.image();
        NavigableMap<Long, StreamInfo> streams = streams(request.getStreamName());
        if (streams.isEmpty()) {
            throw Refusals.streamNotFound(request.getStreamName());
        }
        if (request.getContinuation().isEmpty()) {
            // Later steps go on only with older streams, so this one must be the newest of its name.
            streams.lastEntry().getValue().allShards().forEach(shard -> NameFences.check(view, image, shard));
        }
        ErasureState state = state(request, streams.navigableKeySet());
        StreamInfo stream = Objects.requireNonNull(streams.get(state.getStreamUid()));
        EraseKeysRequest step =
                request.toBuilder().setContinuation(state.toByteString()).build();
        CompletableFuture<EraseKeysResponse> earlier = begun.get(step);
        if (earlier != null) {
            return await(step, earlier);
        }
        GroupId group = steps.group(stream, state);
        if (image.group(group).isEmpty() && group.value() < image.nextGroupNumber()) {
            return CompletableFuture.completedFuture(steps.skipGroup(state));
        }
        Optional<GroupReplica> led =
                view.replica(group).filter(replica -> replica.log().leadership().ready());
        if (led.isEmpty()) {
            return Routes.toOtherLeader(view, group)
                    .filter(leader -> origin == Origin.CLIENT)
                    .map(leader -> context.peers().erase(leader, request))
                    .orElseThrow(() -> Refusals.notLeader(view, group));
        }
        return await(step, begin(step, () -> {
            ErasureSteps.Result result = steps.run(led.get(), stream, request, state);
            return new ErasureSteps.Result(result.pause(), continued(request, state, result.response()));
        }));
    }

    /** Returns the stream with a name and the deleted ones that had it, by UID. */
    private NavigableMap<Long, StreamInfo> streams(String name) {
        MetadataImage image = context.view().image();
        NavigableMap<Long, StreamInfo> streams = new TreeMap<>();
        DeletedStreams.named(image, name).forEach(stream -> streams.put(stream.uid(), stream));
        image.stream(name)
                .filter(stream -> stream.status() != StreamStatus.CREATING && !Queues.isOwnStream(image, name))
                .ifPresent(stream -> streams.put(stream.uid(), stream));
        return streams;
    }

    /** Goes on with the next older stream when one is done. */
    private EraseKeysResponse.Builder continued(
            EraseKeysRequest request, ErasureState state, EraseKeysResponse.Builder response) {
        Long next = streams(request.getStreamName()).lowerKey(state.getStreamUid());
        return next == null || !response.getContinuation().isEmpty()
                ? response
                : response.setContinuation(ErasureState.newBuilder()
                        .setStreamUid(next)
                        .setId(state.getId() + 1)
                        .build()
                        .toByteString());
    }

    private CompletableFuture<EraseKeysResponse> begin(EraseKeysRequest step, Supplier<ErasureSteps.Result> work) {
        if (begun.size() >= MAX_STEPS) {
            throw new MillraceException(
                    ErrorCode.OVERLOADED, "This server is already working on " + MAX_STEPS + " erasures; try again.");
        }
        Timers timers = context.env().timers();
        CompletableFuture<EraseKeysResponse> outcome = CompletableFuture.supplyAsync(work, thread)
                .thenCompose(result -> {
                    CompletableFuture<EraseKeysResponse> later = new CompletableFuture<>();
                    timers.after(
                            result.pause(),
                            () -> later.complete(result.response().build()));
                    return later;
                });
        begun.put(step, outcome);
        // The timer does not refer to the request, which has the keys.
        var unused = outcome.whenComplete((response, failure) ->
                timers.after(RESULT_LIFETIME, () -> begun.values().remove(outcome)));
        return outcome;
    }

    private CompletableFuture<EraseKeysResponse> await(
            EraseKeysRequest step, CompletableFuture<EraseKeysResponse> outcome) {
        CompletableFuture<Boolean> ended = outcome.handle((response, failure) -> true);
        Timers.Timer timeout = context.env().timers().after(MAX_CALL_TIME, () -> ended.complete(false));
        return ended.thenCompose(inTime -> {
            timeout.cancel();
            if (inTime) {
                begun.remove(step, outcome);
                return outcome;
            }
            return CompletableFuture.completedFuture(EraseKeysResponse.newBuilder()
                    .setContinuation(step.getContinuation())
                    .setActivity("Node " + context.view().self() + " is still working on this step.")
                    .build());
        });
    }

    private ErasureState state(EraseKeysRequest request, NavigableSet<Long> uids) {
        if (request.getContinuation().isEmpty()) {
            return ErasureState.newBuilder()
                    .setStreamUid(uids.last())
                    .setId(ids.nextLong())
                    .build();
        }
        try {
            ErasureState state = ErasureState.parseFrom(request.getContinuation());
            if (uids.contains(state.getStreamUid())
                    && state.getGroup() >= 0
                    && state.getSweep().getGroup() >= 0
                    && ((state.getGroup() == 0 && !state.hasSweep()) || !request.getDryRun())) {
                return state;
            }
        } catch (InvalidProtocolBufferException e) {
            throw new MillraceException(
                    ErrorCode.VALIDATION, "The continuation is not valid; start the erasure again.", e);
        }
        throw new MillraceException(
                ErrorCode.VALIDATION,
                "The continuation belongs to another erasure, or stream " + request.getStreamName()
                        + " was purged or created again; start the erasure again.");
    }
}

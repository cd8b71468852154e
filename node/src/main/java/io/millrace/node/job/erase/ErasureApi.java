package io.millrace.node.job.erase;

import io.grpc.stub.StreamObserver;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.id.GroupId;
import io.millrace.common.metadata.ClusterInfo;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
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
import java.util.Optional;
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

    /** Does a step for this server itself. */
    CompletableFuture<EraseKeysResponse> step(EraseKeysRequest request) {
        return CompletableFuture.completedFuture(request).thenCompose(it -> route(it, Origin.CLIENT));
    }

    private CompletableFuture<EraseKeysResponse> route(EraseKeysRequest request, Origin origin) {
        ClusterView view = context.view();
        MetadataImage image = view.image();
        if (!image.cluster().isLoaded()) {
            throw ClusterInfo.notLoaded();
        }
        ErasureState state = ErasureRequests.state(image, request, ids::nextLong);
        StreamInfo stream = ErasureRequests.target(image, request, state).stream();
        if (request.getContinuation().isEmpty()) {
            // Later steps go on only with older streams, so this one must be the newest of its name.
            stream.allShards().forEach(shard -> NameFences.check(view, image, shard));
        }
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
        return await(step, begin(step, () -> steps.run(led.get(), request, state)));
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
}

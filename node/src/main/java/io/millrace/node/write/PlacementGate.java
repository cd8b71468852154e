package io.millrace.node.write;

import io.millrace.common.concurrent.FairBudget;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.Timers;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Lane;
import io.millrace.common.limits.Pressure;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.metadata.StreamInfo;
import io.millrace.node.cluster.ClusterView;
import io.millrace.node.cluster.PlacementClaims;
import io.millrace.node.throttle.StreamLanes;
import io.millrace.proto.storage.v1.PlacementClaim;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Holds the writes that this node's metadata does not cover (see {@link io.millrace.common.metadata.PlacementRules}), until the
 * controllers have decided their claims and any barrier stands. Equal claims share one call. Thread-safe; never blocks.
 */
public final class PlacementGate {
    /** One stream gets half. */
    static final int MAX_WAITING = 20_000;

    private final ClusterView view;
    private final PlacementClaims controllers;
    private final Timers timers;
    private final Executor executor;
    private final Pressures pressures;
    private final FairBudget places = new FairBudget(MAX_WAITING);
    private final Map<PlacementClaim, CompletableFuture<Long>> asked = new ConcurrentHashMap<>();
    private final Set<Waiter> waiting = ConcurrentHashMap.newKeySet();

    /** @param executor continues the writes; may throw OVERLOADED */
    PlacementGate(
            ClusterView view, PlacementClaims controllers, Timers timers, Executor executor, Pressures pressures) {
        this.pressures = pressures;
        this.view = view;
        this.controllers = controllers;
        this.timers = timers;
        this.executor = executor;
    }

    /**
     * Completes on the executor when the write should be placed and checked again, with the latest metadata. Fails with
     * INVALID_ARGUMENT if the write conflicts with the placement, and otherwise with an error after which it may be repeated.
     */
    public CompletableFuture<Void> await(StreamInfo stream, PlacementClaim claim, Duration patience) {
        Waiter waiter = new Waiter(stream.uid());
        if (!places.tryTake(waiter.lane, 1)) {
            pressures.note(Pressure.PLACEMENT_WAITS);
            return CompletableFuture.failedFuture(new MillraceException(
                    ErrorCode.OVERLOADED, "too many writes wait for the placement of their keys; try again"));
        }
        waiting.add(waiter);
        Timers.Timer timer = timers.after(patience, () -> waiter.fail(changing(stream)));
        var unused = ask(claim).whenComplete((version, failure) -> {
            if (failure == null) {
                waiter.version = version;
                waiter.check(view.image());
            } else {
                MillraceException cause = GrpcErrors.fromStatus(failure);
                waiter.fail(cause.code() == ErrorCode.INVALID_ARGUMENT ? cause : unsettled(stream, cause.getMessage()));
            }
        });
        return waiter.done.whenComplete((done, failure) -> timer.cancel());
    }

    /** Runs one of two actions when {@link #await} ends. */
    void await(
            StreamInfo stream,
            PlacementClaim claim,
            Duration patience,
            Runnable again,
            Consumer<MillraceException> refuse) {
        var unused = await(stream, claim, patience).whenComplete((done, failure) -> {
            if (failure == null) {
                again.run();
            } else {
                refuse.accept(GrpcErrors.fromStatus(failure));
            }
        });
    }

    /** Returns the error of a write that has waited long enough, and may be repeated. */
    public static MillraceException changing(StreamInfo stream) {
        return unsettled(stream, "it is changing, or no controller responds");
    }

    private static MillraceException unsettled(StreamInfo stream, @Nullable String cause) {
        return new MillraceException(
                ErrorCode.UNAVAILABLE,
                "Try again, because the placement of keys in stream " + stream.name() + " is not settled: " + cause);
    }

    /** Must be called when the image has changed. */
    void imageChanged() {
        MetadataImage image = view.image();
        waiting.forEach(waiter -> waiter.check(image));
    }

    private CompletableFuture<Long> ask(PlacementClaim claim) {
        CompletableFuture<Long> answer = new CompletableFuture<>();
        CompletableFuture<Long> running = asked.putIfAbsent(claim, answer);
        if (running != null) {
            return running;
        }
        var unused = controllers.claim(claim).whenComplete((response, failure) -> {
            asked.remove(claim);
            if (failure == null) {
                answer.complete(response.getVersion());
            } else {
                answer.completeExceptionally(failure);
            }
        });
        return answer;
    }

    private final class Waiter {
        private final long streamUid;
        private final Lane lane;
        private final CompletableFuture<Void> done = new CompletableFuture<>();

        /** The version of the metadata that has the controllers' decision. */
        private volatile long version = Long.MAX_VALUE;

        Waiter(long streamUid) {
            this.streamUid = streamUid;
            lane = StreamLanes.of(streamUid);
        }

        void check(MetadataImage image) {
            if (image.version() >= version
                    && image.stream(streamUid)
                            .flatMap(stream -> stream.topic().placement().next())
                            .isEmpty()) {
                end(() -> done.complete(null));
            }
        }

        void fail(MillraceException failure) {
            end(() -> done.completeExceptionally(failure));
        }

        private void end(Runnable completion) {
            if (waiting.remove(this)) {
                places.release(lane, 1);
                try {
                    executor.execute(completion);
                } catch (MillraceException overloaded) {
                    done.completeExceptionally(overloaded);
                }
            }
        }
    }
}

package io.millrace.delivery.retry;

import io.millrace.common.delivery.Deliveries;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.proto.api.v1.DeliveryRetry;
import io.millrace.proto.api.v1.DeliveryRetry.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Retries whole error outputs on this server, object by object, and remembers the latest retries. A retry does not depend on the caller
 * that has started it. Thread-safe; calls do not block.
 */
public final class RetryRunner {

    /** Each one occupies a thread that deliveries also need. */
    static final int MAX_RUNNING = 8;

    private static final int MAX_REMEMBERED = 1000;
    private static final String ERASED = "an erasure has removed the reason, which may have quoted an erased record";

    /** Retries the object after the one with a name. The result is empty if there is none. */
    public interface Step extends Function<String, CompletableFuture<Optional<ErrorRetry.Outcome>>> {}

    private record Run(String deliveryId, Step step, BooleanSupplier isErased, DeliveryRetry.Builder retry) {

        boolean isRunning() {
            return Deliveries.isRunning(retry);
        }

        DeliveryRetry shown() {
            if (!retry.getReason().isEmpty() && isErased.getAsBoolean()) {
                retry.setReason(ERASED);
            }
            return retry.build();
        }
    }

    private final LongSupplier wallMillis;

    /** The oldest first. This object's lock guards the list and the builders in it. */
    private final List<Run> runs = new ArrayList<>();

    public RetryRunner(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    /**
     * Starts a retry, unless the delivery has a running one.
     *
     * @param isErased whether the delivery's stream has had an erasure since this call
     * @throws MillraceException LIMIT_EXCEEDED if too many are running
     */
    public synchronized void start(String deliveryId, String retryId, Step step, BooleanSupplier isErased) {
        List<Run> running = runs.stream().filter(Run::isRunning).toList();
        if (running.stream().anyMatch(it -> it.deliveryId().equals(deliveryId))) {
            return;
        }
        if (running.size() >= MAX_RUNNING) {
            throw new MillraceException(
                    ErrorCode.LIMIT_EXCEEDED,
                    "The server is already retrying the errors of " + MAX_RUNNING
                            + " deliveries. Try again when one of those retries has ended.");
        }
        if (runs.size() >= MAX_REMEMBERED) {
            runs.stream().filter(it -> !it.isRunning()).findFirst().ifPresent(runs::remove);
        }
        Run run = new Run(
                deliveryId,
                step,
                isErased,
                DeliveryRetry.newBuilder()
                        .setId(retryId)
                        .setState(State.STATE_RUNNING)
                        .setStartedMillis(wallMillis.getAsLong()));
        runs.add(run);
        next(run, "");
    }

    /** Makes a retry end after its current object. An empty ID stands for any retry of the delivery. */
    public synchronized void stop(String deliveryId, String retryId) {
        runs.stream()
                .filter(it -> it.deliveryId().equals(deliveryId) && it.isRunning())
                .filter(it -> retryId.isEmpty() || it.retry().getId().equals(retryId))
                .forEach(it -> it.retry().setState(State.STATE_STOPPING));
    }

    /** Returns the retries of a delivery, the oldest first. */
    public synchronized List<DeliveryRetry> of(String deliveryId) {
        return runs.stream()
                .filter(it -> it.deliveryId().equals(deliveryId))
                .map(Run::shown)
                .toList();
    }

    private void next(Run run, String after) {
        var unused = CompletableFuture.completedFuture(after)
                .thenCompose(run.step())
                .whenComplete((outcome, failure) -> finished(run, outcome, failure));
    }

    private synchronized void finished(Run run, Optional<ErrorRetry.Outcome> outcome, @Nullable Throwable failure) {
        DeliveryRetry.Builder retry = run.retry();
        if (failure != null) {
            retry.setState(State.STATE_INTERRUPTED)
                    .setFailure(String.valueOf(GrpcErrors.unwrap(failure).getMessage()));
            return;
        }
        if (outcome.isEmpty()) {
            retry.setState(State.STATE_COMPLETED);
            return;
        }
        ErrorRetry.Outcome object = outcome.get();
        retry.setObjects(retry.getObjects() + 1)
                .setDelivered(retry.getDelivered() + object.delivered())
                .setLeft(retry.getLeft() + object.left())
                .setReason(retry.getReason().isEmpty() ? object.reason() : retry.getReason());
        if (retry.getState() == State.STATE_STOPPING) {
            retry.setState(State.STATE_STOPPED);
        } else {
            next(run, object.object());
        }
    }
}

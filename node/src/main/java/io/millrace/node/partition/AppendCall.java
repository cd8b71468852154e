package io.millrace.node.partition;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.node.peer.Faults;
import io.millrace.node.serving.ServingContext;
import io.millrace.node.write.BatchWriter;
import io.millrace.proto.api.v1.AppendBatchesRequest;
import io.millrace.proto.api.v1.AppendBatchesResponse;
import io.millrace.proto.api.v1.PartitionBatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * One append call. It takes the next request only when the previous one is in the batchers' queues, so requests enter the log in
 * order, and it responds in the same order. It takes none while the queues are full, a shard's rate is exceeded, a request waits
 * for a nearly full disk, or the caller does not read its responses. Thread-safe.
 *
 * <p>A producer without idempotence, which librdkafka's is by default, would overtake its own retry. If a shard is sealed under its
 * batches, the call therefore repeats them in the successor, oldest first, before it stores later ones there.
 */
final class AppendCall implements StreamObserver<AppendBatchesRequest> {
    private static final int MAX_UNANSWERED = 64;

    /** The pause before another attempt to queue batches. A full queue holds much more work than this. */
    private static final Duration QUEUE_PAUSE = Duration.ofMillis(2);

    /**
     * A missing partition may be new, so the controllers are asked, while all later requests of the call wait. After a miss, the
     * node's own metadata decides for this long. Producers repeat a write that fails so.
     */
    private static final Duration MISS_MEMORY = Duration.ofSeconds(5);

    private final ServingContext context;
    private final Lookups lookups;

    private final BatchWriter.Connection writer;
    private final ResumingProducers resuming = new ResumingProducers();
    private final Executor retries;
    private final ServerCallStreamObserver<AppendBatchesResponse> call;

    /** When the controllers were last asked in vain about a missing partition. */
    private volatile OptionalLong missedNanos = OptionalLong.empty();

    // Guarded by this.
    private final Deque<AppendRequest> unanswered = new ArrayDeque<>();
    private boolean mayTakeNext = true;
    private boolean repeating;
    private boolean halfClosed;
    private boolean closed;

    /** @param retries continues requests that had to wait; may throw OVERLOADED */
    AppendCall(
            ServingContext context,
            Lookups lookups,
            BatchWriter writer,
            Executor retries,
            ServerCallStreamObserver<AppendBatchesResponse> call) {
        this.context = context;
        this.lookups = lookups;

        this.writer = writer.connect();
        this.retries = retries;
        this.call = call;
    }

    /** Must be called before the call's handler returns. */
    AppendCall start() {
        call.disableAutoRequest();
        call.setOnCancelHandler(this::abandon);
        call.setOnReadyHandler(this::advance);
        advance();
        return this;
    }

    @Override
    public void onNext(AppendBatchesRequest message) {
        List<PartitionBatch> batches = message.getBatchesList();
        try {
            Lookups.checkCount(batches.size());
        } catch (MillraceException tooMany) {
            fail(tooMany);
            return;
        }
        AppendRequest request = new AppendRequest(context, lookups, writer, resuming, batches.size(), this::advance);
        synchronized (this) {
            unanswered.add(request);
        }
        var unused = find(batches)
                .thenCompose(found -> CompletableFuture.runAsync(
                        () -> check(request, message, found),
                        // A small request arrives on its connection's thread, which serves other clients too.
                        AppendRequest.mayWaitForProducers(message, found) ? retries : Runnable::run))
                .exceptionally(this::failed);
    }

    private void check(AppendRequest request, AppendBatchesRequest message, List<Lookup> found) {
        Duration pause = diskPause(found);
        if (!pause.isZero()) {
            after(pause, () -> check(request, message, found));
        } else if (request.awaitsEarlierRequests(message, found) && !isFirst(request)) {
            after(QUEUE_PAUSE, () -> check(request, message, found));
        } else {
            var unused =
                    request.check(message, found).thenRun(() -> submit(request)).exceptionally(this::failed);
        }
    }

    private Duration diskPause(List<Lookup> found) {
        Duration longest = Duration.ZERO;
        for (Lookup lookup : found) {
            Duration pause = lookup.found()
                    .flatMap(LedPartition::openShard)
                    .map(shard -> writer.pause(shard.uid()))
                    .orElse(Duration.ZERO);
            longest = pause.compareTo(longest) > 0 ? pause : longest;
        }
        return longest;
    }

    @SuppressWarnings("ReferenceEquality") // Requests have no other identity.
    private synchronized boolean isFirst(AppendRequest request) {
        return unanswered.peek() == request;
    }

    private @Nullable Void failed(Throwable failure) {
        fail(failure);
        return null;
    }

    private CompletableFuture<List<Lookup>> find(List<PartitionBatch> batches) {
        TimeSource time = context.env().time();
        boolean asks =
                missedNanos.isEmpty() || time.monotonicNanos() - missedNanos.getAsLong() >= MISS_MEMORY.toNanos();
        return lookups.all(
                        batches,
                        batch -> AppendRequest.writable(lookups, batch),
                        lookup -> lookup.dependsOnMetadata() && (asks || !lookup.isMissing()))
                .thenApply(found -> {
                    if (asks
                            && found.stream()
                                    .anyMatch(lookup -> lookup.isMissing() || lookup.equals(Lookup.UNCONFIRMED))) {
                        missedNanos = OptionalLong.of(time.monotonicNanos());
                    }
                    return found;
                });
    }

    private void submit(AppendRequest request) {
        if (wouldOvertake(request) || !request.submit()) {
            after(QUEUE_PAUSE, () -> submit(request));
        } else if (request.throttle().isZero()) {
            takeNext();
        } else {
            after(request.throttle(), this::takeNext);
        }
    }

    @SuppressWarnings("ReferenceEquality") // Requests have no other identity.
    private synchronized boolean wouldOvertake(AppendRequest request) {
        MetadataImage image = context.view().image();
        for (AppendRequest earlier : unanswered) {
            if (earlier != request && earlier.mayBeOvertaken(image)) {
                return true;
            }
        }
        return false;
    }

    private void repeat(AppendRequest request) {
        if (!request.hasBounced()) {
            repeated();
        } else if (request.knowsSuccessors(context.view().image())) {
            var unused = request.repeat().thenRun(() -> submitAgain(request)).exceptionally(this::failed);
        } else {
            after(QUEUE_PAUSE, () -> repeat(request));
        }
    }

    private void submitAgain(AppendRequest request) {
        if (request.submit()) {
            repeated();
        } else {
            after(QUEUE_PAUSE, () -> submitAgain(request));
        }
    }

    private synchronized void repeated() {
        repeating = false;
        advance();
    }

    private void after(Duration pause, Runnable task) {
        context.env().timers().after(pause, () -> {
            try {
                if (!isClosed()) {
                    retries.execute(task);
                }
            } catch (MillraceException overloaded) {
                fail(overloaded);
            }
        });
    }

    private synchronized void takeNext() {
        mayTakeNext = true;
        advance();
    }

    private synchronized void advance() {
        while (!closed
                && !repeating
                && !unanswered.isEmpty()
                && unanswered.element().isDone()) {
            AppendRequest oldest = unanswered.element();
            if (oldest.hasBounced()) {
                repeating = true;
                after(Duration.ZERO, () -> repeat(oldest));
            } else {
                call.onNext(unanswered.remove().response());
            }
        }
        if (closed) {
            return;
        }
        if (halfClosed && unanswered.isEmpty()) {
            closed = true;
            call.onCompleted();
        } else if (mayTakeNext && unanswered.size() < MAX_UNANSWERED && call.isReady()) {
            mayTakeNext = false;
            call.request(1);
        }
    }

    @Override
    public synchronized void onCompleted() {
        halfClosed = true;
        advance();
    }

    @Override
    public void onError(Throwable failure) {
        abandon();
    }

    private synchronized void abandon() {
        closed = true;
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    private synchronized void fail(Throwable failure) {
        if (!closed) {
            closed = true;
            Faults.log(failure);
            call.onError(GrpcErrors.toStatus(failure));
        }
    }
}

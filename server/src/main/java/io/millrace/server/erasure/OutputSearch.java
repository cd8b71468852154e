package io.millrace.server.erasure;

import io.millrace.common.env.Environment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import io.millrace.common.metadata.ErasureLedger;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.functions.stream.FailureObjects;
import io.millrace.objectstore.ObjectStore;
import io.millrace.objectstore.ObjectSweep;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.internal.v1.EraseOutputsRequest;
import io.millrace.proto.internal.v1.EraseOutputsResponse;
import io.millrace.proto.internal.v1.OutputsPosition;
import io.millrace.proto.internal.v1.RestartReadersResponse;
import io.millrace.workers.WorkInProgress;
import io.millrace.workers.WorkerThreads;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Does this server's part of erasures for its deliveries and functions. One thread searches, and a call that it does not finish in time
 * responds with the same position, and gets the result when it is repeated. Thread-safe; no call blocks.
 */
public final class OutputSearch implements AutoCloseable {

    private static final Duration STEP = Duration.ofSeconds(5);
    private static final Duration RESPONSE_TIME = Duration.ofSeconds(10);

    /** A running delivery deletes what it has staged within this time. */
    private static final Duration PATIENCE = Duration.ofSeconds(15);

    private static final int MAX_STEPS = 16;
    private static final int MAX_RESTARTS = 256;

    /** Identifies the entries for which readers were restarted. */
    private record Restart(long streamUid, long fromNumber, long lastNumber) {}

    private final Supplier<MetadataImage> image;
    private final WorkInProgress work;
    private final Function<Delivery, List<ObjectSweep>> deliveries;
    private final Function<String, ObjectStore> buckets;
    private final Environment environment;
    private final ExecutorService thread = WorkerThreads.pool("millrace-output-erasure-", 1);

    // Guarded by this.
    private final SequencedMap<Restart, List<WorkInProgress.Work>> restarts = new LinkedHashMap<>();
    private final Map<EraseOutputsRequest, CompletableFuture<EraseOutputsResponse>> steps = new HashMap<>();

    /**
     * Creates the search.
     *
     * @param deliveries returns the sweeps of a delivery, and blocks
     * @param buckets finds the failure bucket of a function
     */
    public OutputSearch(
            Supplier<MetadataImage> image,
            WorkInProgress work,
            Function<Delivery, List<ObjectSweep>> deliveries,
            Function<String, ObjectStore> buckets,
            Environment environment) {
        this.image = image;
        this.work = work;
        this.deliveries = deliveries;
        this.buckets = buckets;
        this.environment = environment;
    }

    /** An erasure that fails is repeated again and again, so readers restart only once for the same entries. */
    synchronized RestartReadersResponse restartReaders(EraseOutputsRequest request) {
        RestartReadersResponse.Builder response =
                RestartReadersResponse.newBuilder().setHasRole(true);
        MetadataImage now = image.get();
        if (now.version() < request.getMetadataVersion()) {
            return response.setWaitingFor("the metadata").build();
        }
        long last = now.erasures().of(request.getStreamUid()).stream()
                .mapToLong(ErasureLedger.Row::number)
                .max()
                .orElse(0);
        Restart restart = new Restart(request.getStreamUid(), request.getFromNumber(), last);
        List<WorkInProgress.Work> outdated = restarts.computeIfAbsent(
                restart,
                first -> now.stream(first.streamUid())
                        .map(stream -> work.outdate(stream.name()))
                        .orElse(List.of()));
        if (restarts.size() > MAX_RESTARTS) {
            restarts.pollFirstEntry();
        }
        outdated.stream().filter(it -> !it.hasEnded()).findFirst().ifPresent(it -> response.setWaitingFor(it.title()));
        return response.build();
    }

    synchronized CompletableFuture<EraseOutputsResponse> step(EraseOutputsRequest request) {
        OutputsPosition position = OutputErasures.position(request);
        MetadataImage now = image.get();
        EraseOutputsResponse waiting = EraseOutputsResponse.newBuilder()
                .setContinuation(request.getContinuation())
                .setActivity("Waiting for the search of the outputs of "
                        + Recipients.of(now, request.getStreamUid()).title(position.getDefinitionId()) + ".")
                .build();
        EraseOutputsRequest key = request.toBuilder().clearMetadataVersion().build();
        if (steps.size() >= MAX_STEPS && !steps.containsKey(key)) {
            steps.values().removeIf(CompletableFuture::isDone);
        }
        if (now.version() < request.getMetadataVersion() || (steps.size() >= MAX_STEPS && !steps.containsKey(key))) {
            return CompletableFuture.completedFuture(waiting);
        }
        CompletableFuture<EraseOutputsResponse> step =
                steps.computeIfAbsent(key, first -> CompletableFuture.supplyAsync(() -> run(first, position), thread));
        CompletableFuture<EraseOutputsResponse> response = step.copy();
        Timers.Timer timer = environment.timers().after(RESPONSE_TIME, () -> response.complete(waiting));
        return response.whenComplete((result, failure) -> {
            timer.cancel();
            // Not whether the step is done, which it may be only since the timer has fired.
            if (!waiting.equals(result)) {
                forget(key);
            }
        });
    }

    private synchronized void forget(EraseOutputsRequest key) {
        steps.remove(key);
    }

    private EraseOutputsResponse run(EraseOutputsRequest request, OutputsPosition at) {
        MetadataImage now = image.get();
        Recipients recipients = Recipients.of(now, request.getStreamUid());
        String id = at.getDefinitionId();
        EraseOutputsResponse.Builder response =
                EraseOutputsResponse.newBuilder().setActivity("Searching the outputs of " + recipients.title(id) + ".");
        List<ObjectSweep> sweeps = List.of();
        try {
            sweeps = sweeps(now, request.getStreamUid(), recipients, id);
        } catch (RuntimeException e) {
            response.addRemains("The outputs of " + recipients.title(id) + " cannot be searched: " + e.getMessage());
        }
        long place = Integer.toUnsignedLong(at.getPlace());
        OutputsPosition.Builder next = at.toBuilder().clearPosition();
        if (place < sweeps.size()) {
            ObjectSweep.Step step = sweep(sweeps.get((int) place), at);
            response.addAllRemains(step.remains());
            step.next().ifPresent(next::setPosition);
            place += step.next().isPresent() ? 0 : 1;
        }
        if (place < sweeps.size()) {
            next.setPlace((int) place);
        } else {
            String following = recipients.withOutputs().higher(id);
            if (following == null) {
                return response.build();
            }
            next.setDefinitionId(following).clearPlace();
        }
        if (!next.build().equals(at)) {
            next.setSinceMillis(environment.time().wallMillis());
        }
        return response.setContinuation(next.build().toByteString()).build();
    }

    private List<ObjectSweep> sweeps(MetadataImage now, long streamUid, Recipients recipients, String id) {
        return recipients
                .delivery(id)
                .map(deliveries)
                .orElseGet(() -> recipients
                        .function(id)
                        .flatMap(function ->
                                FailureObjects.sweep(function, now.erasures().from(streamUid, 0), buckets))
                        .stream()
                        .toList());
    }

    private ObjectSweep.Step sweep(ObjectSweep sweep, OutputsPosition at) {
        TimeSource time = environment.time();
        long start = time.monotonicNanos();
        return sweep.step(
                at.getPosition(),
                OutputErasures.isWithin(PATIENCE, at, time),
                () -> time.monotonicNanos() - start < STEP.toNanos());
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}

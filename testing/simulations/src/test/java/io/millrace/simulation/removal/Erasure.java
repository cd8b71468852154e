package io.millrace.simulation.removal;

import com.google.protobuf.ByteString;
import io.millrace.backup.LedgerSaver;
import io.millrace.backup.place.PlaceOptions;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.grpc.Reply;
import io.millrace.proto.api.v1.EraseKeysRequest;
import io.millrace.proto.api.v1.EraseKeysResponse;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** The client of one erasure, which repeats a step that has failed or got no response. */
final class Erasure {
    final Set<String> activities = new TreeSet<>();

    private final SimulatedCluster cluster;
    private final Ledger ledger;
    private final String key;
    private final EraseKeysRequest.Builder request;
    private CompletableFuture<EraseKeysResponse> call;
    private long calledMillis;
    private boolean done;

    Erasure(SimulatedCluster cluster, Ledger ledger, String topic, String key) {
        this.cluster = cluster;
        this.ledger = ledger;
        this.key = key;
        request = EraseKeysRequest.newBuilder().setStreamName(topic).addKeys(ByteString.copyFromUtf8(key));
        ledger.erasing(topic, key);
        call();
    }

    /** Takes the response if there is one, and returns whether the erasure has succeeded. */
    boolean poll() {
        if (done || (!call.isDone() && cluster.now() - calledMillis < 10_000)) {
            return done;
        }
        if (call.isCompletedExceptionally()) {
            MillraceException failure = call.handle((response, cause) -> GrpcErrors.fromStatus(cause))
                    .join();
            if (failure.code() == ErrorCode.RESOURCE_IN_USE || failure.code() == ErrorCode.CORRUPT) {
                throw failure;
            }
            activities.add("Failed: " + failure.getMessage());
        } else if (call.isDone()) {
            activities.add(call.join().getActivity());
            call.join().getUnsavedPlacesList().forEach(this::save);
            request.setContinuation(call.join().getContinuation());
            done = request.getContinuation().isEmpty();
        }
        if (done) {
            ledger.erased(request.getStreamName(), key);
        } else {
            call();
        }
        return done;
    }

    private void save(String place) {
        try {
            var unused = new LedgerSaver(cluster).save(new PlaceOptions().open(place));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void finish() {
        cluster.env.runUntil("the erasure ends after " + activities, this::poll);
    }

    private void call() {
        calledMillis = cluster.now();
        call = Reply.to(observer ->
                cluster.server(SimulatedCluster.NODES.get(0)).erasures.eraseKeys(request.build(), observer));
    }
}

package io.millrace.node.cluster;

import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.millrace.common.concurrent.SharedCall;
import io.millrace.common.env.Timers;
import io.millrace.proto.internal.v1.ControllerServiceGrpc;
import io.millrace.proto.internal.v1.MetadataVersionRequest;
import io.millrace.proto.internal.v1.MetadataVersionResponse;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Asks the controller that leads. At most one question is on its way and one waits for it, whatever the number of callers: a
 * flood of calls for streams that do not exist costs the controller little.
 */
public final class ControllerFreshness implements MetadataFreshness {

    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final ControllerCalls controllers;
    private final ClusterView view;
    private final Timers timers;
    private final SharedCall<MetadataVersionResponse> latest = new SharedCall<>();

    public ControllerFreshness(ControllerCalls controllers, ClusterView view, Timers timers) {
        this.controllers = controllers;
        this.view = view;
        this.timers = timers;
    }

    @Override
    public long version() {
        return view.image().version();
    }

    @Override
    public CompletableFuture<Boolean> confirm() {
        return latest.ask(() -> controllers.call(ControllerFreshness::metadataVersion, TIMEOUT))
                .thenCompose(response -> arrived(response.getVersion()))
                .exceptionally(noControllerAnswers -> false);
    }

    private static void metadataVersion(Channel channel, StreamObserver<MetadataVersionResponse> observer) {
        // All who share the question continue in its context, which must not end with the call of one of them.
        Context.ROOT.run(() -> ControllerServiceGrpc.newStub(channel)
                .withDeadlineAfter(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .metadataVersion(MetadataVersionRequest.getDefaultInstance(), observer));
    }

    /** Whether this node has the version, once it has or patience ends. */
    public CompletableFuture<Boolean> arrived(long version) {
        if (version() >= version) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> done = new CompletableFuture<>();
        AutoCloseable listening = view.onChange(() -> {
            if (version() >= version) {
                done.complete(true);
            }
        });
        if (version() >= version) {
            done.complete(true);
        }
        Timers.Timer timer = timers.after(TIMEOUT, () -> done.complete(false));
        return done.whenComplete((arrived, failure) -> {
            timer.cancel();
            Listening.stop(listening);
        });
    }
}

package io.millrace.server.grpc;

import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * gRPC's standard health service. Unlike the library's implementation, it asks for the readiness at each check, and queues
 * nothing for a watcher that does not read. Thread-safe.
 */
final class HealthApi extends HealthGrpc.HealthImplBase {

    private final Set<String> services;
    private final BooleanSupplier isReady;

    // Guarded by this.
    private final Set<Watcher> watchers = new HashSet<>();

    /** @param services the names that have the server's status, as the empty name does */
    HealthApi(Set<String> services, BooleanSupplier isReady) {
        this.services = services;
        this.isReady = isReady;
    }

    @Override
    public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> responses) {
        if (isKnown(request)) {
            responses.onNext(response(status()));
            responses.onCompleted();
        } else {
            responses.onError(Status.NOT_FOUND
                    .withDescription("this server has no such service; use an empty name for the whole server")
                    .asRuntimeException());
        }
    }

    @Override
    public synchronized void watch(HealthCheckRequest request, StreamObserver<HealthCheckResponse> responses) {
        ServerCallStreamObserver<HealthCheckResponse> call = (ServerCallStreamObserver<HealthCheckResponse>) responses;
        Watcher watcher = new Watcher(call, isKnown(request));
        call.setOnCancelHandler(() -> remove(watcher));
        call.setOnCloseHandler(() -> remove(watcher));
        watchers.add(watcher);
        watcher.tell(status());
    }

    private synchronized void remove(Watcher watcher) {
        watchers.remove(watcher);
    }

    /** Sends the current status to the watchers that do not have it yet. */
    synchronized void publish() {
        if (!watchers.isEmpty()) {
            ServingStatus status = status();
            watchers.forEach(watcher -> watcher.tell(status));
        }
    }

    private boolean isKnown(HealthCheckRequest request) {
        return request.getService().isEmpty() || services.contains(request.getService());
    }

    private ServingStatus status() {
        return isReady.getAsBoolean() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    }

    private static HealthCheckResponse response(ServingStatus status) {
        return HealthCheckResponse.newBuilder().setStatus(status).build();
    }

    private static final class Watcher {

        private final ServerCallStreamObserver<HealthCheckResponse> call;
        private final boolean isKnown;
        private @Nullable ServingStatus told;

        Watcher(ServerCallStreamObserver<HealthCheckResponse> call, boolean isKnown) {
            this.call = call;
            this.isKnown = isKnown;
        }

        void tell(ServingStatus ofServer) {
            ServingStatus status = isKnown ? ofServer : ServingStatus.SERVICE_UNKNOWN;
            if (status != told && (told == null || call.isReady())) {
                told = status;
                call.onNext(response(status));
            }
        }
    }
}

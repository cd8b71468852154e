package io.millrace.server.grpc;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.millrace.common.env.Timers;
import io.millrace.workers.PeriodicTask;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** gRPC's standard services for health and reflection. Thread-safe. */
public final class StandardServices implements AutoCloseable {

    /** Each connection of a client that balances by health has one watch. */
    private static final int MAX_WATCHES = 10_000;

    /** Each may hold the descriptors of one response in memory. */
    private static final int MAX_REFLECTIONS = 100;

    private static final Duration WATCH_INTERVAL = Duration.ofMillis(500);

    private final OpenStreams watches = new OpenStreams(MAX_WATCHES);
    private final OpenStreams reflections = new OpenStreams(MAX_REFLECTIONS);
    private final HealthApi health;
    private final PeriodicTask publisher;

    /**
     * Starts to follow the server's readiness.
     *
     * @param open the public services, whose names can be checked too
     */
    public StandardServices(List<ServerServiceDefinition> open, BooleanSupplier isReady, Timers timers) {
        health = new HealthApi(
                open.stream()
                        .map(service -> service.getServiceDescriptor().getName())
                        .collect(Collectors.toSet()),
                isReady);
        publisher = new PeriodicTask(
                "millrace-health-", timers, WATCH_INTERVAL, "The health cannot be sent to watchers", health::publish);
    }

    /**
     * Returns the services.
     *
     * @param callers find out who calls, and refuse some; the first is asked first
     */
    public List<ServerServiceDefinition> behind(List<ServerInterceptor> callers) {
        return Stream.of(
                        ServerInterceptors.intercept(health, watches),
                        ServerInterceptors.intercept(ProtoReflectionServiceV1.newInstance(), reflections),
                        ServerInterceptors.intercept(alphaReflection(), reflections))
                .map(service -> ServerInterceptors.interceptForward(service, callers))
                .toList();
    }

    // Many tools know only this version of the protocol.
    @SuppressWarnings("deprecation")
    private static BindableService alphaReflection() {
        return io.grpc.protobuf.services.ProtoReflectionService.newInstance();
    }

    /** Tells watchers about a change of the readiness now, rather than at the next interval. */
    public void publishHealth() {
        health.publish();
    }

    /** Ends all open calls, for which the port would otherwise wait. */
    @Override
    public void close() {
        publisher.cancel();
        watches.close();
        reflections.close();
    }
}

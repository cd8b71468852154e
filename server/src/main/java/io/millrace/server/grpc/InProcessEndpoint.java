package io.millrace.server.grpc;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallExecutorSupplier;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.millrace.proto.api.v1.TableServiceGrpc;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The public services for parts of the same process: messages pass as objects, with the same errors as over the network. */
public final class InProcessEndpoint implements AutoCloseable {

    /**
     * What the caller's own thread does. The Kinesis Client Library renews each of its leases every few seconds: for as little as a server has
     * to do for that, another thread costs more than the work.
     */
    private static final Set<String> IN_CALLERS_THREAD =
            Set.of(TableServiceGrpc.getWriteItemsMethod().getFullMethodName());

    private final Server server;
    private final ManagedChannel channel;

    /**
     * Opens it.
     *
     * @param name unique in this process
     * @param services what is served
     * @param callers say whose calls they are, and refuse some; the first is asked first
     * @param executor runs handlers that may take their time, and callbacks; owned by the caller
     * @throws IOException when the name is taken
     */
    public InProcessEndpoint(
            String name, List<ServerServiceDefinition> services, List<ServerInterceptor> callers, Executor executor)
            throws IOException {
        List<ServerServiceDefinition> guarded = services.stream()
                .map(service -> ServerInterceptors.interceptForward(service, callers))
                .toList();
        server = InProcessServerBuilder.forName(name)
                .directExecutor()
                .callExecutor(new ServerCallExecutorSupplier() {
                    @Override
                    public <Q, A> @Nullable Executor getExecutor(ServerCall<Q, A> call, Metadata headers) {
                        return IN_CALLERS_THREAD.contains(
                                        call.getMethodDescriptor().getFullMethodName())
                                ? null
                                : executor;
                    }
                })
                .addServices(guarded)
                .intercept(new ErrorTranslation())
                .build()
                .start();
        channel = InProcessChannelBuilder.forName(name).executor(executor).build();
    }

    /** Where to call. */
    public Channel channel() {
        return channel;
    }

    /** Breaks calls under way. */
    @Override
    public void close() {
        channel.shutdownNow();
        server.shutdownNow();
    }
}

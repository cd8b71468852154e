package io.millrace.server.grpc;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.fetch.FetchBuffers;
import io.millrace.web.TransferMemory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Executor;

/** The public services for parts of the same process: messages pass as objects, with the same errors as over the network. */
public final class InProcessEndpoint implements AutoCloseable {

    private final Server server;
    private final ManagedChannel channel;

    /** Opens an endpoint whose responses have a budget of their own. */
    public InProcessEndpoint(
            String name,
            List<ServerServiceDefinition> services,
            List<ServerInterceptor> callers,
            Executor executor,
            StallWatch stalls)
            throws IOException {
        this(
                name,
                services,
                callers,
                executor,
                new TransferMemory(TransferMemory.heapShare(8, GrpcLimits.MESSAGE_BYTES), stalls));
    }

    /**
     * Opens it.
     *
     * @param name unique in this process
     * @param services what is served
     * @param callers say whose calls they are, and refuse some; the first is asked first
     * @param executor runs callbacks, and all handlers except those of small puts; owned by the caller
     * @param responses the memory of the port that reads records here, which limits those reads
     * @throws IOException when the name is taken
     */
    public InProcessEndpoint(
            String name,
            List<ServerServiceDefinition> services,
            List<ServerInterceptor> callers,
            Executor executor,
            TransferMemory responses)
            throws IOException {
        List<ServerServiceDefinition> guarded = services.stream()
                .map(service -> ServerInterceptors.interceptForward(service, callers))
                .toList();
        InProcessServerBuilder builder = InProcessServerBuilder.forName(name)
                .addServices(guarded)
                .intercept(new ErrorTranslation())
                .intercept(new FetchBuffers());
        builder.intercept(ResponseTransfers.inProcess(responses, executor));
        InlinePuts.install(builder, executor);
        server = builder.build().start();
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

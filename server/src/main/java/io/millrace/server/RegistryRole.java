package io.millrace.server;

import io.grpc.ServerServiceDefinition;
import io.millrace.common.metadata.MetadataImage;
import io.millrace.common.tls.TlsFiles;
import io.millrace.registry.RegistryPort;
import io.millrace.registry.WriteContext;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.InProcessEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The part of a server that serves the schema registry's REST API. */
final class RegistryRole implements AutoCloseable {

    private final InProcessEndpoint endpoint;
    private final RegistryPort port;

    /**
     * Opens the port.
     *
     * @param tls the certificate that clients are shown; empty for plain HTTP
     * @param services the public services of this server
     * @throws IOException if the port cannot be opened
     */
    RegistryRole(
            ServerConfig config,
            Optional<TlsFiles> tls,
            ServerContext context,
            List<ServerServiceDefinition> services,
            CallerGuard guard,
            Supplier<MetadataImage> image,
            Executor executor)
            throws IOException {
        endpoint = new InProcessEndpoint(services, guard.ofConsole(), executor, context.newStallWatch());
        InetSocketAddress address =
                new InetSocketAddress(config.listen().host(), config.registry().port());
        try {
            port = new RegistryPort(
                    address,
                    tls.flatMap(TlsFiles::keys),
                    config.gateway().idleTimeout(),
                    endpoint.channel(),
                    guard.registryCallers(),
                    new WriteContext(config.registry().writes(), image, guard::registryConnection),
                    context.environment(),
                    context.pressures(),
                    context.metrics());
        } catch (IOException e) {
            endpoint.close();
            throw new IOException(
                    "cannot listen on " + address.getHostString() + ":" + address.getPort() + " (registry.port): "
                            + e.getMessage(),
                    e);
        }
    }

    @Override
    public void close() {
        port.close();
        endpoint.close();
    }
}

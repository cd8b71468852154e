package io.millrace.server;

import io.grpc.ServerServiceDefinition;
import io.millrace.common.grpc.Channels;
import io.millrace.common.tls.TlsFiles;
import io.millrace.console.Console;
import io.millrace.console.ConsoleSettings;
import io.millrace.console.Guard;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.InProcessEndpoint;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;

/** The part of a server that people look at in a browser, wired. */
final class ConsoleRole implements AutoCloseable {

    private final InProcessEndpoint endpoint;
    private final Console console;

    /**
     * Opens the port.
     *
     * @param tls files of the certificate that browsers are shown; empty for plain HTTP
     * @param services the public services of this server
     * @param channels to the other servers
     * @throws IOException when the port cannot be opened
     */
    ConsoleRole(
            ServerConfig config,
            Optional<TlsFiles> tls,
            ServerContext context,
            List<ServerServiceDefinition> services,
            Channels channels,
            CallerGuard guard,
            Executor executor)
            throws IOException {
        Guard visitors = guard.forConsole();
        endpoint = new InProcessEndpoint(services, guard.ofConsole(), executor, context.newStallWatch());
        InetSocketAddress address =
                new InetSocketAddress(config.listen().host(), config.console().port());
        try {
            console = Console.start(
                    new ConsoleSettings(
                            address,
                            tls.flatMap(TlsFiles::keys),
                            config.listen().advertised(),
                            config.console().url(),
                            config.cluster().name(),
                            config.advertisedEndpoint(),
                            config.gateway().region(),
                            config.gateway().accountId(),
                            Version.current(),
                            config.gateway().idleTimeout()),
                    endpoint.channel(),
                    channels,
                    visitors,
                    context.environment(),
                    context.pressures());
        } catch (IOException e) {
            endpoint.close();
            throw new IOException(
                    "cannot listen on " + address.getHostString() + ":" + address.getPort() + " (console.port): "
                            + e.getMessage(),
                    e);
        }
    }

    @Override
    public void close() {
        console.close();
        endpoint.close();
    }
}

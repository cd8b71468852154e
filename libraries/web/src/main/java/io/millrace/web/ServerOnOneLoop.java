package io.millrace.web;

import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.Server;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** A server and the event loop that it has for itself. Thread-safe. */
final class ServerOnOneLoop implements AutoCloseable {

    private final Server server;
    private final EventLoopGroup loop;

    private ServerOnOneLoop(Server server, EventLoopGroup loop) {
        this.server = server;
        this.loop = loop;
    }

    /**
     * Listens when it returns.
     *
     * @throws IOException when the port cannot be opened; the loop has ended then
     */
    static ServerOnOneLoop start(Server server, EventLoopGroup loop) throws IOException {
        ServerOnOneLoop started = new ServerOnOneLoop(server, loop);
        try {
            server.start().join();
        } catch (CompletionException e) {
            started.close();
            Throwable cause = Exceptions.peel(e);
            throw new IOException(cause.getMessage(), cause);
        }
        return started;
    }

    /** The port that was opened. */
    int port() {
        return server.activeLocalPort();
    }

    @Override
    public void close() {
        server.stop().join();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }
}

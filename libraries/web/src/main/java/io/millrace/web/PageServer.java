package io.millrace.web;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.util.EventLoopGroups;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Serves pages of text over plain HTTP. One thread reads all requests and waits for none: one that never becomes whole costs a
 * connection, until its time is over. Thread-safe.
 */
public final class PageServer implements AutoCloseable {

    private static final int MAX_REQUEST_BYTES = 64 * 1024;

    private final ServerOnOneLoop server;

    private PageServer(ServerOnOneLoop server) {
        this.server = server;
    }

    /**
     * A page.
     *
     * @param status of HTTP
     */
    public record Page(int status, String contentType, String text) {}

    /**
     * What strangers can make the server hold on to.
     *
     * @param maxConnections above it, a connection that waits for a request is closed
     * @param idleTimeout after which a connection without a whole request is closed
     * @param pageTimeout after which 503 is answered instead of the page
     */
    public record Limits(int maxConnections, Duration idleTimeout, Duration pageTimeout) {

        /** For pages that machines ask for every few seconds. */
        public static final Limits DEFAULT = new Limits(1000, Duration.ofSeconds(30), Duration.ofSeconds(30));
    }

    /**
     * Listens when it returns.
     *
     * @param thread name of the thread that reads the requests
     * @param pages makes the page of a path; called on that thread, so it must not block
     * @throws IOException when the port cannot be opened
     */
    public static PageServer start(
            String thread, InetSocketAddress address, Function<String, CompletionStage<Page>> pages, Limits limits)
            throws IOException {
        EventLoopGroup loop = EventLoopGroups.newEventLoopGroup(1, thread, true);
        ConnectionLimit connections = new ConnectionLimit(limits.maxConnections());
        ServerBuilder builder = ServerDefaults.on(loop);
        connections.install(builder);
        Server server = builder.port(address, SessionProtocol.HTTP)
                .childChannelPipelineCustomizer(pipeline -> pipeline.addFirst(new NoUpgrade()))
                .serviceUnder("/", (context, request) -> {
                    connections.answering(context);
                    return HttpResponse.of(pages.apply(context.path()).thenApply(PageServer::response));
                })
                .maxRequestLength(MAX_REQUEST_BYTES)
                .http1MaxHeaderSize(MAX_REQUEST_BYTES)
                .idleTimeout(limits.idleTimeout())
                .requestTimeout(limits.pageTimeout())
                .build();
        return new PageServer(ServerOnOneLoop.start(server, loop));
    }

    /** The port that was opened. */
    public int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
    }

    private static HttpResponse response(Page page) {
        byte[] text = page.text().getBytes(StandardCharsets.UTF_8);
        return HttpResponse.of(
                ResponseHeaders.builder(page.status())
                        .set(HttpHeaderNames.CONTENT_TYPE, page.contentType())
                        .contentLength(text.length)
                        .build(),
                HttpData.wrap(text));
    }
}

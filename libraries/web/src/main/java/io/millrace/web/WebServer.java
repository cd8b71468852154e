package io.millrace.web;

import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.util.EventLoopGroups;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.common.util.TimeoutMode;
import com.linecorp.armeria.server.HttpStatusException;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.limits.Pressure;
import io.millrace.web.TransferMemory.Hold;
import io.millrace.web.Uploads.Failure;
import io.netty.channel.EventLoopGroup;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/** Serves a site for browsers, over plain HTTP or TLS: whole requests come in, whole answers go out. Thread-safe. */
public final class WebServer implements AutoCloseable {

    private static final int MAX_HEADER_BYTES = 32 * 1024;
    private static final int MAX_STREAMS = 32;
    /** Bodies up to this size, such as those of sign-ins, are read even while stalled large ones hold all memory. */
    private static final int SMALL_BODY_BYTES = 8 * 1024;

    /** Large requests, uploads and large answers may each take this part of the heap. */
    private static final int HEAP_DIVISOR = 16;

    private static final int MIN_MEMORY_BYTES = 16 << 20;
    private static final int MAX_MEMORY_BYTES = 64 << 20;

    /** How long a server with uploads lets requests finish when it closes. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private static final AttributeKey<Boolean> ARRIVED = AttributeKey.valueOf(WebServer.class, "ARRIVED");

    private final ServerOnOneLoop server;

    private WebServer(ServerOnOneLoop server) {
        this.server = server;
    }

    /**
     * A whole request.
     *
     * @param host name or address, and port if it is not the usual one, as the client knows the server; may be empty
     * @param path without the query, decoded
     * @param encodedPath the same, with reserved characters such as slashes in its segments still encoded
     * @param query as it was sent, without the question mark; each character stands for one byte
     * @param parameters of the query; of several with one name the first
     * @param headers finds one by its name; of several the first
     * @param address that it came from
     * @param secure whether it came over TLS
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares requests
    public record Request(
            String method,
            String host,
            String path,
            String encodedPath,
            String query,
            Map<String, String> parameters,
            Function<String, Optional<String>> headers,
            byte[] body,
            String address,
            boolean secure) {}

    /**
     * A whole answer.
     *
     * @param status of HTTP
     */
    @SuppressWarnings("ArrayRecordComponent") // nobody compares answers
    public record Answer(int status, Map<String, String> headers, byte[] body) {}

    /**
     * What visitors can make the server hold on to.
     *
     * @param maxRequestBytes of one body
     * @param maxConnections above it, a connection that waits for a request is closed
     * @param requestTimeout from a request's head to the last byte of its answer
     */
    public record Limits(int maxRequestBytes, int maxConnections, Duration idleTimeout, Duration requestTimeout) {

        /** For some dozens of people who look at a site. */
        public static final Limits DEFAULT = new Limits(2 << 20, 256, Duration.ofMinutes(1), Duration.ofSeconds(40));

        public Limits withIdleTimeout(Duration timeout) {
            return new Limits(maxRequestBytes, maxConnections, timeout, requestTimeout);
        }
    }

    /**
     * Listens when it returns.
     *
     * @param thread name of the thread that reads the requests
     * @param keys certificate and key, asked for at each new connection; empty for plain HTTP
     * @param site answers requests; called on that thread, so it must not block
     * @throws IOException when the port cannot be opened
     */
    public static WebServer start(
            String thread,
            InetSocketAddress address,
            Optional<X509ExtendedKeyManager> keys,
            Function<Request, CompletionStage<Answer>> site,
            Limits limits,
            StallWatch stalls)
            throws IOException {
        return start(thread, address, keys, site, limits, stalls, Optional.empty());
    }

    /**
     * Starts a server that also takes uploads. These have their own memory, so that slow ones leave room for other requests. Their
     * timeout begins again when the body has arrived, so that the site always has the time to say what became of them.
     */
    public static WebServer start(
            String thread,
            InetSocketAddress address,
            Optional<X509ExtendedKeyManager> keys,
            Function<Request, CompletionStage<Answer>> site,
            Limits limits,
            StallWatch stalls,
            Optional<Uploads> uploads)
            throws IOException {
        EventLoopGroup loop = EventLoopGroups.newEventLoopGroup(1, thread, true);
        ConnectionLimit connections = new ConnectionLimit(
                limits.maxConnections(), () -> stalls.pressures().note(Pressure.CONNECTIONS));
        long capacity = Math.clamp(Runtime.getRuntime().maxMemory() / HEAP_DIVISOR, MIN_MEMORY_BYTES, MAX_MEMORY_BYTES);
        TransferMemory small = new TransferMemory(Long.MAX_VALUE, stalls);
        TransferMemory bodies = new TransferMemory(capacity, stalls);
        TransferMemory uploaded = new TransferMemory(capacity, stalls);
        TransferMemory answers = new TransferMemory(capacity, stalls);
        ServerBuilder builder = ServerDefaults.on(loop)
                .serviceUnder("/", (context, request) -> {
                    boolean upload =
                            uploads.filter(it -> it.includes(context.path())).isPresent();
                    TransferMemory large = upload ? uploaded : bodies;
                    Hold received = HttpTransfers.hold(isSmall(request) ? small : large, context);
                    return HttpResponse.of(BodyCollector.collect(
                                    request, context.eventLoop(), received, limits.maxRequestBytes())
                            .thenCompose(body -> {
                                connections.answering(context);
                                if (upload) {
                                    context.setAttr(ARRIVED, true);
                                    context.setRequestTimeout(TimeoutMode.SET_FROM_NOW, limits.requestTimeout());
                                }
                                return site.apply(request(context, request.headers(), body));
                            })
                            .thenApply(answer -> charged(answer, context, upload ? uploaded : answers)));
                })
                .errorHandler((context, failure) -> refusal(context, Exceptions.peel(failure), uploads))
                .http2MaxStreamsPerConnection(MAX_STREAMS)
                .maxRequestLength(limits.maxRequestBytes())
                .http1MaxHeaderSize(MAX_HEADER_BYTES)
                .http2MaxHeaderListSize(MAX_HEADER_BYTES)
                .idleTimeout(limits.idleTimeout())
                .requestTimeout(limits.requestTimeout());
        connections.install(builder);
        // A quiet period of zero would turn the wait off.
        uploads.ifPresent(any -> builder.gracefulShutdownTimeout(Duration.ofNanos(1), CLOSE_TIMEOUT));
        if (keys.isPresent()) {
            builder.port(address, SessionProtocol.HTTPS).tls(new GivenKeys(keys.get()));
        } else {
            builder.port(address, SessionProtocol.HTTP);
        }
        return new WebServer(ServerOnOneLoop.start(builder.build(), loop));
    }

    /** The port that was opened. */
    public int port() {
        return server.port();
    }

    @Override
    public void close() {
        server.close();
    }

    private static boolean isSmall(HttpRequest request) {
        long length = request.headers().contentLength();
        return length >= 0 && length <= SMALL_BODY_BYTES;
    }

    /** A large answer stays in memory for as long as its client does not read it. That of a GET is dropped while the memory is full. */
    private static HttpResponse charged(Answer answer, ServiceRequestContext context, TransferMemory memory) {
        if (answer.body().length <= SMALL_BODY_BYTES) {
            return response(answer);
        }
        if (context.method() == HttpMethod.GET && !memory.admits(true)) {
            return HttpResponse.of(HttpStatus.SERVICE_UNAVAILABLE);
        }
        Hold unsent = HttpTransfers.hold(memory, context);
        unsent.add(answer.body().length);
        return HttpTransfers.response(head(answer), HttpData.wrap(answer.body()), unsent);
    }

    /** Returns null for Armeria's own response. */
    private static @Nullable HttpResponse refusal(
            ServiceRequestContext context, Throwable cause, Optional<Uploads> uploads) {
        Failure failure = switch (cause) {
            case BodyCollector.TooLargeException _, ContentTooLargeException _ -> Failure.TOO_LARGE;
            case HttpStatusException e
            when e.httpStatus().equals(HttpStatus.REQUEST_ENTITY_TOO_LARGE) -> Failure.TOO_LARGE;
            case BodyCollector.OverloadedException _ -> Failure.NO_MEMORY;
            case RequestTimeoutException _ -> context.hasAttr(ARRIVED) ? Failure.UNANSWERED : Failure.INCOMPLETE;
            default -> null;
        };
        if (failure == null) {
            return null;
        }
        return uploads.filter(it -> it.includes(context.path()))
                .map(it -> response(it.answer(failure)))
                .orElseGet(() -> HttpResponse.of(
                        failure == Failure.TOO_LARGE
                                ? HttpStatus.REQUEST_ENTITY_TOO_LARGE
                                : HttpStatus.SERVICE_UNAVAILABLE));
    }

    private static Request request(ServiceRequestContext context, RequestHeaders headers, byte[] body) {
        String target = context.rawPath();
        int query = target.indexOf('?');
        return new Request(
                headers.method().name(),
                Optional.ofNullable(headers.authority()).orElse(""),
                context.decodedPath(),
                context.path(),
                query < 0 ? "" : target.substring(query + 1),
                context.queryParams().stream()
                        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue, (first, second) -> first)),
                name -> Optional.ofNullable(headers.get(name)),
                body,
                context.remoteAddress().getAddress().getHostAddress(),
                context.sessionProtocol().isTls());
    }

    private static HttpResponse response(Answer answer) {
        return HttpResponse.of(head(answer), HttpData.wrap(answer.body()));
    }

    private static ResponseHeaders head(Answer answer) {
        ResponseHeadersBuilder headers = ResponseHeaders.builder(answer.status());
        answer.headers().forEach(headers::set);
        return headers.contentLength(answer.body().length).build();
    }
}

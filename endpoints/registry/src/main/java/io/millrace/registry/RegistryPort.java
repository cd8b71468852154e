package io.millrace.registry;

import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.millrace.common.auth.Callers;
import io.millrace.common.concurrent.FairQueue;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.concurrent.StallWatch;
import io.millrace.common.env.DaemonThreads;
import io.millrace.common.env.Environment;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.grpc.GrpcErrors;
import io.millrace.common.limits.Lane;
import io.millrace.common.limits.Pressure;
import io.millrace.proto.api.v1.Caller;
import io.millrace.web.Uploads;
import io.millrace.web.WebServer;
import io.millrace.web.WebServer.Answer;
import io.millrace.web.WebServer.Request;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import javax.net.ssl.X509ExtendedKeyManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP port of the schema registry, which also accepts records. It keeps no state: each request becomes calls of the public API. Thread-safe. */
public final class RegistryPort implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RegistryPort.class);

    /** A body has room for the largest schema with its escapes. */
    private static final WebServer.Limits LIMITS =
            new WebServer.Limits(WriteRequest.MAX_BODY_BYTES, 4096, Duration.ofMinutes(5), Duration.ofSeconds(40));

    private static final String PRODUCE = "Produce";
    private static final int THREADS = 8;
    private static final int MAX_WAITING = 4096;
    private static final String FULL = "Too many requests are waiting. Try again later.";
    private static final FairQueue.Size READS = new FairQueue.Size(2 * THREADS, MAX_WAITING, FULL);
    private static final FairQueue.Size CHECKS = new FairQueue.Size(THREADS, MAX_WAITING, FULL);

    /** Only the controller can tell a repeated registration from one that needs a check, so many must reach it. */
    private static final FairQueue.Size CHANGES = new FairQueue.Size(128, MAX_WAITING, FULL);

    private final Channel services;
    private final Authenticator authenticator;
    private final Environment environment;
    private final Counter requests;

    /** The slots of the three queues limit the number of threads. */
    private final ExecutorService threads =
            Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-registry-call-"));

    // Consumers need only the first, and producers the first two.
    private final FairQueue reads;
    private final FairQueue changes;
    private final FairQueue checks;

    private final ThreadPoolExecutor producers = pool("millrace-registry-produce-");
    private final Writes writes;
    private final WebServer web;

    /**
     * Opens the port.
     *
     * @param keys the certificate and its key; empty for plain HTTP
     * @param idleTimeout how long a connection without a request stays open; values below five minutes are raised to that
     * @param services the public API, which trusts the caller that a call names and applies the policies
     * @throws IOException if the port cannot be opened
     */
    public RegistryPort(
            InetSocketAddress address,
            Optional<X509ExtendedKeyManager> keys,
            Duration idleTimeout,
            Channel services,
            Authenticator authenticator,
            WriteContext writeContext,
            Environment environment,
            Pressures pressures,
            CollectorRegistry metrics)
            throws IOException {
        this.services = services;
        this.authenticator = authenticator;
        this.environment = environment;
        requests = Counter.build(
                        "millrace_registry_requests_total",
                        "Requests to the schema registry's port, by operation and HTTP status.")
                .labelNames("operation", "status")
                .register(metrics);
        WebServer.Limits limits =
                idleTimeout.compareTo(LIMITS.idleTimeout()) > 0 ? LIMITS.withIdleTimeout(idleTimeout) : LIMITS;
        Runnable onPressure = () -> pressures.note(Pressure.SCHEMA_REGISTRY);
        reads = new FairQueue(READS, threads, environment.time(), onPressure);
        changes = new FairQueue(CHANGES, threads, environment.time(), onPressure);
        checks = new FairQueue(CHECKS, threads, environment.time(), onPressure);
        writes = new Writes(writeContext, services, environment, producers, pressures, metrics);
        web = WebServer.start(
                "millrace-registry-http",
                address,
                keys,
                this::accept,
                limits,
                new StallWatch(environment, pressures),
                Optional.of(new Bodies()));
    }

    private final class Bodies implements Uploads {
        @Override
        public boolean includes(String encodedPath) {
            return Writes.serves(encodedPath);
        }

        @Override
        public Answer answer(Failure failure) {
            return counted(PRODUCE, WriteResponses.error(WriteFailure.of(failure, LIMITS)));
        }
    }

    private static ThreadPoolExecutor pool(String name) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(MAX_WAITING),
                DaemonThreads.numbered(name));
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    private CompletableFuture<Answer> accept(Request request) {
        Caller anonymous = Callers.ANONYMOUS.toBuilder()
                .setSourceIp(request.address())
                .setUserAgent(request.headers().apply("user-agent").orElse(""))
                .setSecureTransport(request.secure())
                .build();
        if (Writes.serves(request.encodedPath())) {
            return respond(
                    PRODUCE,
                    anonymous,
                    writes.serve(request, () -> identify(request, anonymous)),
                    failure -> WriteResponses.error(WriteFailure.notStored(failure)));
        }
        long deadline = environment.time().monotonicNanos() + Calls.TIMEOUT.toNanos();
        Routes.Match route = Routes.find(request);
        Function<Caller, Answer> handler = caller -> {
            Calls calls = new Calls(Callers.callFor(caller, services), environment, deadline);
            return route.handler().apply(new Exchange(request, route.variables(), calls));
        };
        FairQueue queue = queue(request, route);
        Lane lane = new Lane(request.address(), route.target());
        // No thread waits for a password, because a few wrong ones would then hold up all other callers.
        CompletableFuture<Answer> response = queue.begin(lane, 1, () -> {
            CompletableFuture<Caller> caller = identify(request, anonymous);
            return caller.isDone()
                    ? caller.thenApply(handler)
                    : caller.thenCompose(known -> queue.supply(lane, 1, () -> handler.apply(known)));
        });
        return respond(route.operation(), anonymous, response, Responses::error);
    }

    private FairQueue queue(Request request, Routes.Match route) {
        if (request.method().equals("GET")) {
            return reads;
        }
        return route.operation().equals(Routes.CHECK) ? checks : changes;
    }

    private CompletableFuture<Caller> identify(Request request, Caller anonymous) {
        // Otherwise any web page could make a visitor's browser change a cluster that needs no credentials. Browsers
        // send this header with every POST, even to a name that the page's owner has pointed at this server.
        if (request.headers().apply("origin").isPresent()) {
            throw new MillraceException(
                    ErrorCode.ACCESS_DENIED, "Web pages cannot call the schema registry. Use the console instead.");
        }
        return authenticator.identify(anonymous, request.headers().apply("authorization"));
    }

    private CompletableFuture<Answer> respond(
            String operation,
            Caller anonymous,
            CompletableFuture<Answer> response,
            Function<MillraceException, Answer> errors) {
        return response.exceptionallyCompose(
                        failure -> failed(translated(GrpcErrors.unwrap(failure), operation), anonymous, errors))
                .thenApply(answer -> counted(operation, answer));
    }

    private Answer counted(String operation, Answer answer) {
        requests.labels(operation, String.valueOf(answer.status())).inc();
        return answer;
    }

    private CompletableFuture<Answer> failed(
            MillraceException failure, Caller anonymous, Function<MillraceException, Answer> errors) {
        Duration pause = failure.code() == ErrorCode.UNAUTHENTICATED ? authenticator.failed(anonymous) : Duration.ZERO;
        if (pause.isZero()) {
            return CompletableFuture.completedFuture(errors.apply(failure));
        }
        CompletableFuture<Answer> response = new CompletableFuture<>();
        environment.timers().after(pause, () -> response.complete(errors.apply(failure)));
        return response;
    }

    private static MillraceException translated(Throwable cause, String operation) {
        if (cause instanceof MillraceException || cause instanceof StatusRuntimeException) {
            return GrpcErrors.fromStatus(cause);
        }
        if (cause instanceof RejectedExecutionException) {
            return new MillraceException(ErrorCode.OVERLOADED, FULL);
        }
        LOG.error("The registry operation {} failed", operation, cause);
        return new MillraceException(ErrorCode.INTERNAL, "An internal error occurred. See the server's log.");
    }

    @Override
    public void close() {
        writes.stop();
        web.close();
        threads.shutdownNow();
        producers.shutdownNow();
    }
}

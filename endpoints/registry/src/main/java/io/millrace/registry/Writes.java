package io.millrace.registry;

import io.grpc.Channel;
import io.millrace.common.auth.Callers;
import io.millrace.common.auth.ConnectionQuota;
import io.millrace.common.concurrent.FairBudget;
import io.millrace.common.concurrent.Pressures;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.limits.Lane;
import io.millrace.common.limits.Pressure;
import io.millrace.proto.api.v1.Caller;
import io.millrace.web.WebServer.Answer;
import io.millrace.web.WebServer.Request;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import io.prometheus.client.Gauge;
import io.prometheus.client.Histogram;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the requests that write records. They have their own threads and memory, so schema lookups never wait for them. Thread-safe. */
final class Writes {

    private static final Logger LOG = LoggerFactory.getLogger(Writes.class);

    private static final long MAX_BYTES = 64 << 20;

    /** This admits at most 1,024 requests, so stalled ones cannot hold all connections of the port, or fill the executor's queue. */
    private static final int REQUEST_COST = 64 << 10;

    /** Covers a record's objects and its part of the response. */
    private static final int RECORD_COST = 384;

    private static final double[] SECONDS = {0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10};

    private final WriteAccess access;
    private final Supplier<ConnectionQuota> connections;
    private final Channel services;
    private final WriteCall.Parts parts;
    private final RandomSource random;
    private final FairBudget memory = new FairBudget(MAX_BYTES);
    private final Pressures pressures;
    private final Counter records;
    private final Histogram latency;
    private volatile boolean stopping;

    Writes(
            WriteContext context,
            Channel services,
            Environment environment,
            Executor executor,
            Pressures pressures,
            CollectorRegistry metrics) {
        access = context.access();
        connections = context.connections();
        this.services = services;
        this.pressures = pressures;
        parts = new WriteCall.Parts(context.image(), environment, executor);
        random = environment.random("http-writes");
        records = Counter.build(
                        "millrace_registry_written_records_total", "Records of well-formed HTTP writes, by outcome.")
                .labelNames("outcome")
                .register(metrics);
        latency = Histogram.build("millrace_registry_write_seconds", "Time from an HTTP write to its response.")
                .buckets(SECONDS)
                .register(metrics);
        Gauge.build("millrace_registry_write_bytes_in_flight", "Memory that HTTP writes have reserved.")
                .create()
                .setChild(new Gauge.Child() {
                    @Override
                    public double get() {
                        return memory.held();
                    }
                })
                .register(metrics);
    }

    /** The memory of one write. A stream that stalls, or a client that floods, gets only its share. */
    private final class Reservation {
        private final Lane lane;
        private final AtomicLong taken = new AtomicLong();

        Reservation(Lane lane) {
            this.lane = lane;
        }

        boolean tryAdd(long bytes) {
            if (!memory.tryTake(lane, bytes)) {
                pressures.note(Pressure.HTTP_WRITES);
                return false;
            }
            taken.addAndGet(bytes);
            return true;
        }

        void release() {
            memory.release(lane, taken.getAndSet(0));
        }
    }

    /** Returns whether a path is one of those that this class serves. */
    static boolean serves(String encodedPath) {
        List<String> path = Routes.segments(encodedPath);
        return !path.isEmpty() && path.getFirst().equals("topics");
    }

    /**
     * Serves a request on the executor.
     *
     * @param caller identifies the caller
     * @return fails only if nothing is stored
     */
    CompletableFuture<Answer> serve(Request request, Supplier<CompletableFuture<Caller>> caller) {
        if (access == WriteAccess.DISABLED) {
            return refused(
                    new WriteFailure(40301, "This port accepts no records, because registry.writes is disabled."));
        }
        if (stopping) {
            return refused(new WriteFailure(503, "This server is stopping. Try again, or write to another one."));
        }
        Reservation reservation = new Reservation(new Lane(request.address(), request.path()));
        if (!reservation.tryAdd(REQUEST_COST + (long) request.body().length)) {
            return refused(overloaded());
        }
        ConnectionQuota quota = connections.get();
        Function<Caller, CompletableFuture<Answer>> write = who -> {
            admit(who, quota);
            return write(request, who, reservation);
        };
        long start = parts.environment().time().monotonicNanos();
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(
                        it -> {
                            CompletableFuture<Caller> known = caller.get();
                            return known.isDone()
                                    ? known.thenCompose(write)
                                    : known.thenComposeAsync(write, parts.executor());
                        },
                        parts.executor())
                .whenComplete((answer, failure) -> {
                    quota.close();
                    reservation.release();
                    latency.observe((parts.environment().time().monotonicNanos() - start) / 1e9);
                });
    }

    /** Rejects further writes, so that none is in progress when the port breaks its connections. */
    void stop() {
        stopping = true;
    }

    private void admit(Caller caller, ConnectionQuota quota) {
        // Operators may open this port to more clients than the others, for the sake of schemas.
        if (access != WriteAccess.ANONYMOUS && !Callers.isKnown(caller)) {
            throw new MillraceException(
                    ErrorCode.UNAUTHENTICATED,
                    "Writes over HTTP require a password, an access key, or a token whose owner has a policy. To allow"
                            + " them without, set registry.writes: anonymous.");
        }
        quota.admit(caller);
    }

    private CompletableFuture<Answer> write(Request http, Caller caller, Reservation reservation) {
        WriteRequest request;
        try {
            request = WriteRequest.read(http);
        } catch (WriteFailure malformed) {
            return refused(malformed);
        }
        int count = request.records().size();
        // The decompressed body, and its copy in blocks.
        if (!reservation.tryAdd(
                Math.max(0, 2L * request.bodyBytes() - http.body().length) + (long) RECORD_COST * count)) {
            return refused(overloaded());
        }
        WriteCall call = new WriteCall(parts, request, Callers.callFor(caller, services), spread());
        return CompletableFuture.completedFuture(call)
                .thenCompose(WriteCall::run)
                .exceptionally(failure -> {
                    LOG.error("A write over HTTP failed", failure);
                    return Collections.nCopies(
                            count,
                            WriteFailure.unknown(new MillraceException(
                                    ErrorCode.INTERNAL, "An internal error occurred. See the server's log.")));
                })
                .thenApply(this::respond);
    }

    private synchronized long spread() {
        return random.nextLong();
    }

    private Answer respond(List<WriteOutcome> outcomes) {
        Map<String, Long> counts =
                outcomes.stream().collect(Collectors.groupingBy(WriteResponses::label, Collectors.counting()));
        counts.forEach((label, count) -> records.labels(label).inc(count));
        return WriteResponses.of(outcomes);
    }

    private static WriteFailure overloaded() {
        return new WriteFailure(429, "Too many writes are in progress on this server. Try again later.");
    }

    private static CompletableFuture<Answer> refused(WriteFailure failure) {
        return CompletableFuture.completedFuture(WriteResponses.error(failure));
    }
}

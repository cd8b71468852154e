package io.millrace.mirror;

import io.grpc.MethodDescriptor;
import io.millrace.common.env.TimeSource;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.testkit.explore.Call;
import io.millrace.testkit.explore.Event;
import io.millrace.testkit.explore.Run;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Carries calls through the gates of a run, and keeps the time. Each call lets the clusters' processes take one step. */
final class GatedClusters implements TimeSource {
    /** Calls that decide nothing about records or positions. Gates at them would only thin out the search. */
    private static final Set<String> UNGATED = Set.of(
            "ReportMirror",
            "ListQueues",
            "ListTables",
            "ListDeliveries",
            "ListFunctions",
            "ListKafkaGroups",
            "ListSubjects",
            "DescribeSubject",
            "UpdateRegistryConfig");

    private static final int MAX_PAUSES = 500;
    private static final long MIN_PAUSE_MILLIS = 2500;

    private final Run run;
    private final List<SimulatedSite> sites = new ArrayList<>();
    private long millis = 1_800_000_000_000L;
    private long jumpMillis;
    private int pauses;
    private boolean areShardsLate;

    GatedClusters(Run run) {
        this.run = run;
    }

    SimulatedSite site(String id) {
        sites.add(new SimulatedSite(id, this));
        return sites.get(sites.size() - 1);
    }

    void offerEvents() {
        run.offer(Event.LATE_METADATA, 1, () -> true, () -> areShardsLate = true);
        run.offer(
                Event.CLOCK_AHEAD,
                1,
                () -> true,
                () -> jumpMillis += Duration.ofHours(1).toMillis());
        run.offer(
                Event.CLOCK_BACK,
                1,
                () -> true,
                () -> jumpMillis -= Duration.ofHours(1).toMillis());
    }

    /** A pause may last longer than its caller asks, which spares the runs many idle rounds. */
    void pause(Duration time) {
        run.point("pause");
        if (++pauses > MAX_PAUSES) {
            throw new AssertionError("a command waits without end");
        }
        millis += Math.max(time.toMillis(), MIN_PAUSE_MILLIS);
        settle();
    }

    /** Lets transactions and the clusters' processes end. */
    void settle() {
        areShardsLate = false;
        sites.forEach(SimulatedSite::settle);
        sites.forEach(SimulatedSite::commit);
    }

    /** Returns a connection to a server whose empty result stands for the default response. */
    ClusterCalls calls(String name, Function<Object, Optional<Object>> server) {
        return new ClusterCalls(new ClusterCalls.Transport() {
            @Override
            @SuppressWarnings("unchecked") // The server responds with the type of the method.
            public <Q, A> A idempotent(MethodDescriptor<Q, A> method, Q request) {
                return (A) call(name, method.getBareMethodName(), () -> server.apply(request))
                        .orElseGet(
                                ((MethodDescriptor.PrototypeMarshaller<A>) method.getResponseMarshaller())
                                        ::getMessagePrototype);
            }

            @Override
            public void pause(Duration time) {
                GatedClusters.this.pause(time);
            }
        });
    }

    <T> T call(String site, String method, Supplier<T> effect) {
        millis++;
        if (!areShardsLate) {
            sites.forEach(SimulatedSite::advance);
        }
        if (UNGATED.contains(method)) {
            return effect.get();
        }
        boolean reads =
                Stream.of("Describe", "List", "Get", "Fetch", "Read", "Scan").anyMatch(method::startsWith);
        return run.call(
                site + " " + method,
                reads ? Call.READ : Call.SLOW_WRITE,
                effect::get,
                () -> new MillraceException(ErrorCode.UNAVAILABLE, "The call has failed."));
    }

    @Override
    public long wallMillis() {
        return millis + jumpMillis;
    }

    @Override
    public long monotonicNanos() {
        return TimeUnit.MILLISECONDS.toNanos(millis);
    }
}

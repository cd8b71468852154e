package io.millrace.functions.call;

import io.millrace.functions.plan.StepResult;
import io.millrace.proto.storage.v1.RecordCounts;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import io.prometheus.client.Gauge;
import java.util.Locale;
import java.util.OptionalLong;

/** The metrics of the functions on one server. Thread-safe. */
public final class FunctionMetrics {

    private final Counter records;
    private final Counter calls;
    private final Counter callSeconds;
    private final Gauge stalled;
    private final Gauge age;

    public FunctionMetrics(CollectorRegistry registry) {
        records = Counter.build(
                        "millrace_function_records_total",
                        "Records by outcome: read, filtered, delivered, given_up, expired, or returned to their queue.")
                .labelNames("function", "outcome")
                .register(registry);
        calls = Counter.build(
                        "millrace_function_calls_total",
                        "Calls of handlers by result: done, partial, failed, or deferred if the handler was unreachable or busy.")
                .labelNames("function", "result")
                .register(registry);
        callSeconds = Counter.build("millrace_function_call_seconds_total", "Time spent in calls of handlers.")
                .labelNames("function")
                .register(registry);
        stalled = Gauge.build(
                        "millrace_function_stalled_seconds",
                        "How long a function has made no progress on this server; absent while it does. The cause is destination, registry, source, checkpoint or worker.")
                .labelNames("function", "cause")
                .register(registry);
        age = Gauge.build(
                        "millrace_function_record_age_seconds",
                        "Age of the oldest record of a stream that a function has not finished on this server.")
                .labelNames("function")
                .register(registry);
    }

    /** Counts a call. */
    public void called(String function, StepResult result, long nanos) {
        calls.labels(function, result.kind().name().toLowerCase(Locale.ROOT)).inc();
        callSeconds.labels(function).inc(nanos / 1e9);
    }

    /** Adds the difference between two counts. */
    public void counted(String function, RecordCounts before, RecordCounts after) {
        add(function, "read", after.getRead() - before.getRead());
        add(function, "filtered", after.getFiltered() - before.getFiltered());
        add(function, "delivered", after.getDelivered() - before.getDelivered());
        add(function, "given_up", after.getGivenUp() - before.getGivenUp());
        add(function, "expired", after.getExpired() - before.getExpired());
        add(function, "returned", after.getReturned() - before.getReturned());
    }

    private void add(String function, String outcome, long count) {
        records.labels(function, outcome).inc((double) Math.max(0, count));
    }

    /** Shows how long a function has been stalled, until {@link #notStalled} is called with the same cause. */
    public void stalled(String function, String cause, long millis) {
        stalled.labels(function, cause).set(millis / 1e3);
    }

    public void notStalled(String function, String cause) {
        stalled.remove(function, cause);
    }

    /** Shows the age of a function's oldest unfinished record, or removes the series. */
    public void age(String function, OptionalLong millis) {
        millis.ifPresentOrElse(value -> age.labels(function).set(value / 1e3), () -> age.remove(function));
    }
}

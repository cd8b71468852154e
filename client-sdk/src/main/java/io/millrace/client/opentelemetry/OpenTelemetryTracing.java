package io.millrace.client.opentelemetry;

import io.millrace.client.ConsumerRecord;
import io.millrace.client.Header;
import io.millrace.client.tracing.ClientTracing;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.Scope;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Carries OpenTelemetry's context in the headers of records, as its instrumentation of Kafka's client does, and creates a span
 * for each call of a processor. The span of a record continues the record's trace, and that of a batch links to the traces of
 * its records. A record that already has a trace context in its headers keeps it. This class is thread-safe.
 */
public final class OpenTelemetryTracing implements ClientTracing {

    /** OpenTelemetry's SDK drops further links by default. */
    private static final int MAX_LINKS = 128;

    private static final TextMapGetter<List<Header>> HEADERS = new TextMapGetter<>() {
        @Override
        public Iterable<String> keys(List<Header> headers) {
            return headers.stream().map(Header::name).toList();
        }

        /** The last header of a name counts, as in Kafka's client. */
        @Override
        public @Nullable String get(@Nullable List<Header> headers, String name) {
            String value = null;
            for (Header header : headers == null ? List.<Header>of() : headers) {
                if (header.name().equalsIgnoreCase(name)) {
                    value = header.text();
                }
            }
            return value;
        }
    };

    private final Tracer tracer;
    private final TextMapPropagator propagator;

    /**
     * Creates the adapter.
     *
     * @param openTelemetry the application's instance, or {@code GlobalOpenTelemetry.get()} under the Java agent. Its
     *     propagators determine the headers.
     */
    public OpenTelemetryTracing(OpenTelemetry openTelemetry) {
        tracer = openTelemetry.getTracer("io.millrace.client");
        propagator = openTelemetry.getPropagators().getTextMapPropagator();
    }

    /**
     * Returns the context that a record carries, for an application that uses a reader or creates its own spans.
     *
     * @param headers the headers of the record
     * @return the context, which has no span if the headers have none
     */
    public Context extract(List<Header> headers) {
        return headers.isEmpty() ? Context.root() : propagator.extract(Context.root(), headers, HEADERS);
    }

    private SpanContext spanOf(List<Header> headers) {
        return Span.fromContext(extract(headers)).getSpanContext();
    }

    @Override
    public List<Header> inject(List<Header> headers) {
        if (spanOf(headers).isValid()) {
            return headers;
        }
        List<Header> all = new ArrayList<>(headers);
        propagator.inject(Context.current(), all, (carrier, name, value) -> all.add(Header.of(name, value)));
        return all;
    }

    @Override
    public Processing beginRecord(String group, ConsumerRecord record) {
        return begin(
                span(group, record)
                        .setAttribute(
                                "messaging.message.id", record.sequenceNumber().toString()),
                extract(record.headers()));
    }

    @Override
    public Processing beginBatch(String group, List<ConsumerRecord> records) {
        SpanBuilder span = span(group, records.get(0)).setAttribute("messaging.batch.message_count", records.size());
        records.stream()
                .map(record -> spanOf(record.headers()))
                .filter(SpanContext::isValid)
                .distinct()
                .limit(MAX_LINKS)
                .forEach(span::addLink);
        return begin(span, Context.root());
    }

    private SpanBuilder span(String group, ConsumerRecord record) {
        return tracer.spanBuilder("process " + record.stream())
                .setSpanKind(SpanKind.CONSUMER)
                .setAttribute("messaging.system", "millrace")
                .setAttribute("messaging.operation.name", "process")
                .setAttribute("messaging.operation.type", "process")
                .setAttribute("messaging.consumer.group.name", group)
                .setAttribute("messaging.destination.name", record.stream())
                .setAttribute("messaging.destination.partition.id", record.shardId());
    }

    @SuppressWarnings("MustBeClosedChecker") // The end of the call closes the scope.
    private static Processing begin(SpanBuilder builder, Context parent) {
        Span span = builder.setParent(parent).startSpan();
        Scope scope = parent.with(span).makeCurrent();
        return failure -> {
            scope.close();
            if (failure != null) {
                span.recordException(failure)
                        .setStatus(StatusCode.ERROR)
                        .setAttribute("error.type", failure.getClass().getName());
            }
            span.end();
        };
    }
}

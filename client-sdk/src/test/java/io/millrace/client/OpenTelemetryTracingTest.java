package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.fake.FakeCluster;
import io.millrace.client.opentelemetry.OpenTelemetryTracing;
import io.millrace.common.hash.HashKey;
import io.millrace.testkit.Await;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanContext;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.context.Context;
import io.opentelemetry.sdk.testing.junit5.OpenTelemetryExtension;
import io.opentelemetry.sdk.trace.data.LinkData;
import io.opentelemetry.sdk.trace.data.SpanData;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

@Timeout(60)
class OpenTelemetryTracingTest {

    @RegisterExtension
    static final OpenTelemetryExtension OTEL = OpenTelemetryExtension.create();

    private static final byte[] DATA = {1};

    private final FakeCluster cluster = new FakeCluster("orders", 1, "a:1");
    private final OpenTelemetryTracing tracing = new OpenTelemetryTracing(OTEL.getOpenTelemetry());
    private final MillraceClient client = MillraceClient.builder()
            .endpoints(cluster.endpoints())
            .channels(cluster::connect)
            .tracing(tracing)
            .build();
    private final Producer producer = client.producer("orders");

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private static SpanContext inSpan(Runnable work) {
        Span span =
                OTEL.getOpenTelemetry().getTracer("test").spanBuilder("request").startSpan();
        Context.root().with(span).wrap(work).run();
        return span.getSpanContext();
    }

    private static List<SpanData> awaitSpans(int count) {
        Await.until(count + " spans", () -> OTEL.getSpans().size() >= count);
        return OTEL.getSpans();
    }

    private List<ReadRecord> read() {
        List<ReadRecord> records = new ArrayList<>();
        try (StreamReader reader =
                client.reader("orders", ReaderOptions.polling().untilTip())) {
            reader.forEach(records::add);
        }
        return records;
    }

    @Test
    void eachAttemptAtARecordContinuesItsTrace() {
        SpanContext request = inSpan(() -> producer.put("k", DATA));
        List<String> current = new CopyOnWriteArrayList<>();

        var unused = client.consumerGroup("billing").stream("orders").start(record -> {
            current.add(Span.current().getSpanContext().getSpanId());
            if (current.size() == 1) {
                throw new IllegalStateException("the database is away");
            }
        });

        List<SpanData> spans = awaitSpans(2);
        assertThat(spans).map(SpanData::getSpanId).isEqualTo(current);
        assertThat(spans).map(SpanData::getParentSpanId).containsOnly(request.getSpanId());
        assertThat(spans).map(SpanData::getName).containsOnly("process orders");
        assertThat(spans)
                .map(span -> span.getStatus().getStatusCode())
                .containsExactly(StatusCode.ERROR, StatusCode.UNSET);
    }

    @Test
    void aBatchLinksToTheTracesOfItsRecords() {
        SpanContext first = inSpan(() -> producer.put("k", DATA));
        producer.send(NewRecord.of("k", DATA).withHeader("traceparent", "malformed"))
                .join();
        SpanContext second = inSpan(() -> producer.send(NewRecord.of("k", null)).join());
        List<ConsumerRecord> seen = new CopyOnWriteArrayList<>();

        try (ConsumerGroup group = client.consumerGroup("billing").stream("orders")
                .startBatches(() -> (records, checkpointer) -> seen.addAll(records))) {
            Await.until(
                    "three records",
                    () -> seen.size() == 3,
                    () -> group.problems().toString());
        }

        assertThat(OTEL.getSpans())
                .noneMatch(span -> span.getParentSpanContext().isValid());
        assertThat(OTEL.getSpans().stream()
                        .flatMap(span -> span.getLinks().stream())
                        .map(LinkData::getSpanContext))
                .map(SpanContext::getSpanId)
                .containsExactly(first.getSpanId(), second.getSpanId());
    }

    @Test
    void aRecordKeepsTheContextThatItHas() {
        inSpan(() -> producer.put("k", DATA));
        List<Header> headers = read().get(0).headers();

        inSpan(() -> producer.send(new NewRecord(DATA, DATA, headers)).join());

        assertThat(headers).map(Header::name).containsExactly("traceparent");
        assertThat(read().get(1).headers()).isEqualTo(headers);
    }

    @Test
    void recordsStayPlainWithoutASpanOrIfTheyCannotHaveHeaders() {
        producer.put("k", DATA);
        inSpan(() -> producer.send("k", HashKey.MAX, DATA).join());
        try (Producer aggregating = client.producer(
                "orders",
                ProducerOptions.builder().aggregation(Aggregation.kpl()).build())) {
            inSpan(() -> aggregating.put("k", DATA));
        }

        assertThat(read()).hasSize(3).allMatch(record -> record.details() == null);
    }
}

package io.millrace.kafka.net;

import io.millrace.kafka.api.ByteBudget;
import io.prometheus.client.CollectorRegistry;
import io.prometheus.client.Counter;
import io.prometheus.client.Gauge;
import io.prometheus.client.Histogram;
import java.util.function.LongSupplier;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The metrics of the Kafka port. Thread-safe. */
final class PortMetrics {

    final Gauge connections;
    final Counter receivedBytes;
    final Counter sentBytes;

    private final Counter closed;
    private final Counter errors;
    private final Histogram seconds;

    PortMetrics(CollectorRegistry registry, RequestMemory requests, ByteBudget responses, ByteBudget sessions) {
        connections = Gauge.build("millrace_kafka_connections", "Open connections of Kafka clients.")
                .register(registry);
        receivedBytes = Counter.build("millrace_kafka_received_bytes_total", "Bytes of Kafka requests.")
                .register(registry);
        sentBytes = Counter.build("millrace_kafka_sent_bytes_total", "Bytes of Kafka responses.")
                .register(registry);
        closed = Counter.build(
                        "millrace_kafka_connections_closed_total",
                        "Kafka connections that the server closed, by reason.")
                .labelNames("reason")
                .register(registry);
        for (CloseReason reason : CloseReason.values()) {
            closed.labels(reason.label());
        }
        errors = Counter.build(
                        "millrace_kafka_errors_total",
                        "Partitions with an error in Produce, Fetch and ListOffsets responses, and other Kafka requests that failed as a whole.")
                .labelNames("request", "error")
                .register(registry);
        seconds = Histogram.build(
                        "millrace_kafka_request_seconds",
                        "Time from the start of a Kafka request to its response. Fetch and JoinGroup include their wait.")
                .labelNames("request")
                .buckets(0.001, 0.005, 0.025, 0.1, 0.5, 1, 5, 30)
                .register(registry);
        Gauge memory = Gauge.build(
                        "millrace_kafka_memory_bytes",
                        "Memory in use for Kafka requests, responses and fetch sessions. Clients wait when one of the first two reaches kafka.memory.")
                .labelNames("use")
                .register(registry);
        memory.setChild(used(requests::used), "requests");
        memory.setChild(used(responses::used), "responses");
        memory.setChild(used(sessions::used), "sessions");
    }

    void closed(CloseReason reason) {
        closed.labels(reason.label()).inc();
    }

    void failed(ApiKeys key, short error) {
        if (error != Errors.NONE.code()) {
            errors.labels(key.name, Errors.forCode(error).name()).inc();
        }
    }

    void answered(ApiKeys key, @Nullable ApiMessage response, long nanos) {
        seconds.labels(key.name).observe(nanos / 1e9);
        if (response instanceof ProduceResponseData produce) {
            produce.responses().forEach(topic -> topic.partitionResponses().forEach(it -> failed(key, it.errorCode())));
        } else if (response instanceof FetchResponseData fetch) {
            fetch.responses().forEach(topic -> topic.partitions().forEach(it -> failed(key, it.errorCode())));
        } else if (response instanceof ListOffsetsResponseData offsets) {
            offsets.topics().forEach(topic -> topic.partitions().forEach(it -> failed(key, it.errorCode())));
        }
    }

    private static Gauge.Child used(LongSupplier bytes) {
        return new Gauge.Child() {
            @Override
            public double get() {
                return (double) bytes.getAsLong();
            }
        };
    }
}

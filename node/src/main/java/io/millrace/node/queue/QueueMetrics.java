package io.millrace.node.queue;

import io.millrace.node.replica.state.ShardView;
import io.millrace.proto.api.v1.QueueStats;
import io.prometheus.client.Collector;
import io.prometheus.client.GaugeMetricFamily;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/** The gauges of the queues that this node leads, as of their last maintenance. Thread-safe. */
final class QueueMetrics extends Collector {

    private final Map<String, Sample> samples = new ConcurrentHashMap<>();
    private final Map<String, Size> sizes = new ConcurrentHashMap<>();

    /** Measures a standalone queue's shard, unless it is as it was the last time. */
    void recordSize(String queue, ShardView shard, LongSupplier bytes) {
        Size last = sizes.get(queue);
        if (last == null || !last.shard().equals(shard)) {
            sizes.put(queue, new Size(shard, bytes.getAsLong()));
        }
    }

    void record(String queue, QueueStats stats, double retentionSeconds) {
        samples.put(queue, new Sample(stats, retentionSeconds));
    }

    void retain(Set<String> queues) {
        samples.keySet().retainAll(queues);
        sizes.keySet().retainAll(queues);
    }

    @Override
    public List<MetricFamilySamples> collect() {
        GaugeMetricFamily messages = new GaugeMetricFamily(
                "millrace_queue_messages",
                "Messages in a queue by state: available, in_flight, delayed or dead_letter. Only its leader reports a queue.",
                List.of("queue", "state"));
        GaugeMetricFamily age = new GaugeMetricFamily(
                "millrace_queue_oldest_message_age_seconds",
                "Age of the oldest message in a queue that is not a dead letter; 0 if there is none.",
                List.of("queue"));
        GaugeMetricFamily retention = new GaugeMetricFamily(
                "millrace_queue_retention_seconds", "Age at which the messages of a queue expire.", List.of("queue"));
        GaugeMetricFamily stalled = new GaugeMetricFamily(
                "millrace_queue_stalled",
                "1 while a queue cannot read or move messages; `millrace queue describe` shows the reason.",
                List.of("queue"));
        GaugeMetricFamily stored = new GaugeMetricFamily(
                "millrace_queue_stored_bytes",
                "Bytes that a standalone queue stores on each replica, including deleted messages that are not freed yet; an estimate for a large queue.",
                List.of("queue"));
        sizes.forEach((queue, size) -> stored.addMetric(List.of(queue), (double) size.bytes()));
        samples.forEach((queue, sample) -> {
            QueueStats stats = sample.stats();
            messages.addMetric(List.of(queue, "available"), (double) stats.getAvailable());
            messages.addMetric(List.of(queue, "in_flight"), (double) stats.getInFlight());
            messages.addMetric(List.of(queue, "delayed"), (double) stats.getDelayed());
            messages.addMetric(
                    List.of(queue, "dead_letter"), (double) (stats.getDeadLetters() + stats.getDeadLettersInFlight()));
            age.addMetric(List.of(queue), stats.getOldestAgeMillis() / 1000.0);
            retention.addMetric(List.of(queue), sample.retentionSeconds());
            stalled.addMetric(List.of(queue), stats.getProblem().isEmpty() ? 0 : 1);
        });
        return List.of(messages, age, retention, stalled, stored);
    }

    private record Size(ShardView shard, long bytes) {}

    private record Sample(QueueStats stats, double retentionSeconds) {}
}

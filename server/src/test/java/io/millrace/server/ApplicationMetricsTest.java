package io.millrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.millrace.proto.api.v1.MetricValue;
import io.millrace.proto.api.v1.PutMetricsRequest;
import io.millrace.proto.api.v1.PutMetricsResponse;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ApplicationMetricsTest {

    private final SimulatedEnvironment env = new SimulatedEnvironment(1);
    private final ApplicationMetrics applications = new ApplicationMetrics(env.time());
    private final CollectorRegistry registry = new CollectorRegistry();

    ApplicationMetricsTest() {
        registry.register(applications.gauges());
    }

    private void put(String shard, double sum) {
        applications.putMetrics(
                PutMetricsRequest.newBuilder()
                        .setNamespace("billing")
                        .addValues(MetricValue.newBuilder()
                                .setName("RecordsProcessed")
                                .putDimensions("ShardId", shard)
                                .putDimensions("Operation", "ProcessTask")
                                .setSum(sum)
                                .setMaximum(5)
                                .setSamples(3))
                        .build(),
                new StreamObserver<PutMetricsResponse>() {
                    @Override
                    public void onNext(PutMetricsResponse answer) {
                        // Nothing is in it.
                    }

                    @Override
                    public void onError(Throwable failure) {
                        throw new AssertionError(failure);
                    }

                    @Override
                    public void onCompleted() {
                        // All is taken.
                    }
                });
    }

    private Double gauge(String name, String shard) {
        return registry.getSampleValue(
                name,
                new String[] {"application", "metric", "operation", "shard_id"},
                new String[] {"billing", "RecordsProcessed", "ProcessTask", shard});
    }

    @Test
    void theLastReportIsShownForFiveMinutes() {
        put("s0", 7);
        put("s0", 12);
        assertThat(gauge("millrace_application_metric_sum", "s0")).isEqualTo(12);
        assertThat(gauge("millrace_application_metric_max", "s0")).isEqualTo(5);
        assertThat(gauge("millrace_application_metric_samples", "s0")).isEqualTo(3);
        env.runFor(Duration.ofMinutes(6));
        assertThat(gauge("millrace_application_metric_sum", "s0")).isNull();
    }

    @Test
    void seriesAreBoundedAndWhatIsDroppedIsCounted() {
        for (int i = 0; i < ApplicationMetrics.MAX_SERIES + 3; i++) {
            put("s" + i, i);
        }
        assertThat(gauge("millrace_application_metric_sum", "s0")).isZero();
        assertThat(gauge("millrace_application_metric_sum", "s1001")).isNull();
        assertThat(registry.getSampleValue("millrace_application_metrics_dropped_total"))
                .isEqualTo(3);
        put("s0", 1);
        assertThat(gauge("millrace_application_metric_sum", "s0")).isOne();
    }
}

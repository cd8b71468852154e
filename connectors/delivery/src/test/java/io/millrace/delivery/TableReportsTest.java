package io.millrace.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.delivery.metrics.DeliveryMetrics;
import io.millrace.proto.api.v1.Delivery;
import io.millrace.proto.api.v1.DeliverySpec;
import io.millrace.proto.api.v1.ReportDeliveryRequest;
import io.millrace.proto.api.v1.TableReport;
import io.millrace.testkit.SimulatedEnvironment;
import io.prometheus.client.CollectorRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class TableReportsTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private final CollectorRegistry registry = new CollectorRegistry();
    private final List<ReportDeliveryRequest> reports = new ArrayList<>();
    private final TableReports tables =
            new TableReports(reports::add, new DeliveryMetrics(registry), environment.time());

    private void watch(String id, String stream, long dataFiles) {
        tables.watch(
                Delivery.newBuilder()
                        .setName("d")
                        .setId(id)
                        .setSpec(DeliverySpec.newBuilder().setStreamName(stream))
                        .build(),
                () -> Optional.of(
                        TableReport.newBuilder().setDataFiles(dataFiles).build()));
    }

    private void run(int seconds) {
        for (int i = 0; i < seconds; i++) {
            environment.runFor(Duration.ofSeconds(1));
            tables.update();
        }
    }

    private Optional<Double> gauge(String stream) {
        return Optional.ofNullable(registry.getSampleValue(
                "millrace_delivery_table_data_files", new String[] {"delivery", "stream"}, new String[] {"d", stream}));
    }

    @Test
    void aChangeIsReportedAtOnceAndRepeatedBeforeTheControllersForgetIt() {
        watch("id", "s", 3);
        run(1);
        watch("id", "s", 4);
        run(30);

        assertThat(gauge("s")).contains(4.0);
        assertThat(reports).map(it -> it.getTableReport().getDataFiles()).containsExactly(3L, 4L, 4L);
    }

    @Test
    void aTableIsShownOnlyWhileItHasAWorker() {
        watch("id", "s", 3);
        tables.retain(Set.of("d"));
        run(1);
        assertThat(gauge("s")).contains(3.0);

        tables.retain(Set.of());
        run(30);
        assertThat(gauge("s")).isEmpty();
        assertThat(reports).hasSize(1);

        watch("id", "s", 3);
        run(1);
        assertThat(gauge("s")).contains(3.0);
        assertThat(reports).hasSize(2);
    }

    @Test
    void aReusedNameEndsTheSeriesOfItsEarlierDelivery() {
        watch("old", "s", 3);
        run(1);
        watch("new", "t", 3);
        run(1);

        assertThat(gauge("s")).isEmpty();
        assertThat(gauge("t")).contains(3.0);
        assertThat(reports).map(ReportDeliveryRequest::getId).containsExactly("old", "new");
    }
}

package io.millrace.controller.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.common.metadata.MetadataImage;
import io.millrace.proto.api.v1.MirrorStatus;
import io.millrace.proto.api.v1.ReportMirrorRequest;
import io.millrace.testkit.SimulatedEnvironment;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class MirrorReportsTest {

    private final SimulatedEnvironment environment = new SimulatedEnvironment(1);
    private int pressures;
    private final MirrorReports reports = new MirrorReports(environment.time(), () -> pressures++);

    @Test
    void aMirrorThatReportsTooMuchLeavesRoomForOthers() {
        for (int i = 0; i < MirrorReports.MAX_UNCREATED / 2; i++) {
            report("careless", "s" + i);
        }
        assertThatThrownBy(() -> report("careless", "more"))
                .hasMessageContaining("Mirror careless reports on too many");
        assertThat(pressures).isOne();

        report("other", "orders");
        assertThat(reports.list(MetadataImage.EMPTY))
                .anyMatch(it -> it.getStreamName().equals("orders"));

        environment.runFor(Duration.ofMinutes(2));
        report("careless", "more");
        assertThat(reports.list(MetadataImage.EMPTY))
                .extracting(MirrorStatus::getStreamName)
                .containsExactly("more");
    }

    private void report(String mirror, String stream) {
        reports.add(
                MetadataImage.EMPTY,
                ReportMirrorRequest.newBuilder()
                        .setMirrorName(mirror)
                        .setStreamName(stream)
                        .setProblem("The stream cannot be created.")
                        .build());
    }
}

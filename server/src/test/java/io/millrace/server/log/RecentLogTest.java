package io.millrace.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.millrace.common.id.NodeId;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RecentLogTest {
    private final RecentLog recent = new RecentLog();
    private final Logger log = new LoggerContext().getLogger("io.millrace.delivery.Anything");

    @BeforeEach
    void attach() {
        recent.start();
        log.addAppender(recent);
    }

    @Test
    void onlyConstantsAndSafeTypesAreKept() {
        String marker = "MARKER".toLowerCase(Locale.ROOT);
        log.warn(
                "{} sent {} records with the keys {} to {}",
                new NodeId("n1"),
                7,
                List.of(marker),
                marker,
                new IOException(marker, new IllegalStateException(marker)));
        log.warn("built from " + marker);
        assertThat(recent.text())
                .contains(
                        "n1 sent 7 records with the keys [omitted] to [omitted]",
                        "IllegalStateException",
                        "RecentLogTest.java")
                .doesNotContain(marker);
    }

    @Test
    void theOldestLinesGo() {
        for (int i = 0; i < 30_000; i++) {
            log.info("line {}.", i);
        }
        assertThat(recent.text())
                .hasSizeLessThanOrEqualTo(RecentLog.MAX_CHARACTERS)
                .contains("line 29999.")
                .doesNotContain("line 0.");
    }
}

package io.millrace.server.log;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.error.SafeText;
import io.millrace.common.id.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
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
    void aWarningSaysWhatItIsAboutWithoutItsSecrets() {
        String marker = "MARKER".toLowerCase(Locale.ROOT);
        log.warn("{}", SafeText.of("cluster.bootstrap is set"));
        log.warn("{}", new SafeText(marker, "A policy is wrong."));
        log.warn("A call failed", new MillraceException(ErrorCode.STORAGE_FULL, marker));
        log.warn("n1@group-00000000000A->n2-GrpcLogAppender: cannot send " + marker);
        log.warn("built from " + marker);

        assertThat(recent.text())
                .contains(
                        "cluster.bootstrap is set\n",
                        "A policy is wrong.\n",
                        "MillraceException STORAGE_FULL",
                        "n1@group-00000000000A->n2-GrpcLogAppender [omitted]")
                .containsPattern(": \\[omitted] \\(at RecentLogTest.java:\\d+")
                .doesNotContain(marker);
    }

    /** Such a line has no constant words, so a bundle would show nothing of it. */
    @Test
    void noWarningOfAServerConsistsOfOneUndeclaredText() throws IOException {
        Pattern bare = Pattern.compile(
                "LOG(::(warn|error)|\\.(warn|error)\\(\\s*\"[{}: ]+\",(?![^;]*(SafeText|withoutTransactionalId)))");
        for (String module : List.of(
                "server",
                "controller",
                "node",
                "endpoints/kafka",
                "endpoints/gateway",
                "endpoints/console",
                "endpoints/registry",
                "connectors/delivery",
                "connectors/functions",
                "libraries/common",
                "libraries/workers")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src", "main", "java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    assertThat(bare.matcher(Files.readString(file)).find())
                            .as("%s needs a SafeText", file)
                            .isFalse();
                }
            }
        }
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

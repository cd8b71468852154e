package io.millrace.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * The smallest run of {@code millrace bench storage} with all kinds of topics. It needs 8 GB of disk space.
 *
 * <p>It writes 1.5 GB, and fails if a limit is missed.
 */
@Tag("long")
@EnabledOnOs(OS.LINUX)
class StorageBenchIT {
    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void everyJobStaysWithinItsLimitAndNothingIsLeftBehind(@TempDir Path scratch) {
        StringWriter out = new StringWriter();

        int status = new CommandLine(new BenchCommand())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setOut(new PrintWriter(out))
                .execute("storage", "--scratch", scratch.toString());

        System.out.println(out);
        assertThat(status).as("%s", out).isZero();
        assertThat(out.toString())
                .contains(
                        "write and pack",
                        "cold read",
                        "return after 2 kills",
                        "next backup",
                        "70% deleted",
                        "encrypted");
        assertThat(scratch).isEmptyDirectory();
    }
}

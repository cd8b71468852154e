package io.millrace.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testkit.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Delays the syncs of processes on this machine, through the shim of the container tests. It needs gcc. */
public final class SlowSyncs {

    private final Path shim;
    private final Path control;

    /** Builds the shim in a directory. */
    public SlowSyncs(Path directory) {
        shim = directory.resolve("libchaos.so");
        control = directory.resolve("disk");
        try (Program gcc = Program.start(
                directory.resolve("gcc.log"),
                Path.of("."),
                List.of("gcc", "-O2", "-fPIC", "-shared", "-o", shim.toString(), "src/test/docker/libchaos.c"))) {
            assertThat(gcc.exitCode(Duration.ofMinutes(1))).as(gcc.logTail()).isZero();
        }
    }

    /** Returns the variables with which a process must be started, as arguments of {@code env}. */
    public List<String> environment() {
        return List.of("CHAOS_DISK=" + control, "LD_PRELOAD=" + shim);
    }

    /** Delays each sync of a file below a directory, and ends any earlier delay. */
    public void delay(Path below, int millis) throws IOException {
        Files.writeString(control, below.toRealPath() + " " + millis + " 0 0 0");
    }
}

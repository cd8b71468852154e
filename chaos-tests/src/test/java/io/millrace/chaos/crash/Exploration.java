package io.millrace.chaos.crash;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.file.FileTree;
import io.millrace.testkit.Await;
import io.millrace.testkit.Program;
import io.millrace.testkit.Seeds;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Compiles {@code trace.c}, and runs {@link ExplorerMain} with it. These system properties say what is explored:
 *
 * <ul>
 *   <li>{@code crash.states}: the number of states
 *   <li>{@code crash.seed}: the seed of the loads, the crash points and the states
 *   <li>{@code crash.scenarios}: some of the {@linkplain Subject scenarios}, separated by commas
 *   <li>{@code crash.state}: the directory of one saved state, instead of all the above
 * </ul>
 */
final class Exploration {
    /** Each batch gets a new JVM, so that what thousands of closed servers leave behind cannot add up. */
    private static final int STATES_OF_BATCH = 300;

    private static final Duration BATCH_LIMIT = Duration.ofMinutes(40);
    private static final long WORK_BYTES = 2L << 30;

    private final Path output = Path.of("target", "crash-states").toAbsolutePath();
    private final Path library = output.resolve("trace.so");

    /** Runs without a test framework. */
    public static void main(String[] arguments) throws IOException {
        new Exploration().run(100);
    }

    void run(int defaultStates) throws IOException {
        compileLibrary();
        String saved = System.getProperty("crash.state", "");
        if (!saved.isEmpty()) {
            runExplorer("saved", List.of(Path.of(saved).toAbsolutePath().toString()), "");
            return;
        }
        int states = Integer.getInteger("crash.states", defaultStates);
        long firstSeed = Long.getLong("crash.seed", Seeds.shifted(1));
        String names = System.getProperty("crash.scenarios", "");
        List<Subject> subjects = names.isEmpty()
                ? List.of(Subject.values())
                : Stream.of(names.split(",", -1)).map(Subject::named).toList();
        int shares = subjects.stream().mapToInt(Subject::share).sum();
        for (int done = 0; done < states; done += STATES_OF_BATCH) {
            int batch = Math.min(STATES_OF_BATCH, states - done);
            long seed = firstSeed + done / STATES_OF_BATCH;
            List<String> task = new ArrayList<>(List.of(output.toString(), Long.toString(seed)));
            subjects.forEach(subject -> task.add(subject + "=" + (batch * subject.share() + shares - 1) / shares));
            runExplorer(
                    "seed-" + seed,
                    task,
                    "To explore like this again, use -Dcrash.states=" + batch + " -Dcrash.seed=" + seed
                            + (names.isEmpty() ? "" : " -Dcrash.scenarios=" + names));
        }
    }

    private void compileLibrary() throws IOException {
        Path source = Files.createDirectories(output).resolve("trace.c");
        try (InputStream in = Exploration.class.getResourceAsStream("trace.c")) {
            Files.copy(in, source, StandardCopyOption.REPLACE_EXISTING);
        }
        List<String> command =
                List.of("gcc", "-O2", "-U_FORTIFY_SOURCE", "-shared", "-fPIC", "-o", library.toString(), "trace.c");
        try (Program gcc = Program.start(output.resolve("gcc.log"), output, command)) {
            assertThat(gcc.exitCode(Await.LIMIT)).as(gcc::logTail).isZero();
        }
    }

    private void runExplorer(String name, List<String> task, String advice) throws IOException {
        Path work = newWorkDirectory();
        Path report = Files.writeString(output.resolve(name + ".txt"), "");
        Path log = output.resolve(name + ".log");
        List<String> command = new ArrayList<>(List.of(
                "env",
                "LD_PRELOAD=" + library,
                TraceRecorder.ROOT_VARIABLE + "=" + work.resolve("traced"),
                TraceRecorder.TRACE_VARIABLE + "=" + work.resolve("trace"),
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx2g",
                "-Xms1g",
                "-Xmn256m",
                "-XX:MetaspaceSize=256m",
                "-XX:+UseTransparentHugePages",
                "-XX:+UseSerialGC",
                "-XX:+ExitOnOutOfMemoryError",
                "-XX:TieredStopAtLevel=1",
                "-XX:ReservedCodeCacheSize=240m",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"),
                "-cp",
                System.getProperty("java.class.path"),
                ExplorerMain.class.getName(),
                report.toString(),
                work.toString()));
        command.addAll(task);
        try (Program explorer = Program.start(log, output, command)) {
            int exitCode = explorer.exitCode(BATCH_LIMIT);
            System.out.print(Files.readString(report));
            assertThat(exitCode)
                    .as("%s%nThe servers' log is %s. %s%n", Files.readString(report), log, advice)
                    .isZero();
        } finally {
            FileTree.delete(work);
        }
    }

    /** The trace decides what is durable, so real syncs would only cost time. */
    private Path newWorkDirectory() throws IOException {
        Path memory = Path.of("/dev/shm");
        boolean fits = Files.isWritable(memory) && Files.getFileStore(memory).getUsableSpace() > WORK_BYTES;
        return Files.createTempDirectory(fits ? memory : output, "millrace-crash-")
                .toRealPath();
    }
}

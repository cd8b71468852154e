package io.millrace.bench.storage;

import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.client.MillraceClient;
import io.millrace.common.text.ByteCounts;
import io.millrace.local.LocalCluster;
import io.millrace.local.LocalClusterBuilder;
import io.millrace.local.LocalServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code millrace bench storage}: checks that each job of a store costs what has changed, whatever is stored. */
@Command(
        name = "storage",
        description = {
            "Count the bytes that three local servers read, write and keep for each job of a large store, and compare them with their limits.",
            "",
            "The jobs are writing and packing, reading old records, the return of a server, deletion and expiry, and backups. "
                    + "JOB MB is the size of the records that a job had to handle. The exit status is 1 if a limit is missed. "
                    + "It needs Linux, and free disk space of 3.3 times --size plus 3 GB."
        })
public final class StorageBench implements Callable<Integer> {
    /** With less, fixed costs such as the open file of the log hide what is measured. */
    private static final long MIN_BYTES_PER_KIND = 500_000_000;

    enum Output {
        TEXT,
        JSON
    }

    @Spec
    private @Nullable CommandSpec spec;

    @Option(
            names = "--size",
            paramLabel = "SIZE",
            defaultValue = "1.5GB",
            description = "Records on each server, at least 500MB for each kind (default: ${DEFAULT-VALUE}).")
    private String size = "";

    @Option(
            names = "--kinds",
            paramLabel = "KIND",
            split = ",",
            description = "Kinds of topics that share the size: plain, compacted or encrypted (default: all).")
    private List<StorageTopics.Kind> kinds = List.of(StorageTopics.Kind.values());

    @Option(
            names = "--scratch",
            paramLabel = "DIR",
            description = "Directory on the disk to use (default: the temporary directory).")
    private Path scratch = Path.of(System.getProperty("java.io.tmpdir", ""));

    @Option(names = "--keep", description = "Keep the data and logs of the servers.")
    private boolean keep;

    @Option(
            names = "--server-setting",
            paramLabel = "KEY=VALUE",
            description = "Setting for the servers. Can be repeated.")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Option(
            names = "--output",
            defaultValue = "text",
            description = "Output format: text, or json on one line (default: ${DEFAULT-VALUE}).")
    private Output output = Output.TEXT;

    @Override
    public Integer call() throws IOException, InterruptedException {
        long bytes = checkedSize();
        checkMachine(bytes);
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        StorageResults results = new StorageResults();
        boolean complete = false;
        try {
            measure(bytes, new StorageProgress(command.getErr()), results);
            complete = true;
        } finally {
            (output == Output.JSON ? List.of(results.json(complete)) : results.table())
                    .forEach(command.getOut()::println);
            command.getOut().flush();
        }
        return results.missed() == 0 ? ExitCode.OK : ExitCode.REFUSED;
    }

    private long checkedSize() {
        long bytes = (long) ByteCounts.parse(size)
                .orElseThrow(
                        () -> CommandFailure.usage("--size '" + size + "' is not a size; use a value such as 15GB"));
        if (bytes < MIN_BYTES_PER_KIND * EnumSet.copyOf(kinds).size()) {
            throw CommandFailure.usage("--size " + size + " is too small; each of the --kinds needs at least 500MB");
        }
        return bytes;
    }

    private void checkMachine(long bytes) throws IOException {
        if (!Files.isDirectory(scratch)) {
            throw CommandFailure.usage("--scratch " + scratch + " is not a directory");
        }
        FileStore disk = Files.getFileStore(scratch);
        long needed = (long) (3.3 * bytes + 3e9);
        if (disk.getUsableSpace() < needed) {
            throw CommandFailure.refused("--size " + size + " needs " + Human.bytes(needed) + ", but " + scratch
                    + " has " + Human.bytes(disk.getUsableSpace())
                    + " free; lower it, or choose another disk with --scratch");
        }
        if (!IoCounts.areAvailable()) {
            throw CommandFailure.refused("this benchmark reads /proc/PID/io; run it on Linux");
        }
        if (disk.type().equals("tmpfs")) {
            throw CommandFailure.refused(
                    scratch + " is in memory, where writes are not counted; choose a disk with --scratch");
        }
    }

    private void measure(long bytes, StorageProgress progress, StorageResults results)
            throws IOException, InterruptedException {
        Path directory = Files.createTempDirectory(scratch, "millrace-storage-").toAbsolutePath();
        LocalClusterBuilder builder = LocalCluster.builder()
                .profile("unlimited")
                .dataDir(directory)
                .readyTimeout(Duration.ofMinutes(5))
                // Otherwise, the compilers keep reading the files that tell the free memory.
                .jvmOptions("-XX:-UseDynamicNumberOfCompilerThreads")
                // The space has been checked, and other files on the disk must not throttle the run.
                .setting("data.slow-at-percent", "98")
                .setting("data.refuse-at-percent", "99");
        StorageJobs.SETTINGS.forEach(builder::setting);
        settings.forEach(builder::setting);
        try (LocalCluster cluster = builder.prepare()) {
            BackupProgram backups = new BackupProgram(cluster.server(0).configFile(), directory, progress);
            Thread atExit = new Thread(() -> cleanUp(cluster, backups, directory), "millrace-bench-exit");
            Runtime.getRuntime().addShutdownHook(atExit);
            try (MillraceClient client = MillraceClient.builder()
                    .endpoints(cluster.endpoints())
                    .plaintext()
                    .build()) {
                progress.say("starting three servers in " + directory);
                cluster.servers().forEach(LocalServer::launch);
                cluster.servers().forEach(LocalServer::awaitReady);
                new StorageJobs(cluster, client, EnumSet.copyOf(kinds), progress, results).run(bytes, backups);
            } finally {
                cleanUp(cluster, backups, directory);
            }
            Runtime.getRuntime().removeShutdownHook(atExit);
        }
    }

    /** May run twice, if the program is interrupted. */
    private synchronized void cleanUp(LocalCluster cluster, BackupProgram backups, Path directory) {
        backups.close();
        cluster.servers().stream().filter(LocalServer::isAlive).forEach(LocalServer::kill);
        try {
            if (!keep) {
                LocalCluster.deleteTree(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot delete " + directory, e);
        }
    }
}

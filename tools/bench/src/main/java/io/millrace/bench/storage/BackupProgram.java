package io.millrace.bench.storage;

import io.millrace.cli.terminal.CommandFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs {@code millrace cluster backup} in a process of its own, whose reads and writes can be counted. */
final class BackupProgram implements AutoCloseable {
    private final Path config;
    private final Path directory;
    private final StorageProgress progress;
    private volatile @Nullable Process running;

    BackupProgram(Path config, Path directory, StorageProgress progress) {
        this.config = config;
        this.directory = directory;
        this.progress = progress;
    }

    /** Adds a backup to the series. The counts include the loading of the program. */
    IoCounts run() throws IOException, InterruptedException {
        Path log = directory.resolve("backup.log");
        ProcessBuilder builder = new ProcessBuilder(
                        Path.of(System.getProperty("java.home", ""), "bin", "java")
                                .toString(),
                        "-Xmx1g",
                        "-cp",
                        System.getProperty("java.class.path", ""),
                        "io.millrace.server.MillraceMain",
                        "cluster",
                        "backup",
                        "--config",
                        config.toString(),
                        "--to",
                        directory.resolve("backups").toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().keySet().removeIf(name -> name.startsWith("MILLRACE_"));
        long self = ProcessHandle.current().pid();
        IoCounts before = IoCounts.ofProcess(self);
        Process process = builder.start();
        running = process;
        while (!process.waitFor(30, TimeUnit.SECONDS)) {
            progress.say("the backup is still running; see " + log);
        }
        if (process.exitValue() != 0) {
            throw CommandFailure.refused("the backup has failed:\n" + Files.readString(log));
        }
        return IoCounts.ofProcess(self).minus(before);
    }

    /** Kills a running backup. Any thread may call this. */
    @Override
    public void close() {
        Process process = running;
        if (process != null) {
            process.destroyForcibly().onExit().join();
        }
    }
}

package io.millrace.sql;

import io.millrace.common.file.DurableFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.api.common.JobID;
import org.apache.flink.core.execution.JobStatusHook;
import org.apache.flink.util.FileUtils;

/** The directory of {@code --state}: the query's text, and the checkpoints of each of its runs. */
final class StateDirectory implements AutoCloseable {
    private static final Pattern CHECKPOINT = Pattern.compile("chk-(\\d{1,18})");

    private final Path directory;
    private final FileChannel lock;
    private final String query;

    private StateDirectory(Path directory, FileChannel lock, String query) {
        this.query = query;
        this.directory = directory;
        this.lock = lock;
    }

    /** Locks the directory. If a query has finished in it, any other query is rejected. */
    static StateDirectory open(Path directory, List<Statement> script) throws IOException {
        if (script.stream()
                        .filter(statement -> statement.kind() == Statement.Kind.JOB)
                        .count()
                != 1) {
            throw new SqlFailure(
                    SqlFailure.USAGE,
                    "--state needs exactly one INSERT; combine several with EXECUTE STATEMENT SET BEGIN ... END");
        }
        DurableFiles.createDirectories(directory.resolve("checkpoints"));
        FileChannel lock =
                FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        StateDirectory state = new StateDirectory(
                directory.toAbsolutePath(),
                lock,
                script.stream()
                        .filter(statement -> statement.kind() != Statement.Kind.SETTING)
                        .map(statement -> statement.compact() + ";\n")
                        .collect(Collectors.joining()));
        try {
            if (lock.tryLock() == null) {
                throw new SqlFailure(
                        SqlFailure.FAILED, "another process is running the query in " + directory + "; stop it first");
            }
            state.claim();
            return state;
        } catch (IOException | RuntimeException e) {
            lock.close();
            throw e;
        }
    }

    private void claim() throws IOException {
        if (isFinished() && !hasSameQuery()) {
            throw new SqlFailure(
                    SqlFailure.FAILED,
                    "a different query has finished in " + directory
                            + ", so there is no checkpoint to resume from. Use another directory.");
        }
        if (!isFinished() && newestCheckpoint().isEmpty()) {
            recordQuery();
        }
        FileUtils.deleteDirectory(work().toFile());
    }

    /** Returns whether the recorded query is this one, apart from settings, comments and spaces. */
    boolean hasSameQuery() throws IOException {
        Path file = directory.resolve("query.sql");
        return Files.exists(file) && Files.readString(file).equals(query);
    }

    void recordQuery() throws IOException {
        Files.writeString(
                directory.resolve("query.sql"),
                query,
                StandardOpenOption.CREATE,
                StandardOpenOption.TRUNCATE_EXISTING,
                StandardOpenOption.SYNC);
    }

    /** Returns the numbers of the run that took a checkpoint. Earlier versions do not record them. */
    OperatorNumbers numbers(Path checkpoint) throws IOException {
        Path file = checkpoint.resolveSibling("operators");
        return OperatorNumbers.parse(Files.exists(file) ? Files.readString(file) : "");
    }

    /** Stores a run's numbers in the directory in which Flink will put its checkpoints. */
    void recordNumbers(JobID run, OperatorNumbers numbers) throws IOException {
        Path runDirectory = checkpoints().resolve(run.toString());
        DurableFiles.createDirectories(runDirectory);
        DurableFiles.replace(runDirectory.resolve("operators"), numbers.text().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the directory for RocksDB's working files, which each run restores from a checkpoint. */
    Path work() {
        return directory.resolve("work");
    }

    Path checkpoints() {
        return directory.resolve("checkpoints");
    }

    /** Flink renames a checkpoint's metadata file into place when the checkpoint is complete. */
    Optional<Path> newestCheckpoint() throws IOException {
        try (Stream<Path> paths = Files.walk(checkpoints(), 2)) {
            return paths.filter(path -> number(path) >= 0 && Files.exists(path.resolve("_metadata")))
                    .max(Comparator.comparingLong(StateDirectory::number));
        }
    }

    private static long number(Path checkpoint) {
        Matcher name = CHECKPOINT.matcher(checkpoint.getFileName().toString());
        return name.matches() ? Long.parseLong(name.group(1)) : -1;
    }

    /** Syncs the names in a directory. */
    interface Sync {
        void of(Path directory) throws IOException;
    }

    /** Returns the checkpoint from which the next run resumes, and deletes all other runs. */
    Optional<Path> resume(Sync sync) throws IOException {
        Optional<Path> checkpoint = newestCheckpoint();
        if (checkpoint.isPresent()) {
            // Its run may have crashed before it synced the names. The next one stores the output that it holds.
            sync.of(checkpoint.get());
            sync.of(Objects.requireNonNull(checkpoint.get().getParent()));
            keepOnly(checkpoint.get());
        }
        return checkpoint;
    }

    /** Deletes the directories of all runs except the one that has the checkpoint. */
    void keepOnly(Path checkpoint) throws IOException {
        try (Stream<Path> runs = Files.list(checkpoints())) {
            for (Path run : runs.filter(path -> !checkpoint.startsWith(path)).toList()) {
                FileUtils.deleteFileOrDirectory(run.toFile());
            }
        }
    }

    boolean isFinished() {
        return Files.exists(directory.resolve("finished"));
    }

    /** Flink deletes the checkpoints of a finished job, so another run would write everything again. */
    void markFinished() throws IOException {
        markFinished(directory);
    }

    private static void markFinished(Path directory) throws IOException {
        DurableFiles.replace(directory.resolve("finished"), new byte[0]);
    }

    /** Notes how many rows the finished query has dropped, so that a repeated command does not report a success. */
    void recordLateRows(long rows) throws IOException {
        if (rows > 0) {
            DurableFiles.replace(
                    directory.resolve("late-rows"), Long.toString(rows).getBytes(StandardCharsets.UTF_8));
        }
    }

    long lateRows() throws IOException {
        Path file = directory.resolve("late-rows");
        return Files.exists(file) ? Long.parseLong(Files.readString(file)) : 0;
    }

    /** Returns a hook that marks the directory before Flink deletes the checkpoints, so that a crash leaves one or the other. */
    JobStatusHook finishMarker() {
        return new FinishMarker(directory.toString());
    }

    private record FinishMarker(String directory) implements JobStatusHook {
        @Override
        public void onFinished(JobID job) {
            try {
                markFinished(Path.of(directory));
            } catch (IOException e) {
                // The session tries again when the job has ended, and reports the failure.
            }
        }

        @Override
        public void onCreated(JobID job) {}

        @Override
        public void onFailed(JobID job, Throwable cause) {}

        @Override
        public void onCanceled(JobID job) {}
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}

package io.millrace.sql;

import io.millrace.flink.MillraceOptions;
import io.millrace.flink.anomaly.RandomCutForestFunction;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.flink.configuration.ConfigOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.table.api.ResultKind;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.TableResult;
import org.apache.flink.table.api.internal.TableEnvironmentInternal;
import org.apache.flink.table.operations.ModifyOperation;
import org.apache.flink.util.FileUtils;
import org.jspecify.annotations.Nullable;

/** Runs statements one at a time. Only {@link #cancel} may be called from another thread. */
final class Session implements AutoCloseable {
    /** Whether statements end when they have read what the streams contain. */
    static final String BOUNDED = "millrace." + MillraceOptions.BOUNDED.key();

    private static final String QUOTED = "'((?:[^']|'')*+)'";
    private static final Pattern SET = Pattern.compile("(?is)SET(?: ?" + QUOTED + " ?= ?" + QUOTED + ")?");
    private static final Pattern RESET = Pattern.compile("(?is)RESET(?: ?" + QUOTED + ")?");
    private static final Pattern DESCRIPTION = Pattern.compile("(?is)(SHOW|DESC|DESCRIBE|EXPLAIN|CALL)\\b.*");
    /** Flink's planner reads a table of changes, such as one in the format debezium-json, only in streaming mode. */
    private static final String CHANGES_IN_BATCH_MODE = "only possible for INSERT-only table sources";

    private static final Duration CANCEL_TIMEOUT = Duration.ofSeconds(10);

    private final Setup setup;
    private final Environments environments;
    private final ResultPrinter printer;
    private final Notices notices;
    private final Map<String, String> settings;
    /** Is present while an INSERT with a state directory is being planned. */
    private @Nullable Resumption resumption;

    /** Whether an INSERT is being planned that no later run could continue, and the user has not accepted that. */
    private boolean lacksState;

    /** Whether the job appends to a stream, and has no state directory. */
    private boolean repeatsOutput;

    private volatile @Nullable JobClient running;
    private volatile boolean isCanceled;

    /**
     * What the command line determines.
     *
     * @param flink where and how Flink runs
     * @param settings the user's initial settings
     * @param mayDiscardState whether a changed query may drop the state that no longer fits
     * @param mayForget whether an INSERT may run in this process without a state directory
     * @param mayDropLateRows whether a statement succeeds without its late rows
     * @param lateRows counts the rows that jobs in this process have dropped
     * @param detach whether to leave jobs running on a cluster
     */
    record Setup(
            Map<String, String> connection,
            Map<String, String> flink,
            Map<String, String> settings,
            Optional<StateDirectory> state,
            boolean mayDiscardState,
            boolean mayForget,
            boolean mayDropLateRows,
            LongSupplier lateRows,
            boolean detach) {
        boolean isEmbedded() {
            return "local".equals(flink.get("execution.target"));
        }
    }

    Session(Setup setup, ResultPrinter printer, Notices notices) {
        this.setup = setup;
        this.printer = printer;
        this.notices = notices;
        environments = new Environments(setup.connection, this::planned);
        settings = new TreeMap<>(setup.settings);
    }

    private void planned(JobOperators job) {
        if (lacksState && job.isContinuous()) {
            throw new SqlFailure(
                    SqlFailure.USAGE,
                    "this INSERT runs until it is stopped, and its next run would repeat or skip records. Add --state DIR so that it can resume, or --no-state to run it anyway.");
        }
        repeatsOutput = setup.state.isEmpty() && job.appendsAsItReads();
        if (lacksState && repeatsOutput) {
            throw new SqlFailure(
                    SqlFailure.USAGE,
                    "this INSERT stores its output as it runs, so if it fails or is stopped, its next run would repeat that output. Add --state DIR so that it can resume, or --no-state to run it anyway.");
        }
        if (!setup.isEmbedded() && !setup.mayDropLateRows && job.mayDropLateRows()) {
            throw new SqlFailure(
                    SqlFailure.USAGE,
                    "with its own WATERMARK, this statement can drop late rows, and only the metrics of the Flink cluster would show that. Add --drop-late-rows to accept it.");
        }
        if (!setup.mayDropLateRows && job.mayDropUncountedRows()) {
            throw new SqlFailure(
                    SqlFailure.USAGE,
                    "with its own WATERMARK, an interval join or an ORDER BY can drop late rows, and Flink does not count them. Add --drop-late-rows to accept that.");
        }
        job.guardExpressions();
        if (resumption != null) {
            resumption.prepare(job);
        }
    }

    /** Runs a statement, reports its failure, and returns the exit code. */
    int execute(Statement statement) {
        isCanceled = false;
        long lateBefore = setup.lateRows.getAsLong();
        try {
            switch (statement.kind()) {
                case QUERY -> query(statement);
                case JOB -> job(statement, lateBefore);
                case SETTING -> set(statement);
                case OTHER -> other(statement);
            }
            requireComplete(setup.lateRows.getAsLong() - lateBefore);
            return 0;
        } catch (InterruptedException e) {
            return fail(new SqlFailure(SqlFailure.INTERRUPTED, "canceled"), statement);
        } catch (Exception | StackOverflowError | AssertionError e) {
            // The planner reports some statements that it cannot handle with errors.
            return fail(isCanceled ? new SqlFailure(SqlFailure.INTERRUPTED, "canceled") : e, statement);
        } finally {
            notices.reportTasks(false);
            running = null;
            resumption = null;
            lacksState = false;
            repeatsOutput = false;
        }
    }

    private void requireComplete(long lateRows) {
        if (lateRows > 0 && !isCanceled && !setup.mayDropLateRows) {
            throw new SqlFailure(
                    SqlFailure.FAILED,
                    "the result is incomplete, because rows arrived after their window had closed. It lacks " + lateRows
                            + " of them. Give the WATERMARK a longer delay, or add --drop-late-rows to accept that.");
        }
    }

    private int fail(Throwable failure, Statement statement) {
        int exitCode = notices.failure(failure, statement.text());
        if (repeatsOutput && running != null) {
            notices.warning(
                    "The INSERT may have stored output, which another run would repeat, because it had no --state.");
        }
        return exitCode;
    }

    private Map<String, String> configuration(Map<String, String> forStatement, boolean bounded) {
        Map<String, String> all = new HashMap<>(setup.flink);
        all.putAll(forStatement);
        all.put(BOUNDED, String.valueOf(bounded));
        all.putAll(settings);
        return all;
    }

    private boolean isBounded(boolean byDefault) {
        return Configuration.fromMap(settings)
                .get(ConfigOptions.key(BOUNDED).booleanType().defaultValue(byDefault));
    }

    private void query(Statement statement) throws IOException {
        boolean bounded = isBounded(true);
        // Flink runs process table functions only in streaming mode.
        boolean isBatch =
                bounded && !statement.compact().toUpperCase(Locale.ROOT).contains(RandomCutForestFunction.NAME);
        Map<String, String> configuration = configuration(FlinkSettings.query(isBatch), bounded);
        TableResult result;
        try {
            result = environments.get(configuration).executeSql(statement.text());
        } catch (RuntimeException e) {
            if (!ErrorText.cause(e).contains(CHANGES_IN_BATCH_MODE)) {
                throw e;
            }
            configuration = configuration(FlinkSettings.query(false), bounded);
            result = environments.get(configuration).executeSql(statement.text());
        }
        started(result);
        notices.progress(bounded ? "Running the query" : "Running the query; Ctrl-C stops it");
        try {
            long rows = printer.print(
                    result,
                    !"batch".equalsIgnoreCase(configuration.get("execution.runtime-mode")),
                    environments.get(configuration).getConfig().getLocalTimeZone());
            if (!isCanceled) {
                notices.progress(rows == 1 ? "1 row" : String.format(Locale.ROOT, "%,d rows", rows));
            }
        } finally {
            stop();
        }
    }

    private void job(Statement statement, long lateBefore)
            throws IOException, InterruptedException, ExecutionException {
        Map<String, String> configuration = new HashMap<>(FlinkSettings.job());
        StateDirectory state = setup.state.orElse(null);
        if (state != null && state.isFinished()) {
            notices.progress("The query has already finished");
            requireComplete(state.lateRows());
            return;
        }
        Path temporary = state == null && setup.isEmbedded() ? Files.createTempDirectory("millrace-sql-") : null;
        lacksState = temporary != null && !setup.mayForget;
        if (state != null) {
            resumption = new Resumption(state, setup.mayDiscardState, notices);
            configuration.putAll(resumption.settings());
        } else if (temporary != null) {
            configuration.put("execution.checkpointing.dir", temporary.toUri().toString());
        }
        try {
            boolean bounded = isBounded(false);
            notices.reportTasks(true);
            TableEnvironment tables = environments.get(configuration(configuration, bounded));
            JobClient job = started(tables.executeSql(InsertColumns.completed(statement, tables)));
            if (setup.detach) {
                notices.progress("Submitted job " + job.getJobID() + ", which keeps running on the Flink cluster");
                return;
            }
            notices.progress("Running job " + job.getJobID() + (bounded ? "" : "; Ctrl-C stops it"));
            await(job);
            if (state != null) {
                state.markFinished();
                state.recordLateRows(setup.lateRows.getAsLong() - lateBefore);
            }
            notices.progress("Finished");
        } finally {
            if (temporary != null) {
                FileUtils.deleteDirectoryQuietly(temporary.toFile());
            }
        }
    }

    /** An interrupt ends the job before the state directory is unlocked. */
    private void await(JobClient job) throws InterruptedException, ExecutionException {
        CompletableFuture<?> result = job.getJobExecutionResult();
        try {
            result.get();
        } catch (InterruptedException e) {
            stop();
            result.handle((value, failure) -> true).get();
            throw e;
        }
    }

    private JobClient started(TableResult result) {
        JobClient job = result.getJobClient().orElseThrow();
        running = job;
        if (isCanceled) {
            stop();
        }
        return job;
    }

    private void set(Statement statement) {
        Matcher set = SET.matcher(statement.compact());
        Matcher reset = RESET.matcher(statement.compact());
        if (set.matches() && set.group(1) == null) {
            settings.forEach((key, value) -> notices.progress("'" + key + "' = '" + value + "'"));
        } else if (set.matches()) {
            settings.put(checked(set.group(1).replace("''", "'")), set.group(2).replace("''", "'"));
        } else if (reset.matches()) {
            settings.keySet().removeIf(key -> reset.group(1) == null || key.equals(reset.group(1)));
        } else {
            throw new SqlFailure(
                    SqlFailure.FAILED, "write a setting as SET 'key' = 'value', or remove it with RESET 'key'");
        }
    }

    /** Rejects a key with Millrace's prefix that no table would use. */
    static String checked(String key) {
        List<String> known = Stream.concat(MillraceOptions.SCAN.stream(), MillraceOptions.SINK.stream())
                .filter(option -> !option.equals(MillraceOptions.STREAM))
                .map(option -> "millrace." + option.key())
                .distinct()
                .sorted()
                .toList();
        if (key.startsWith("millrace.") && !known.contains(key)) {
            throw new SqlFailure(SqlFailure.USAGE, "'" + key + "' is not a setting; use one of " + known);
        }
        return key;
    }

    private void other(Statement statement) throws IOException {
        boolean isDescription = DESCRIPTION.matcher(statement.compact()).matches();
        boolean explainsJob = statement.compact().matches("(?is)EXPLAIN\\b.*\\bINSERT INTO\\b.*");
        TableEnvironment tables = environments.get(
                explainsJob
                        ? configuration(FlinkSettings.job(), isBounded(false))
                        : configuration(FlinkSettings.query(isBounded(true)), isBounded(true)));
        if (((TableEnvironmentInternal) tables)
                .getParser().parse(statement.text()).stream().anyMatch(ModifyOperation.class::isInstance)) {
            throw new SqlFailure(
                    SqlFailure.FAILED,
                    "CREATE TABLE AS, UPDATE and DELETE are not supported. Create a stream with 'millrace stream create', and write to it with INSERT INTO.");
        }
        TableResult result = tables.executeSql(statement.text());
        if (!isDescription) {
            environments.define(statement.text());
        }
        if (result.getResultKind() == ResultKind.SUCCESS_WITH_CONTENT) {
            printer.describe(result);
        }
    }

    /** Cancels the current statement. A detached job is no longer the current one. */
    void cancel() {
        isCanceled = true;
        stop();
    }

    private void stop() {
        JobClient job = running;
        try {
            if (job != null
                    && !job.getJobStatus()
                            .get(CANCEL_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                            .isGloballyTerminalState()) {
                job.cancel().get(CANCEL_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | IllegalStateException e) {
            // An embedded cluster shuts down with its job, and then rejects all calls.
            if (!setup.isEmbedded() && job != null) {
                notices.progress(
                        "Job " + job.getJobID() + " may still be running on the Flink cluster: " + ErrorText.cause(e));
            }
        }
    }

    @Override
    public void close() {
        environments.close();
    }
}

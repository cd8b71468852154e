package io.millrace.sql;

import io.millrace.common.file.NativeLibraries;
import io.millrace.common.file.TextFile;
import io.millrace.common.file.UnreadableTextException;
import io.millrace.common.net.Endpoint;
import io.millrace.common.net.NameCache;
import io.millrace.flink.MillraceOptions;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code millrace sql}. */
@Command(
        name = "millrace sql",
        sortOptions = false,
        usageHelpAutoWidth = true,
        abbreviateSynopsis = true,
        description = {
            "Query streams with Flink SQL. Each stream is a table.",
            "Without -e or -f, statements are read from a prompt or from standard input."
        },
        footer = {
            "",
            "Examples:",
            "  millrace sql -e 'SELECT COUNT(*) FROM orders'",
            "  millrace sql --follow -e 'SELECT * FROM orders'",
            "  millrace sql -f alarms.sql --state alarms.state"
        })
public final class SqlMain implements Callable<Integer> {
    private static final int FLINK_PORT = 8081;
    private static final int ADMIN_PORT = 7402;

    private final PrintStream out;
    private final PrintStream err;

    @Option(
            names = {"-e", "--execute"},
            paramLabel = "SQL",
            description = "Run these statements, which are separated by semicolons.")
    private @Nullable String inline;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "FILE",
            description = "Run the statements in this file.")
    private @Nullable Path file;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            description = "Print results as a table or as json lines (default: table).")
    private ResultPrinter.Format format = ResultPrinter.Format.TABLE;

    @Option(names = "--follow", description = "Keep a SELECT running for new records, as an INSERT does by default.")
    private boolean follow;

    @Option(
            names = "--once",
            description = "End an INSERT when it has read what the streams contain, as a SELECT does by default.")
    private boolean once;

    @Option(
            names = "--state",
            paramLabel = "DIR",
            description = "Keep the INSERT's checkpoints in this directory, and resume from them.")
    private @Nullable Path state;

    @Option(names = "--no-state", description = "Run an INSERT without --state. Its next run starts over.")
    private boolean noState;

    @Option(
            names = "--drop-late-rows",
            description = "Let a statement succeed although rows arrived after their window had closed.")
    private boolean dropLateRows;

    @Option(
            names = "--state-on-disk",
            description =
                    "With --state, keep the state of joins, windows and aggregates in RocksDB instead of the heap.")
    private boolean stateOnDisk;

    @Option(
            names = Resumption.DISCARD_OPTION,
            description = "With --state, let a changed query continue without the state that no longer fits it.")
    private boolean discardState;

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description =
                    "Publish the INSERT's read positions in this consumer group, so that 'millrace group lag' shows its lag.")
    private @Nullable String group;

    @Option(
            names = "--admin",
            paramLabel = "HOST:PORT",
            description =
                    "Serve Prometheus metrics and health checks at this address (default port: " + ADMIN_PORT + ").")
    private @Nullable String admin;

    @Option(
            names = "--flink",
            paramLabel = "HOST:PORT",
            description =
                    "Submit to the Flink cluster with this REST address, instead of running Flink in this process.")
    private @Nullable String flink;

    @Option(names = "--detach", description = "With --flink, leave an INSERT running on the cluster and exit.")
    private boolean detach;

    @Option(
            names = {"-p", "--parallelism"},
            paramLabel = "N",
            description = "Number of parallel tasks of each operator (default: 1).")
    private int parallelism = 1;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "Change a setting of Flink, as the SET statement does. Can be repeated.")
    private Map<String, String> settings = new LinkedHashMap<>();

    @Mixin
    private final ConnectionArguments connection = new ConnectionArguments();

    @Option(
            names = {"-q", "--quiet"},
            description = "Print only results, warnings and errors.")
    private boolean quiet;

    @Option(names = "--verbose", description = "Show Flink's log and the stack trace of a failure.")
    private boolean verbose;

    @SuppressWarnings("UnusedVariable") // picocli reads it.
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help and exit.")
    private boolean help;

    private SqlMain(PrintStream out, PrintStream err) {
        this.out = out;
        this.err = err;
    }

    public static void main(String[] args) {
        NameCache.configure();
        NativeLibraries.configure();
        System.exit(run(
                new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8),
                new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
                args));
    }

    /** Runs the command and returns its exit code. */
    static int run(PrintStream out, PrintStream err, String... args) {
        return new CommandLine(new SqlMain(out, err))
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setExpandAtFiles(false)
                .setOut(new PrintWriter(out, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(err, true, StandardCharsets.UTF_8))
                .execute(args);
    }

    @Override
    @SuppressWarnings("try") // The admin port only has to stay open.
    public Integer call() {
        Notices notices = new Notices(err, quiet, verbose);
        notices.captureLogs();
        QueryMetrics metrics = new QueryMetrics(System::currentTimeMillis);
        try {
            checkOptions();
            Optional<List<Statement>> script = script();
            Map<String, String> cluster = connection.connect();
            Map<String, String> target = flink == null ? FlinkSettings.embedded() : remote(flink);
            target.put("parallelism.default", String.valueOf(parallelism));
            try (StateDirectory directory =
                            state == null ? null : StateDirectory.open(state, script.orElse(List.of()));
                    AdminPort unused = admin == null ? null : AdminPort.open(adminAddress(admin), metrics)) {
                if (directory != null && stateOnDisk) {
                    target.putAll(FlinkSettings.stateOnDisk(directory.work()));
                }
                if (flink == null) {
                    target.putAll(QueryMetricsReporter.settingsFor(metrics));
                }
                Session.Setup setup = new Session.Setup(
                        cluster,
                        target,
                        settings,
                        Optional.ofNullable(directory),
                        discardState,
                        noState,
                        dropLateRows,
                        metrics::lateRows,
                        detach);
                try (Session session = new Session(setup, new ResultPrinter(out, format), notices)) {
                    return run(session, script, notices);
                }
            }
        } catch (FileSystemException e) {
            return notices.failure(
                    new SqlFailure(
                            SqlFailure.FAILED,
                            "cannot use " + e.getFile() + ": "
                                    + Objects.requireNonNullElse(
                                            e.getReason(), e.getClass().getSimpleName())),
                    "");
        } catch (IOException | RuntimeException e) {
            return notices.failure(e, "");
        } finally {
            QueryMetricsReporter.forget(metrics);
        }
    }

    private int run(Session session, Optional<List<Statement>> script, Notices notices) throws IOException {
        Thread onSignal = new Thread(session::cancel, "millrace-sql-cancel");
        Runtime.getRuntime().addShutdownHook(onSignal);
        if (script.isEmpty()) {
            Prompt.run(session);
            return 0;
        }
        notices.progress(
                flink == null
                        ? "Starting Flink, which takes a few seconds"
                        : "Planning the query for the Flink cluster at " + flink);
        for (Statement statement : script.get()) {
            int status = session.execute(statement);
            if (status != 0) {
                return status;
            }
        }
        return 0;
    }

    private void checkOptions() {
        reject(inline != null && file != null, "-e and -f cannot be combined");
        reject(follow && once, "--follow and --once cannot be combined");
        reject(detach && flink == null, "--detach needs --flink, because an embedded query ends with this process");
        reject(
                state != null && flink != null,
                "--state cannot be combined with --flink. A cluster keeps checkpoints itself; resume from one with --set execution.state-recovery.path=PATH.");
        reject(noState && state != null, "--state and --no-state cannot be combined");
        reject(stateOnDisk && state == null, "--state-on-disk needs --state, which names the directory");
        reject(discardState && state == null, Resumption.DISCARD_OPTION + " needs --state");
        reject(
                admin != null && flink != null,
                "--admin cannot be combined with --flink, because a cluster reports the metrics of its jobs itself");
        reject(parallelism < 1, "--parallelism is " + parallelism + "; it must be at least 1");
        settings.keySet().forEach(Session::checked);
        if (group != null) {
            settings.put("millrace." + MillraceOptions.GROUP.key(), group);
        }
        if (follow || once) {
            settings.put(Session.BOUNDED, String.valueOf(once));
        }
    }

    private static void reject(boolean isInvalid, String message) {
        if (isInvalid) {
            throw new SqlFailure(SqlFailure.USAGE, message);
        }
    }

    /** Returns empty if the statements come from a prompt. */
    private Optional<List<Statement>> script() throws IOException {
        if (inline == null && file == null && System.console() != null) {
            return Optional.empty();
        }
        reject(file != null && Files.isDirectory(file), file + " is a directory; -f needs a file");
        reject(file != null && !Files.exists(file), "the file " + file + " does not exist");
        String text = inline != null ? inline : read();
        List<Statement> statements = Statement.split(text).all();
        reject(statements.isEmpty(), "there is no statement to run");
        return Optional.of(statements);
    }

    private String read() throws IOException {
        try {
            return file != null ? TextFile.read(file) : TextFile.decode(System.in.readAllBytes());
        } catch (UnreadableTextException e) {
            throw new SqlFailure(SqlFailure.USAGE, (file != null ? file : "standard input") + ": " + e.getMessage());
        }
    }

    private static Endpoint adminAddress(String address) {
        List<Endpoint> addresses = ConnectionArguments.parse("--admin", address, ADMIN_PORT);
        reject(addresses.size() != 1, "--admin takes one address");
        return addresses.get(0);
    }

    private static Map<String, String> remote(String address) {
        List<Endpoint> clusters = ConnectionArguments.parse("--flink", address, FLINK_PORT);
        reject(clusters.size() != 1, "--flink takes one address");
        ConnectionArguments.requireListener(clusters, "--flink needs the REST address of a running Flink cluster.");
        Path connector =
                Path.of(System.getProperty("millrace.sql.connector", "connector/millrace-flink-connector.jar"));
        if (!Files.isRegularFile(connector)) {
            throw new SqlFailure(
                    SqlFailure.FAILED,
                    "the connector's jar " + connector
                            + " is missing; start this program with 'millrace sql' or 'millrace-sql'");
        }
        return FlinkSettings.remote(clusters.get(0), connector.toAbsolutePath());
    }
}

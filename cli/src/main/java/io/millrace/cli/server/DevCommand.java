package io.millrace.cli.server;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.dev.DevCluster;
import io.millrace.cli.dev.DevDirectory;
import io.millrace.cli.dev.DevSettings;
import io.millrace.cli.run.CommandFiles;
import io.millrace.cli.run.LineParser;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.net.Endpoint;
import io.millrace.raft.FatalHandler;
import io.millrace.server.HaltingFatalHandler;
import io.millrace.server.OpenFileLimit;
import io.millrace.server.config.Authentication;
import io.millrace.server.config.LogConfig;
import io.millrace.server.config.LogFormat;
import io.millrace.server.config.LogLevel;
import io.millrace.server.log.LogOutput;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code millrace dev}: a cluster to develop against, in this one process. */
@Command(
        name = "dev",
        description = "Run a development cluster in this process until Ctrl-C: three servers that replicate "
                + "over the loopback interface.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Examples:",
            "  millrace dev",
            "  millrace dev --replicas 1 --data ./streams",
        })
public final class DevCommand implements Callable<Integer> {

    /** From the gRPC port to that of the console. */
    private static final int CONSOLE = 5;

    /** From the gRPC port to the Kafka port, where that cannot be the usual one. */
    private static final int KAFKA = 6;

    /** The same for the port of the schema registry. */
    private static final int REGISTRY = 7;

    /** Set by the launchers: the program as it was called, such as {@code ./millrace}. */
    private static final String PROGRAM = "millrace.program";

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Option(
            names = "--replicas",
            paramLabel = "N",
            description =
                    "Number of servers and replicas: 3, or 1 for a lightweight cluster (default: that of existing --data, otherwise 3, or 1 with --host 0.0.0.0).")
    private int replicas;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Keep the data in this directory (default: a temporary directory that is deleted on exit).")
    private @Nullable Path data;

    @Option(
            names = "--port",
            paramLabel = "PORT",
            defaultValue = "7400",
            description =
                    "gRPC port of the first server. The other servers follow in steps of 10 (default: ${DEFAULT-VALUE}).")
    private int port;

    @Option(
            names = "--kinesis-port",
            paramLabel = "PORT",
            defaultValue = "4567",
            description = "Kinesis port of the first server; HTTPS uses the next port. The other servers follow in "
                    + "steps of 10 (default: ${DEFAULT-VALUE}).")
    private int kinesisPort;

    @Option(
            names = "--console-port",
            paramLabel = "PORT",
            description = "Port of the web console, or 0 to disable it (default: --port plus 5).")
    private @Nullable Integer consolePort;

    @Option(
            names = "--kafka-port",
            paramLabel = "PORT",
            description = "Kafka port of the first server, or 0 to disable it. The other servers follow in steps of 10 "
                    + "(default: 9092, or --port plus 6 if --port is set or 9092 is in use).")
    private @Nullable Integer kafkaPort;

    @Option(
            names = "--registry-port",
            paramLabel = "PORT",
            description = "Port of the schema registry, or 0 to disable it "
                    + "(default: 8081, or --port plus 7 if --port is set or 8081 is in use).")
    private @Nullable Integer registryPort;

    @Option(
            names = "--access-key",
            paramLabel = "ID:SECRET",
            description =
                    "Accept only Kinesis requests signed with this key. By default, any credentials are accepted.")
    private @Nullable String accessKey;

    @Option(
            names = "--allow-origin",
            paramLabel = "ORIGIN",
            description = "Allow web pages from this origin, such as http://localhost:3000, to call the Kinesis "
                    + "port. Can be repeated.")
    private List<String> origins = List.of();

    @Option(
            names = "--function",
            paramLabel = "NAME=URL",
            description = "Define a function that delivery streams can call by name. Can be repeated.")
    private List<String> functions = List.of();

    @Option(
            names = "--allow-host",
            paramLabel = "HOST",
            description = "Let deliveries and functions call this host with or without TLS, also on a private network "
                    + "such as Docker's. Can be repeated.")
    private List<String> hosts = List.of();

    @Option(
            names = "--profile",
            paramLabel = "NAME",
            defaultValue = "aws-2026",
            description = "Limit profile: aws-2026, classic or unlimited (default: ${DEFAULT-VALUE}).")
    private String profile = "";

    @Option(
            names = "--tier",
            paramLabel = "DIR",
            description = "Move records that are older than a minute to this directory, to try tiered storage.")
    private @Nullable Path tier;

    @Option(
            names = "--init",
            paramLabel = "DIR",
            description =
                    "Run the commands in the *.millrace files of this directory before reporting that the cluster is ready.")
    private @Nullable Path init;

    @Mixin
    private final DevOptions options = new DevOptions();

    private final CommandContext context;
    private final LineParser parser;

    /** @param context that of the commands of {@code --init} */
    public DevCommand(CommandContext context, LineParser parser) {
        this.context = context;
        this.parser = parser;
    }

    /** Three servers begin at once, and Ratis warns of each timer that is late and of each leader that another one outran. */
    static void logOnlyWhatAUserCanFix() {
        LogOutput.apply(new LogConfig(LogLevel.WARN, LogFormat.TEXT));
        LogOutput.level("org.apache.ratis", LogLevel.ERROR);
    }

    @Override
    public Integer call() throws IOException {
        Path given = data;
        int stored = given == null ? 0 : DevDirectory.kept(given).servers();
        if (!spec.commandLine().getParseResult().hasMatchedOption("--replicas")) {
            int usual = options.isExposed() ? 1 : 3;
            replicas = stored == 0 ? usual : stored;
        }
        if (replicas != 1 && replicas != 3) {
            throw new ParameterException(
                    spec.commandLine(), "--replicas " + replicas + " is not supported; use 1 or 3");
        }
        if (stored != 0 && stored != replicas) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--replicas " + replicas + " does not fit " + given + ", which was created with --replicas "
                            + stored + "; leave the option out, or choose another directory");
        }
        logOnlyWhatAUserCanFix();
        OpenFileLimit.check();
        SystemEnvironment environment = new SystemEnvironment();
        DevDirectory directory = given == null ? DevDirectory.temporary() : DevDirectory.kept(given);
        Map<String, String> overrides = overrides();
        overrides.putAll(options.settings(directory.path(), environment));
        overrides.putIfAbsent("gateway.follow-region", String.valueOf(mayFollowRegion(overrides)));
        List<CommandFiles.Line> commands = init == null ? List.of() : CommandFiles.read(init);
        for (CommandFiles.Line command : commands) {
            // A mistake is reported before anything starts.
            var unused = parser.parse(command, context, "127.0.0.1:" + port);
        }
        AtomicBoolean stopping = new AtomicBoolean();
        FatalHandler halting = new HaltingFatalHandler();
        DevCluster cluster = new DevCluster(
                new DevSettings(
                        replicas,
                        port,
                        kinesisPort,
                        consolePort(),
                        kafkaPort(),
                        registryPort(),
                        directory.path(),
                        overrides),
                environment,
                (message, cause) -> {
                    if (!stopping.get()) {
                        halting.fatal(message, cause);
                    }
                });
        Thread stop = new Thread(
                () -> {
                    stopping.set(true);
                    stop(cluster, directory);
                },
                "millrace-stop");
        Runtime.getRuntime().addShutdownHook(stop);
        if (overrides.containsKey("log.level") || overrides.containsKey("log.format")) {
            LogOutput.apply(cluster.config(0).log());
        }
        cluster.start(() -> initialize(
                commands, cluster.endpoints().get(0), directory.path().resolve("initialized")));
        welcome(cluster, directory, environment);
        awaitTheEnd();
        return 0;
    }

    private void initialize(List<CommandFiles.Line> commands, String endpoint, Path done) {
        if (commands.isEmpty() || Files.exists(done)) {
            return;
        }
        for (CommandFiles.Line command : commands) {
            if (parser.parse(command, context, endpoint).execute() != ExitCode.OK) {
                throw CommandFailure.refused("the command at " + command.place() + " failed");
            }
        }
        try {
            Files.createFile(done);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot create " + done, e);
        }
    }

    private int consolePort() {
        Integer given = consolePort;
        return given == null ? port + CONSOLE : given;
    }

    /** A second development cluster, or a Kafka broker on this machine, must not keep this one from starting. */
    private int kafkaPort() {
        Integer given = kafkaPort;
        if (given != null) {
            return given;
        }
        boolean useDefault = port == Endpoint.GRPC_PORT
                && IntStream.range(0, replicas).allMatch(i -> isFree(Endpoint.KAFKA_PORT + DevSettings.PORT_STEP * i));
        return useDefault ? Endpoint.KAFKA_PORT : port + KAFKA;
    }

    private int registryPort() {
        Integer given = registryPort;
        if (given != null) {
            return given;
        }
        return (port == Endpoint.GRPC_PORT && isFree(Endpoint.REGISTRY_PORT))
                ? Endpoint.REGISTRY_PORT
                : port + REGISTRY;
    }

    private static boolean isFree(int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return socket.isBound();
        } catch (IOException inUse) {
            return false;
        }
    }

    /** Policies know only the configured region, so a cluster that checks them must return ARNs with that one. */
    private static boolean mayFollowRegion(Map<String, String> settings) {
        return !settings.containsKey("gateway.region")
                && settings.getOrDefault("gateway.authentication", "none").equalsIgnoreCase("none");
    }

    private Map<String, String> overrides() {
        Map<String, String> overrides = new HashMap<>();
        overrides.put("limits.profile", profile);
        String key = accessKey;
        if (key != null) {
            overrides.put("gateway.authentication", "required");
            overrides.put("gateway.access-keys", key);
        }
        if (!origins.isEmpty()) {
            overrides.put("gateway.allowed-origins", String.join(",", origins));
        }
        if (!functions.isEmpty()) {
            overrides.put("delivery.functions", String.join(",", functions));
        }
        for (String host : hosts) {
            if (!host.matches("[\\w.-]+")) {
                throw new ParameterException(
                        spec.commandLine(),
                        "--allow-host " + host + " is not a host; leave out the scheme and the port");
            }
        }
        if (!hosts.isEmpty()) {
            overrides.put("delivery.allowed-hosts", DevSettings.allowing(hosts));
        }
        Path place = tier;
        if (place != null) {
            overrides.put("tier.place", created(place).toString());
            overrides.put("tier.local-retention", "1m");
        }
        return overrides;
    }

    private Path created(Path directory) {
        try {
            return Files.createDirectories(directory).toAbsolutePath();
        } catch (IOException e) {
            throw new ParameterException(
                    spec.commandLine(), "--tier " + directory + " cannot be created; choose another directory", e);
        }
    }

    /** What is thrown away need not be closed in good order. */
    private static void stop(DevCluster cluster, DevDirectory directory) {
        LogOutput.silence();
        if (directory.isKept()) {
            cluster.close();
        }
        directory.close();
    }

    private void welcome(DevCluster cluster, DevDirectory directory, SystemEnvironment environment) {
        long millis = environment.time().wallMillis()
                - ManagementFactory.getRuntimeMXBean().getStartTime();
        String endpoint = cluster.endpoints().get(0);
        String option = port == 7400 ? "" : " --endpoint " + endpoint;
        PrintWriter out = spec.commandLine().getOut();
        String servers = replicas == 1 ? "one server" : "three servers";
        out.printf("Millrace is ready after %.1f s: %s in one process.%n%n", millis / 1000.0, servers);
        out.printf("  endpoint   %s%n", endpoint);
        if (consolePort() != 0) {
            out.printf("  console    http://127.0.0.1:%s%n", consolePort());
        }
        out.printf(
                "  kinesis    http://127.0.0.1:%s, https://127.0.0.1:%s (%s)%n",
                kinesisPort,
                kinesisPort + 1,
                accessKey == null ? "any credentials are accepted" : "signed with your key");
        if (cluster.config(0).kafka().isEnabled()) {
            out.printf("  kafka      127.0.0.1:%s%n", cluster.config(0).kafka().port());
        }
        if (cluster.config(0).registry().isEnabled()) {
            out.printf(
                    "  registry   http://127.0.0.1:%s%n",
                    cluster.config(0).registry().port());
        }
        out.printf(
                "  metrics    http://127.0.0.1:%s/metrics%n",
                cluster.config(0).listen().adminPort());
        out.printf("  data       %s (%s)%n%n", directory.path(), directory.isKept() ? "kept" : "deleted on exit");
        if (options.isExposed() && replicas > 1) {
            out.printf(
                    "Kafka clients also need the ports of the other servers, which follow in steps of %d.%n%n",
                    DevSettings.PORT_STEP);
        }
        if (options.isExposed() && cluster.config(0).security().authentication() != Authentication.REQUIRED) {
            out.printf("It listens on all addresses, and there is no authentication. Do not store real data here.%n%n");
        }
        out.printf("Try it:%n");
        String program = System.getProperty(PROGRAM, "millrace");
        out.printf("  %s stream create hello --shards 2%s%n", program, option);
        out.printf("  echo world | %s put hello%s%n", program, option);
        out.printf("  %s tail hello%s%n%n", program, option);
        out.printf("Ctrl-C stops it.%n");
        out.flush();
    }

    private static void awaitTheEnd() {
        try {
            new CountDownLatch(1).await();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}

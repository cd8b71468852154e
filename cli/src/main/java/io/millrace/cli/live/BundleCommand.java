package io.millrace.cli.live;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.server.ServersOptions;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Pause;
import io.millrace.common.env.DaemonThreads;
import io.millrace.proto.internal.v1.DiagnoseRequest.Part;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.ServerChannels;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.zip.ZipOutputStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace cluster bundle}. */
@Command(
        name = "bundle",
        description = "Write an archive with the state of all servers, for a bug report.",
        footer = {
            "",
            "The archive has each server's version, settings, recent log lines, threads and metrics, and the cluster's status. "
                    + "It names servers, streams, groups and users, but has no records, keys, secrets or URLs.",
            "",
            "The command needs the settings of any server in the cluster, for cluster.secret and TLS. It exits with 1 if "
                    + "a part is missing, and still writes the others.",
            "",
            "Examples:",
            "  millrace cluster bundle --config /etc/millrace/millrace.yaml --to bundle.zip"
        })
public final class BundleCommand implements Callable<Integer> {
    /** Rates can be computed from two samples of the metrics. */
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(3);

    private final CommandContext context;

    @Mixin
    private final ServersOptions servers = new ServersOptions();

    @Option(names = "--to", paramLabel = "FILE", description = "ZIP file to create (default: ${DEFAULT-VALUE}).")
    private Path file = Path.of("millrace-bundle.zip");

    /** Creates the command. */
    public BundleCommand(CommandContext context) {
        this.context = context;
    }

    @Override
    public Integer call() throws IOException {
        ServerConfig config = servers.load();
        ExecutorService callbacks = Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-servers-"));
        List<String> missing;
        try (ServerChannels channels = ServerChannels.ofCommand(config, context.environment(), callbacks);
                ZipOutputStream archive =
                        new ZipOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW))) {
            missing = collect(new SupportBundle(config, channels, archive));
        } catch (FileAlreadyExistsException e) {
            throw CommandFailure.usage(file + " already exists; choose another file with --to");
        } finally {
            callbacks.shutdownNow();
        }
        missing.forEach(line -> context.terminal().err().println("missing: " + line));
        context.terminal()
                .out()
                .println(
                        "wrote " + file + (missing.isEmpty() ? "" : " without " + Human.count(missing.size(), "part")));
        return missing.isEmpty() ? ExitCode.OK : ExitCode.REFUSED;
    }

    private List<String> collect(SupportBundle bundle) throws IOException {
        int count = bundle.findServers(servers.endpoints());
        context.terminal().err().println("collecting from " + Human.count(count, "server"));
        bundle.add(Map.of(
                "server.txt",
                Part.SERVER,
                "settings.txt",
                Part.SETTINGS,
                "log.txt",
                Part.LOG,
                "threads.txt",
                Part.THREADS,
                "metrics-1.txt",
                Part.METRICS));
        bundle.addStatus();
        Pause.of(SAMPLE_INTERVAL, context.environment());
        bundle.add(Map.of("metrics-2.txt", Part.METRICS));
        return bundle.finish();
    }
}

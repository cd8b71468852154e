package io.millrace.cli.audit;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.live.ServerList;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.server.ServersOptions;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.common.env.DaemonThreads;
import io.millrace.server.config.ServerConfig;
import io.millrace.server.grpc.ServerChannels;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace cluster audit}. */
@Command(
        name = "audit",
        description =
                "Compare the replicas of each replica group now. The servers also do this once every audit.period.",
        footer = {
            "",
            "Blocks that differ on a minority of the replicas are replaced with those of the "
                    + "majority. Each server reads at audit.read-rate bytes per second. With --wait or "
                    + "--status, the command exits with 1 if any replicas still differ or could not be "
                    + "compared.",
            "",
            "The command needs the settings of any server in the cluster, for cluster.secret and TLS.",
            "",
            "Examples:",
            "  millrace cluster audit --wait --config /etc/millrace/millrace.yaml",
            "  millrace cluster audit --stream orders --wait -o json --config /etc/millrace/millrace.yaml",
            "  millrace cluster audit --status --config /etc/millrace/millrace.yaml"
        })
public final class AuditCommand implements Callable<Integer> {

    private final CommandContext context;

    @Mixin
    private final ServersOptions cluster = new ServersOptions();

    @Mixin
    private final OutputOption output;

    @Option(
            names = "--stream",
            paramLabel = "NAME",
            defaultValue = "",
            description = "Audit only the shards of this stream.")
    private String stream = "";

    @Option(
            names = "--group",
            paramLabel = "NUMBER",
            split = ",",
            description = "Audit only these replica groups (default: all).")
    private List<Integer> groups = List.of();

    @Option(names = "--wait", description = "Wait for the audit to finish, and report its findings.")
    private boolean wait;

    @Option(
            names = "--wait-timeout",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            defaultValue = "1d",
            description = "Maximum time to wait (default: ${DEFAULT-VALUE}).")
    private Duration timeout = Duration.ZERO;

    @Option(
            names = "--status",
            description = "Show the progress of audits and their latest findings, without starting one.")
    private boolean status;

    /** The command, with what it needs from the outside. */
    public AuditCommand(CommandContext context) {
        this.context = context;
        output = new OutputOption(context);
    }

    @Override
    public Integer call() {
        ServerConfig config = cluster.load();
        ExecutorService callbacks = Executors.newCachedThreadPool(DaemonThreads.numbered("millrace-audit-"));
        try (ServerChannels channels = ServerChannels.ofCommand(config, context.environment(), callbacks)) {
            Set<Integer> chosen = new TreeSet<>(groups);
            AuditServers servers = new AuditServers(new ServerList(config, cluster.endpoints(), channels), channels);
            AuditReport report = new AuditRun(servers, context, cluster.verbosity(), timeout)
                    .run(
                            stream,
                            chosen,
                            status ? AuditRun.Mode.STATUS : wait ? AuditRun.Mode.WAIT : AuditRun.Mode.START);
            output.print(report.json(), report::page);
            return report.isWell() ? ExitCode.OK : ExitCode.REFUSED;
        } finally {
            callbacks.shutdownNow();
        }
    }
}

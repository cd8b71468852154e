package io.millrace.cli.live;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.server.ServersOptions;
import io.millrace.proto.internal.v1.ReloadSettingsRequest;
import io.millrace.proto.internal.v1.ReloadSettingsResponse;
import io.millrace.proto.internal.v1.SettingsServiceGrpc;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace cluster reload}. */
@Command(
        name = "reload",
        description = "Reload the settings and certificates of servers, and apply the changes that do not "
                + "require a restart.",
        footer = {
            "",
            "docs/reference/configuration.md lists the settings that can be reloaded: limits, disk watermarks, "
                    + "audits, write.linger and the log level. An invalid file changes nothing. Servers also "
                    + "check their certificates for changes every minute.",
            "",
            "The command needs the settings of any server in the cluster, for cluster.secret and TLS.",
            "",
            "Examples:",
            "  millrace cluster reload --config /etc/millrace/millrace.yaml",
            "  millrace cluster reload --node n1,n2 --config /etc/millrace/millrace.yaml"
        })
public final class ReloadCommand implements Callable<Integer> {

    private static final long TIMEOUT_SECONDS = 10;

    private final CommandContext context;

    @Mixin
    private final ServersOptions servers = new ServersOptions();

    @Option(
            names = "--node",
            paramLabel = "NODE",
            split = ",",
            description = "Reload only these servers (default: all).")
    private List<String> nodes = List.of();

    /** The command, with what it needs from the outside. */
    public ReloadCommand(CommandContext context) {
        this.context = context;
    }

    @Override
    public Integer call() {
        return new EveryServer(context, servers)
                .run(
                        nodes,
                        server -> words(SettingsServiceGrpc.newBlockingStub(server)
                                .withDeadlineAfter(TIMEOUT_SECONDS, TimeUnit.SECONDS)
                                .reloadSettings(ReloadSettingsRequest.getDefaultInstance())));
    }

    private static String words(ReloadSettingsResponse done) {
        String applied =
                done.getAppliedCount() == 0 ? "nothing changed" : "applied " + String.join(", ", done.getAppliedList());
        return done.getNeedRestartCount() == 0
                ? applied
                : applied + "; a restart is required for " + String.join(", ", done.getNeedRestartList());
    }
}

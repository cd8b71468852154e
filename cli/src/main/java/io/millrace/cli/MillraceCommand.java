package io.millrace.cli;

import io.millrace.agent.AgentCommand;
import io.millrace.bench.BenchCommand;
import io.millrace.cli.audit.AuditCommand;
import io.millrace.cli.audit.SkipLostRecordsCommand;
import io.millrace.cli.backup.BackupCommand;
import io.millrace.cli.backup.PruneBackupsCommand;
import io.millrace.cli.backup.RestoreCommand;
import io.millrace.cli.backup.TierCheckCommand;
import io.millrace.cli.backup.VerifyBackupCommand;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.demo.DemoCommand;
import io.millrace.cli.live.BundleCommand;
import io.millrace.cli.live.LogLevelCommand;
import io.millrace.cli.live.ReloadCommand;
import io.millrace.cli.run.LineParser;
import io.millrace.cli.run.RunCommand;
import io.millrace.cli.server.ConfigCommand;
import io.millrace.cli.server.DevCommand;
import io.millrace.cli.server.ServerCommand;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.file.ClusterContext;
import io.millrace.examples.ExampleCommand;
import io.millrace.server.Version;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;

/** The root command, which registers all subcommands of {@code millrace}. */
@Command(
        name = "millrace",
        description = "A self-hosted, replicated stream store.",
        mixinStandardHelpOptions = true,
        versionProvider = MillraceCommand.VersionLines.class,
        synopsisSubcommandLabel = "COMMAND")
public final class MillraceCommand {

    /**
     * Builds the command line for the given arguments. If they name a command, only that command is initialized,
     * because initializing all commands takes longer than most of them run.
     */
    public static CommandLine commandLine(String... args) {
        return commandLine(CommandContext.system(new SystemEnvironment()), args);
    }

    /** Like {@link #commandLine(String...)}, but uses the terminal and environment of the given context. */
    public static CommandLine commandLine(CommandContext context, String... args) {
        CommandLine root = new CommandLine(new MillraceCommand());
        Map<String, Supplier<Object>> commands = commands(context, args);
        Supplier<Object> called = args.length == 0 ? null : commands.get(args[0]);
        if (called != null) {
            root.addSubcommand(args[0], called.get());
        } else {
            commands.forEach((name, command) -> root.addSubcommand(name, command.get()));
            root.addSubcommand(new CompletionCommand());
            root.addSubcommand(new HelpCommand());
        }
        ClientCommands.finish(root, context);
        root.setExecutionExceptionHandler(new ServerFailures(root.getExecutionExceptionHandler()));
        return root;
    }

    /** Adds the commands that authenticate as a server, using its settings. The other commands are clients. */
    private static CommandLine withServerCommands(CommandLine cluster, CommandContext context, String... args) {
        if (args.length > 1
                && args[0].equals("cluster")
                && cluster.getSubcommands().containsKey(args[1])) {
            return cluster;
        }
        return cluster.addSubcommand(new AuditCommand(context))
                .addSubcommand(new SkipLostRecordsCommand(context))
                .addSubcommand(new BackupCommand(context))
                .addSubcommand(new RestoreCommand(context))
                .addSubcommand(new VerifyBackupCommand(context))
                .addSubcommand(new PruneBackupsCommand(context))
                .addSubcommand(new LogLevelCommand(context))
                .addSubcommand(new BundleCommand(context))
                .addSubcommand(new ReloadCommand(context));
    }

    private static Map<String, Supplier<Object>> commands(CommandContext context, String... args) {
        Map<String, Supplier<Object>> commands = new TreeMap<>(ClientCommands.commands(context, args));
        commands.computeIfPresent(
                "cluster", (name, cluster) -> () -> withServerCommands((CommandLine) cluster.get(), context, args));
        commands.computeIfPresent(
                "tier", (name, tier) -> () -> ((CommandLine) tier.get()).addSubcommand(new TierCheckCommand(context)));
        LineParser lines = new LineParser(MillraceCommand::commandLine);
        commands.put("agent", AgentCommand::new);
        commands.put("bench", BenchCommand::new);
        commands.put("demo", () -> new DemoCommand(context));
        commands.put("dev", () -> new DevCommand(context.without(ClusterContext.VARIABLE), lines));
        commands.put("run", () -> new RunCommand(context, lines));
        commands.put("example", ExampleCommand::new);
        commands.put("server", ServerCommand::new);
        commands.put("sql", SqlCommand::new);
        commands.put("config", ConfigCommand::new);
        commands.put("version", VersionCommand::new);
        return commands;
    }

    /** Provides the output of {@code --version}. */
    static final class VersionLines implements IVersionProvider {

        @Override
        public String[] getVersion() {
            return new String[] {
                "millrace " + Version.current(),
                "Java " + Runtime.version() + " (" + System.getProperty("java.vm.name") + ")"
            };
        }
    }
}

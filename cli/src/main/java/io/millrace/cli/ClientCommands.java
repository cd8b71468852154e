package io.millrace.cli;

import io.millrace.cli.access.AccessKeyCommand;
import io.millrace.cli.access.AclCommand;
import io.millrace.cli.access.PolicyCommand;
import io.millrace.cli.access.QuotaCommand;
import io.millrace.cli.access.UserCommand;
import io.millrace.cli.cluster.ClusterCommand;
import io.millrace.cli.cluster.EncryptionCommand;
import io.millrace.cli.cluster.HealthCommand;
import io.millrace.cli.cluster.LimitsCommand;
import io.millrace.cli.cluster.NodeCommand;
import io.millrace.cli.cluster.PlanCommand;
import io.millrace.cli.cluster.TierCommand;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.delivery.DeliveryCommand;
import io.millrace.cli.erasure.ErasureCommand;
import io.millrace.cli.function.FunctionCommand;
import io.millrace.cli.group.ConsumerCommand;
import io.millrace.cli.group.GroupCommand;
import io.millrace.cli.migrate.MigrateCommand;
import io.millrace.cli.mirror.MirrorCommand;
import io.millrace.cli.queue.QueueCommand;
import io.millrace.cli.record.GetCommand;
import io.millrace.cli.record.PutCommand;
import io.millrace.cli.record.TailCommand;
import io.millrace.cli.schema.SchemaCommand;
import io.millrace.cli.stream.StreamCommand;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.topic.TopicCommand;
import io.millrace.cli.transaction.TransactionCommand;
import io.millrace.common.file.UserPath;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** The commands that talk to a cluster, and one way to report failures for the whole command line. */
public final class ClientCommands {

    private static final List<Class<?>> COMMANDS = List.of(
            StreamCommand.class,
            TopicCommand.class,
            PutCommand.class,
            GetCommand.class,
            TailCommand.class,
            ConsumerCommand.class,
            GroupCommand.class,
            TransactionCommand.class,
            QueueCommand.class,
            DeliveryCommand.class,
            SchemaCommand.class,
            FunctionCommand.class,
            MigrateCommand.class,
            MirrorCommand.class,
            ErasureCommand.class,
            AccessKeyCommand.class,
            UserCommand.class,
            PolicyCommand.class,
            AclCommand.class,
            QuotaCommand.class,
            ClusterCommand.class,
            NodeCommand.class,
            EncryptionCommand.class,
            TierCommand.class,
            PlanCommand.class,
            HealthCommand.class,
            LimitsCommand.class);

    private static final int LAST = 1000;

    private ClientCommands() {}

    /** Returns the commands by name. Each is set up only on request, and only as far as the arguments need it. */
    public static Map<String, Supplier<Object>> commands(CommandContext context, String... args) {
        IFactory factory = factory(context);
        Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
        for (Class<?> type : COMMANDS) {
            String name = type.getAnnotation(CommandLine.Command.class).name();
            commands.put(name, () -> CommandLoader.load(type, factory, args));
        }
        return commands;
    }

    /** Returns whether the command with this name is a client of a cluster. */
    public static boolean contains(String name) {
        return COMMANDS.stream()
                .anyMatch(type ->
                        type.getAnnotation(CommandLine.Command.class).name().equals(name));
    }

    /** Makes commands whose constructor asks for a {@link CommandContext}. */
    public static IFactory factory(CommandContext context) {
        return new CommandFactory(context);
    }

    /**
     * Gives the command line its output, help, exit codes and reports of failures. Call it when {@code root} has all its
     * commands: picocli hands these settings down to those that are there.
     */
    public static void finish(CommandLine root, CommandContext context) {
        PrintStream err = context.terminal().err();
        ExceptionHandler failures = new ExceptionHandler(err);
        root.setOut(new PrintWriter(context.terminal().out(), true, StandardCharsets.UTF_8));
        root.setErr(new PrintWriter(err, true, StandardCharsets.UTF_8));
        root.setExecutionExceptionHandler(failures);
        root.setParameterExceptionHandler(failures);
        root.setExecutionStrategy(ClientCommands::execute);
        root.setCaseInsensitiveEnumValuesAllowed(true);
        root.registerConverter(Path.class, UserPath::of);
        root.setUsageHelpWidth(
                Math.max(80, Math.min(110, context.terminal().traits().width())));
        root.getCommandSpec()
                .usageMessage()
                .exitCodeListHeading("%nExit codes:%n")
                .exitCodeList(ExitCode.table());
        tidy(root);
        CommandGroups.install(root);
    }

    /** Who does not say which command gets to see those there are. */
    private static int execute(ParseResult parsed) {
        List<CommandLine> called = parsed.asCommandLineList();
        CommandLine last = called.get(called.size() - 1);
        boolean helps = called.stream().anyMatch(it -> it.isUsageHelpRequested() || it.isVersionHelpRequested());
        if (helps || last.getSubcommands().isEmpty() || last.getCommand() instanceof Callable) {
            return new CommandLine.RunLast().execute(parsed);
        }
        last.usage(last.getOut());
        return ExitCode.USAGE;
    }

    /** Short synopses, a command's own options first, and {@code --help} for every command. */
    private static void tidy(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        spec.usageMessage().abbreviateSynopsis(true).sortOptions(false);
        if (spec.findOption("--help") == null) {
            spec.addOption(OptionSpec.builder("-h", "--help")
                    .usageHelp(true)
                    .type(boolean.class)
                    .order(LAST)
                    .description("Show this help.")
                    .build());
        }
        command.getSubcommands().values().forEach(ClientCommands::tidy);
    }
}

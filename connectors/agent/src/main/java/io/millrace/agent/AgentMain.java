package io.millrace.agent;

import io.millrace.common.file.UserPath;
import io.millrace.common.net.NameCache;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Entry point of the agent's own distribution, {@code millrace-agent}. */
public final class AgentMain {

    private AgentMain() {}

    public static void main(String[] args) {
        NameCache.configure();
        AgentLog.quiet();
        CommandLine command = new CommandLine(new AgentCommand())
                .setCommandName("millrace-agent")
                .registerConverter(Path.class, UserPath::of)
                .setExecutionExceptionHandler((failure, failed, parsed) -> {
                    failed.getErr().println("millrace-agent: " + failure.getMessage());
                    return AgentCommand.FAILED;
                });
        addHelp(command);
        System.exit(command.execute(args));
    }

    /** The program {@code millrace} gives it to all of its commands. */
    private static void addHelp(CommandLine command) {
        command.getCommandSpec()
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .type(boolean.class)
                        .description("Show this help.")
                        .build());
        command.getSubcommands().values().forEach(AgentMain::addHelp);
    }
}

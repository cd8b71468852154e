package io.millrace.agent;

import io.millrace.agent.config.AgentConfig;
import io.millrace.agent.config.AgentConfigException;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code millrace agent}, and the program {@code millrace-agent}. */
@Command(
        name = "agent",
        description = "Send the lines of log files to streams exactly once, and MQTT messages at least once.",
        subcommands = {CheckCommand.class, StatusCommand.class},
        footer = {
            "",
            "The agent accepts the agent.json of Amazon Kinesis Agent and runs until it is stopped.",
            "",
            "Examples:",
            "  ${COMMAND-FULL-NAME} --config agent.json",
            "  ${COMMAND-FULL-NAME} check agent.json",
            "  ${COMMAND-FULL-NAME} status --config agent.json"
        })
public final class AgentCommand implements Callable<Integer> {

    private static final Logger LOG = LoggerFactory.getLogger(AgentCommand.class);

    static final int FAILED = 1;
    static final int USAGE = 2;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Override
    public Integer call() throws IOException {
        AgentConfig wanted;
        try {
            wanted = config.read();
            AgentLog.apply(wanted.logLevel(), wanted.logFile());
        } catch (AgentConfigException e) {
            return refuse(spec.commandLine(), e);
        }
        wanted.remarks().forEach(remark -> LOG.info("{}", remark));
        Agent agent = Agent.start(wanted);
        Thread end = new Thread(agent::close, "millrace-agent-end");
        Runtime.getRuntime().addShutdownHook(end);
        wanted.routes()
                .forEach(flow -> LOG.info(
                        "{} goes to {} at {}",
                        flow.source(),
                        flow.stream(),
                        wanted.store().endpoint()));
        try {
            var unused = agent.ended().join();
            return 0;
        } catch (CompletionException e) {
            return FAILED; // the flow has said why; whoever supervises the agent starts it again
        }
    }

    /** Says what is wrong with the configuration. */
    static int refuse(CommandLine command, AgentConfigException e) {
        command.getErr().println("millrace agent: " + e.getMessage());
        return USAGE;
    }
}

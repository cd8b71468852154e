package io.millrace.cli.connection;

import io.millrace.cli.terminal.Terminal;
import io.millrace.common.env.Environment;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * What commands need from the outside.
 *
 * @param terminal where they read and write
 * @param environment time and randomness
 * @param connector how they reach a cluster
 * @param variables the environment variables that say how to connect
 */
public record CommandContext(
        Terminal terminal,
        Environment environment,
        Function<ConnectionOptions, Cluster> connector,
        Map<String, String> variables) {

    /** Creates a context with the variables of the process. */
    public CommandContext(Terminal terminal, Environment environment, Function<ConnectionOptions, Cluster> connector) {
        this(terminal, environment, connector, System.getenv());
    }

    /** Returns the same context without one variable. */
    public CommandContext without(String variable) {
        Map<String, String> others = new HashMap<>(variables);
        others.remove(variable);
        return new CommandContext(terminal, environment, connector, others);
    }

    /** The process' terminal and clusters over the network. */
    public static CommandContext system(Environment environment) {
        return new CommandContext(Terminal.system(), environment, SdkCluster::connect);
    }
}

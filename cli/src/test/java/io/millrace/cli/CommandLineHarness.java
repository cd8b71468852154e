package io.millrace.cli;

import com.google.common.collect.Iterators;
import io.millrace.cli.connection.Cluster;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.connection.SdkCluster;
import io.millrace.cli.terminal.Terminal;
import io.millrace.cli.terminal.TerminalTraits;
import io.millrace.common.env.Environment;
import io.millrace.common.env.RandomSource;
import io.millrace.common.env.SystemEnvironment;
import io.millrace.common.env.TimeSource;
import io.millrace.common.env.Timers;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.SequenceInputStream;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** Runs commands as the process would and keeps what they print. */
public final class CommandLineHarness implements AutoCloseable {

    public final FakeCluster cluster = new FakeCluster();
    Function<ConnectionOptions, Cluster> connector = options -> cluster;
    public TerminalTraits traits = TerminalTraits.NONE;
    public final Map<String, String> variables = new HashMap<>();
    public String input = "";

    /** Called when a command has read all of {@link #input}, and returns the rest. */
    public Supplier<String> laterInput = () -> "";

    /** How far the commands' clock is ahead. */
    public volatile Duration skipped = Duration.ZERO;

    public String out = "";
    public String err = "";
    private final SystemEnvironment environment = new SystemEnvironment();

    /** Returns a harness whose commands call real servers. */
    public static CommandLineHarness connected() {
        CommandLineHarness harness = new CommandLineHarness();
        harness.connector = SdkCluster::connect;
        return harness;
    }

    /** The same, with an action that runs before a command opens a reader. */
    public static CommandLineHarness connectedWithHook(Runnable beforeReader) {
        return connectedWithHook("reader", beforeReader);
    }

    /** The same before each call of another method of {@link Cluster}. */
    public static CommandLineHarness connectedWithHook(String name, Runnable hook) {
        CommandLineHarness harness = new CommandLineHarness();
        harness.connector = options -> {
            Cluster real = SdkCluster.connect(options);
            return (Cluster) Proxy.newProxyInstance(
                    Cluster.class.getClassLoader(), new Class<?>[] {Cluster.class}, (proxy, method, arguments) -> {
                        if (method.getName().equals(name)) {
                            hook.run();
                        }
                        return method.invoke(real, arguments);
                    });
        };
        return harness;
    }

    /** Runs one command and returns its exit code. */
    public int run(String... args) {
        return execute(context -> commandLine(context, args), args);
    }

    /** The same with a command that acts as one of the servers, which the client's command line does not have. */
    int runAsServer(Function<CommandContext, Object> command, String... args) {
        return execute(
                context -> {
                    CommandLine line = new CommandLine(command.apply(context));
                    ClientCommands.finish(line, context);
                    return line;
                },
                args);
    }

    private int execute(Function<CommandContext, CommandLine> commands, String... args) {
        ByteArrayOutputStream outBytes = new ByteArrayOutputStream();
        ByteArrayOutputStream errBytes = new ByteArrayOutputStream();
        Iterator<InputStream> parts = Iterators.transform(
                List.<Supplier<String>>of(() -> input, laterInput).iterator(),
                part -> new ByteArrayInputStream(part.get().getBytes(StandardCharsets.UTF_8)));
        Terminal terminal = new Terminal(
                new SequenceInputStream(Iterators.asEnumeration(parts)),
                new PrintStream(outBytes, true, StandardCharsets.UTF_8),
                new PrintStream(errBytes, true, StandardCharsets.UTF_8),
                traits);
        int exit = commands.apply(new CommandContext(terminal, new Skipping(), connector, variables))
                .execute(args);
        out = outBytes.toString(StandardCharsets.UTF_8);
        err = errBytes.toString(StandardCharsets.UTF_8);
        return exit;
    }

    public List<String> outLines() {
        return out.lines().toList();
    }

    /** With the one command that is called, as {@link MillraceCommand#commandLine}, or with all. */
    static CommandLine commandLine(CommandContext context, String... args) {
        CommandLine line = new CommandLine(new Root());
        Map<String, Supplier<Object>> commands = ClientCommands.commands(context, args);
        Supplier<Object> called = args.length == 0 ? null : commands.get(args[0]);
        if (called != null) {
            line.addSubcommand(args[0], called.get());
        } else {
            commands.forEach((name, command) -> line.addSubcommand(name, command.get()));
            line.addSubcommand(new CompletionCommand());
            line.addSubcommand(new HelpCommand());
        }
        ClientCommands.finish(line, context);
        return line;
    }

    @Override
    public void close() {
        environment.close();
    }

    private final class Skipping implements Environment, TimeSource {
        @Override
        public TimeSource time() {
            return this;
        }

        @Override
        public Timers timers() {
            return environment.timers();
        }

        @Override
        public RandomSource random(String component) {
            return environment.random(component);
        }

        @Override
        public long wallMillis() {
            return environment.time().wallMillis() + skipped.toMillis();
        }

        @Override
        public long monotonicNanos() {
            return environment.time().monotonicNanos() + skipped.toNanos();
        }
    }

    @Command(name = "millrace")
    static final class Root {}
}

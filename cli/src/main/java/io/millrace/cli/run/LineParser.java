package io.millrace.cli.run;

import io.millrace.cli.ClientCommands;
import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.option.IfNotExists;
import io.millrace.cli.option.WaitOptions;
import io.millrace.cli.run.CommandFiles.Line;
import io.millrace.cli.terminal.CommandFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Turns the lines of command files into client commands. In these files, every creation has {@code --if-not-exists}. */
public final class LineParser {

    private final BiFunction<CommandContext, String[], CommandLine> commandLines;

    /** @param commandLines builds the program's command line for some arguments */
    public LineParser(BiFunction<CommandContext, String[], CommandLine> commandLines) {
        this.commandLines = commandLines;
    }

    /** A line that is ready to run once. */
    public record Parsed(CommandLine root, List<String> words, ParseResult arguments) {

        /** Returns the name of the command, such as {@code user password set}. */
        String name() {
            return arguments.commandSpec().qualifiedName().replaceFirst("^\\S+ ", "");
        }

        /** Returns how long the line waits, if its command has such options. */
        Optional<WaitOptions> waitOptions() {
            return root.getParseResult().asCommandLineList().getLast().getMixins().values().stream()
                    .filter(WaitOptions.class::isInstance)
                    .map(WaitOptions.class::cast)
                    .findFirst();
        }

        /** Runs the command, which reports its own failure, and returns its exit code. */
        public int execute() {
            return root.execute(words.toArray(String[]::new));
        }
    }

    /**
     * Parses a line.
     *
     * @param endpoint the default of {@code --endpoint}
     * @throws CommandFailure with the file and line, if it is not a valid client command
     */
    public Parsed parse(Line line, CommandContext context, String endpoint) {
        List<String> words = new ArrayList<>(line.words());
        if (!ClientCommands.contains(words.get(0))) {
            throw line.mistake("'" + words.get(0) + "' is not a client command; see 'millrace --help'");
        }
        try {
            ParseResult arguments = commandLine(context, words, endpoint).parseArgs(words.toArray(String[]::new));
            int depth = 0;
            for (; arguments.hasSubcommand(); depth++) {
                arguments = arguments.subcommand();
            }
            CommandSpec command = arguments.commandSpec();
            if (command.findOption(IfNotExists.NAME) != null && !arguments.hasMatchedOption(IfNotExists.NAME)) {
                words.add(depth, IfNotExists.NAME);
            }
            return new Parsed(commandLine(context, words, endpoint), words, arguments);
        } catch (ParameterException e) {
            throw line.mistake(describe(e) + "; see '"
                    + e.getCommandLine().getCommandSpec().qualifiedName() + " --help'");
        }
    }

    private CommandLine commandLine(CommandContext context, List<String> words, String endpoint) {
        return commandLines
                .apply(context, words.toArray(String[]::new))
                .setDefaultValueProvider(argument -> argument instanceof OptionSpec option
                                && option.longestName().equals("--endpoint")
                        ? endpoint
                        : null);
    }

    /** A word that fits nowhere may be a password, so only the names of options and commands are quoted. */
    private static String describe(ParameterException e) {
        if (!(e instanceof UnmatchedArgumentException unmatched)) {
            return String.valueOf(e.getMessage());
        }
        List<String> words = unmatched.getUnmatched();
        if (!e.getCommandLine().getSubcommands().isEmpty() && !words.isEmpty()) {
            return "there is no command '" + words.get(0).split("=", 2)[0] + "'";
        }
        String options = words.stream()
                .map(word -> word.split("=", 2)[0])
                .filter(word -> word.matches("--[a-z-]+|-[a-zA-Z]"))
                .collect(Collectors.joining(" or "));
        return options.isEmpty() ? "the command has too many arguments" : "there is no option " + options;
    }
}

package io.millrace.cli;

import io.millrace.cli.terminal.ExitCode;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Spec;

/** {@code millrace completion}. */
@Command(
        name = "completion",
        description = "Print a completion script for bash and zsh. The script queries the cluster for the names"
                + " of streams, groups, nodes and policies.",
        mixinStandardHelpOptions = true,
        versionProvider = MillraceCommand.VersionLines.class,
        footer = {"", "Examples:", "  source <(millrace completion)"})
final class CompletionCommand implements Callable<Integer> {

    /** Parameters that name something which {@code millrace PARAMETER list} shows. */
    private static final Set<String> LISTED = Set.of("STREAM", "GROUP", "DELIVERY", "NODE", "POLICY");

    /** What it makes has no name yet. */
    private static final Set<String> MAKERS = Set.of("create", "put");

    /** The first column of a list. Not for options, for which the names would be asked in vain. */
    private static final String NAMES = """

            function _millrace_names() {
              [[ "${COMP_WORDS[COMP_CWORD]}" == -* ]] ||
                "${COMP_WORDS[0]}" "$1" list --quiet --timeout 2s 2>/dev/null </dev/null | sed -e 1d -e 's/ .*//'
            }
            """;

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Override
    public Integer call() {
        CommandLine root = spec.root().commandLine();
        markNames(root);
        String script = AutoComplete.bash(root.getCommandName(), root);
        for (String parameter : LISTED) {
            script = script.replace("(\"" + mark(parameter) + "\")", "($(_millrace_names " + kind(parameter) + "))");
        }
        spec.commandLine().getOut().print(script + NAMES);
        spec.commandLine().getOut().flush();
        return ExitCode.OK;
    }

    /** Picocli completes words that it knows; the marks stand for those that the shell finds out. */
    private static void markNames(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        boolean makes = MAKERS.contains(spec.name()) && !spec.parent().name().equals("millrace");
        for (PositionalParamSpec parameter : List.copyOf(spec.positionalParameters())) {
            if (LISTED.contains(parameter.paramLabel()) && !makes) {
                spec.remove(parameter);
                spec.addPositional(parameter.toBuilder()
                        .completionCandidates(List.of(mark(parameter.paramLabel())))
                        .build());
            }
        }
        command.getSubcommands().values().forEach(CompletionCommand::markNames);
    }

    private static String mark(String parameter) {
        return "@" + kind(parameter);
    }

    private static String kind(String parameter) {
        return parameter.toLowerCase(Locale.ROOT);
    }
}

package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledIfEnvironmentVariable;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates docs/reference/commands.md from the help of the commands. Run with -Dupdate to rewrite the page. */
class CommandPageTest {

    private static final Path PAGE = Path.of("../docs/reference/commands.md");
    private static final String ARGUMENTS = "| Argument | Meaning |";

    private final CommandSpec root = MillraceCommand.commandLine().getCommandSpec();
    /** The options of all client commands, which are the last ones in the help of each. */
    private final List<String> connection = rows(
                    root.subcommands().get("limits").getCommandSpec())
            .stream()
            .dropWhile(row -> !row.startsWith("| `--endpoint"))
            .toList();

    private final List<String> paragraphs = new ArrayList<>();

    @DisabledIfEnvironmentVariable(
            named = "MILLRACE_ENDPOINT",
            matches = ".*",
            disabledReason = "The help shows its value.")
    @DisabledIfEnvironmentVariable(
            named = "MILLRACE_ADMIN",
            matches = ".*",
            disabledReason = "The help shows its value.")
    @Test
    void thePageSaysWhatTheHelpSays() throws IOException {
        String expected = markdown();
        if (System.getProperty("update") != null) {
            Files.writeString(PAGE, expected);
        }
        assertThat(PAGE)
                .as("docs/reference/commands.md; rewrite it with -Dtest=CommandPageTest -Dupdate")
                .usingCharset(StandardCharsets.UTF_8)
                .hasContent(expected);
    }

    private String markdown() {
        paragraphs.add("""
                # Commands

                This page is generated from the help of the commands. `--help` also shows examples. [SQL](../build/sql.md) is a separate
                program, so only `millrace sql --help` lists its options.""");
        table(
                "| Command | Purpose |",
                subcommands(root)
                        .map(command -> "| [%1$s](#millrace-%1$s) | %2$s |"
                                .formatted(command.name(), description(command).split("(?<=\\.) ", 2)[0])));
        paragraphs.add("## Connection options");
        table(ARGUMENTS, connection.stream());
        paragraphs.add("## Exit codes");
        table(
                "| Code | Meaning |",
                root.usageMessage().exitCodeList().entrySet().stream()
                        .map(code -> "| " + code.getKey().strip() + " | " + text(code.getValue()) + " |"));
        for (CommandSpec command : subcommands(root).toList()) {
            if (command.name().equals("bench")) {
                summarize(command);
            } else {
                describe(command, "##");
            }
        }
        return String.join("\n\n", paragraphs) + "\n";
    }

    /** Leaves out the options of the subcommands, which are many and concern few readers. */
    private void summarize(CommandSpec command) {
        paragraphs.add("## " + command.qualifiedName());
        paragraphs.add(description(command));
        paragraphs.add("Add `--help` to one of these commands to see its options.");
        table("| Command | Purpose |", subcommands(command).map(CommandPageTest::summary));
    }

    private static String summary(CommandSpec command) {
        return "| `" + command.qualifiedName() + "` | " + description(command) + " |";
    }

    private void describe(CommandSpec command, String heading) {
        paragraphs.add(heading + " " + command.qualifiedName());
        paragraphs.add(description(command));
        List<String> rows = new ArrayList<>(rows(command));
        if (rows.containsAll(connection)) {
            rows.removeAll(connection);
            rows.add("| `--endpoint` and others | See [Connection options](#connection-options). |");
        }
        if (!rows.isEmpty()) {
            String synopsis = new Help(command, Help.defaultColorScheme(Help.Ansi.OFF)).synopsis(0);
            paragraphs.add("`" + synopsis.strip().replaceAll("\\s+", " ") + "`");
            table(ARGUMENTS, rows.stream());
        }
        subcommands(command).forEach(subcommand -> describe(subcommand, "###"));
    }

    private void table(String header, Stream<String> rows) {
        paragraphs.add(header + "\n|---|---|\n" + rows.collect(Collectors.joining("\n")));
    }

    private static Stream<CommandSpec> subcommands(CommandSpec command) {
        return command.subcommands().values().stream()
                .distinct()
                .map(CommandLine::getCommandSpec)
                .filter(subcommand -> !subcommand.usageMessage().hidden())
                .sorted(Comparator.comparing(CommandSpec::name));
    }

    /** Options are sorted by name within their rank, because reflection returns annotated methods in no fixed order. */
    private static List<String> rows(CommandSpec command) {
        Stream<OptionSpec> options = command.options().stream()
                .filter(option -> !option.usageHelp() && !option.versionHelp())
                .sorted(Comparator.comparingInt(OptionSpec::order).thenComparing(OptionSpec::longestName));
        return Stream.<ArgSpec>concat(command.positionalParameters().stream(), options)
                .filter(argument -> !argument.hidden())
                .map(argument -> "| `" + label(argument).replace("|", "\\|") + "` | "
                        + (argument.isOption() && argument.required() && argument.group() == null ? "Required. " : "")
                        + text(argument.description()) + " |")
                .toList();
    }

    private static String label(ArgSpec argument) {
        if (!(argument instanceof OptionSpec option)) {
            return argument.paramLabel();
        }
        String names = String.join(", ", option.names());
        return (option.negatable() ? names.replaceFirst("--(no-)?", "--[no-]") : names)
                + (option.arity().max() > 0 ? " " + option.paramLabel() : "");
    }

    private static String description(CommandSpec command) {
        return text(command.usageMessage().description());
    }

    /** Turns picocli's format strings into one line in which no character is taken for Markdown. */
    private static String text(String... lines) {
        return String.join(" ", lines)
                .replace("%n", " ")
                .replace("%%", "%")
                .replaceAll("\\s+", " ")
                .replaceAll("[\\\\|*<\\[$~]", "\\\\$0")
                .strip();
    }
}

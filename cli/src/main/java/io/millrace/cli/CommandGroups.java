package io.millrace.cli;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Lists the top-level commands in {@code millrace help} under the task that they serve. */
final class CommandGroups {

    private record Group(String heading, List<String> commands) {}

    private static final List<Group> GROUPS = List.of(
            new Group("Try Millrace", List.of("demo", "dev", "example")),
            new Group(
                    "Write and read records",
                    List.of("stream", "topic", "put", "get", "tail", "queue", "consumer", "group", "transaction")),
            new Group(
                    "Move and process data",
                    List.of("migrate", "mirror", "agent", "delivery", "schema", "function", "sql")),
            new Group(
                    "Control access and encryption",
                    List.of("access-key", "user", "policy", "acl", "quota", "encryption", "erasure")),
            new Group(
                    "Run a cluster", List.of("server", "config", "run", "health", "cluster", "node", "tier", "limits")),
            new Group("Plan capacity", List.of("plan", "bench")));

    private static final String OTHERS = "Other commands";
    private static final int INDENT = 2;

    private CommandGroups() {}

    /** Replaces the alphabetical list of commands in the help of {@code root}. */
    static void install(CommandLine root) {
        Map<String, CommandLine.IHelpSectionRenderer> sections = root.getHelpSectionMap();
        sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING, help -> "");
        sections.put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, CommandGroups::render);
    }

    private static String render(Help help) {
        Map<String, Help> remaining = new LinkedHashMap<>(help.subcommands());
        int nameWidth =
                remaining.keySet().stream().mapToInt(String::length).max().orElse(0) + INDENT;
        StringBuilder text = new StringBuilder();
        for (Group group : GROUPS) {
            List<Help> commands = new ArrayList<>();
            for (String name : group.commands()) {
                Help command = remaining.remove(name);
                if (command != null) {
                    commands.add(command);
                }
            }
            text.append(section(help, group.heading(), commands, nameWidth));
        }
        return text
                + section(help, OTHERS, List.copyOf(remaining.values()), nameWidth)
                + String.format("%nRun 'millrace help COMMAND' for the options and examples of a command.%n"
                        + "To use another cluster, add --endpoint HOST:PORT or --context NAME to it.%n");
    }

    private static String section(Help help, String heading, List<Help> commands, int nameWidth) {
        if (commands.isEmpty()) {
            return "";
        }
        int width = help.commandSpec().usageMessage().width();
        Help.TextTable table = Help.TextTable.forColumns(
                help.colorScheme(),
                new Help.Column(nameWidth, INDENT, Help.Column.Overflow.SPAN),
                new Help.Column(width - nameWidth, INDENT, Help.Column.Overflow.WRAP));
        table.indentWrappedLines = 0;
        for (Help command : commands) {
            table.addRowValues(
                    help.colorScheme().commandText(command.commandSpec().name()),
                    help.colorScheme().text(summary(command)));
        }
        return String.format("%n%s:%n%s", heading, table);
    }

    /** Returns the first sentence of the description. The command's own help has the rest. */
    private static String summary(Help command) {
        return String.join(" ", command.commandSpec().usageMessage().description())
                .split("(?<=\\.) ", 2)[0];
    }
}

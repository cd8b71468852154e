package io.millrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.SdkCluster;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Terminal;
import io.millrace.client.ClusterDescription;
import io.millrace.common.error.ErrorCode;
import io.millrace.common.error.MillraceException;
import io.millrace.common.net.Endpoint;
import io.millrace.server.Version;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class CommandLineTest {

    private final CommandLineHarness cli = new CommandLineHarness();

    @AfterEach
    void close() {
        cli.close();
    }

    @Test
    void suggestsTheCommandThatWasMeant() {
        assertThat(cli.run("steam", "list")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("'steam'").contains("millrace stream").contains("--help");
    }

    @Test
    void asksForTheMissingPart() {
        assertThat(cli.run("stream", "create")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("Missing required parameter: 'STREAM'").contains("millrace stream create --help");
    }

    @Test
    void showsTheCommandsToWhoNamesNone() {
        assertThat(cli.run()).isEqualTo(ExitCode.USAGE);
        assertThat(cli.out).contains("Write and read records:").containsPattern("\\n  stream +Create, show");
        assertThat(cli.run("stream")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.out).contains("Usage: millrace stream").containsPattern("\\n  create +Create a stream");
    }

    @Test
    void helpIsWhatTheOptionShows() {
        assertThat(cli.run("help")).isZero();
        assertThat(cli.out).containsPattern("\\n  stream +Create, show");
        assertThat(cli.run("help", "stream", "create")).isZero();
        String help = cli.out;
        assertThat(cli.run("stream", "create", "--help")).isZero();
        assertThat(cli.out).isEqualTo(help).startsWith("Usage: millrace stream create");
        assertThat(cli.run("help", "steam")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("millrace stream");
    }

    @Test
    void helpListsEveryCommandUnderItsTask() {
        CommandLine root = MillraceCommand.commandLine("help");
        String help = root.getUsageMessage();

        assertThat(help).containsSubsequence("Try Millrace:", "  demo ", "Run a cluster:", "  server ");
        assertThat(root.getSubcommands().keySet())
                .allSatisfy(name -> assertThat(help).containsOnlyOnce("\n  " + name + " "));
        assertThat(help.substring(help.indexOf("Other commands:"), help.indexOf("Exit codes:"))
                        .lines()
                        .filter(line -> line.matches("  \\w.*"))
                        .map(line -> line.trim().split(" ", 2)[0]))
                .as("a new command needs a group in CommandGroups")
                .containsExactlyInAnyOrder("completion", "help", "version");
        assertThat(MillraceCommand.commandLine("stream")
                        .getSubcommands()
                        .get("stream")
                        .getUsageMessage())
                .contains("Commands:");
    }

    @Test
    void setsUpOnlyTheSubcommandThatIsCalled() {
        Map<String, CommandLine> all = MillraceCommand.commandLine("help").getSubcommands();

        assertThat(MillraceCommand.commandLine("stream", "list")
                        .getSubcommands()
                        .get("stream")
                        .getSubcommands())
                .containsOnlyKeys("list");
        for (String parent : List.of("stream", "queue", "cluster")) {
            all.get(parent).getSubcommands().forEach((name, complete) -> {
                CommandLine narrow = MillraceCommand.commandLine(parent, name)
                        .getSubcommands()
                        .get(parent)
                        .getSubcommands()
                        .get(name);
                assertThat(narrow.getUsageMessage()).isEqualTo(complete.getUsageMessage());
            });
        }
        assertThat(cli.run("stream", "lst")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("stream list");
    }

    @Test
    void theProgramKnowsItsVersion() {
        StringWriter out = new StringWriter();
        CommandLine line = MillraceCommand.commandLine("version").setOut(new PrintWriter(out));
        assertThat(line.execute("version")).isZero();
        assertThat(out.toString()).startsWith("millrace " + Version.current());
    }

    @Test
    void saysWhereNobodyAnswersAndWhatToDo() {
        cli.connector = SdkCluster::connect;
        assertThat(cli.run("stream", "list", "--endpoint", "127.0.0.1:1")).isEqualTo(ExitCode.UNREACHABLE);
        assertThat(cli.err).startsWith("millrace: no response from 127.0.0.1:1: Connection refused");
        assertThat(cli.err).contains("millrace dev").doesNotContain("\tat ");
    }

    @Test
    void turnsATimeoutIntoAnUnreachableCluster() {
        assertThat(failWith(new MillraceException(ErrorCode.TIMEOUT, "no answer in 10 s")))
                .isEqualTo(ExitCode.UNREACHABLE);
        assertThat(cli.err).contains("no response from 127.0.0.1:7400: no answer in 10 s");
    }

    @Test
    void showsTheStackTraceOfAFaultOnlyWhenAsked() {
        assertThat(failWith(new IllegalStateException("oops"))).isEqualTo(ExitCode.FAULT);
        assertThat(cli.err)
                .contains("IllegalStateException: oops")
                .contains("--verbose")
                .doesNotContain("\tat ");

        assertThat(cli.run("stream", "list", "--verbose")).isEqualTo(ExitCode.FAULT);
        assertThat(cli.err).contains("\tat ");
    }

    @Test
    void refusesAMalformedEndpoint() {
        assertThat(cli.run("limits", "--endpoint", "http://localhost:7400")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("'http://localhost:7400' is not HOST:PORT; write localhost:7400");
        assertThat(cli.run("limits", "--endpoint", "localhost:70000")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.run("health", "--admin", "::1")).isEqualTo(ExitCode.USAGE);
        assertThat(cli.err).contains("'::1' is not HOST:PORT; write [::1]:7402");
    }

    @Test
    void takesEndpointsWithoutPortsAndInAnyList() {
        List<Endpoint> endpoints = new ArrayList<>();
        cli.connector = options -> {
            endpoints.addAll(options.endpoints());
            return cli.cluster;
        };
        assertThat(cli.run("limits", "--endpoint", "localhost, a:1 b:2;[::1]:3"))
                .isZero();
        assertThat(endpoints).extracting(Endpoint::toString).containsExactly("localhost:7400", "a:1", "b:2", "[::1]:3");
    }

    @Test
    void showsLimits() {
        assertThat(cli.run("limits")).isZero();
        assertThat(cli.outLines())
                .contains(
                        "profile aws-2026, 4 of 20,000 shards open, 1 of 50 on-demand streams",
                        "rate             unlimited");
    }

    @Test
    void makesShowsAndRemovesAccessKeys() {
        assertThat(cli.run("access-key", "create", "--description", "fluent bit"))
                .isZero();
        assertThat(cli.outLines()).containsExactly("AWS_ACCESS_KEY_ID=MRAK1", "AWS_SECRET_ACCESS_KEY=secret-of-1");
        assertThat(cli.err).contains("It cannot be shown again");
        assertThat(cli.run("access-key", "list")).isZero();
        assertThat(cli.out).contains("MRAK1").contains("fluent bit").doesNotContain("secret");
        assertThat(cli.run("access-key", "delete", "MRAK1")).isZero();
        assertThat(cli.cluster.calls).contains("create access key fluent bit", "delete access key MRAK1");
    }

    @Test
    void showsTheClusterAndEndsWithOneWhenSomethingIsWrong() {
        assertThat(cli.run("cluster", "status")).isZero();
        assertThat(cli.out)
                .contains("✓ the cluster is healthy")
                .contains("server-1 (1,234), server-2 (?)")
                .contains("5.00 MiB");

        cli.cluster.imbalances.add("Add the next node in zone b.");
        assertThat(cli.run("cluster", "status")).isZero();
        assertThat(cli.out).contains("! Add the next node in zone b.");

        cli.cluster.problems.add("node server-3 is down");
        assertThat(cli.run("cluster", "status")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.out).contains("✗ node server-3 is down");
        assertThat(cli.run("cluster", "status", "--output", "JSON")).isEqualTo(ExitCode.REFUSED);
        assertThat(cli.out).contains("\"problems\" : [ \"node server-3 is down\" ]");
    }

    @Test
    void showsTheLastBackup() {
        assertThat(cli.run("cluster", "status")).isZero();
        assertThat(cli.out).containsPattern("last backup +never");

        cli.cluster.lastBackup = Optional.of(
                new ClusterDescription.Backup(Instant.parse("2026-03-01T02:00:00.500Z"), 3 << 20, "s3://b/p"));
        assertThat(cli.run("cluster", "status")).isZero();
        assertThat(cli.out).contains("2026-03-01T02:00:00Z, 3.00 MiB, s3://b/p");
        assertThat(cli.run("cluster", "status", "--output", "JSON")).isZero();
        assertThat(cli.out).contains("\"started\" : \"2026-03-01T02:00:00.500Z\"", "\"sizeBytes\" : 3145728");
    }

    @Test
    void registersAndShowsConsumers() {
        cli.run("stream", "create", "orders");

        assertThat(cli.run("consumer", "register", "orders", "billing")).isZero();
        assertThat(cli.run("consumer", "list", "orders")).isZero();
        assertThat(cli.outLines().get(1)).startsWith("orders  billing   ACTIVE");
        assertThat(cli.run("consumer", "deregister", "orders", "billing")).isZero();
        assertThat(cli.cluster.calls).contains("register orders billing", "deregister orders billing");
    }

    @Test
    void everyCommandHasHelpWithExamplesAndADescription() {
        cli.run("--help");
        CommandLine root =
                CommandLineHarness.commandLine(new CommandContext(Terminal.system(), null, options -> cli.cluster));
        List<CommandLine> leaves = new ArrayList<>();
        collectLeaves(root, leaves);

        assertThat(leaves).hasSizeGreaterThan(18).allSatisfy(leaf -> {
            String name = leaf.getCommandSpec().qualifiedName();
            String help = leaf.getUsageMessage();
            assertThat(leaf.getCommandSpec().usageMessage().description())
                    .as(name)
                    .isNotEmpty();
            assertThat(help)
                    .as(name)
                    .contains("Examples:")
                    .contains("  millrace ")
                    .contains("--help");
        });
    }

    /** In a bash, with a program that has two streams. */
    @Test
    void completesNamesThatTheClusterKnows(@TempDir Path directory) throws IOException {
        assertThat(cli.run("completion", "--help")).isZero();
        assertThat(cli.out).startsWith("Usage: millrace completion").contains("source <(millrace completion)");
        assertThat(cli.run("completion")).isZero();
        Files.writeString(directory.resolve("completion"), cli.out);
        Path program = Files.writeString(directory.resolve("millrace"), """
                #!/bin/sh
                [ "$1 $2" = "stream list" ] && printf 'NAME    STATUS\\norders  ACTIVE\\nclicks  ACTIVE\\n'
                """);
        assertThat(program.toFile().setExecutable(true)).isTrue();
        assertThat(completed(directory, "stream describe ''")).containsExactly("orders", "clicks");
        assertThat(completed(directory, "tail or")).containsExactly("orders");
        assertThat(completed(directory, "stream create ''")).isEmpty();
        assertThat(completed(directory, "stream describe --end")).containsExactly("--endpoint");
        assertThat(completed(directory, "stream desc")).containsExactly("describe");
    }

    private static List<String> completed(Path directory, String words) throws IOException {
        Process bash = new ProcessBuilder("bash", "-c", """
                        source ./completion
                        COMP_WORDS=(./millrace %s)
                        COMP_LINE="${COMP_WORDS[*]}"
                        COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
                        _complete_millrace
                        printf '%%s\\n' "${COMPREPLY[@]}"
                        """.formatted(words))
                .directory(directory.toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        return new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.isBlank())
                .toList();
    }

    @Test
    void documentsItsExitCodes() {
        String help = CommandLineHarness.commandLine(
                        new CommandContext(Terminal.system(), null, options -> cli.cluster))
                .getUsageMessage();

        assertThat(help).contains("Exit codes:").contains("no server responded in time");
    }

    private int failWith(RuntimeException failure) {
        cli.connector = options -> {
            throw failure;
        };
        return cli.run("stream", "list");
    }

    private static void collectLeaves(CommandLine command, List<CommandLine> leaves) {
        if (command.getSubcommands().isEmpty()) {
            String name = command.getCommandName();
            if (!name.equals("help") && !name.equals("completion") && !name.equals("generate-completion")) {
                leaves.add(command);
            }
        }
        command.getSubcommands().values().forEach(sub -> collectLeaves(sub, leaves));
    }
}

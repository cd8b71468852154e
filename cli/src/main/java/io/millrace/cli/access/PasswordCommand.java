package io.millrace.cli.access;

import io.millrace.access.acl.KafkaUsers;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.PasswordDescription;
import io.millrace.common.auth.Callers;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code millrace user password}. */
@Command(
        name = "password",
        description = "Manage the passwords of Kafka clients and clients of the schema registry.",
        synopsisSubcommandLabel = "COMMAND")
public final class PasswordCommand {
    private static final String NAME = "Name of the user.";

    @Command(
            name = "set",
            description = "Set a user's password, and create the user if it is missing.",
            footer = {"", "Examples:", "  millrace user password set checkout checkout.password"})
    int set(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = NAME) String name,
            @Parameters(
                            paramLabel = "FILE",
                            description = "File whose only line is the password, or - for standard input.")
                    String file)
            throws IOException {
        List<String> lines =
                DocumentFile.read(file, connection.terminal().in()).lines().toList();
        if (lines.size() != 1) {
            throw CommandFailure.usage(file + " has " + lines.size() + " lines; put only the password into it");
        }
        connection.declare(files -> DeclaredIdentity.in(
                        files,
                        KafkaUsers.user(user(name))
                                .orElseThrow(() -> CommandFailure.usage(
                                        "'" + name + "' cannot have a password; " + KafkaUsers.USER_NAMES)))
                .setPassword(lines.get(0)));
        return connection.run(cluster -> {
            cluster.access().setPassword(user(name), lines.get(0));
            return show(output, name, "set");
        });
    }

    @Command(
            name = "list",
            description = "List the users that have passwords.",
            footer = {"", "Examples:", "  millrace user password list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<PasswordDescription> all = cluster.access().passwords();
            Table table = Table.of("USER", "MECHANISM", "ITERATIONS");
            all.forEach(it -> table.row(it.user(), it.mechanism(), String.valueOf(it.iterations())));
            return output.print(all.stream().map(Json::of).toList(), table::lines);
        });
    }

    @Command(
            name = "delete",
            description = "Delete a user's password, which ends the connections that used it.",
            footer = {"", "Examples:", "  millrace user password delete checkout"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "NAME", description = NAME) String name)
            throws IOException {
        return connection.run(cluster -> {
            cluster.access().deletePassword(user(name));
            return show(output, name, "deleted");
        });
    }

    private static String user(String name) {
        return name.startsWith(Callers.USER) ? name.substring(Callers.USER.length()) : name;
    }

    private static int show(OutputOption output, String name, String status) {
        return output.print(
                Map.of("user", user(name), "status", status.toUpperCase(Locale.ROOT)),
                () -> List.of("The password of " + user(name) + " is " + status + "."));
    }
}

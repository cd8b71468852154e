package io.millrace.cli.access;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.cli.terminal.Times;
import io.millrace.client.AccessKeyDescription;
import io.millrace.client.NewAccessKey;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace access-key}. */
@Command(
        name = "access-key",
        description = "Manage the access keys that sign gRPC and Kinesis requests.",
        synopsisSubcommandLabel = "COMMAND")
public final class AccessKeyCommand {

    @Command(
            name = "create",
            description = "Create an access key. Its secret is shown only once.",
            footer = {
                "",
                "Examples:",
                "  millrace access-key create --description 'fluent bit'",
                "  millrace access-key create --user billing"
            })
    int create(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--description",
                            paramLabel = "TEXT",
                            defaultValue = "",
                            description = "Purpose of the key, up to 256 characters.")
                    String description,
            @Option(
                            names = "--user",
                            paramLabel = "USER",
                            defaultValue = "",
                            description = "User who owns the key. A key without a user has all permissions.")
                    String user)
            throws IOException {
        return connection.run(cluster -> {
            NewAccessKey made = user.isEmpty()
                    ? cluster.admin().createAccessKey(description)
                    : cluster.access().createAccessKey(user, description);
            Map<String, Object> json = Json.of(made.key());
            json.put("secret", made.secret());
            int code = output.print(
                    json,
                    () -> List.of("AWS_ACCESS_KEY_ID=" + made.key().id(), "AWS_SECRET_ACCESS_KEY=" + made.secret()));
            connection.remark("Save the secret now. It cannot be shown again.");
            return code;
        });
    }

    @Command(
            name = "list",
            description = "List the access keys, without their secrets.",
            footer = {"", "Examples:", "  millrace access-key list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<AccessKeyDescription> keys = cluster.admin().listAccessKeys();
            if (keys.isEmpty()) {
                connection.remark("There are no access keys; `millrace access-key create` creates one.");
            }
            return output.print(keys.stream().map(Json::of).toList(), () -> keys.isEmpty() ? List.of() : table(keys));
        });
    }

    @Command(
            name = "delete",
            description = "Delete an access key. Requests signed with it are then rejected.",
            footer = {"", "Examples:", "  millrace access-key delete MRAK2ZJ3QWERTYUIOPAS"})
    int delete(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Parameters(paramLabel = "ID", description = "ID of the access key.") String id,
            @Mixin Confirmation confirm)
            throws IOException {
        return connection.run(cluster -> {
            confirm.ask(
                    connection.terminal(),
                    "Deleting the last administrator's key can lock everybody out. Delete access key " + id + "?",
                    "nothing was deleted");
            cluster.admin().deleteAccessKey(id);
            return output.print(
                    Map.of("id", id, "status", "DELETED"), () -> List.of("access key " + id + " is deleted"));
        });
    }

    private static List<String> table(List<AccessKeyDescription> keys) {
        Table table = Table.of("ID", "CREATED", "DESCRIPTION");
        keys.forEach(key -> table.row(key.id(), Times.of(key.created()), key.description()));
        return table.lines();
    }
}

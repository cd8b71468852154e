package io.millrace.cli.access;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.ByteCountConverter;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.ClientIdQuota;
import io.millrace.client.UserQuota;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace quota}. */
@Command(
        name = "quota",
        description = "Limit the rates, connections, streams and groups of each user, and the rates of Kafka clients.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {"", "A quota covers all protocols together. Rates and connections are counted on each server."})
public final class QuotaCommand {

    private static final String DEFAULT = "(default)";

    @Command(
            name = "set",
            description = "Set some limits of a user or client ID, and keep the others.",
            footer = {
                "",
                "Examples:",
                "  millrace quota set billing --write 5MiB/s --read 20MiB/s",
                "  millrace quota set --default --connections 200 --streams 50 --groups 100",
                "  millrace quota set billing --client-id export --read 1MiB/s"
            })
    int set(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin Target target,
            @Option(
                            names = "--write",
                            paramLabel = "RATE",
                            converter = ByteCountConverter.class,
                            description = "Bytes written per second, such as 5MiB/s.")
                    @Nullable Double write,
            @Option(
                            names = "--read",
                            paramLabel = "RATE",
                            converter = ByteCountConverter.class,
                            description = "Bytes read per second, such as 20MiB/s.")
                    @Nullable Double read,
            @Option(names = "--connections", paramLabel = "N", description = "Open connections to each server.")
                    @Nullable Long connections,
            @Option(names = "--streams", paramLabel = "N", description = "Streams that the user has created.") @Nullable Long streams,
            @Option(
                            names = "--groups",
                            paramLabel = "N",
                            description = "Groups and lease tables that the user has created.")
                    @Nullable Long groups)
            throws IOException {
        if (write == null && read == null && connections == null && streams == null && groups == null) {
            throw CommandFailure.usage(
                    "name a limit with --write, --read, --connections, --streams or --groups, for example `--write 5MiB/s`");
        }
        if (target.hasClient()) {
            requireOnlyRates(connections != null || streams != null || groups != null);
            return change(connection, output, target.client(rate("--write", write), rate("--read", read)));
        }
        return change(
                connection,
                output,
                new UserQuota(
                        target.user(),
                        rate("--write", write),
                        rate("--read", read),
                        count("--connections", connections),
                        count("--streams", streams),
                        count("--groups", groups)));
    }

    @Command(
            name = "remove",
            description =
                    "Remove all limits, or those that are named. The default quota then applies, if there is one.",
            footer = {"", "Examples:", "  millrace quota remove billing", "  millrace quota remove --default --read"})
    int remove(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin Target target,
            @Option(names = "--write", description = "Remove the write rate.") boolean write,
            @Option(names = "--read", description = "Remove the read rate.") boolean read,
            @Option(names = "--connections", description = "Remove the limit of connections.") boolean connections,
            @Option(names = "--streams", description = "Remove the limit of streams.") boolean streams,
            @Option(names = "--groups", description = "Remove the limit of groups.") boolean groups)
            throws IOException {
        OptionalLong removed = OptionalLong.of(0);
        OptionalLong others = write || read || connections || streams || groups ? OptionalLong.empty() : removed;
        if (target.hasClient()) {
            requireOnlyRates(connections || streams || groups);
            return change(connection, output, target.client(write ? removed : others, read ? removed : others));
        }
        return change(
                connection,
                output,
                new UserQuota(
                        target.user(),
                        write ? removed : others,
                        read ? removed : others,
                        connections ? removed : others,
                        streams ? removed : others,
                        groups ? removed : others));
    }

    @Command(
            name = "list",
            description = "List the quotas.",
            footer = {"", "Examples:", "  millrace quota list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<UserQuota> all = cluster.access().quotas();
            List<ClientIdQuota> ofClients = cluster.access().clientIdQuotas();
            if (all.isEmpty() && ofClients.isEmpty()) {
                connection.remark("There are no quotas.");
            }
            return output.print(
                    Stream.concat(
                                    all.stream().map(QuotaCommand::json),
                                    ofClients.stream().map(QuotaCommand::json))
                            .toList(),
                    () -> tables(all, ofClients));
        });
    }

    /** The user or client ID whose quota is changed. */
    static final class Target {

        @Parameters(
                arity = "0..1",
                paramLabel = "USER",
                description = "A user name, role/NAME, certificate/NAME or oidc/ISSUER/NAME.")
        private @Nullable String name;

        @Option(names = "--default", description = "The quota of each user who has no limit of its own.")
        private boolean isDefault;

        @Option(
                names = "--client-id",
                paramLabel = "ID",
                description =
                        "Only Kafka clients with this client.id. Without USER or --default, those of all users share the quota.")
        private @Nullable String clientId;

        @Option(
                names = "--default-client-id",
                description = "Like --client-id, for each ID that has no quota of its own.")
        private boolean isDefaultClient;

        Optional<String> user() {
            if (isDefault == (name != null)) {
                throw CommandFailure.usage("name either a user or --default");
            }
            return Optional.ofNullable(name);
        }

        boolean hasClient() {
            return clientId != null || isDefaultClient;
        }

        ClientIdQuota client(OptionalLong write, OptionalLong read) {
            if (clientId != null && isDefaultClient) {
                throw CommandFailure.usage("give either --client-id or --default-client-id");
            }
            return new ClientIdQuota(
                    name == null ? Optional.empty() : user(), isDefault, Optional.ofNullable(clientId), write, read);
        }
    }

    private static int change(ConnectionOptions connection, OutputOption output, UserQuota change) throws IOException {
        connection.declare(files -> DeclaredQuota.add(files, change));
        return connection.run(cluster -> {
            cluster.access().alterQuota(change);
            UserQuota now = cluster.access().quotas().stream()
                    .filter(quota -> quota.user().equals(change.user()))
                    .findFirst()
                    .orElse(new UserQuota(change.user(), OptionalLong.empty(), OptionalLong.empty()));
            return output.print(json(now), () -> table(List.of(now)));
        });
    }

    private static int change(ConnectionOptions connection, OutputOption output, ClientIdQuota change)
            throws IOException {
        connection.declare(files -> DeclaredQuota.add(files, change));
        return connection.run(cluster -> {
            cluster.access().alterClientIdQuota(change);
            ClientIdQuota now = cluster.access().clientIdQuotas().stream()
                    .filter(quota -> withoutRates(quota).equals(withoutRates(change)))
                    .findFirst()
                    .orElse(withoutRates(change));
            return output.print(json(now), () -> tables(List.of(), List.of(now)));
        });
    }

    private static ClientIdQuota withoutRates(ClientIdQuota quota) {
        return new ClientIdQuota(
                quota.user(), quota.defaultUser(), quota.clientId(), OptionalLong.empty(), OptionalLong.empty());
    }

    private static void requireOnlyRates(boolean hasOtherLimits) {
        if (hasOtherLimits) {
            throw CommandFailure.usage(
                    "a client ID has only --write and --read; set --connections, --streams and --groups for its user");
        }
    }

    private static OptionalLong rate(String option, @Nullable Double bytes) {
        if (bytes != null && bytes < 1) {
            throw CommandFailure.usage(
                    option + " must be at least 1 byte per second; `millrace quota remove` removes a rate");
        }
        return bytes == null ? OptionalLong.empty() : OptionalLong.of(Math.round(bytes));
    }

    private static OptionalLong count(String option, @Nullable Long count) {
        if (count != null && count < 1) {
            throw CommandFailure.usage(
                    option + " is " + count + " but must be at least 1; `millrace quota remove` removes a limit");
        }
        return count == null ? OptionalLong.empty() : OptionalLong.of(count);
    }

    private static String number(OptionalLong count) {
        return count.isPresent() ? String.valueOf(count.getAsLong()) : "-";
    }

    private static List<String> tables(List<UserQuota> ofUsers, List<ClientIdQuota> ofClients) {
        List<String> lines = new ArrayList<>(ofUsers.isEmpty() ? List.of() : table(ofUsers));
        if (!ofClients.isEmpty()) {
            Table table = Table.of("USER", "CLIENT ID", "WRITE", "READ");
            ofClients.forEach(quota -> table.row(
                    quota.user().orElse(quota.defaultUser() ? DEFAULT : "(all)"),
                    quota.clientId().orElse(DEFAULT),
                    text(quota.writeBytesPerSecond()),
                    text(quota.readBytesPerSecond())));
            if (!lines.isEmpty()) {
                lines.add("");
            }
            lines.addAll(table.lines());
        }
        return lines;
    }

    private static List<String> table(List<UserQuota> quotas) {
        Table table = Table.of("USER", "WRITE", "READ", "CONNECTIONS", "STREAMS", "GROUPS");
        quotas.forEach(quota -> table.row(
                quota.user().orElse(DEFAULT),
                text(quota.writeBytesPerSecond()),
                text(quota.readBytesPerSecond()),
                number(quota.maxConnections()),
                number(quota.maxStreams()),
                number(quota.maxGroups())));
        return table.lines();
    }

    private static String text(OptionalLong rate) {
        return rate.isPresent() ? Human.bytes(rate.getAsLong()) + "/s" : "-";
    }

    private static Map<String, Object> json(UserQuota quota) {
        Map<String, Object> json = Json.object();
        json.put("default", quota.user().isEmpty());
        json.putAll(Json.of(quota));
        return json;
    }

    private static Map<String, Object> json(ClientIdQuota quota) {
        Map<String, Object> json = Json.object();
        json.put("default", quota.defaultUser());
        quota.user().ifPresent(user -> json.put("user", user));
        json.put("defaultClientId", quota.clientId().isEmpty());
        quota.clientId().ifPresent(id -> json.put("clientId", id));
        quota.writeBytesPerSecond().ifPresent(rate -> json.put("writeBytesPerSecond", rate));
        quota.readBytesPerSecond().ifPresent(rate -> json.put("readBytesPerSecond", rate));
        return json;
    }
}

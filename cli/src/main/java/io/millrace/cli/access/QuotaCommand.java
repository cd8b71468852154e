package io.millrace.cli.access;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.ByteCountConverter;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.UserQuota;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace quota}. */
@Command(
        name = "quota",
        description = "Limit the rates, connections, streams and groups of each user.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {"", "A quota covers all protocols together. Rates and connections are counted on each server."})
public final class QuotaCommand {

    private static final String DEFAULT = "(default)";

    @Command(
            name = "set",
            description = "Set some limits of a user, and keep the others.",
            footer = {
                "",
                "Examples:",
                "  millrace quota set billing --write 5MiB/s --read 20MiB/s",
                "  millrace quota set --default --connections 200 --streams 50 --groups 100"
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
            if (all.isEmpty()) {
                connection.remark("There are no quotas.");
            }
            return output.print(
                    all.stream().map(QuotaCommand::json).toList(), () -> all.isEmpty() ? List.of() : table(all));
        });
    }

    /** The user whose quota is changed. */
    static final class Target {

        @Parameters(
                arity = "0..1",
                paramLabel = "USER",
                description = "A user name, role/NAME, certificate/NAME or oidc/ISSUER/NAME.")
        private @Nullable String name;

        @Option(names = "--default", description = "The quota of each user who has no limit of its own.")
        private boolean isDefault;

        Optional<String> user() {
            if (isDefault == (name != null)) {
                throw CommandFailure.usage("name either a user or --default");
            }
            return Optional.ofNullable(name);
        }
    }

    private static int change(ConnectionOptions connection, OutputOption output, UserQuota change) throws IOException {
        return connection.run(cluster -> {
            cluster.access().alterQuota(change);
            UserQuota now = cluster.access().quotas().stream()
                    .filter(quota -> quota.user().equals(change.user()))
                    .findFirst()
                    .orElse(new UserQuota(change.user(), OptionalLong.empty(), OptionalLong.empty()));
            return output.print(json(now), () -> table(List.of(now)));
        });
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
        quota.user().ifPresent(user -> json.put("user", user));
        quota.writeBytesPerSecond().ifPresent(rate -> json.put("writeBytesPerSecond", rate));
        quota.readBytesPerSecond().ifPresent(rate -> json.put("readBytesPerSecond", rate));
        quota.maxConnections().ifPresent(max -> json.put("maxConnections", max));
        quota.maxStreams().ifPresent(max -> json.put("maxStreams", max));
        quota.maxGroups().ifPresent(max -> json.put("maxGroups", max));
        return json;
    }
}

package io.millrace.cli.group;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.input.DurationConverter;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Table;
import io.millrace.client.GroupAdmin;
import io.millrace.client.IdleGroupDescription;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace group prune}. */
@Command(
        name = "prune",
        description = "Delete the groups that have been idle for a time, with their checkpoints or offsets.",
        footer = {
            "",
            "A group is idle while it has no workers, commits or resets. The command continues past groups that you may not delete, and then fails.",
            "",
            "Examples:",
            "  millrace group prune --idle 30d --dry-run",
            "  millrace group prune --idle 1d --prefix test-"
        })
final class PruneGroupsCommand implements Callable<Integer> {

    private static final int PROGRESS_INTERVAL = 1000;
    private static final String DENIED = "access denied";

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final Confirmation confirmation = new Confirmation();

    @Option(
            names = "--idle",
            paramLabel = "TIME",
            required = true,
            converter = DurationConverter.class,
            description = "How long a group must have been idle, such as 30d.")
    private Duration idle = Duration.ZERO;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "Delete only groups whose names begin with this.")
    private String prefix = "";

    @Option(names = "--dry-run", description = "Show what would be deleted, and delete nothing.")
    private boolean dryRun;

    PruneGroupsCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        if (idle.isZero()) {
            throw CommandFailure.usage("--idle must be more than 0s, because a group that restarts is briefly idle");
        }
        return connection.run(cluster -> {
            List<IdleGroupDescription> groups = cluster.groups().listIdleGroups(idle).stream()
                    .filter(group -> group.name().startsWith(prefix))
                    .toList();
            if (groups.isEmpty()) {
                connection.remark("No consumer group" + (prefix.isEmpty() ? "" : " with that prefix")
                        + " has been idle for that long.");
            } else if (!dryRun) {
                confirmation.ask(
                        connection.terminal(),
                        "Delete " + Human.count(groups.size(), "idle group")
                                + "? Checkpoints and offsets cannot be brought back.",
                        "no group was deleted");
            }
            return prune(cluster.groups(), groups);
        });
    }

    private int prune(GroupAdmin admin, List<IdleGroupDescription> groups) {
        Map<IdleGroupDescription, String> results = new LinkedHashMap<>();
        try {
            for (IdleGroupDescription group : groups) {
                results.put(group, delete(admin, group.name()));
                if (results.size() % PROGRESS_INTERVAL == 0) {
                    connection.remark(
                            Human.count(results.size()) + " of " + Human.count(groups.size(), "group") + " are done.");
                }
            }
        } finally {
            // After a failure, the user must still learn what is gone.
            print(results);
        }
        long denied = results.values().stream().filter(DENIED::equals).count();
        if (denied > 0) {
            throw CommandFailure.refused("millrace:DeleteGroup is not allowed on " + Human.count(denied, "idle group"));
        }
        return ExitCode.OK;
    }

    private String delete(GroupAdmin admin, String group) {
        try {
            admin.deleteIdleGroup(group, idle, dryRun);
            return dryRun ? "would be deleted" : "deleted";
        } catch (MillraceException e) {
            return switch (e.code()) {
                case ACCESS_DENIED -> DENIED;
                case RESOURCE_IN_USE -> "in use again";
                case RESOURCE_NOT_FOUND -> "already deleted";
                default -> throw e;
            };
        }
    }

    private void print(Map<IdleGroupDescription, String> results) {
        Table table = Table.of("GROUP", "LAST USED", "OFFSETS", "RESULT");
        List<Map<String, Object>> json = new ArrayList<>();
        results.forEach((group, result) -> {
            String lastUsed = group.lastUsed().truncatedTo(ChronoUnit.SECONDS).toString();
            table.row(group.name(), lastUsed, Human.count(group.positions()), result);
            json.add(new TreeMap<>(Map.of(
                    "name", group.name(), "lastUsed", lastUsed, "offsets", group.positions(), "result", result)));
        });
        output.print(json, () -> results.isEmpty() ? List.of() : table.lines());
    }
}

package io.millrace.cli.group;

import io.millrace.cli.connection.CommandContext;
import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.input.Start;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.client.GroupReset;
import io.millrace.client.StartPosition;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace group reset}. */
@Command(
        name = "reset",
        description = "Move a stopped group to another position, and show its old and new offsets.",
        footer = {
            "",
            "The group must have no workers or members. Unlike kafka-consumer-groups, this command acts at once unless you add"
                    + " --dry-run. To undo a reset, save what it printed, as a table or as JSON, and pass that to --to-file.",
            "",
            "Examples:",
            "  millrace group reset billing --to earliest --dry-run",
            "  millrace group reset billing --topic orders --to 2026-05-17T10:05:00Z",
            "  millrace group reset billing --to 1h --by timestamp -o json > reset.json",
            "  millrace group reset billing --to-file reset.json"
        })
final class ResetCommand implements Callable<Integer> {

    @Mixin
    private final ConnectionOptions connection;

    @Mixin
    private final OutputOption output;

    @Mixin
    private final GroupArgument group = new GroupArgument();

    @Option(
            names = "--to",
            paramLabel = "START",
            converter = Start.Converter.class,
            description =
                    "New position: earliest (or TRIM_HORIZON), latest, a time such as 2026-05-17T10:05:00Z, or an age such as 15m.")
    private @Nullable Start start;

    @Option(
            names = "--by",
            paramLabel = "CLOCK",
            description = "What a time or an age refers to: arrival, when a record reached the cluster (default), or"
                    + " timestamp, the record's own, as in Kafka's tools. Only Kafka groups can use timestamp.")
    private GroupReset.@Nullable Clock clock;

    @Option(
            names = "--to-file",
            paramLabel = "FILE",
            description =
                    "Undo a reset: go back to the old offsets in its output, which is in FILE, or - for standard input.")
    private @Nullable String file;

    @Option(
            names = {"--stream", "--topic"},
            paramLabel = "STREAM",
            description = "Reset only this stream or topic (default: all that the group reads). Can be repeated.")
    private List<String> streams = new ArrayList<>();

    @Option(
            names = "--create",
            description = "Create a Kafka consumer group if none has this name. It needs --topic and --to.")
    private boolean create;

    @Option(names = "--dry-run", description = "Show the changes without making them.")
    private boolean dryRun;

    ResetCommand(CommandContext context) {
        connection = new ConnectionOptions(context);
        output = new OutputOption(context);
    }

    @Override
    public Integer call() throws IOException {
        if (create && (streams.isEmpty() || start == null)) {
            throw CommandFailure.usage("--create needs --topic and --to, for example --topic orders --to earliest.");
        }
        if (start != null && file == null) {
            return moveTo(start.from(Instant.ofEpochMilli(
                    connection.context().environment().time().wallMillis())));
        }
        if (start == null && file != null) {
            return restore(file);
        }
        throw CommandFailure.usage("Name the new position with either --to or --to-file, for example --to earliest.");
    }

    private int moveTo(StartPosition position) throws IOException {
        if (position.sequenceNumber() != null) {
            throw CommandFailure.usage(
                    "a group starts at earliest, latest or a time; a sequence number applies to only one shard");
        }
        boolean isTime = position.kind() == StartPosition.Kind.AT_TIMESTAMP;
        if (!isTime) {
            rejectClock();
        }
        GroupReset.Clock by = clock == null ? GroupReset.Clock.ARRIVAL : clock;
        return connection.run(cluster -> {
            Map<String, StartPosition> starts = new TreeMap<>();
            (streams.isEmpty()
                            ? cluster.groups()
                                    .describeGroup(group.name())
                                    .streams()
                                    .keySet()
                            : streams)
                    .forEach(stream -> starts.put(stream, position));
            if (starts.isEmpty()) {
                throw CommandFailure.refused("Group '" + group.name() + "' has no offsets. Name a topic with --topic.");
            }
            GroupReset reset = create
                    ? cluster.groups().resetOrCreate(group.name(), starts, by, dryRun)
                    : cluster.groups().resetOffsets(group.name(), starts, by, dryRun);
            Optional<String> used = isTime ? Optional.of(by.name().toLowerCase(Locale.ROOT)) : Optional.empty();
            int exit = show(
                    reset,
                    starts.keySet(),
                    GroupViews.words(position) + used.map(it -> " by " + it).orElse(""),
                    used);
            if (isTime && clock == null && reset.kafkaProtocol().isPresent()) {
                connection.remark(
                        "The time refers to the arrival of records. Add --by timestamp to use their timestamps, as Kafka does.");
            }
            return exit;
        });
    }

    private int restore(String path) throws IOException {
        rejectClock();
        List<GroupReset.Offset> all = ResetFile.oldOffsets(
                path.equals("-") ? "standard input" : path,
                DocumentFile.large(path, connection.terminal().in()),
                group.name());
        for (String stream : streams) {
            if (all.stream().noneMatch(offset -> offset.stream().equals(stream))) {
                throw CommandFailure.usage(path + " has no offsets of '" + stream + "'. Remove it from --stream.");
            }
        }
        List<GroupReset.Offset> chosen = all.stream()
                .filter(offset -> streams.isEmpty() || streams.contains(offset.stream()))
                .toList();
        return connection.run(cluster -> {
            GroupReset reset = cluster.groups().restoreOffsets(group.name(), chosen, dryRun);
            if (chosen.stream().anyMatch(offset -> offset.streamId().isEmpty())) {
                connection.warn("The file has no stream IDs, so a stream that was created again would go unnoticed.");
            }
            return show(
                    reset,
                    chosen.stream().map(GroupReset.Offset::stream).collect(Collectors.toCollection(TreeSet::new)),
                    "the old offsets of the file",
                    Optional.empty());
        });
    }

    private void rejectClock() {
        if (clock != null) {
            throw CommandFailure.usage("--by applies only to a time or an age. Remove it, or use for example --to 1h.");
        }
    }

    private int show(GroupReset reset, Set<String> names, String position, Optional<String> by) {
        Map<String, Object> json = Json.object();
        json.put("name", group.name());
        json.put("streams", List.copyOf(names));
        json.put("forgottenCheckpoints", reset.forgottenCheckpoints());
        json.put("dryRun", dryRun);
        by.ifPresent(it -> json.put("by", it));
        String summary = "group '" + group.name() + (dryRun ? "' would start at " : "' starts at ") + position + " in "
                + String.join(", ", names)
                + (dryRun ? "" : "; " + Human.count(reset.forgottenCheckpoints(), "checkpoint") + " forgotten");
        int exit = output.print(ResetViews.addTo(json, reset), () -> ResetViews.page(summary, reset));
        reset.warnings().forEach(connection::warn);
        if (dryRun) {
            connection.remark("Nothing was changed. Remove --dry-run to reset the group.");
        } else if (!reset.changes().isEmpty()) {
            connection.remark(
                    "To undo this, copy the output above into a file, and repeat the command with --to-file FILE as its position.");
        }
        return exit;
    }
}

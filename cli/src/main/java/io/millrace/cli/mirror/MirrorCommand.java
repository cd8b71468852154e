package io.millrace.cli.mirror;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.input.GapConverter;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.cli.terminal.ExitCode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.common.metadata.MirrorStreams;
import io.millrace.mirror.ClusterCalls;
import io.millrace.mirror.cluster.ForcedPromotion;
import io.millrace.mirror.cluster.MirrorException;
import io.millrace.mirror.cluster.MirrorRun;
import io.millrace.mirror.cluster.PlannedPromotion;
import io.millrace.mirror.cluster.Rejoin;
import io.millrace.proto.api.v1.ListMirrorsRequest;
import io.millrace.proto.api.v1.MirrorStatus;
import io.millrace.proto.api.v1.MirrorStreamServiceGrpc;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace mirror}. */
@Command(
        name = "mirror",
        description = "Keep copies of another cluster's streams, and switch between the clusters.",
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "In every command, --endpoint is the cluster that has or gets the copies, and --from is the other one. Every command may be interrupted and run again."
        })
public final class MirrorCommand {
    private static final String UNCHECKED =
            "any queue, delivery, function or uncopied stream (not checked: a forced promotion does not ask the source)";

    @Command(
            name = "run",
            description = "Copy streams, schemas and the positions of consumers, until the command is stopped.",
            footer = {"", "Examples:", "  millrace mirror run dr --from east:7400 --streams 'orders.*'"})
    int run(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin MirrorOptions options,
            @Option(names = "--once", description = "Stop when the copies have caught up.") boolean once)
            throws IOException {
        return options.run(connection, mirror -> {
            MirrorRun run = new MirrorRun(mirror);
            if (!once) {
                connection.remark("Mirror " + options.name() + " runs until it is stopped.");
                run.follow();
                return ExitCode.INTERRUPTED;
            }
            MirrorRun.Round round = run.catchUp();
            if (!round.problems().isEmpty()) {
                throw CommandFailure.refused(round.problems().entrySet().stream()
                        .map(problem -> problem.getKey() + ": " + problem.getValue())
                        .collect(Collectors.joining("\n")));
            }
            return output.print(
                    Map.of("streams", round.streams()),
                    () -> List.of("Caught up with " + Human.count(round.streams(), "stream") + "."));
        });
    }

    @Command(
            name = "status",
            description = "Show the lag and the problems of each mirrored stream.",
            footer = {"", "Examples:", "  millrace mirror status"})
    int status(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            List<MirrorStatus> streams = ClusterCalls.of(cluster.client())
                    .call(MirrorStreamServiceGrpc.getListMirrorsMethod(), ListMirrorsRequest.getDefaultInstance())
                    .getStreamsList();
            if (streams.isEmpty()) {
                connection.remark("This cluster mirrors no streams.");
            }
            streams.stream()
                    .filter(status -> !status.getDelayedChange().isEmpty())
                    .forEach(status -> connection.remark("warning: The source of stream " + status.getStreamName()
                            + " now has " + status.getDelayedChange()
                            + ", which will delete records of the copy after --deletion-delay."));
            Table table = Table.of("MIRROR", "STREAM", ">LAG", "PROBLEM");
            streams.forEach(status -> table.row(
                    status.getMirrorName(),
                    status.getStreamName(),
                    status.hasLagMillis() ? status.getLagMillis() / 1000 + " s" : "unknown",
                    status.getProblem().isEmpty() ? "-" : status.getProblem()));
            return output.print(
                    streams.stream().map(MirrorCommand::json).toList(),
                    () -> streams.isEmpty() ? List.of() : table.lines());
        });
    }

    @Command(
            name = "promote",
            description = "Make the source read-only, copy the rest, and make the copies writable.",
            footer = {
                "",
                "Examples:",
                "  millrace mirror promote dr --from east:7400",
                "  millrace mirror promote dr --force"
            })
    int promote(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin MirrorOptions options,
            @Mixin Confirmation confirmation,
            @Option(
                            names = "--force",
                            description =
                                    "Promote without the source, and without the records that were not copied yet.")
                    boolean force,
            @Option(
                            names = "--gap",
                            paramLabel = "N",
                            converter = GapConverter.class,
                            description = "With --force, skip N offsets in each open shard, instead of 68 billion."
                                    + GapConverter.RISK)
                    @Nullable Long gap,
            @Option(
                            names = "--leave-behind",
                            description =
                                    "Promote although queues, deliveries, functions or checkpoints stay at the source.")
                    boolean leaveBehind,
            @Option(
                            names = "--keep-positions",
                            paramLabel = "GROUP",
                            split = ",",
                            description =
                                    "With --force, let these groups continue from the positions that they got in this cluster.")
                    @Nullable Set<String> kept)
            throws IOException {
        if (kept != null && !force) {
            throw CommandFailure.usage(
                    "--keep-positions applies only to --force. For a planned promotion, delete the group at the source.");
        }
        if (gap != null && !force) {
            throw CommandFailure.usage("--gap applies only to --force, because a planned promotion leaves no gap.");
        }
        if (force == options.hasSource()) {
            throw CommandFailure.usage(
                    "Give either --from HOST:PORT for a planned promotion, or --force if the source is lost. Only the former keeps the records that are not copied yet.");
        }
        if (!force) {
            return options.run(connection, mirror -> {
                PlannedPromotion.Result result =
                        new PlannedPromotion(mirror, options.selectsStreams(), leaveBehind).run();
                return promoted(result.streams(), result.leftBehind(), options, output);
            });
        }
        confirmation.ask(
                connection.terminal(),
                "Promote mirror " + options.name()
                        + " without the records that were not copied yet, and without the source's queues, deliveries and functions?",
                "nothing was promoted");
        return connection.run(cluster -> {
            try {
                return promoted(
                        new ForcedPromotion(ClusterCalls.of(cluster.client()), options.name(), connection::remark)
                                .run(
                                        options.streams(),
                                        Objects.requireNonNullElse(gap, MirrorStreams.GAP),
                                        Objects.requireNonNullElse(kept, Set.of())),
                        List.of(UNCHECKED),
                        options,
                        output);
            } catch (MirrorException e) {
                throw CommandFailure.refused(String.valueOf(e.getMessage()), e);
            }
        });
    }

    @Command(
            name = "rejoin",
            description =
                    "Make the old source a mirror after a forced promotion, and save the records that only it has.",
            footer = {"", "Examples:", "  millrace mirror rejoin dr --from west:7400 --endpoint east:7400"})
    int rejoin(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin MirrorOptions options,
            @Mixin Confirmation confirmation)
            throws IOException {
        confirmation.ask(
                connection.terminal(),
                "Replace this cluster's streams with copies of the promoted ones, after saving what those lack?",
                "nothing was changed");
        return options.run(connection, mirror -> {
            List<Map<String, Object>> json = new ArrayList<>();
            List<String> lines = new ArrayList<>();
            new Rejoin(mirror).run().forEach((stream, saved) -> {
                Map<String, Object> row = Json.object();
                row.put("stream", stream);
                saved.ifPresent(name -> row.put("savedIn", name));
                json.add(row);
                lines.add("Stream " + stream + " has rejoined."
                        + saved.map(name -> " What only this cluster had is in " + name + ".")
                                .orElse(""));
            });
            return output.print(
                    json,
                    () -> lines.isEmpty()
                            ? List.of("No stream of this cluster has missed a promotion of the other one.")
                            : lines);
        });
    }

    private static int promoted(
            List<String> streams, List<String> leftBehind, MirrorOptions options, OutputOption output) {
        if (streams.isEmpty()) {
            throw CommandFailure.refused(
                    "Mirror " + options.name()
                            + " has no such streams in this cluster, or they are promoted already. See 'millrace mirror status'.");
        }
        Map<String, Object> json = Json.object();
        json.put("promoted", streams);
        json.put("leftBehind", leftBehind);
        return output.print(
                json,
                () -> Stream.concat(
                                streams.stream().map(stream -> "Stream " + stream + " is promoted and accepts writes."),
                                leftBehind.stream().map(left -> "Left at the source: " + left + "."))
                        .toList());
    }

    private static Map<String, Object> json(MirrorStatus status) {
        Map<String, Object> json = Json.object();
        json.put("mirror", status.getMirrorName());
        json.put("stream", status.getStreamName());
        if (status.hasLagMillis()) {
            json.put("lagMillis", status.getLagMillis());
        }
        json.put("problem", status.getProblem());
        if (!status.getDelayedChange().isEmpty()) {
            json.put("delayedChange", status.getDelayedChange());
        }
        return json;
    }
}

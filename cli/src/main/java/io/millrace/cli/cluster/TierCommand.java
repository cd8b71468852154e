package io.millrace.cli.cluster;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.TierDescription;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code millrace tier}. */
@Command(
        name = "tier",
        description = "Show, check and adopt the records in tiered storage.",
        synopsisSubcommandLabel = "COMMAND")
public final class TierCommand {

    @Command(
            name = "status",
            description = "Show the tier, its problems, and how much of each stream is local and tiered.",
            footer = {"", "Examples:", "  millrace tier status"})
    int status(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            TierDescription tier = cluster.operations().tier();
            return output.print(Json.of(tier), () -> page(tier));
        });
    }

    @Command(
            name = "adopt",
            description = "Make this cluster the only one that may delete objects in its tier.",
            footer = {
                "",
                "Until then, a restored cluster only reads the objects of its backup, even after their records expire. Never adopt them in a "
                        + "rehearsal: the original cluster would lose records. Any other cluster that uses the tier stops uploading and deleting.",
                "",
                "Examples:",
                "  millrace tier adopt"
            })
    int adopt(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Option(
                            names = "--force",
                            description =
                                    "Adopt the objects even if another cluster has used the tier in the last five minutes, or claims it.")
                    boolean force)
            throws IOException {
        return connection.run(cluster -> {
            cluster.operations().adoptTier(force);
            return output.print(Map.of("adopted", true), () -> List.of("This cluster now owns the tier."));
        });
    }

    private static List<String> page(TierDescription tier) {
        List<String> page = new ArrayList<>();
        if (tier.place().isEmpty()) {
            page.add(
                    tier.problems().isEmpty()
                            ? "The cluster has no tier. Set tier.place on all nodes."
                            : "The tier has not started.");
        } else {
            page.addAll(Table.of("", "")
                    .row("place", tier.place())
                    .row("uploads", tier.enabled() ? "on" : "off, because no node has tier.place")
                    .row("local retention", Human.duration(tier.localRetention()))
                    .row("objects deleted after", Human.duration(tier.deleteAfter()))
                    .body());
        }
        if (!tier.streams().isEmpty()) {
            Table streams = Table.of("STREAM", "LOCAL RETENTION", "LOCAL", "TIERED");
            tier.streams()
                    .forEach(stream -> streams.row(
                            stream.name(),
                            stream.localRetention().map(Human::duration).orElse("no uploads"),
                            Human.bytes(stream.localBytes()),
                            Human.bytes(stream.tieredBytes())));
            page.add("");
            page.addAll(streams.lines());
        }
        if (tier.awaitsAdoption()) {
            page.add(
                    "This cluster was restored, and only reads the objects of its backup; see 'millrace help tier adopt'.");
        }
        page.addAll(tier.problems());
        return page;
    }
}

package io.millrace.cli.erasure;

import io.millrace.cli.connection.ConnectionOptions;
import io.millrace.cli.input.Confirmation;
import io.millrace.cli.option.OutputOption;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.common.erasure.KeyHashes;
import io.millrace.mirror.ClusterCalls;
import io.millrace.proto.api.v1.ErasureEntry;
import io.millrace.proto.api.v1.ErasureFollower;
import io.millrace.proto.api.v1.ErasureLedgerServiceGrpc;
import io.millrace.proto.api.v1.ForgetErasureFollowerRequest;
import io.millrace.proto.api.v1.ListErasuresRequest;
import io.millrace.proto.api.v1.ListErasuresResponse;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code millrace erasure}. */
@Command(
        name = "erasure",
        description = "Manage the ledger that keeps erased records from coming back.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = ErasureSaveCommand.class,
        footer = {"", "To erase records, see 'millrace stream erase'."})
public final class ErasureCommand {
    @Command(
            name = "list",
            description = "Show the erasures in the ledger, and the mirrors and places of backups that follow it.",
            footer = {"", "Examples:", "  millrace erasure list"})
    int list(@Mixin ConnectionOptions connection, @Mixin OutputOption output) throws IOException {
        return connection.run(cluster -> {
            ClusterCalls calls = ClusterCalls.of(cluster.client());
            List<ErasureEntry> entries = new ArrayList<>();
            ListErasuresResponse page;
            do {
                page = calls.call(
                        ErasureLedgerServiceGrpc.getListErasuresMethod(),
                        ListErasuresRequest.newBuilder()
                                .setAfterNumber(
                                        entries.isEmpty()
                                                ? 0
                                                : entries.getLast().getNumber())
                                .build());
                entries.addAll(page.getEntriesList());
            } while (page.getMore());
            List<Map<String, Object>> erasures =
                    entries.stream().map(ErasureCommand::json).toList();
            List<Map<String, Object>> followers = page.getFollowersList().stream()
                    .map(follower -> json(follower, entries))
                    .toList();
            Map<String, Object> json = Json.object();
            json.put("erasures", erasures);
            json.put("followers", followers);
            return output.print(json, () -> lines(erasures, followers));
        });
    }

    @Command(
            name = "forget",
            description = "Let erasures succeed without a mirror or a place of backups that no longer exists.",
            footer = {
                "",
                "A mirror or a backup that runs again follows the ledger again.",
                "",
                "Examples:",
                "  millrace erasure forget /backups/old"
            })
    int forget(
            @Mixin ConnectionOptions connection,
            @Mixin OutputOption output,
            @Mixin Confirmation confirmation,
            @Parameters(paramLabel = "FOLLOWER", description = "Its name in 'millrace erasure list'.") String name)
            throws IOException {
        confirmation.ask(
                connection.terminal(),
                "Forget " + name + "? If it still has records, erased ones can come back from there.",
                "nothing was changed");
        return connection.run(cluster -> {
            ClusterCalls.of(cluster.client())
                    .call(
                            ErasureLedgerServiceGrpc.getForgetErasureFollowerMethod(),
                            ForgetErasureFollowerRequest.newBuilder()
                                    .setName(name)
                                    .build());
            return output.print(Map.of("forgotten", name), () -> List.of("Erasures no longer wait for " + name + "."));
        });
    }

    private static List<String> lines(List<Map<String, Object>> erasures, List<Map<String, Object>> followers) {
        List<String> lines = new ArrayList<>(
                erasures.isEmpty()
                        ? List.of("The ledger has no erasures.")
                        : table(Table.of("STREAM", "TIME", ">KEYS", "STATE"), erasures));
        if (!followers.isEmpty()) {
            lines.add("");
            lines.addAll(table(Table.of("FOLLOWER", "KIND", "STREAM", ">BEHIND"), followers));
        }
        return lines;
    }

    private static List<String> table(Table table, List<Map<String, Object>> rows) {
        rows.forEach(row -> table.row(row.values().stream().map(String::valueOf).toArray(String[]::new)));
        return table.lines();
    }

    private static Map<String, Object> json(ErasureEntry entry) {
        Map<String, Object> json = Json.object();
        json.put("stream", entry.getErasure().getStreamName());
        json.put(
                "time",
                Instant.ofEpochMilli(entry.getErasure().getRecordedMillis())
                        .truncatedTo(ChronoUnit.SECONDS)
                        .toString());
        json.put("keys", KeyHashes.count(entry.getErasure()));
        json.put("state", entry.getState() == ErasureEntry.State.STATE_APPLIED ? "applied" : "applying");
        return json;
    }

    private static Map<String, Object> json(ErasureFollower follower, List<ErasureEntry> entries) {
        boolean isMirror = follower.getStreamUid() != 0;
        Map<String, Object> json = Json.object();
        json.put("name", follower.getName());
        json.put("kind", isMirror ? "cluster" : "backups");
        json.put("stream", isMirror ? follower.getStreamName() : "*");
        json.put(
                "behind",
                entries.stream()
                        .filter(entry -> entry.getNeededNumber() > follower.getApplied()
                                && (!isMirror || entry.getErasure().getStreamUid() == follower.getStreamUid()))
                        .count());
        return json;
    }
}

package io.millrace.cli.cluster;

import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.BalanceDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Formats the state of the balancer as tables and as JSON. */
final class BalanceViews {
    private BalanceViews() {}

    static List<String> page(BalanceDescription balance) {
        List<String> page =
                new ArrayList<>(List.of("The balancer is " + (balance.paused() ? "paused." : "running."), ""));
        Table groups = Table.of(">GROUP", "LEADER", ">SHARDS", ">WRITES", ">STORED", "STATE");
        for (BalanceDescription.Group group : balance.groups()) {
            groups.row(
                    Integer.toString(group.number()),
                    group.leader().orElse("none"),
                    Human.count(group.shards()),
                    Human.bytes(Math.round(group.bytesPerSecond())) + "/s",
                    Human.bytes(group.storedBytes()),
                    group.retiring() ? "being emptied" : "in use");
        }
        page.addAll(groups.lines());
        page.add("");
        Table moves = Table.of("STREAM", ">PARTITION", ">FROM", ">TO", "PHASE", ">OFFSETS LEFT", "NOTE");
        for (BalanceDescription.Move move : balance.moves()) {
            moves.row(
                    move.stream(),
                    Integer.toString(move.partition()),
                    Integer.toString(move.fromGroup()),
                    Integer.toString(move.toGroup()),
                    move.phase().toLowerCase(Locale.ROOT).replace('_', ' '),
                    move.remainingOffsets() == 0 ? "" : Human.count(move.remainingOffsets()),
                    move.problem().orElse(""));
        }
        page.addAll(balance.moves().isEmpty() ? List.of("No partition is moving.") : moves.lines());
        balance.obstacles().forEach(obstacle -> page.add("! " + obstacle));
        return page;
    }

    static Map<String, Object> json(BalanceDescription balance) {
        Map<String, Object> json = Json.of(balance);
        json.put("groups", balance.groups().stream().map(BalanceViews::json).toList());
        return json;
    }

    private static Map<String, Object> json(BalanceDescription.Group group) {
        Map<String, Object> json = Json.object();
        json.put("group", group.number());
        group.leader().ifPresent(leader -> json.put("leader", leader));
        json.put("shards", group.shards());
        json.put("bytesPerSecond", Math.round(group.bytesPerSecond()));
        json.put("storedBytes", group.storedBytes());
        json.put("retiring", group.retiring());
        return json;
    }
}

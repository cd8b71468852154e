package io.millrace.cli.group;

import com.fasterxml.jackson.databind.node.TextNode;
import io.millrace.cli.terminal.Human;
import io.millrace.cli.terminal.Json;
import io.millrace.cli.terminal.Table;
import io.millrace.client.GroupReset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.ToLongFunction;

/** Formats the changes of a reset as a table and as JSON. {@link ResetFile} reads both. */
final class ResetViews {

    static final String NONE = "none";
    static final String UNKNOWN = "?";

    private ResetViews() {}

    static List<String> page(String summary, GroupReset reset) {
        List<String> lines = new ArrayList<>(List.of(summary));
        if (reset.changes().isEmpty()) {
            return lines;
        }
        boolean kafka = reset.kafkaProtocol().isPresent();
        Table table = Table.of(
                kafka ? "TOPIC" : "STREAM",
                kafka ? ">PARTITION" : ">SHARD",
                ">OLD OFFSET",
                ">NEW OFFSET",
                ">END OFFSET",
                ">SKIPPED",
                ">REPEATED");
        for (GroupReset.Change change : reset.changes()) {
            boolean known = change.endOffset().isPresent();
            String missing = known ? NONE : UNKNOWN;
            table.row(
                    change.stream(),
                    Integer.toString(change.number()),
                    text(change.oldOffset(), missing),
                    text(change.newOffset(), missing),
                    text(change.endOffset(), missing),
                    known ? Human.count(change.skipped()) : UNKNOWN,
                    known ? Human.count(change.repeated()) : UNKNOWN);
        }
        lines.add("");
        lines.addAll(table.lines());
        lines.add("");
        lines.add("In total, this skips " + Human.count(sum(reset, GroupReset.Change::skipped), "record")
                + " and repeats " + Human.count(sum(reset, GroupReset.Change::repeated)) + ".");
        if (kafka
                && reset.changes().stream()
                        .anyMatch(change -> change.oldOffset().isEmpty()
                                || change.newOffset().isEmpty())) {
            lines.add("In a partition without a committed offset, all records count as unread.");
        }
        reset.changes().stream()
                .filter(change -> !change.streamId().isEmpty())
                .map(change -> "ID of " + change.stream() + ": " + change.streamId())
                .distinct()
                .forEach(lines::add);
        reset.changes().stream()
                .filter(change -> !change.oldMetadata().isEmpty())
                .forEach(change -> lines.add("Old metadata of " + change.stream() + " " + change.number() + ": "
                        + TextNode.valueOf(change.oldMetadata())));
        return lines;
    }

    static Map<String, Object> addTo(Map<String, Object> json, GroupReset reset) {
        boolean kafka = reset.kafkaProtocol().isPresent();
        json.put("skipped", sum(reset, GroupReset.Change::skipped));
        json.put("repeated", sum(reset, GroupReset.Change::repeated));
        json.put("warnings", reset.warnings());
        json.put(
                "offsets",
                reset.changes().stream().map(change -> json(change, kafka)).toList());
        return json;
    }

    /** A missing offset is the word "none", so that a member that was removed or misspelled cannot delete an offset. */
    private static Map<String, Object> json(GroupReset.Change change, boolean kafka) {
        Map<String, Object> json = Json.object();
        json.put(kafka ? "topic" : "stream", change.stream());
        json.put(kafka ? "partition" : "shard", change.number());
        String missing = change.endOffset().isPresent() ? NONE : UNKNOWN;
        json.put("oldOffset", value(change.oldOffset(), missing));
        json.put("newOffset", value(change.newOffset(), missing));
        if (!change.streamId().isEmpty()) {
            json.put("streamId", change.streamId());
        }
        if (!change.oldMetadata().isEmpty()) {
            json.put("oldMetadata", change.oldMetadata());
        }
        change.endOffset().ifPresent(end -> {
            json.put("endOffset", end);
            json.put("skipped", change.skipped());
            json.put("repeated", change.repeated());
        });
        return json;
    }

    private static Object value(OptionalLong offset, String missing) {
        return offset.isPresent() ? (Object) offset.getAsLong() : missing;
    }

    private static String text(OptionalLong offset, String missing) {
        return value(offset, missing).toString();
    }

    private static long sum(GroupReset reset, ToLongFunction<GroupReset.Change> count) {
        return reset.changes().stream().mapToLong(count).sum();
    }
}

package io.millrace.cli.group;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.client.GroupReset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the old offsets from the output of a reset. It also accepts the table, because whoever needs to undo a reset has rarely
 * planned for it.
 */
final class ResetFile {

    private static final Pattern HEAD = Pattern.compile("(?i)(TOPIC\\s+PARTITION|STREAM\\s+SHARD)\\s+OLD OFFSET\\s.*");
    private static final Pattern SUMMARY = Pattern.compile("group '(.*)' (?:starts|would start) at .*");
    private static final Pattern NOTE =
            Pattern.compile("((?:ID|Old metadata) of \\S+(?: \\d+)?): (.*)", Pattern.DOTALL);
    private static final String TOTAL = "In total, ";
    private static final int COLUMNS = 7;

    private final String file;
    private final String group;
    private final List<GroupReset.Offset> offsets = new ArrayList<>();

    private ResetFile(String file, String group) {
        this.file = file;
        this.group = group;
    }

    /**
     * Returns the old offsets.
     *
     * @param file the name of the file, for messages
     * @throws CommandFailure if the text is not the output of a reset of this group
     */
    static List<GroupReset.Offset> oldOffsets(String file, String text, String group) {
        ResetFile reader = new ResetFile(file, group);
        if (text.stripLeading().startsWith("{")) {
            reader.readJson(text);
        } else {
            reader.readTable(text.lines().map(String::strip).toList());
        }
        if (reader.offsets.isEmpty()) {
            throw CommandFailure.usage(file + " has no old offsets. Pass what 'millrace group reset' printed: its JSON,"
                    + " or its table with the heading.");
        }
        return reader.offsets;
    }

    private void readJson(String text) {
        JsonNode json;
        try {
            json = new ObjectMapper()
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readTree(text);
        } catch (JsonProcessingException e) {
            throw CommandFailure.usage(file + " is not one JSON object: " + e.getOriginalMessage());
        }
        checkGroup(json.path("name").asText(group));
        int count = 0;
        for (JsonNode entry : json.path("offsets")) {
            count++;
            boolean isShard = entry.has("shard");
            add(
                    "entry " + count,
                    entry.path(isShard ? "stream" : "topic").asText(""),
                    isShard,
                    entry.path(isShard ? "shard" : "partition").asText(""),
                    entry.path("oldOffset").asText(""),
                    entry.path("streamId").asText(""),
                    entry.path("oldMetadata").asText(""));
        }
    }

    private void readTable(List<String> lines) {
        if (lines.stream().filter(line -> HEAD.matcher(line).matches()).count() > 1) {
            throw CommandFailure.usage(
                    file + " has several tables. Keep only that of the reset that you want to undo.");
        }
        Map<String, String> notes = new HashMap<>();
        lines.stream()
                .map(NOTE::matcher)
                .filter(Matcher::matches)
                .forEach(note -> notes.put(note.group(1), note.group(2)));
        Optional<Boolean> isShard = Optional.empty();
        for (int i = 0; i < lines.size() && !lines.get(i).startsWith(TOTAL); i++) {
            String line = lines.get(i);
            Matcher summary = SUMMARY.matcher(line);
            if (summary.matches()) {
                checkGroup(summary.group(1));
            } else if (HEAD.matcher(line).matches()) {
                isShard = Optional.of(line.toUpperCase(Locale.ROOT).startsWith("STREAM"));
            } else if (isShard.isPresent() && !line.isEmpty()) {
                String[] cells = line.split("\\s+", -1);
                if (cells.length != COLUMNS) {
                    throw CommandFailure.usage(file + ", line " + (i + 1) + ": a row has " + COLUMNS
                            + " columns, but this has " + cells.length + ". Copy whole lines of the table.");
                }
                add(
                        "line " + (i + 1),
                        cells[0],
                        isShard.get(),
                        cells[1],
                        cells[2],
                        notes.getOrDefault("ID of " + cells[0], ""),
                        metadata(notes, "Old metadata of " + cells[0] + " " + cells[1]));
            }
        }
    }

    private String metadata(Map<String, String> notes, String label) {
        try {
            return notes.containsKey(label) ? new ObjectMapper().readValue(notes.get(label), String.class) : "";
        } catch (JsonProcessingException e) {
            throw CommandFailure.usage(
                    file + ": the line '" + label + "' does not end in one quoted string. Copy it whole.");
        }
    }

    private void checkGroup(String name) {
        if (!name.equals(group)) {
            throw CommandFailure.usage(file + " has the offsets of group '" + name + "', not of '" + group
                    + "'. To use them anyway, change the name in the file.");
        }
    }

    private void add(
            String place, String stream, boolean isShard, String number, String offset, String id, String metadata) {
        String where = file + ", " + place + ": ";
        if (stream.isEmpty() || !number.matches("\\d{1,9}")) {
            throw CommandFailure.usage(
                    where + "it needs a topic and the number of a partition, or a stream and that of a shard.");
        }
        if (offset.equalsIgnoreCase(ResetViews.NONE)) {
            offsets.add(new GroupReset.Offset(
                    stream, isShard, Integer.parseInt(number), OptionalLong.empty(), id, metadata));
        } else if (offset.matches("\\d{1,18}")) {
            offsets.add(new GroupReset.Offset(
                    stream, isShard, Integer.parseInt(number), OptionalLong.of(Long.parseLong(offset)), id, metadata));
        } else if (offset.equals(ResetViews.UNKNOWN)) {
            throw CommandFailure.usage(
                    where + "the old offset is unknown. Enter one, or remove the shard from the file.");
        } else {
            throw CommandFailure.usage(where + "the old offset is '" + offset + "'. Use a number, or none.");
        }
    }
}

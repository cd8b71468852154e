package io.millrace.formats.key;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.CharMatcher;
import com.google.common.collect.Streams;
import java.text.Normalizer;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Recognizes one key in the spellings of databases, converters and spreadsheets. It only raises suspicions, and selects no record. Pure. */
final class KeySpelling {

    private static final CharMatcher AROUND = CharMatcher.whitespace()
            .or(CharMatcher.javaIsoControl())
            .or(CharMatcher.anyOf("\"'=\u200b\ufeff"))
            .precomputed();
    private static final Pattern STRUCT = Pattern.compile("(?i)Struct\\{\\w+=([^,]*)}");
    private static final Pattern GROUPED = Pattern.compile("-?\\d{1,3}([,.' \u00a0\u202f]\\d{3}){1,20}");
    private static final Pattern WHOLE = Pattern.compile("\\+?(-?)0{0,40}(\\d{1,80})(?:[.,]0{1,20})?");

    private static final Pattern UUID =
            Pattern.compile("(?:0x|\\{)?(\\p{XDigit}{8}(?:-?\\p{XDigit}{4}){3}-?\\p{XDigit}{12})}?");
    /** A spreadsheet keeps 15 digits of a number, and replaces the others with zeros. */
    private static final Pattern LONG_NUMBER = Pattern.compile("(-?\\d{15})(\\d+)");

    private KeySpelling() {}

    /** Returns a value that is equal for all spellings of a key in the same letter case. UUIDs and email addresses have no case. */
    static JsonNode essence(String key) {
        String text = AROUND.trimFrom(Normalizer.normalize(key, Normalizer.Form.NFC));
        Optional<JsonNode> json =
                text.startsWith("{") || text.startsWith("[") ? TopicKeys.lenientJson(text) : Optional.empty();
        if (json.isPresent()) {
            // Kafka Connect's JSON converter wraps a key, and a key of one column is often given as that column.
            JsonNode value = json.get().has("schema") && json.get().has("payload")
                    ? json.get().path("payload")
                    : json.get();
            while (value.size() == 1) {
                value = value.iterator().next();
            }
            if (value.isContainerNode()) {
                return KeySubject.comparable(value);
            }
            text = AROUND.trimFrom(value.asText());
        }
        Matcher struct = STRUCT.matcher(text);
        text = struct.matches() ? AROUND.trimFrom(struct.group(1)) : text;
        Matcher uuid = UUID.matcher(text);
        text = uuid.matches() ? uuid.group(1).replace("-", "").toLowerCase(Locale.ROOT) : text;
        text = text.contains("@") ? text.toLowerCase(Locale.ROOT) : text;
        Matcher whole = WHOLE.matcher(GROUPED.matcher(text).matches() ? text.replaceAll("[^-\\d]", "") : text);
        return TextNode.valueOf(whole.matches() ? whole.group(1) + whole.group(2) : text);
    }

    /** Returns what a list may have in place of a key: one of its fields, or the digits that a spreadsheet keeps. All are essences. */
    static List<JsonNode> parts(JsonNode essence) {
        Matcher number = LONG_NUMBER.matcher(essence.asText());
        return number.matches()
                ? List.of(TextNode.valueOf(
                        number.group(1) + "0".repeat(number.group(2).length())))
                : Streams.stream(essence)
                        .filter(JsonNode::isValueNode)
                        .map(field -> essence(field.asText()))
                        .toList();
    }
}

package io.millrace.query;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.UnaryOperator;

/** Built-in functions of strings, and the formats such as {@code @csv}. */
final class TextFunctions {

    private static final int REPLACEMENT = 0xFFFD;
    private static final String UNRESERVED_MARKS = "-_.!~*'()";

    private static final Map<Character, String> HTML =
            Map.of('<', "&lt;", '>', "&gt;", '&', "&amp;", '\'', "&apos;", '"', "&quot;");
    private static final Map<Character, String> TSV = Map.of('\\', "\\\\", '\t', "\\t", '\r', "\\r", '\n', "\\n");

    private static final Map<String, BiFunction<Object, Run, String>> FORMATS = Map.of(
            "text", JsonWriter::field,
            "json", JsonWriter::json,
            "html", (in, run) -> escape(JsonWriter.text(in, run), HTML, run.budget),
            "uri", (in, run) -> uri(JsonWriter.text(in, run), run.budget),
            "csv",
                    (in, run) -> row(
                            Values.array(in),
                            ",",
                            "",
                            text -> '"' + escape(text, Map.of('"', "\"\""), run.budget) + '"',
                            run),
            "tsv", (in, run) -> row(Values.array(in), "\t", "", text -> escape(text, TSV, run.budget), run),
            "sh", TextFunctions::shell,
            "base64", (in, run) -> toBase64(JsonWriter.text(in, run), run.budget),
            "base64d", (in, run) -> fromBase64(JsonWriter.text(in, run), run.budget));

    private TextFunctions() {}

    static void addTo(Functions functions) {
        FORMATS.forEach(
                (name, format) -> functions.simple("@" + name + "/0", (in, arguments, run) -> format.apply(in, run)));
        functions.simple("format/1", (in, arguments, run) -> {
            BiFunction<Object, Run, String> format = FORMATS.get(Values.string(arguments[0]));
            if (format == null) {
                throw Values.wrong(arguments[0], "is not a valid format");
            }
            return format.apply(in, run);
        });
        functions.simple("tostring/0", (in, arguments, run) -> JsonWriter.text(in, run));
        functions.simple("tojson/0", (in, arguments, run) -> JsonWriter.json(in, run));
        functions.simple("fromjson/0", (in, arguments, run) -> new JsonReader(Values.string(in), run.budget).whole());
        functions.simple("tonumber/0", (in, arguments, run) -> toNumber(in, run.budget));
        functions.simple(
                "utf8bytelength/0", (in, arguments, run) -> (long) Texts.utf8(Values.string(in), run.budget).length);
        functions.simple(
                "ascii_downcase/0", (in, arguments, run) -> shiftLetters(Values.string(in), 'A', 'a', run.budget));
        functions.simple(
                "ascii_upcase/0", (in, arguments, run) -> shiftLetters(Values.string(in), 'a', 'A', run.budget));
        functions.simple(
                "startswith/1", (in, arguments, run) -> Values.string(in).startsWith(affix(arguments[0], run.budget)));
        functions.simple(
                "endswith/1", (in, arguments, run) -> Values.string(in).endsWith(affix(arguments[0], run.budget)));
        functions.simple(
                "ltrimstr/1",
                (in, arguments, run) -> in instanceof String text
                                && arguments[0] instanceof String prefix
                                && text.startsWith(affix(prefix, run.budget))
                        ? Texts.part(text, prefix.length(), text.length(), run.budget)
                        : in);
        functions.simple(
                "rtrimstr/1",
                (in, arguments, run) -> in instanceof String text
                                && arguments[0] instanceof String suffix
                                && text.endsWith(affix(suffix, run.budget))
                        ? Texts.part(text, 0, text.length() - suffix.length(), run.budget)
                        : in);
        functions.simple(
                "split/1",
                (in, arguments, run) -> Texts.split(Values.string(in), Values.string(arguments[0]), run.budget));
        functions.simple(
                "join/1",
                (in, arguments, run) -> row(
                        Values.children(in),
                        Values.isNull(arguments[0]) ? "" : Values.string(arguments[0]),
                        "",
                        text -> text,
                        run));
        functions.simple("explode/0", (in, arguments, run) -> {
            run.budget.array(Values.string(in).length());
            return Values.string(in).codePoints().asLongStream().boxed().toList();
        });
        functions.simple("implode/0", (in, arguments, run) -> implode(Values.array(in), run.budget));
    }

    private static String affix(Object value, Budget budget) {
        String text = Values.string(value);
        budget.scan(text);
        return text;
    }

    private static Object toNumber(Object value, Budget budget) {
        Object number = value instanceof String text ? new JsonReader(text, budget).whole() : value;
        if (!(number instanceof Number)) {
            throw Values.wrong(value, "cannot be parsed as a number");
        }
        return value instanceof String && number instanceof Double fraction ? Numbers.of(fraction) : number;
    }

    private static String shiftLetters(String text, char from, char to, Budget budget) {
        budget.text(text.length());
        char[] letters = text.toCharArray();
        for (int i = 0; i < letters.length; i++) {
            if (letters[i] >= from && letters[i] <= from + ('z' - 'a')) {
                letters[i] = (char) (letters[i] - from + to);
            }
        }
        return new String(letters);
    }

    private static String implode(List<Object> codePoints, Budget budget) {
        budget.step(codePoints.size());
        budget.text(2L * codePoints.size());
        StringBuilder text = new StringBuilder();
        for (Object element : codePoints) {
            int codePoint = (int) Values.number(element);
            boolean isValid =
                    Character.isValidCodePoint(codePoint) && Character.getType(codePoint) != Character.SURROGATE;
            text.appendCodePoint(isValid ? codePoint : REPLACEMENT);
        }
        return text.toString();
    }

    /** Scalars in a row. */
    private static String row(
            Collection<Object> values, String separator, String ofNull, UnaryOperator<String> ofString, Run run) {
        run.budget.array(values.size());
        List<String> fields = new ArrayList<>();
        for (Object value : values) {
            if (value instanceof List || value instanceof Map) {
                throw Values.wrong(value, "cannot be joined");
            }
            if (value instanceof String text) {
                fields.add(ofString.apply(text));
            } else {
                fields.add(Values.isNull(value) ? ofNull : JsonWriter.field(value, run));
            }
        }
        return Texts.join(fields, separator, run.budget);
    }

    private static String shell(Object value, Run run) {
        return row(
                value instanceof List ? Values.array(value) : List.of(value),
                " ",
                "null",
                text -> "'" + escape(text, Map.of('\'', "'\\''"), run.budget) + "'",
                run);
    }

    private static String escape(String text, Map<Character, String> escapes, Budget budget) {
        budget.text(text.length());
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            String escape = escapes.get(text.charAt(i));
            if (escape == null) {
                escaped.append(text.charAt(i));
            } else {
                budget.characters(escape.length());
                escaped.append(escape);
            }
        }
        return escaped.toString();
    }

    private static String uri(String text, Budget budget) {
        byte[] bytes = Texts.utf8(text, budget);
        budget.text(3L * bytes.length);
        StringBuilder escaped = new StringBuilder();
        for (byte next : bytes) {
            if (next > 0 && (Character.isLetterOrDigit(next) || UNRESERVED_MARKS.indexOf(next) >= 0)) {
                escaped.append((char) next);
            } else {
                HexFormat.of().withUpperCase().toHexDigits(escaped.append('%'), next);
            }
        }
        return escaped.toString();
    }

    private static String toBase64(String text, Budget budget) {
        byte[] bytes = Texts.utf8(text, budget);
        budget.text(2L * bytes.length);
        return Base64.getEncoder().encodeToString(bytes);
    }

    private static String fromBase64(String text, Budget budget) {
        budget.text(text.length());
        int padding = text.indexOf('=');
        try {
            return new String(
                    Base64.getDecoder().decode(padding < 0 ? text : text.substring(0, padding)),
                    StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw Values.wrong(text, "is not valid base64 data");
        }
    }
}

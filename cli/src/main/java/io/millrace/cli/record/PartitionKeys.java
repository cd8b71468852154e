package io.millrace.cli.record;

import io.millrace.cli.input.BadRecordException;
import io.millrace.cli.terminal.Human;
import io.millrace.common.env.RandomSource;
import io.millrace.common.file.TextFile;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Takes the partition key from a line. */
@FunctionalInterface
public interface PartitionKeys {

    /** What tables have between their fields where it is not commas. */
    List<String> OTHER_SEPARATORS = List.of(";", "\t", "|");

    /** What Java puts in the place of bytes that are no text. */
    char UNREADABLE = '\ufffd';

    /** What separates fields unless something else is said. */
    String COMMA = ",";

    /** What to do about lines in another encoding. */
    String USE_ENCODING = "specify the input's encoding with --encoding, such as windows-1252";

    /**
     * The key of a line.
     *
     * @return null for an empty row, which holds no record
     * @throws BadRecordException when the line has none
     */
    @Nullable String keyOf(byte[] line);

    /** The same key for every line. */
    static PartitionKeys fixed(String key) {
        return line -> key;
    }

    /** A new random key of 16 hexadecimal digits for every line: the most even spread. */
    static PartitionKeys random(RandomSource random) {
        return line -> randomKey(random);
    }

    static String randomKey(RandomSource random) {
        return HexFormat.of().toHexDigits(random.nextLong());
    }

    /**
     * A field of the line. A field that begins with a double quote goes on to the next one, delimiters included. Spaces around a field are not
     * part of it, for whoever types a table puts them there or not, and the same customer must have one key; spaces inside of quotes are.
     *
     * @param number from 1
     * @param chosen the delimiter, or null for commas; since nobody has asked for those, a line that shows another separator is refused
     */
    static PartitionKeys field(int number, @Nullable String chosen) {
        String delimiter = chosen == null ? COMMA : chosen;
        return line -> {
            if (chosen == null) {
                requireCommas(line);
            }
            if (text(line).replace(delimiter, "").isBlank()) {
                return null;
            }
            List<String> fields = fields(text(line), delimiter);
            if (number > fields.size()) {
                throw new BadRecordException("has only " + Human.count(fields.size(), "field") + " separated by '"
                        + delimiter + "', so there is no field " + number);
            }
            return sound(fields.get(number - 1), fields.get(number - 1), line);
        };
    }

    /** @throws BadRecordException when the fields of a line, or of a header, have something else between them */
    static void requireCommas(byte[] line) {
        String text = text(line);
        if (text.contains(COMMA)) {
            return;
        }
        for (String separator : OTHER_SEPARATORS) {
            if (text.contains(separator)) {
                String option = "--delimiter '" + separator.replace("\t", "\\t") + "'";
                throw new BadRecordException("has no ','", "add " + option + ", or --delimiter , if it is one field");
            }
        }
    }

    /**
     * The first group of the first match, or the whole match if the expression has no group. Letters, digits and spaces are those of all
     * languages: some programs put no-break spaces between fields.
     */
    static PartitionKeys regex(Pattern given) {
        Pattern pattern = Pattern.compile(given.pattern(), given.flags() | Pattern.UNICODE_CHARACTER_CLASS);
        return line -> {
            String text = text(line);
            if (text.isBlank()) {
                return null;
            }
            Matcher match = pattern.matcher(text);
            if (!match.find()) {
                throw new BadRecordException("does not match " + pattern
                        + (TextFile.isUtf8(line) ? "" : " and is not UTF-8; " + USE_ENCODING));
            }
            int number = Math.min(1, match.groupCount());
            String group = match.group(number);
            if (group == null) {
                throw new BadRecordException("matches " + pattern + ", but not its capture group");
            }
            // A match may end where the letters that cannot be read begin.
            int from = Math.max(0, match.start(number) - 1);
            return sound(group, text.substring(from, Math.min(text.length(), match.end(number) + 1)), line);
        };
    }

    private static String text(byte[] line) {
        return new String(line, StandardCharsets.UTF_8);
    }

    /** What is not UTF-8 elsewhere in the line is only data; in the key it would make two keys one. */
    private static String sound(String key, String around, byte[] line) {
        if (around.indexOf(UNREADABLE) >= 0 && !Arrays.equals(text(line).getBytes(StandardCharsets.UTF_8), line)) {
            throw new BadRecordException("has a key that is not valid UTF-8: '" + around + "'", USE_ENCODING);
        }
        return key;
    }

    /** The fields of a row, in order, without the quotes and spaces around them. */
    static List<String> fields(String line, String delimiter) {
        List<String> fields = new ArrayList<>();
        int start = 0;
        while (start <= line.length()) {
            int opening = afterSpaces(line, start, delimiter);
            boolean quoted = line.startsWith("\"", opening);
            int quote = quoted ? closingQuote(line, opening, delimiter) : -1;
            if (quoted && quote < 0) {
                throw new BadRecordException(
                        "has a quoted field that is not closed on the same line: " + line.substring(opening),
                        "each line is one record, so put each row of the table on a single line");
            }
            int end = quoted ? afterSpaces(line, quote + 1, delimiter) : line.indexOf(delimiter, start);
            if (end < 0) {
                end = line.length();
            }
            fields.add(
                    quoted
                            ? line.substring(opening + 1, quote).replace("\"\"", "\"")
                            : line.substring(start, end).strip());
            start = end + delimiter.length();
        }
        return fields;
    }

    /** The next place that is no space, or the delimiter, which may be one. */
    private static int afterSpaces(String line, int from, String delimiter) {
        int at = from;
        while (at < line.length() && Character.isWhitespace(line.charAt(at)) && !line.startsWith(delimiter, at)) {
            at++;
        }
        return at;
    }

    /** The quote that ends the field, or -1 when it is not in this line. */
    private static int closingQuote(String line, int opening, String delimiter) {
        int quote = line.indexOf('"', opening + 1);
        while (quote >= 0) {
            int next = afterSpaces(line, quote + 1, delimiter);
            boolean last = next == line.length() || line.startsWith(delimiter, next);
            if (last) {
                return quote;
            }
            int from = line.startsWith("\"", quote + 1) ? quote + 2 : quote + 1;
            quote = line.indexOf('"', from);
        }
        return -1;
    }
}

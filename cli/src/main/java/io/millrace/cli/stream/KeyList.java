package io.millrace.cli.stream;

import io.millrace.cli.input.BadRecordException;
import io.millrace.cli.input.DocumentFile;
import io.millrace.cli.record.PartitionKeys;
import io.millrace.cli.terminal.CommandFailure;
import io.millrace.common.error.MillraceException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that name the keys of an erasure, and the file of keys as editors, databases and spreadsheets save it. */
final class KeyList {

    private static final List<String> SEPARATORS = List.of(",", ";", "\t", "|");
    private static final Pattern EMPTY_ROW = Pattern.compile("[\\s\\h,;|\"]*");
    private static final Pattern SEPARATOR_LINE = Pattern.compile("\"?sep=(.)\"?");
    private static final Pattern JSON = Pattern.compile("\\{[^\\t]*}|\\[[^\\t]*]");
    private static final Pattern ROUNDED = Pattern.compile("-?\\d([.,]\\d+)?[Ee]\\+\\d{2,3}");

    /**
     * One key.
     *
     * @param readings what it may stand for. A line does not show whether its spaces and quotes belong to the key, so the stream decides.
     * @param columns what else it may be meant to name
     */
    record Entry(List<String> readings, List<String> columns) {
        Entry(String key) {
            this(List.of(key), List.of());
        }
    }

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description = "A partition key or Kafka key, which selects the same records as in get. Can be repeated.")
    private List<String> given = new ArrayList<>();

    @Option(
            names = "--keys-file",
            paramLabel = "FILE",
            description = "A text file with one key on each line, or - for standard input. Spaces and quotes around a "
                    + "key are ignored, unless the stream's key has them too.")
    private @Nullable String file;

    @Option(
            names = "--key-field",
            paramLabel = "N",
            description = "The file is a table, such as CSV, and has the keys in its Nth column, counting from 1.")
    private @Nullable Integer field;

    @Option(
            names = {"-d", "--delimiter"},
            paramLabel = "TEXT",
            description = "Field separator for --key-field. Use \\t for a tab (default: ',').")
    private @Nullable String delimiter;

    @Option(names = "--skip", paramLabel = "N", description = "Skip the first N lines of the file, such as a header.")
    private int skip;

    @Option(
            names = "--exact",
            description =
                    "The keys are meant exactly as they are written, so succeed although the stream has similar ones.")
    private boolean exact;

    boolean isExact() {
        return exact;
    }

    /** @param check throws {@link MillraceException} for text that cannot be a key */
    List<Entry> read(InputStream in, Consumer<String> check) throws IOException {
        String path = file;
        if (field == null
                ? delimiter != null || (skip != 0 && path == null)
                : path == null || field < 1 || "".equals(delimiter)) {
            throw CommandFailure.usage("To read a table, give --keys-file, --key-field with a number from 1, and a"
                    + " --delimiter that is not empty.");
        }
        Set<Entry> entries = new LinkedHashSet<>();
        given.forEach(key -> entries.add(valid(new Entry(key), check, "", "")));
        List<String> lines =
                path == null ? List.of() : DocumentFile.read(path, in).lines().toList();
        Matcher named = SEPARATOR_LINE.matcher(lines.isEmpty() ? "" : lines.get(0));
        String separator = delimiter != null ? delimiter.replace("\\t", "\t") : named.matches() ? named.group(1) : null;
        List<String> rows = new ArrayList<>();
        for (int i = Math.max(skip, named.matches() ? 1 : 0); i < lines.size(); i++) {
            String place = path + ", line " + (i + 1);
            if (!EMPTY_ROW.matcher(lines.get(i)).matches()) {
                rows.add(lines.get(i));
                entries.add(valid(
                        entry(lines.get(i), separator, place),
                        check,
                        place + ": ",
                        " If the file has a header or several columns, add --skip or --key-field."));
            }
        }
        if (entries.isEmpty()) {
            throw CommandFailure.usage(
                    path == null ? "Give the keys with --key or --keys-file." : "The file " + path + " has no keys.");
        }
        if (field != null && separator == null && !rows.isEmpty()) {
            requireCommas(rows);
        }
        return List.copyOf(entries);
    }

    /** The commas of a table with another separator are those of names and decimal numbers. */
    private void requireCommas(List<String> rows) {
        for (String other : PartitionKeys.OTHER_SEPARATORS) {
            if (rows.stream().allMatch(row -> row.contains(other))) {
                String typed = "'" + other.replace("\t", "\\t") + "'";
                throw CommandFailure.usage("Each line of " + file + " has both ',' and " + typed + ". Add --delimiter "
                        + typed + " or --delimiter , to say which separates the columns.");
            }
        }
    }

    private Entry entry(String line, @Nullable String separator, String place) {
        Entry entry = field == null ? line(line) : new Entry(cell(line, field, separator, place));
        for (String key : entry.readings()) {
            if (!exact && ROUNDED.matcher(key).matches()) {
                throw CommandFailure.usage(place + " has " + key + ", a number that a spreadsheet has rounded. Format"
                        + " the column as text and export it again, or add --exact if this is the key.");
            }
        }
        return entry;
    }

    private Entry line(String line) {
        String text = line.strip();
        if (exact) {
            return new Entry(line);
        }
        if (JSON.matcher(text).matches()) {
            return new Entry(Stream.of(text, line).distinct().toList(), List.of());
        }
        Set<String> readings = new LinkedHashSet<>(List.of(text, line));
        Set<String> columns = new LinkedHashSet<>();
        for (String separator : SEPARATORS) {
            List<String> cells = cells(line, separator).stream()
                    .filter(cell -> !cell.isBlank())
                    .toList();
            (cells.size() == 1 ? readings : columns).addAll(cells);
        }
        return new Entry(List.copyOf(readings), List.copyOf(columns));
    }

    private static List<String> cells(String line, String separator) {
        try {
            return PartitionKeys.fields(line, separator);
        } catch (BadRecordException unclosedQuote) {
            // It is part of the key, or a cell continues on the next line.
            return line.contains(separator) ? List.of(line.split(Pattern.quote(separator), -1)) : List.of();
        }
    }

    private static String cell(String line, int number, @Nullable String separator, String place) {
        try {
            String key = PartitionKeys.field(number, separator).keyOf(line.getBytes(StandardCharsets.UTF_8));
            if (key == null || key.isEmpty()) {
                throw new BadRecordException("has no key in field " + number, "fill it in, or remove the line");
            }
            return key;
        } catch (BadRecordException e) {
            throw CommandFailure.usage(
                    place + " " + e.getMessage() + (e.hasFix() ? "." : ". Use --skip to omit a title."));
        }
    }

    /** Keeps the readings that can be keys. */
    private static Entry valid(Entry entry, Consumer<String> check, String place, String advice) {
        List<String> readings = new ArrayList<>();
        String problem = "";
        for (String reading : entry.readings()) {
            try {
                check.accept(reading);
                readings.add(reading);
            } catch (MillraceException e) {
                problem = String.valueOf(e.getMessage());
            }
        }
        if (readings.isEmpty()) {
            throw CommandFailure.usage(place + problem + advice);
        }
        return new Entry(readings, entry.columns());
    }
}

package io.millrace.common.schema;

import io.millrace.common.schema.ColumnType.Decimal;
import io.millrace.common.schema.ColumnType.Group;
import io.millrace.common.schema.ColumnType.Mapping;
import io.millrace.common.schema.ColumnType.NumericTime;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.common.schema.ColumnType.Sequence;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the text of a schema once, from its beginning to its end. */
final class SchemaParser {

    /** Deep enough for what people nest, and shallow enough for any stack. */
    private static final int MAX_LEVELS = 16;

    private static final int LONGEST_NAME = 255;
    private static final char END = '\0';
    private static final String SPECIAL = "{}[]()<>,:;\"'`#";
    private static final String TYPES =
            "text, integer, int, smallint, tinyint, double, float, decimal(18,2), boolean, timestamp, date, binary,"
                    + " map<text,TYPE>, {…} for an object and […] for a list";

    private static final Map<String, ColumnType> PLAIN = Map.ofEntries(
            Map.entry("text", Plain.TEXT),
            Map.entry("string", Plain.TEXT),
            Map.entry("varchar", Plain.TEXT),
            Map.entry("char", Plain.TEXT),
            Map.entry("uuid", Plain.TEXT),
            Map.entry("json", Plain.TEXT),
            Map.entry("integer", Plain.INTEGER),
            Map.entry("int", Plain.INT),
            Map.entry("bigint", Plain.INTEGER),
            Map.entry("smallint", Plain.SMALLINT),
            Map.entry("tinyint", Plain.TINYINT),
            Map.entry("long", Plain.INTEGER),
            Map.entry("double", Plain.DOUBLE),
            Map.entry("float", Plain.FLOAT),
            Map.entry("real", Plain.FLOAT),
            Map.entry("number", Plain.DOUBLE),
            Map.entry("boolean", Plain.BOOLEAN),
            Map.entry("bool", Plain.BOOLEAN),
            Map.entry("timestamp", Plain.TIMESTAMP),
            Map.entry("timestamptz", Plain.TIMESTAMP),
            Map.entry("datetime", Plain.TIMESTAMP),
            Map.entry("binary", Plain.BINARY),
            Map.entry("varbinary", Plain.BINARY),
            Map.entry("date", Plain.DATE));

    private final String text;
    private final long firstLine;
    private int at;

    SchemaParser(String text) {
        this(text.replace("\r\n", "\n").replace('\r', '\n'), 1);
    }

    /** @param firstLine where the text stands in the one that people see */
    private SchemaParser(String text, long firstLine) {
        this.text = text;
        this.firstLine = firstLine;
    }

    Schema schema() {
        skip();
        boolean isObject = peek() == '{';
        at += isObject ? 1 : 0;
        List<Column> columns = columns(isObject ? '}' : END, 1);
        skip();
        if (at < text.length()) {
            throw wrong("'" + rest() + "' is unexpected after the last column");
        }
        return new Schema(columns);
    }

    private List<Column> columns(char close, int level) {
        List<Column> columns = new ArrayList<>();
        Set<String> names = new HashSet<>();
        skip();
        while (peek() != close) {
            if (peek() == END) {
                throw wrong("a '" + close + "' is missing at the end");
            }
            String name = name();
            skipSpace();
            if (take(':')) {
                skip();
            }
            columns.add(column(name, level));
            if (!names.add(name)) {
                throw wrong("there is another column '" + name + "'");
            }
            if (!skip() && peek() != close) {
                throw wrong("'" + rest() + "' is unexpected after the type of column '" + name
                        + "': begin a new line for the next column, or put a comma between them");
            }
        }
        if (columns.isEmpty()) {
            throw wrong("there is no column: write a line for each, such as `id integer`");
        }
        at += close == END ? 0 : 1;
        return columns;
    }

    /** Reads what follows a column's name. In JSON, all of it is in quotes. */
    private Column column(String name, int level) {
        if (isQuote(peek())) {
            long line = line();
            SchemaParser inside = new SchemaParser(quoted(), line);
            inside.skipSpace();
            Column column = inside.column(name, level);
            inside.end(name);
            return column;
        }
        ColumnType type = type(name, level);
        int end = at;
        skipSpace();
        if (!word().equalsIgnoreCase("from")) {
            at = end;
            return new Column(name, type);
        }
        skipSpace();
        return new Column(name, type, Optional.of(metadata(name, type, level)));
    }

    private RecordMetadata metadata(String column, ColumnType type, int level) {
        String word = word();
        RecordMetadata metadata = RecordMetadata.named(word)
                .orElseThrow(() -> wrong("'" + word + "' is not metadata of a record; use "
                        + alternatives(Stream.of(RecordMetadata.values()))));
        if (level > 1) {
            throw wrong("'" + column + "' is inside an object, and only top-level columns can hold metadata");
        }
        if (!metadata.types().contains(type)) {
            throw wrong("column '" + column + "' holds " + metadata + ", so its type must be "
                    + alternatives(metadata.types().stream()));
        }
        return metadata;
    }

    private static String alternatives(Stream<?> choices) {
        return choices.map(Object::toString).collect(Collectors.joining(" or "));
    }

    private String name() {
        String name = isQuote(peek()) ? quoted() : word();
        if (name.isBlank() || name.length() > LONGEST_NAME || name.chars().anyMatch(Character::isISOControl)) {
            throw wrong("'" + rest() + "' is not a valid column name: a name has 1 to " + LONGEST_NAME
                    + " characters, and needs double quotes if it has"
                    + " characters other than letters, digits and _ - . @ $");
        }
        return name;
    }

    private ColumnType type(String column, int level) {
        if (level > MAX_LEVELS) {
            throw wrong("column '" + column + "' is nested more than " + MAX_LEVELS + " levels deep; keep it as text");
        }
        if (isQuote(peek())) {
            long line = line();
            return new SchemaParser(quoted(), line).whole(column, level);
        }
        if (take('{')) {
            return new Group(columns('}', level + 1));
        }
        if (take('[')) {
            return new Sequence(element(column, ']', level + 1));
        }
        int begin = at;
        String word = word().toLowerCase(Locale.ROOT);
        if ((word.equals("struct") || word.equals("row")) && take('<')) {
            return new Group(columns('>', level + 1));
        }
        if ((word.equals("array") || word.equals("list")) && take('<')) {
            return new Sequence(element(column, '>', level + 1));
        }
        if (word.equals("map") && take('<')) {
            return mapping(column, level + 1);
        }
        if (PLAIN.get(word) instanceof Plain time
                && (time == Plain.TIMESTAMP || time == Plain.DATE)
                && peek() == '('
                && at + 1 < text.length()
                && Character.isLetter(text.charAt(at + 1))) {
            return new NumericTime(time, unit());
        }
        List<Integer> numbers = numbers();
        if (word.equals("decimal") || word.equals("numeric")) {
            return decimal(column, numbers);
        }
        ColumnType plain = PLAIN.get(word);
        if (plain == null) {
            at = begin;
            throw wrong((word.isEmpty() ? "column '" + column + "' has no type" : "'" + word + "' is not a type")
                    + "; there are " + TYPES);
        }
        return plain;
    }

    /** A type in quotes, as in JSON. */
    private ColumnType whole(String column, int level) {
        skipSpace();
        ColumnType type = type(column, level);
        end(column);
        return type;
    }

    private void end(String column) {
        skipSpace();
        if (at < text.length()) {
            throw wrong("'" + rest() + "' is unexpected after the type of column '" + column + "'");
        }
    }

    private EpochUnit unit() {
        at++;
        String word = word();
        EpochUnit unit = EpochUnit.named(word)
                .orElseThrow(() -> wrong(
                        "'" + word + "' is not a unit of time; use " + alternatives(Stream.of(EpochUnit.values()))));
        if (!take(')')) {
            throw wrong("a ')' is missing after '" + word + "'");
        }
        return unit;
    }

    private ColumnType element(String column, char close, int level) {
        skip();
        ColumnType element = type(column, level);
        skip();
        if (!take(close)) {
            throw wrong("a '" + close + "' is missing after the type of the elements of '" + column + "'");
        }
        return element;
    }

    private ColumnType mapping(String column, int level) {
        skip();
        ColumnType key = type(column, level);
        if (!(key instanceof Plain || key instanceof Decimal)) {
            throw wrong("the keys of map '" + column + "' cannot be of type " + key + "; use a type such as text");
        }
        skipSpace();
        if (!take(',')) {
            throw wrong("map '" + column + "' needs the types of its keys and values, such as map<text,integer>");
        }
        return new Mapping(key, element(column, '>', level));
    }

    private ColumnType decimal(String column, List<Integer> numbers) {
        int precision = numbers.isEmpty() ? 0 : numbers.get(0);
        int scale = numbers.size() < 2 ? 0 : numbers.get(1);
        if (precision < 1 || precision > Decimal.MAX_DIGITS || scale > precision || numbers.size() > 2) {
            throw wrong("column '" + column + "' must specify its number of digits, up to " + Decimal.MAX_DIGITS
                    + ", and how many of them follow the decimal point, such as decimal(18,2)");
        }
        return new Decimal(precision, scale);
    }

    /** What stands in parentheses behind a type; texts have their length there, which does not matter. */
    private List<Integer> numbers() {
        List<Integer> numbers = new ArrayList<>();
        if (take('(')) {
            while (!take(')')) {
                skip();
                String number = word();
                if (!number.matches("\\d{1,9}")) {
                    throw wrong("'" + rest() + "' is not a number of digits");
                }
                numbers.add(Integer.valueOf(number));
                skip();
            }
        }
        return numbers;
    }

    private char peek() {
        return at < text.length() ? text.charAt(at) : END;
    }

    private boolean take(char wanted) {
        boolean isNext = peek() == wanted;
        at += isNext ? 1 : 0;
        return isNext;
    }

    private static boolean isQuote(char c) {
        return c == '"' || c == '\'' || c == '`';
    }

    private String word() {
        int begin = at;
        while (at < text.length() && !Character.isWhitespace(peek()) && SPECIAL.indexOf(peek()) < 0) {
            at++;
        }
        return text.substring(begin, at);
    }

    private String quoted() {
        char quote = peek();
        StringBuilder inside = new StringBuilder();
        for (at++; at < text.length() && peek() != quote; at++) {
            at += peek() == '\\' && at + 1 < text.length() ? 1 : 0;
            inside.append(peek());
        }
        if (!take(quote)) {
            throw wrong("a " + quote + " is missing after '" + inside.toString().strip() + "'");
        }
        return inside.toString();
    }

    private void skipSpace() {
        while (peek() == ' ' || peek() == '\t') {
            at++;
        }
    }

    /** Leaves out space, commas, comments and ends of lines. True: one of these was there, so that the next column may begin. */
    private boolean skip() {
        boolean separates = false;
        while (at < text.length()) {
            char c = peek();
            if (c == '#' || text.startsWith("--", at)) {
                int end = text.indexOf('\n', at);
                at = end < 0 ? text.length() : end;
            } else if (Character.isWhitespace(c) || c == ',' || c == ';') {
                separates |= c != ' ' && c != '\t';
                at++;
            } else {
                break;
            }
        }
        return separates || at == text.length();
    }

    /** A few characters for people. */
    private String rest() {
        String line = text.substring(at).lines().findFirst().orElse("").strip();
        return line.length() <= 30 ? line : line.substring(0, 30) + "…";
    }

    private IllegalArgumentException wrong(String what) {
        return new IllegalArgumentException("line " + line() + ": " + what);
    }

    private long line() {
        return firstLine + text.substring(0, at).chars().filter(c -> c == '\n').count();
    }
}

package io.millrace.delivery.destination.postgres;

import io.millrace.common.schema.ColumnType;
import io.millrace.common.schema.ColumnType.Plain;
import io.millrace.formats.value.TypePairs;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How to find out whether a column keeps a value. Nothing needs to be done for the pairs of types that are known to be exact. For every
 * other pair, including types that this class has never heard of, the value is converted back and compared. Pure.
 */
sealed interface ValueCheck {
    /** The column keeps each value, or rejects it. */
    record None() implements ValueCheck {}

    /** A test of the value's text gives the answer. */
    record Local(Predicate<String> keeps) implements ValueCheck {}

    /** @param condition SQL that is true if the column keeps the text {@code v}, in a session whose time zone is UTC */
    record InDatabase(String condition) implements ValueCheck {}

    /** The types of PostgreSQL that {@link TypePairs} knows, apart from {@code numeric(P,S)}. */
    Map<String, ColumnType> KNOWN = Map.ofEntries(
            Map.entry("text", Plain.TEXT),
            Map.entry("character varying", Plain.TEXT),
            Map.entry("citext", Plain.TEXT),
            Map.entry("smallint", Plain.SMALLINT),
            Map.entry("integer", Plain.INT),
            Map.entry("bigint", Plain.INTEGER),
            Map.entry("real", Plain.FLOAT),
            Map.entry("double precision", Plain.DOUBLE),
            Map.entry("boolean", Plain.BOOLEAN),
            Map.entry("date", Plain.DATE),
            Map.entry("timestamp with time zone", Plain.TIMESTAMP),
            Map.entry("timestamp without time zone", Plain.TIMESTAMP),
            Map.entry("timestamp(6) with time zone", Plain.TIMESTAMP),
            Map.entry("timestamp(6) without time zone", Plain.TIMESTAMP),
            Map.entry("bytea", Plain.BINARY));

    /** The types that reject any literal which they cannot hold, although they may spell the others differently. */
    Pattern STRICT = Pattern.compile("smallint|integer|bigint|numeric|jsonb?|hstore");

    /** The types that do the same with strings. */
    Pattern STRICT_FOR_TEXT = Pattern.compile(
            "boolean|uuid|xml|inet|cidr|macaddr8?|bit( varying)?(\\(\\d+\\))?|ltree|tsvector|tsquery|jsonpath|pg_lsn|(int4|int8|num)(multi)?range");

    Pattern DECIMAL = Pattern.compile("numeric\\((\\d+),(-?\\d+)\\)");
    Pattern CHARACTERS = Pattern.compile("character( varying)?\\((\\d+)\\)");

    static ValueCheck of(ColumnType field, TableColumn column) {
        ColumnType value = column.isArray() ? element(field) : field;
        String type = column.elementType();
        if (isExact(value, type) || column.isEnum()) {
            return new None();
        } else if (!type.equals(column.type())) {
            return new InDatabase("NOT EXISTS (SELECT FROM unnest(v::text[]) AS element (v) WHERE v IS NOT NULL AND ("
                    + condition(value, type) + ") IS NOT TRUE)");
        }
        Matcher characters = CHARACTERS.matcher(type);
        if (characters.matches()) {
            // A longer string is rejected, unless only spaces are too many. In character(N), they are its padding.
            int length = Integer.parseInt(characters.group(2));
            return new Local(text -> !text.endsWith(" ") || text.codePointCount(0, text.length()) <= length);
        } else if (TypePairs.isNumber(value) && isRounding(type)) {
            return ColumnFit.of(value, type)
                    .<ValueCheck>map(fit -> new Local(fit.holds()))
                    .orElse(new None());
        }
        return new InDatabase(condition(value, type));
    }

    /** Returns the type of a list's innermost elements. Any other value must be the text of an array. */
    static ColumnType element(ColumnType field) {
        if (field instanceof ColumnType.Sequence list) {
            return list.element() instanceof ColumnType.Sequence ? element(list.element()) : list.element();
        }
        return Plain.TEXT;
    }

    private static boolean isExact(ColumnType value, String type) {
        Matcher decimal = DECIMAL.matcher(type);
        ColumnType known = decimal.matches()
                ? new ColumnType.Decimal(Integer.parseInt(decimal.group(1)), Integer.parseInt(decimal.group(2)))
                : KNOWN.get(type);
        return (known != null && TypePairs.of(value, known) == TypePairs.Verdict.EXACT)
                || STRICT.matcher(type).matches()
                || (value == Plain.TEXT && STRICT_FOR_TEXT.matcher(type).matches());
    }

    private static boolean isRounding(String type) {
        return DECIMAL.matcher(type).matches() || type.equals("real") || type.equals("double precision");
    }

    private static String condition(ColumnType value, String type) {
        String stored = "v::" + type;
        if (value == Plain.TEXT) {
            return conditionForText(stored, type);
        } else if (!TypePairs.isNumber(value)) {
            return stored + "::text::" + Table.type(value) + " = v::" + Table.type(value);
        } else if (type.matches("(bit|date|time|interval)\\b.*|timestamp.*")) {
            return "false"; // The type would take the digits for something else.
        }
        if (type.equals("boolean")) {
            return stored + "::int::numeric = v::numeric";
        }
        // The cast of a double drops its noise.
        return stored + (type.equals("money") ? "" : "::text") + "::numeric IN (v::numeric"
                + (value == Plain.DOUBLE ? ", v::float8::numeric)" : ")");
    }

    /** A string means what the widest type of the column's kind makes of it. */
    private static String conditionForText(String stored, String type) {
        String inMicros = " AND v !~ '[.,][0-9]{6}0*[1-9]'";
        if (isRounding(type)) {
            return stored + "::text::numeric = v::numeric";
        } else if (type.equals("money")) {
            return stored + "::numeric = regexp_replace(v, '[^-0-9.]', '', 'g')::numeric";
        } else if (type.matches("date|timestamp\\b.*")) {
            return stored + "::timestamptz = v::timestamptz" + inMicros;
        } else if (type.matches("time\\b.* with time zone")) {
            return stored + " = v::timetz AND v !~ '[0-9]-[0-9]+-[0-9]'" + inMicros;
        } else if (type.matches("time\\b.*")) {
            // Only a time can have AM or PM, and only an interval notices a date or a zone.
            return "CASE WHEN v ~* '^[0-9:. ]+[ap]m *$' THEN " + stored + " = v::time ELSE " + stored
                    + "::interval = v::interval END" + inMicros;
        } else if (type.matches("interval\\b.*")) {
            return stored + "::interval = v::interval" + inMicros;
        }
        return stored + "::text = v";
    }
}

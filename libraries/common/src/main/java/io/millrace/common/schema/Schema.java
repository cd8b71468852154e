package io.millrace.common.schema;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.Deflater;

/**
 * The columns of a table. People write a column a line, its name and then its type:
 *
 * <pre>
 * id        integer
 * total     decimal(10,2)
 * customer  {name text, born date}
 * items     [{sku text, count integer}]
 * placed    timestamp(micros)
 * device    text from partition_key
 * </pre>
 *
 * @param columns at least one
 */
public record Schema(List<Column> columns) {

    /** Most bytes of the text when it is compressed: whoever delivers records carries it along with each range of them. */
    public static final int MAX_BYTES = 2048;

    private static final Pattern SIMPLE = Pattern.compile("(?!--)[\\p{L}\\p{N}_@$.-]+");

    /** Keeps an own copy. */
    public Schema {
        columns = List.copyOf(columns);
    }

    /**
     * Reads what somebody wrote. Commas may stand in place of new lines. The names that SQL and Hive have for types are known, too, and a JSON object
     * of names and types.
     *
     * @throws IllegalArgumentException with the line and what is wrong there
     */
    public static Schema parse(String text) {
        Schema schema = parseOfAnySize(text);
        int bytes = schema.compressedBytes();
        if (bytes > MAX_BYTES) {
            throw new IllegalArgumentException(
                    "the columns take up " + bytes + " bytes when they are compressed, but the maximum is " + MAX_BYTES
                            + "; remove some, or keep an object with many members as text");
        }
        return schema;
    }

    /** Reads columns that need not fit {@link #MAX_BYTES}, such as those of a subject. */
    public static Schema parseOfAnySize(String text) {
        return new SchemaParser(text).schema();
    }

    /** Returns whether the columns exceed {@link #MAX_BYTES}. */
    public boolean isOversized() {
        return compressedBytes() > MAX_BYTES;
    }

    /** The same columns, with numbers of 64 bits in place of narrower ones. */
    public Schema widened() {
        return new Schema(new ColumnType.Group(columns).widened().members());
    }

    private int compressedBytes() {
        Deflater deflater = new Deflater(Deflater.BEST_COMPRESSION);
        try {
            deflater.setInput(toString().getBytes(StandardCharsets.UTF_8));
            deflater.finish();
            byte[] buffer = new byte[MAX_BYTES];
            while (!deflater.finished()) {
                deflater.deflate(buffer);
            }
            return deflater.getTotalOut();
        } finally {
            deflater.end();
        }
    }

    /** A column a line. */
    public List<String> lines() {
        int longest = columns.stream()
                .mapToInt(it -> quoted(it.name()).length())
                .max()
                .orElse(0);
        return columns.stream()
                .map(it -> String.format("%-" + (longest + 2) + "s%s", quoted(it.name()), it.definition()))
                .toList();
    }

    /** All columns in one line. */
    @Override
    public String toString() {
        return text(columns, ", ");
    }

    static String text(List<Column> columns, String separator) {
        return columns.stream()
                .map(it -> quoted(it.name()) + " " + it.definition())
                .collect(Collectors.joining(separator));
    }

    private static String quoted(String name) {
        return SIMPLE.matcher(name).matches()
                ? name
                : '"' + name.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}

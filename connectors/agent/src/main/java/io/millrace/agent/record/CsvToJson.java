package io.millrace.agent.record;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.millrace.agent.record.CsvDialect.Balance;
import io.millrace.agent.record.CsvDialect.Quotes;
import io.millrace.agent.record.CsvDialect.Row;
import java.util.List;

/**
 * Converts a CSV row to a JSON object. Missing columns are null, and columns without a name are omitted.
 *
 * @param names the names of the columns
 */
public record CsvToJson(List<String> names, CsvDialect dialect, JsonFormat format) implements Conversion {

    private static final String COMMON_DELIMITERS = ",;\t|";

    public CsvToJson {
        names = List.copyOf(names);
    }

    @Override
    public String convert(String record, long nowMillis) {
        List<String> columns = columns(record);
        if (columns.size() < names.size()) {
            rejectOtherDelimiter(record, columns.size());
        }
        ObjectNode object = JsonNodeFactory.instance.objectNode();
        for (int i = 0; i < names.size(); i++) {
            object.put(names.get(i), i < columns.size() ? columns.get(i) : null);
        }
        return format.write(object);
    }

    private List<String> columns(String record) {
        if (dialect.quotes() == Quotes.NONE || record.indexOf('"') < 0) {
            return dialect.splitPlain(record);
        }
        Row row = dialect.splitQuoted(record);
        if (dialect.quotes() == Quotes.RFC_4180) {
            if (row.balance() == Balance.OPEN) {
                throw new ConversionException("a quoted CSV column has no closing quote");
            }
            return row.columns();
        }
        List<String> plain = dialect.splitPlain(record);
        boolean hasLineBreak = record.indexOf('\n') >= 0 || record.indexOf('\r') >= 0;
        boolean hasQuotedDelimiter = plain.size() != row.columns().size() && plain.size() != names.size();
        boolean isAllQuoted =
                plain.size() > 1 && plain.stream().allMatch(column -> column.startsWith("\"") && column.endsWith("\""));
        return row.balance() == Balance.CLOSED && (hasLineBreak || hasQuotedDelimiter || isAllQuoted)
                ? row.columns()
                : plain;
    }

    /** A row that another delimiter would split into all of its columns is not a row with missing columns. */
    private void rejectOtherDelimiter(String record, int found) {
        for (int i = 0; i < COMMON_DELIMITERS.length(); i++) {
            String other = COMMON_DELIMITERS.substring(i, i + 1);
            long columns = record.chars().filter(c -> c == other.charAt(0)).count() + 1;
            boolean fits = found == 1 ? columns >= names.size() : columns == names.size();
            if (fits && !dialect.delimiter().match(other, matcher -> matcher.find())) {
                String shown = other.replace("\t", "\\t");
                throw new ConversionException(
                        "the row has " + found + " of " + names.size() + " columns and seems to be separated by '"
                                + shown + "'; set \"delimiter\": \"" + shown + "\"");
            }
        }
    }
}
